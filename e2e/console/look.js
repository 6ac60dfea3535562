// Uses the page of a site in a real browser, as its operators would.
//
//   node look.js FOLDER (HTTP COAPS CLUSTER GOSSIP){3}
//
// The gateways' data, and pictures of what was seen, go to FOLDER.
const assert = require('node:assert/strict')
const { source: axeSource } = require('axe-core')
const { chromium } = require('playwright-core')
const { alerts, begin, eventually, folder, gateways, patience } = require('./site.js')

const [gw1, gw2, gw3] = gateways
const oddName = `-<b>it's $HOME & "more" #1?`
const visit = Math.round(Date.now() / 1000) - 300 // when somebody came into the cold room
let browser, desk, phone

const steps = [
  fill, firstLook, motionMark, zoom, pinch, find, aDevice, addADevice, roles, tasks, settings, chinese, eightTabs, hiddenTab,
  aGatewayKilled, withoutJavaScript, theMajorityKilledAndBack, theAskedGatewayKilled, awkwardDevices, aSlowAnswer, aVoteTaken, logOut,
]

async function main() {
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-background-networking', '--disable-component-update', '--disable-sync'] })
  await begin()
  desk = await logIn('admin', { viewport: { width: 1280, height: 900 }, timezoneId: 'Asia/Kathmandu' })
  phone = await logIn('viewer', { viewport: { width: 390, height: 844 }, hasTouch: true })
  for (const step of steps) {
    await step()
    console.log(`${step.name}: ok after ${process.uptime().toFixed(0)} s`)
  }
  await browser.close()
}

async function logIn(role, options, place = '') {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, locale: 'en-GB', ...options })
  context.setDefaultTimeout(patience)
  context.on('weberror', (error) => fail(error.error()))
  context.on('console', (message) => /Content.Security.Policy/.test(message.text()) && fail(message.text()))
  context.on('request', (r) => (gateways.some((g) => r.url().startsWith(g.url)) && !r.url().includes('skr1-')) || fail('it asks ' + r.url()))
  context.on('response', (r) => [400, 500].includes(r.status()) && r.request().method() === 'GET' && fail(`${r.status()} for ${r.url()}`))
  const page = await context.newPage()
  await page.goto(gw1.url + place)
  if (role === 'admin') await check(page, 'login')
  await page.locator('[name=name]').fill('anna-' + browser.contexts().length)
  await page.locator('[name=token]').fill(await gw1.token(`skerry token create --role ${role}`))
  await page.getByRole('button').click()
  await page.locator('.verdict').waitFor()
  return page
}

// check takes pictures of a page, light and dark, and has axe-core judge it.
async function check(page, name) {
  name += page === phone ? '-phone' : ''
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than its window`)
  if (await page.evaluate(() => !window.axe)) await page.evaluate(axeSource)
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme })
    const { violations } = await page.evaluate(() => axe.run({ preload: false, resultTypes: ['violations'] }))
    const serious = violations.filter((v) => ['serious', 'critical'].includes(v.impact))
    await page.screenshot({ path: `${folder}/${name}-${colorScheme}.png`, caret: 'initial' })
    assert.deepEqual(serious.map((v) => `${name}, ${colorScheme}: ${v.help}: ${v.nodes.map((n) => n.html).join(' ')}`), [])
  }
}

async function both(name, look) {
  for (const page of [desk, phone]) {
    await look(page)
    await check(page, name)
  }
}

const sees = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor()
const follow = (page, name) => page.getByRole('link', { name, exact: true }).first().click()
const press = (within, name) => within.getByRole('button', { name, exact: true }).first().click()
const placeOf = (page) => new URLSearchParams(new URL(page.url()).hash.slice(1))
const toCopy = (page, name) => page.getByRole('group', { name }).locator('code').textContent()
const post = (pack) => gw1.post('/r', 110, JSON.stringify(pack))
const alerted = (level) => eventually(() => assert.equal(alerts.at(-1).verdict.level, level))

// form opens a dialog, fills it in, and returns the command that it shows.
async function form(page, button, fields = {}) {
  await press(page, button)
  for (const [label, value] of Object.entries(fields)) await page.getByRole('dialog').getByLabel(label).fill(value)
  return toCopy(page, 'The same on a terminal')
}

const submit = (page) => page.locator('dialog .main').click()

async function fill() {
  await sees(desk, '.readings', 'skerry changes')
  const warmth = (s) => (s < 0 ? 0 : 6 * (s / 40) * Math.exp(1 - s / 40))
  await post(Array.from({ length: 180 }, (_, i) => 10 * i - 1500).map((s) => ({ n: 'cold-room/temperature', u: 'Cel', t: visit + s, v: warmth(s) - 18 })))
  await post([-500, 0, 40].map((s) => ({ n: 'cold-room/door', t: visit + s, vb: s === 0 })))
  await post([{ n: 'pump-7/pressure', u: 'Pa', v: 277_800 }, { n: 'old-gauge/level', t: 1e9, v: 3 }, { n: 'display/text', vs: '<i>text</i>' }])
  await post(Array.from({ length: 250 }, (_, i) => ({ n: `shelf-${i}/weight`, u: 'kg', v: i })))
  await gw1.post(`/r/aisle/picture?time=${visit}`, 22, await desk.screenshot({ type: 'jpeg', caret: 'initial', clip: { x: 0, y: 0, width: 640, height: 480 } }))
}

function firstLook() {
  return both('overview', async (page) => {
    await page.reload()
    await sees(page, 'h1', 'harbour is healthy')
    await sees(page, '.legend', 'lowest -18 °C, highest -12 °C')
    await sees(page, '.columns', /old-gauge: clock \d+ years behind.*leads.*next delivery in/)
    await sees(page, 'td', '<i>text</i>')
    await sees(page, '.spark polyline')
    await sees(page, '.camera .marks button')
  })
}

async function motionMark() {
  const picture = (page) => page.waitForFunction(() => document.querySelector('.picture img')?.naturalWidth === 320)
  await desk.locator('.plot .marks button').hover()
  await picture(desk)
  await sees(desk, '.picture', new Date(visit * 1000).toLocaleTimeString('en-GB', { timeZone: 'Asia/Kathmandu' }))
  await desk.screenshot({ path: `${folder}/mark.png`, caret: 'initial' })
  await desk.mouse.move(0, 0)
  await desk.locator('.picture').waitFor({ state: 'detached' })
  await desk.locator('.legend a').press('Tab')
  await picture(desk)
  await phone.locator('.plot .marks button').tap()
  await picture(phone)
}

async function zoom() {
  const plot = await desk.locator('.u-over').boundingBox()
  await desk.mouse.move(plot.x + 0.1 * plot.width, plot.y + 50)
  await desk.mouse.down()
  await desk.mouse.move(plot.x + 0.3 * plot.width, plot.y + 50, { steps: 3 })
  await desk.mouse.up()
  await desk.mouse.move(0, 0)
  await eventually(() => assert.ok(Math.abs(placeOf(desk).get('span') - 180) < 5))
  await desk.reload() // the URL has all of it
  await sees(desk, '.legend', 'highest -18 °C')
  await desk.goBack()
  await sees(desk, '.legend', 'highest -12 °C')
  await desk.getByLabel('Show cold-room/door in the chart').check()
  await desk.getByLabel('Show old-gauge/level in the chart').check()
  await sees(desk, '.legend', 'lowest 3, highest 3') // by the site's time
  await post([{ n: 'cold-room/temperature', u: 'Cel', v: -19 }])
  await sees(desk, 'td', '-19 °C')
  await sees(desk, '.legend', 'lowest -19 °C, highest -12 °C')
  await check(desk, 'series')
}

async function pinch() {
  await phone.locator('.u-over').scrollIntoViewIfNeeded()
  const { x, y, width } = await phone.locator('.u-over').boundingBox()
  const screen = await phone.context().newCDPSession(phone)
  for (const [type, ...places] of [['touchStart', 0.4, 0.6], ['touchMove', 0.3, 0.7], ['touchMove', 0.2, 0.8], ['touchEnd']]) {
    await screen.send('Input.dispatchTouchEvent', { type, touchPoints: places.map((place, id) => ({ id, x: x + place * width, y: y + 100 })) })
  }
  await eventually(() => assert.ok(Math.abs(placeOf(phone).get('span') - 300) < 15, phone.url()))
}

async function find() {
  await press(desk, 'Show more')
  await eventually(async () => assert.equal(await desk.locator('tbody tr').count(), 200))
  await both('find', async (page) => {
    await page.getByRole('searchbox').pressSequentially('PUMP press')
    await eventually(async () => assert.match(String(await page.locator('tbody tr').allTextContents()), /^pump-7 pressure277.8 kPa[^,]*$/))
    await sees(page, '.legend', 'cold-room')
  })
}

function aDevice() {
  return both('device', async (page) => {
    await follow(page, 'aisle')
    await sees(page, '.gallery img')
    await page.goBack()
    await follow(page, 'cold-room')
    await sees(page, '.side', /door no.*door yes.*door no/)
    await sees(page, '.legend', 'temperature')
  })
}

async function addADevice() {
  await follow(desk, 'Devices')
  await form(desk, 'Add a device', { Name: 'hub' })
  await submit(desk)
  await sees(desk, '[role=alert]', 'hub is registered already')
  await desk.getByLabel('Name').fill(oddName)
  await submit(desk)
  const trial = await toCopy(desk, 'Try it with libcoap')
  await check(desk, 'key')
  await gw1.run(trial)
  await press(desk, 'Close')
  await follow(desk, oddName)
  await sees(desk, 'td', '21.6')
  await form(desk, 'New key')
  await submit(desk)
  await sees(desk, '.side', 'ends in 24 h')
  await press(desk, 'Close')
  await form(desk, 'Revoke')
  await submit(desk)
  await desk.getByText('ends in 24 h').waitFor({ state: 'detached' })
  await gw1.run(await form(desk, 'Remove'))
  await desk.keyboard.press('Escape')
  await sees(desk, '.side', 'It is not registered')
}

async function roles() {
  await follow(phone, 'Devices')
  await phone.getByRole('searchbox').fill('shelf-24')
  await eventually(async () => assert.equal(await phone.getByRole('link', { name: 'shelf' }).count(), 11))
  await check(phone, 'devices')
  assert.equal(await form(phone, 'Add a device', { Name: 'fan', Note: 'by the door' }), "skerry device add fan --note 'by the door'")
  assert.ok(await phone.locator('dialog .main').isDisabled())
  await check(phone, 'add')
  assert.equal(await phone.evaluate(async () => (await fetch('/v1/devices/fan', { method: 'PUT' })).status), 403)
  await press(phone, 'Close')
}

async function tasks() {
  await follow(desk, 'Tasks')
  const command = await form(desk, 'Add a task', { Name: 'heavy', Reading: 'weight', Condition: '>= 5', Seconds: '1' })
  await submit(desk)
  await sees(desk, 'li', 'runs on gw-')
  await gw1.run(command) // another task of this name would be refused
  await post([4, 5, 6].map((v) => ({ n: `shelf-${v}/weight`, v })))
  await both('tasks', async (page) => {
    await follow(page, 'Tasks')
    await sees(page, '.result b', /^2$/)
  })
  await form(desk, 'End')
  await submit(desk)
  await desk.locator('.result').waitFor({ state: 'detached' })
}

async function settings() {
  await follow(desk, 'Settings')
  const command = await form(desk, 'Change', { 'Days of readings': '90', 'GB of pictures': '2.5' })
  await submit(desk)
  await sees(desk, '.rows', /90 days.*2.5 GB/)
  assert.equal(await gw1.run('skerry retention show'), await gw1.run(command))
  const next = (await form(desk, 'Make leader')).split(' ').at(-1)
  await submit(desk)
  await both('settings', async (page) => {
    await follow(page, 'Settings')
    await sees(page, 'li', `${next} leads`)
  })
}

async function chinese() {
  const page = await logIn('viewer', { locale: 'zh-CN' }, '?from=chat#show=pump-7/pressure')
  await page.waitForResponse(/v1\/site/)
  await sees(page, 'h1', 'harbour 运行正常')
  await sees(page, '.legend', '最低 277.8 kPa') // the link has come through the login
  await follow(page, 'English')
  await page.waitForResponse(/v1\/site/)
  await sees(page, 'h1', 'harbour is healthy')
  await page.close()
}

async function eightTabs() {
  const tabs = await Promise.all(Array.from({ length: 8 }, () => desk.context().newPage()))
  for (const tab of tabs) await tab.goto(gw1.url)
  await post([{ n: 'display/text', vs: 'to all tabs' }])
  for (const tab of tabs) await sees(tab, 'td', 'to all tabs')
  for (const tab of tabs) await tab.close()
}

// Under Playwright all tabs are visible, so this one is told that it is not. The phone's requests
// are the clock.
async function hiddenTab() {
  const hide = (value) => desk.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { value, configurable: true })
    document.dispatchEvent(new Event('visibilitychange'))
  }, value)
  const twoLooks = () => phone.waitForRequest(/v1\/site/).then(() => phone.waitForRequest(/v1\/site/))
  await hide(true)
  await twoLooks()
  const asked = []
  desk.on('request', (request) => asked.push(request.url()))
  await twoLooks()
  assert.deepEqual(asked, [])
  await hide(false)
  await eventually(() => assert.ok(asked.length > 0))
}

async function aGatewayKilled() {
  await alerted('healthy')
  alerts.length = 0
  await gw3.kill()
  await both('down1', async (page) => {
    await follow(page, 'Overview')
    await sees(page, '.verdict.harmed', /gw-3 does not answer.*Nothing is lost/)
    await sees(page, '.legend')
  })
  await alerted('harmed')
}

async function withoutJavaScript() {
  const page = await logIn('viewer', { javaScriptEnabled: false })
  await sees(page, 'h1', 'harbour works, but gw-3 does not answer')
  await sees(page, '.gateways', /gw-3\s+no answer/)
  await page.getByRole('searchbox').fill('cold')
  await page.getByRole('searchbox').press('Enter')
  await page.waitForURL(/find=cold/)
  await sees(page, 'tr', /cold-room temperature-19 °C/)
  assert.equal(await page.locator('tbody tr').count(), 2)
  await page.screenshot({ path: `${folder}/no-script.png`, caret: 'initial' })
}

async function theMajorityKilledAndBack() {
  await gw2.kill()
  await both('down2', async (page) => {
    await sees(page, '.verdict.down', 'Bring gw-2 and gw-3 back')
    await page.reload() // what the gateway has is there without a leader
    await sees(page, '.legend', 'highest -12 °C')
  })
  await alerted('down')
  await Promise.all([gw2.start(), gw3.start()])
  await assert.rejects(gw1.post('/r/pump-7', 110, 'no pack'))
  await both('events', async (page) => {
    await sees(page, '.verdict.healthy')
    await follow(page, 'Events')
    await sees(page, '.ended', 'only 1 of 3 gateways answers')
    await sees(page, '.begun', 'was refused')
    await sees(page, '.events', 'anna-1 changes what the site keeps')
  })
  await alerted('healthy')
  assert.deepEqual(alerts.map((alert) => alert.verdict.level), ['harmed', 'down', 'healthy'])
}

async function theAskedGatewayKilled() {
  for (const page of [desk, phone]) {
    await follow(page, 'Overview')
    await press(page, '1 h')
    await sees(page, '.legend')
  }
  await gw1.kill()
  await both('lost', (page) => sees(page, '.verdict.lost', /gw-1 does not answer.*What you see is from/))
  await follow(desk, 'gw-2')
  await sees(desk, 'h1', 'harbour works, but gw-1 does not answer')
  assert.equal(placeOf(desk).get('span'), '3600')
  await gw1.start()
  await sees(phone, '.verdict.healthy')
}

async function awkwardDevices() {
  await post([1, 2, 3].map((hours) => ({ n: 'well/energy', u: 'Wh', t: visit - 3600 * hours, v: 12_345_600 - 100 * hours })))
  await post([{ n: 'well/lid', t: visit - 3 * 86400, vb: true }, { n: 'well/flow', t: visit, v: 7 }, { n: 'well/flow', vs: 'fault' }])
  await post([{ n: 'well/valve', t: visit - 7200, vb: true }, { n: 'well/valve', t: visit, vb: false }])
  const picture = await desk.screenshot({ type: 'jpeg', caret: 'initial', clip: { x: 0, y: 0, width: 640, height: 200 } })
  await gw1.post('/r/well/picture', 22, Buffer.concat([picture.subarray(0, -300), picture.subarray(-2)])) // its last rows are lost
  await desk.goto(gw1.url + '#device=well')
  await sees(desk, '.legend', 'lowest 12.3453 MWh, highest 12.3455 MWh')
  await sees(desk, '[aria-pressed=true]', '24 h')
  await sees(desk, '.side', /lid yes\s*more than a day ago/)
  await desk.waitForFunction(() => document.querySelector('.gallery img')?.naturalWidth === 640)
  await desk.goto(gw1.url + '#device=well&show=well/flow&show=well/lid&show=well/valve&show=we') // a link that was cut off
  await sees(desk, '.legend', /fault.*highest 7/)
  await desk.locator('.u-over').hover({ position: { x: 20, y: 20 } })
  await sees(desk, '.legend li', /^yes.*lid.*\d\d:\d\d/)
  await sees(desk, '.legend li', /^yes.*valve/)
}

async function aSlowAnswer() {
  await follow(desk, 'Devices')
  assert.equal(await form(desk, 'Add a device', { Name: 'fan ' }), 'skerry device add fan')
  let held
  await desk.route('**/keys', (route) => (held = route), { times: 1 })
  await submit(desk)
  await eventually(() => assert.ok(held))
  for (let i = 0; i < 3; i++) await desk.keyboard.press('Escape')
  await held.continue()
  await sees(desk, 'dialog :focus', 'Copy')
  await press(desk, 'Close')
}

async function aVoteTaken() {
  await follow(desk, 'Settings')
  const follower = desk.locator('li', { hasText: 'Make leader' }).last()
  const name = await follower.locator('b').textContent()
  await press(follower, 'Take its vote')
  await submit(desk)
  await sees(desk, '.verdict', `skerry members promote ${name}`)
  assert.equal(await form(desk, 'Let it vote'), `skerry members promote ${name}`)
  await submit(desk)
  await sees(desk, '.verdict.healthy')
}

async function logOut() {
  await press(phone, 'Log out')
  await sees(phone, 'h1', 'Log in to harbour')
}

async function fail(error) {
  console.error(error)
  process.exitCode = 1
  await Promise.allSettled([desk, phone].map((page, i) => page?.screenshot({ path: `${folder}/failed-${i}.png`, caret: 'initial', timeout: 5000 })))
  process.exit()
}

process.on('SIGTERM', () => fail('it takes too long'))
main().then(() => process.exit(), fail)
