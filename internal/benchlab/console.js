// Times the page in a real browser: node - URL SERIES ZOOMED-SERIES UNREAD-SERIES LIVE-SERIES
//
// It prints its figures, then "open". From then on it keeps a page open that follows LIVE-SERIES, and
// prints the address of each request that the page makes.
//
// It speaks the DevTools protocol itself: Playwright has each request reported to it, which on two
// cores makes a first view a quarter slower than anybody sees it.
const { spawn } = require('node:child_process')
const { mkdtempSync, rmSync } = require('node:fs')
const { tmpdir } = require('node:os')
const { setTimeout: pause } = require('node:timers/promises')

const [url, series, zoomed, unread, live] = process.argv.slice(2)
const [hour, day] = [3600, 86400] // seconds
const tries = 9
const rest = 500 // ms between two tries
const opening = 2000 // ms; a new window keeps two cores busy for a second

const profile = mkdtempSync(tmpdir() + '/benchlab-')
const browser = spawn('chromium', [
  '--headless', '--disable-gpu', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync',
  '--remote-debugging-pipe', '--window-size=1280,1000', '--user-data-dir=' + profile, ...(process.getuid() === 0 ? ['--no-sandbox'] : []),
], { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'] })
process.on('SIGINT', () => browser.kill())
browser.on('close', () => rmSync(profile, { recursive: true, maxRetries: 5 }))

const calls = [] // who waits for the answer of each id
let partial = ''
browser.stdio[4].on('data', (data) => {
  const messages = (partial + data).split('\0')
  partial = messages.pop()
  for (const { id, result, error, method, params } of messages.map(JSON.parse)) {
    if (error || result?.exceptionDetails) throw new Error(JSON.stringify(error ?? result))
    if (method === 'Network.requestWillBeSent' && params.request.url.startsWith(url)) console.log(params.request.url)
    calls[id]?.(result)
  }
})

function call(method, params, sessionId) {
  return new Promise((resolve) => browser.stdio[3].write(JSON.stringify({ id: calls.push(resolve) - 1, method, params, sessionId }) + '\0'))
}

// open gives a page with a cache of its own, which is empty.
async function open(hash) {
  const context = await call('Target.createBrowserContext')
  const target = await call('Target.createTarget', { url: 'about:blank', ...context })
  const { sessionId } = await call('Target.attachToTarget', { ...target, flatten: true })
  await pause(opening)
  await call('Page.navigate', { url: `${url}/#${hash}` }, sessionId)
  await pause(rest) // asking the page would slow it down
  const evaluate = (f, arg) => call('Runtime.evaluate', { expression: `(${f})(${JSON.stringify(arg)})`, awaitPromise: true, returnByValue: true }, sessionId)
  return { sessionId, run: async (f, arg) => (await evaluate(f, arg)).result.value, close: () => call('Target.disposeBrowserContext', context) }
}

async function main() {
  await firstViews('the page as it opens', '')
  await firstViews('a year', `show=${series}&span=${365 * day}`)
  const page = await open(`show=${zoomed}&span=${day}`)
  await page.run(drawn)
  await page.run(() => document.querySelector('.chart').dispatchEvent(new Event('pointerenter')))
  await pause(rest) // with that of the first zoom, a second from pointing to clicking
  for (const span of [365 * day, 30 * day, day, hour]) await zooms(page, zoomed, span)
  await page.run(drawn, `show=${unread}&span=${day}`)
  console.log('without pointing at the chart first:')
  await zooms(page, unread, 365 * day)
  await page.run(drawn, `show=${live}&span=${hour}`)
  console.log('open')
  await call('Network.enable', {}, page.sessionId)
}

// drawn runs in the page. It gives the ms until the chart is drawn: for a new hash, or for the first time.
function drawn(hash) {
  return new Promise((resolve, reject) => {
    const began = hash ? performance.now() : 0
    new PerformanceObserver((marks) => {
      const [mark] = marks.getEntriesByName('chart')
      if (mark) resolve(mark.startTime - began)
    }).observe({ type: 'mark', buffered: !hash })
    setTimeout(() => reject(new Error('the chart is not drawn')), 30_000)
    if (hash) location.hash = hash
  })
}

// loaded runs in the page, before its first poll. Times are in ms.
function loaded() {
  const requests = performance.getEntries().filter((e) => e.transferSize)
  return {
    sentence: performance.getEntriesByName('first-contentful-paint')[0].startTime,
    all: Math.max(...requests.map((e) => e.responseEnd)),
    bytes: requests.reduce((sum, e) => sum + e.transferSize, 0),
  }
}

async function firstViews(name, hash) {
  const views = []
  while (views.length < tries) {
    const page = await open(hash)
    const chart = await page.run(drawn)
    await pause(rest)
    views.push({ chart, ...await page.run(loaded) })
    await page.close()
  }
  console.log(`first view of ${name}: ${Math.round(Math.max(...views.map((view) => view.bytes)) / 1000)} kB`)
  for (const part of ['sentence', 'chart', 'all']) console.log(`  ${part}: ${summary(views.map((view) => view[part]))}`)
}

// zooms go to other days each time, where the year has room for that.
async function zooms(page, name, span) {
  const times = []
  while (times.length < tries) {
    await pause(rest)
    const end = Math.floor(Date.now() / 1000) - (times.length + 1) * (span < 35 * day ? 35 * day : day)
    times.push(await page.run(drawn, `show=${name}&span=${span}&end=${end}`))
  }
  console.log(`zoom to ${span / hour} h: ${summary(times)}`)
}

function summary(times) {
  const sorted = times.map(Math.round).sort((a, b) => a - b)
  return `median ${sorted[tries >> 1]} ms, the first ${Math.round(times[0])} ms, at most ${sorted.at(-1)} ms`
}

main()
