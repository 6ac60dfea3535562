// Times the page in a real browser: node - URL SERIES ZOOMED-SERIES LIVE-SERIES
//
// It prints its figures, then "open". From then on it keeps a page open that follows LIVE-SERIES, and
// prints the address of each request that the page makes.
const { chromium } = require('playwright-core')

const [url, series, zoomed, live] = process.argv.slice(2)
const [hour, day] = [3600, 86400] // seconds
const tries = 7
const rest = 500 // ms between two tries

async function main() {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-background-networking'] })
  for (const span of [day, 365 * day]) await firstViews(browser, span)
  const page = await newPage(browser)
  await page.goto(`${url}/#show=${zoomed}&span=${day}`)
  await page.evaluate(drawn)
  for (const span of [hour, day, 30 * day, 365 * day]) await zooms(page, span)
  await page.evaluate(drawn, `show=${live}&span=${hour}`)
  console.log('open')
  page.on('request', (request) => request.url().startsWith(url) && console.log(request.url()))
}

// newPage has a cache of its own, which is empty.
const newPage = (browser) => browser.newPage({ viewport: { width: 1280, height: 900 } })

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

// bytesUntil runs in the page. It counts the answers to all that was asked before a moment.
const bytesUntil = (ms) => performance.getEntries().reduce((sum, e) => sum + ((e.startTime <= ms && e.transferSize) || 0), 0)

async function firstViews(browser, span) {
  const times = []
  let bytes = 0
  while (times.length < tries) {
    const page = await newPage(browser)
    await page.waitForTimeout(rest)
    await page.goto(`${url}/#show=${series}&span=${span}`)
    times.push(await page.evaluate(drawn))
    await page.waitForTimeout(rest)
    bytes = Math.max(bytes, await page.evaluate(bytesUntil, times.at(-1)))
    await page.close()
  }
  console.log(`first view of ${span / hour} h: ${summary(times)}, ${Math.round(bytes / 1000)} kB`)
}

// zooms go to other days each time, where the year has room for that. The gateway has not read their
// series before, so the first zoom to a year is one from the files.
async function zooms(page, span) {
  const times = []
  while (times.length < tries) {
    await page.waitForTimeout(rest)
    const end = Math.floor(Date.now() / 1000) - (times.length + 1) * (span < 40 * day ? 40 * day : day)
    times.push(await page.evaluate(drawn, `show=${zoomed}&span=${span}&end=${end}`))
  }
  console.log(`zoom to ${span / hour} h: ${summary(times)}`)
}

function summary(times) {
  const sorted = times.map(Math.round).sort((a, b) => a - b)
  return `median ${sorted[tries >> 1]} ms, the first ${Math.round(times[0])} ms, at most ${sorted.at(-1)} ms`
}

main()
