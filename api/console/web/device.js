// The page of one device.
import { Chart, useShown } from './chart.js'
import { hasClock, nameOf, now, path, read, secondsOf } from './gateway.js'
import { html, Problem } from './html.js'
import { Keys } from './keys.js'
import { Gallery, usePictures } from './pictures.js'
import { fewRows, mostRows, Readings } from './readings.js'
import { every, site, useLoaded } from './site.js'
import { loadWindows } from './windows.js'
import { ageText, momentText, numberText, say, valueText } from './words.js'

export function Device({ device }) {
  const [card, refusal] = useLoaded(device, site.at, () => read(path`/v1/devices/${device}`).catch((error) => {
    if (error.status !== 404) throw error
    return { latest: [] }
  }))
  const readings = card?.latest.slice(0, mostRows) ?? []
  const shown = useShown(readings)
  const frames = usePictures(device)
  return html`
    <div><h2 class="name">${device}</h2>${card?.registered?.note}<${Problem} error=${refusal} /></div>
    ${card && html`
      <div class="wide">
        <${Gallery} frames=${frames} />
        <${Chart} names=${shown} readings=${readings} />
        <section class="card readings">
          <h2>${say('Latest readings')}</h2>
          ${readings.length > 0 ? html`<${Readings} readings=${readings} shown=${shown} />` : html`<p>${say('No reading has come in yet.')}</p>`}
          ${!readings.every(hasClock) && html`<p>${say('Its clock is wrong, so it is drawn by the time at which its readings came in.')}</p>`}
        </section>
      </div>
      <div class="side">
        <section class="card"><h2>${say('Heard by {0}', site.node)}</h2>${card.seen ? html`<${Seen} ...${card.seen} />` : say('No request of its own over CoAP. It may post at another gateway, over HTTP, or through another device.')}</section>
        <section class="card"><h2>${say('Keys')}</h2><${Keys} device=${device} registered=${card.registered} /></section>
        <${Changes} readings=${readings.filter((r) => r.flag !== undefined || r.text !== undefined).slice(0, fewRows)} />
      </div>`}`
}

function Seen({ seen, over, address, requests, duplicates, refused, refusal }) {
  return html`
    <b>${ageText(secondsOf(seen))}</b> <small>${over}://${address}</small><br />
    ${say('{0} requests, {1} repeated, {2} refused', ...[requests, duplicates, refused].map((n) => numberText(n)))}
    ${refusal && html`<p class="warning">${momentText(secondsOf(refusal.at))}: ${refusal.code} ${refusal.text}</p>`}`
}

// Changes lists when texts and flags changed last.
function Changes({ readings }) {
  const [{ series, from } = {}, refusal] = useLoaded(readings.map(nameOf), every(20), async () => {
    const from = Math.floor(now()) - 86400
    return { from, series: await loadWindows(readings, { from, to: now(), changes: true }) }
  })
  const changes = [...(series?.values() ?? [])].flatMap(({ resource, time, values }) => time.map((at, i) => ({ resource, at, value: values[i] })))
  return readings.length > 0 && html`
    <section class="card">
      <h2>${say('Latest changes')}</h2>
      <${Problem} error=${refusal} />
      <ul class="rows">${changes.sort((a, b) => b.at - a.at).slice(0, 10).map(({ resource, at, value }) => html`
        <li><div>${resource} <b>${valueText(typeof value === 'boolean' ? { flag: value } : { text: value })}</b></div>
          <small>${at === from ? say('more than a day ago') : momentText(at)}</small></li>`)}
      </ul>
    </section>`
}
