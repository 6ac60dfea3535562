// A table of latest readings, each with a line of its last hour.
import { nameOf, now, secondsOf } from './gateway.js'
import { DeviceLink, html } from './html.js'
import { go, mostSeries } from './place.js'
import { every, useLoaded } from './site.js'
import { isDrawable, loadPoints } from './windows.js'
import { ageText, say, valueText } from './words.js'

export const fewRows = 20 // at first, as console.Rows, and in one request for their lines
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
  const [lines] = useLoaded(drawable.map(nameOf), every(step), () => loadPoints(drawable, { from: now() - hour, to: now(), step }))
  return html`<tbody>${readings.map((r) => html`<${Row} key=${nameOf(r)} reading=${r} line=${lines?.get(nameOf(r))} shown=${shown} />`)}</tbody>`
}

function Row({ reading, line, shown }) {
  const name = nameOf(reading)
  const colour = shown.indexOf(name) + 1
  const toggle = () => go({ show: colour ? shown.filter((other) => other !== name) : [...shown, name].slice(-mostSeries) })
  return html`
    <tr class="series-${colour}">
      <th scope="row" title=${name}>
        <input type="checkbox" aria-label=${say('Show {0} in the chart', name)} disabled=${!colour && !isDrawable(reading)} checked=${colour > 0} onChange=${toggle} />
        <${DeviceLink} device=${reading.device} /> ${reading.resource}
      </th>
      <td class="spark">${line?.length > (reading.flag === undefined ? 1 : 0) && html`<${Sparkline} line=${reading.flag === undefined ? line : stepsOf(line)} />`}</td>
      <td title=${reading.text ?? reading.value}>${valueText(reading)}</td>
      <td>${ageText(secondsOf(reading.received))}</td>
    </tr>`
}

// stepsOf a flag show also what it was for a moment only.
function stepsOf(line) {
  return line.flatMap(([time, last, low, high], i) => [[time, low], [time, high], [time, last], [line[i + 1]?.[0] ?? now(), last]])
}

function Sparkline({ line }) {
  const values = line.map(([, value]) => value)
  const [low, high] = [Math.min(...values), Math.max(...values)]
  const points = line.map(([time, value]) => `${Math.round(time - now() + hour)},${high > low ? (high - value) / (high - low) || 0 : 0.5}`)
  return html`<svg viewBox="0 -0.1 ${hour} 1.2" preserveAspectRatio="none" aria-hidden="true"><polyline points=${points.join(' ')} /></svg>`
}
