// A secured site of three real gateways with a webhook, made by the commands of the README.
const assert = require('node:assert/strict')
const { execFile, spawn } = require('node:child_process')
const { once } = require('node:events')
const { openSync, writeFileSync } = require('node:fs')
const { createServer } = require('node:http')
const { json } = require('node:stream/consumers')
const { setTimeout: pause } = require('node:timers/promises')
const { promisify } = require('node:util')

const [folder, ...addresses] = process.argv.slice(2)
const patience = 60_000 // ms
const alerts = [] // what the webhook was sent

const webhook = createServer(async (request, answer) => {
  alerts.push(await json(request))
  answer.end()
}).unref()

// eventually returns what look does, once that throws nothing.
async function eventually(look) {
  for (const end = Date.now() + patience; ; await pause(100)) {
    try {
      return await look()
    } catch (error) {
      if (Date.now() > end) throw error
    }
  }
}

class Gateway {
  constructor(name) {
    const [http, coaps, cluster, gossip] = addresses.splice(0, 4)
    this.flags = { name, data: `${folder}/${name}`, http, coaps, cluster, gossip, cloud: `file://${folder}/bucket` }
    this.url = `https://${http}/`
    process.on('exit', () => this.process?.kill('SIGKILL'))
  }

  start() {
    const flags = { ...this.flags, webhook: `http://127.0.0.1:${webhook.address().port}/` }
    const log = openSync(this.flags.data + '.log', 'a')
    this.process = spawn('skerry', ['agent', ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)], { stdio: ['ignore', log, log] })
    return eventually(() => this.run('skerry status'))
  }

  kill() {
    this.process.kill('SIGKILL')
    return once(this.process, 'exit')
  }

  // run is what a command line prints that root types on the gateway.
  async run(line) {
    const env = { ...process.env, SKERRY_ADDR: `unix:${this.flags.data}/skerry.sock`, XDG_CONFIG_HOME: folder }
    const { stdout, stderr } = await promisify(execFile)('sh', ['-c', line], { env, cwd: folder, timeout: patience })
    return stdout + stderr
  }

  async token(line) {
    return (await this.run(line)).match(/skr1-\w+/)[0]
  }

  // post sends a body of a content format, as a device that may write all names.
  async post(path, format, body) {
    writeFileSync(`${folder}/body`, body)
    assert.equal((await this.run(`coap-client-openssl -u hub -k the-key-of-the-hub -m post -b 512 -t ${format} -f body 'coaps://${this.flags.coaps}${path}'`)).trim(), '')
  }
}

const gateways = ['gw-1', 'gw-2', 'gw-3'].map((name) => new Gateway(name))

async function begin() {
  await once(webhook.listen(0, '127.0.0.1'), 'listening')
  await Promise.all(gateways.map((gateway) => gateway.start()))
  const [first, ...others] = gateways
  const token = await first.token('skerry init --site harbour')
  for (const gateway of others) await gateway.run(`skerry join ${first.flags.http} ${token}`)
  await eventually(async () => assert.match(await first.run('skerry status'), /^harbour is healthy/))
  await first.run(`skerry device add hub --psk the-key-of-the-hub --writes '*'`)
}

module.exports = { alerts, begin, eventually, folder, gateways, patience }
