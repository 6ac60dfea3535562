// A table of latest readings, each with a line of its last hour.
import { nameOf, now, secondsOf } from './gateway.js'
import { DeviceLink, html } from './html.js'
import { go, mostSeries } from './place.js'
import { every, useLoaded } from './site.js'
import { isDrawable, loadWindows } from './windows.js'
import { ageText, say, valueText } from './words.js'

export const fewRows = 20 // at first, and in one request for their lines
export const mostRows = 200
const hour = 3600
const step = 90 // seconds for a point of a line

// shown are the names of the series in the chart.
export function Readings({ readings, shown }) {
  const parts = Array.from({ length: Math.ceil(readings.length / fewRows) }, (_, i) => readings.slice(i * fewRows, (i + 1) * fewRows))
  return readings.length > 0 && html`
    <table>
      <thead><tr><th>${say('Reading')}</th><th class="spark">${say('Last hour')}</th><th>${say('Value')}</th><th>${say('Received')}</th></tr></thead>
      ${parts.map((part) => html`<${Rows} readings=${part} shown=${shown} />`)}
    </table>`
}

function Rows({ readings, shown }) {
  const drawable = readings.filter(isDrawable)
  const [lines] = useLoaded(drawable.map(nameOf), every(step), () => loadWindows(drawable, { from: now() - hour, to: now(), step, agg: 'avg' }))
  return html`<tbody>${readings.map((r) => html`<${Row} key=${nameOf(r)} reading=${r} line=${lines?.get(nameOf(r))} shown=${shown} />`)}</tbody>`
}

function Row({ reading, line, shown }) {
  const name = nameOf(reading)
  const colour = shown.indexOf(name) + 1
  const toggle = () => go({ show: colour ? shown.filter((other) => other !== name) : [...shown, name].slice(-mostSeries) })
  return html`
    <tr class="series-${colour}">
      <th scope="row" title=${name}>
        <input type="checkbox" aria-label=${say('Show {0} in the chart', name)} disabled=${!isDrawable(reading)} checked=${colour > 0} onChange=${toggle} />
        <${DeviceLink} device=${reading.device} /> ${reading.resource}
      </th>
      <td class="spark">${line?.time.length > 1 && html`<${Sparkline} ...${line} />`}</td>
      <td title=${reading.text ?? reading.value}>${valueText(reading)}</td>
      <td>${ageText(secondsOf(reading.received))}</td>
    </tr>`
}

function Sparkline({ time, avg }) {
  const [low, high] = [Math.min(...avg), Math.max(...avg)]
  const points = time.map((t, i) => `${Math.round(t + step - now() + hour)},${high > low ? (high - avg[i]) / (high - low) || 0 : 0.5}`)
  return html`<svg viewBox="0 -0.1 ${hour} 1.2" preserveAspectRatio="none" aria-hidden="true"><polyline points=${points.join(' ')} /></svg>`
}
