// The chart: some series by time, with the cameras' pictures on the same axis.
import { createPortal } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { nameOf, now, read } from './gateway.js'
import { DeviceLink, html, Problem } from './html.js'
import { Marks, near, placeOf, useFrames } from './marks.js'
import { Picture } from './pictures.js'
import { go, place, shortest } from './place.js'
import { usePlot } from './plot.js'
import { every, useLoaded } from './site.js'
import { isDrawable, loadPoints, loadWindows, readAhead } from './windows.js'
import { durationText, momentText, numberText, say, valueText } from './words.js'

const spans = [900, 3600, 86400, 7 * 86400, 365 * 86400] // seconds
const widest = 7 * 86400 // of the spans that nobody has chosen
const mostWindows = 450
const refresh = 6 // seconds at least until new windows are asked for

// useShown is the names of the series in the chart. Until somebody chooses, it is the first of the
// readings that a chart says something about.
export function useShown(readings) {
  const first = useRef()
  const drawable = readings.filter(isDrawable)
  first.current ??= drawable.find((r) => r.resource === 'temperature' && r.unit) ?? drawable.find((r) => r.unit) ?? drawable[0]
  const { show } = place()
  return show.length > 0 || !first.current ? show : [nameOf(first.current)]
}

// readings are the latest ones that the page has anyway.
export function Chart({ names, readings }) {
  const { span: chosen, end } = place()
  const pause = Math.max(refresh, stepOf(chosen))
  // Now and then all is asked for again: a device may have sent what it had buffered.
  const [data, refusal] = useLoaded([names, chosen, end || every(20 * pause)], end || every(pause), async (known) => {
    // A zoom does not wait for the latest readings.
    const series = await seriesOf(names, known || !end ? readings : [...readings, ...(data?.lines.map((line) => line.reading) ?? [])])
    return { ...await (chosen || end ? load(series, chosen || spans[0], end, known) : loadFitting(series, known)), names }
  })
  const span = chosen || (data?.span ?? spans[0])
  const frames = useFrames({ span, end })
  const zoom = (from, to) => go({ show: names, span: Math.round(Math.max(shortest, to - from)), end: to >= now() - 1 ? 0 : Math.round(to) })
  return names.length > 0 && html`
    <section class="card chart" aria-label=${say('Chart')} onPointerEnter=${() => readAhead(data?.lines[0]?.reading)}>
      <${Toolbar} span=${span} end=${end} zoom=${zoom} />
      <${Problem} error=${refusal} />
      ${data?.lines.length > 0 && html`<${Lines} data=${data} frames=${frames} readings=${readings} zoom=${zoom} />`}
      ${data?.names.length > 0 && data.lines.every((line) => line.points.length === 0) && html`<p class="empty">${say('No readings in this time.')}</p>`}
    </section>`
}

function stepOf(span) {
  return Math.ceil(span / mostWindows)
}

// seriesOf is the latest readings of names. One that is a text, as "fault", may have numbers before it.
async function seriesOf(names, readings) {
  const lacking = names.filter((name) => !readings.some((r) => nameOf(r) === name))
  const all = lacking.length > 0 ? [...readings, ...(await read('/v1/latest', { series: lacking })).readings] : readings
  return names.flatMap((name) => all.find((r) => nameOf(r) === name) ?? [])
}

// loadFitting is load for the shortest span in which slow sensors have a line too. A long one costs
// the gateway more, and is asked for again when each series has a new reading.
async function loadFitting(series, known) {
  if (known?.span > spans[0] && series.some((r, i) => r.seq === known.lines[i]?.reading.seq)) return known
  const data = await load(series, known?.span ?? spans[0], 0, known)
  if (known) return data
  const slow = data.lines.filter(({ reading, points }) => reading.flag === undefined && points.length < 2).map((line) => line.reading)
  const earlier = await loadWindows(slow, { from: data.to - widest, to: data.to, step: spans[0] / 2 })
  const needed = Math.max(...[...earlier.values()].map(({ time }) => data.to - (time.at(-2) ?? time[0] ?? data.to)))
  return needed > data.span ? load(series, spans.find((span) => span >= Math.min(needed, widest)), 0) : data
}

// load is { lines: [{ reading, points }], span, from, to }. Of what is known only the last windows
// are asked for again.
async function load(series, span, end, known) {
  const step = stepOf(span)
  const to = end || now()
  const kept = series.map((r) => known?.lines.find((line) => nameOf(line.reading) === nameOf(r))?.points ?? [])
  const from = Math.max(Math.floor((to - span) / step) * step, Math.min(...kept.map((points) => points.at(-1)?.[0] ?? 0)))
  const windows = await loadPoints(series, { from, to, step })
  const lines = series.map((reading, i) => {
    const points = [...kept[i].filter(([time]) => time < from), ...windows.get(nameOf(reading))]
    const lastsUntil = (j) => (reading.flag === undefined ? points[j][0] + step : points[j + 1]?.[0] ?? to)
    return { reading, points: points.filter((_, j) => lastsUntil(j) >= to - span) }
  })
  // A young series takes the whole width.
  const first = Math.min(...lines.map(({ points }) => points[0]?.[0] ?? Infinity))
  return { lines, span, to, from: end || first === Infinity ? to - span : Math.max(to - span, Math.min(first, to - shortest)) }
}

function Toolbar({ span, end, zoom }) {
  const move = (label, name, from, to) => html`
    <button aria-label=${name} title=${name} onClick=${() => zoom((end || now()) + from * span, (end || now()) + to * span)}>${label}</button>`
  return html`
    <div class="toolbar">
      <div>
        ${move('‹', say('earlier'), -1.5, -0.5)}${move('›', say('later'), -0.5, 0.5)}
        ${end ? move('+', say('zoom in'), -0.75, -0.25) : move('+', say('zoom in'), -0.5, 0)}${move('−', say('zoom out'), -1.5, 0.5)}
      </div>
      <div>${spans.map((length) => html`
        <button aria-pressed=${!end && span === length} onClick=${() => zoom(now() - length, now())}>${durationText(length)}</button>`)}
      </div>
    </div>`
}

function Lines({ data, frames, readings, zoom }) {
  const { names, lines, from, to } = data
  const [pointer, setPointer] = useState(null) // its time
  const [marked, setMarked] = useState(null) // a frame
  const holder = useRef()
  const plot = usePlot(holder, data, setPointer, zoom)
  const frame = (pointer && near(frames, pointer, (to - from) / 40)) || marked
  return html`
    <ul class="legend">${lines.map(({ reading, points }, i) => html`
      <${Label} key=${nameOf(reading)} reading=${readings.find((r) => nameOf(r) === nameOf(reading)) ?? reading}
        points=${points} pointer=${pointer} colour=${i + 1} others=${names.filter((name) => name !== nameOf(reading))} />`)}
    </ul>
    <div class="plot" ref=${holder}></div>
    ${plot && createPortal(html`
      <${Marks} frames=${frames} from=${from} to=${to} mark=${setMarked} />
      ${frame && html`<${Picture} frame=${frame} place=${placeOf(frame, from, to)} />`}`, plot.over)}
    <p class="hint">${frames.length > 0 && html`<i></i>${say('A camera saw motion: point at a mark for the picture.')} `}${say('Drag or pinch to zoom.')}</p>`
}

// Label says a line's latest value, or the one at the pointer.
function Label({ reading, points, pointer, colour, others }) {
  const isNumber = reading.flag === undefined
  const point = pointer && points.findLast(([time]) => time <= pointer)
  const [low, high] = [Math.min(...points.map((p) => p[2])), Math.max(...points.map((p) => p[3]))]
  // A meter or a position changes in its last digits only.
  const digits = high > low ? Math.min(10, Math.max(4, 2 + Math.ceil(Math.log10(Math.abs(high) / (high - low))))) : 4
  const range = isNumber && points.length > 0 && say('lowest {0}, highest {1}', ...[low, high].map((value) => numberText(value, reading.unit, digits)))
  return html`
    <li class="series-${colour}">
      <strong>${valueText(point ? { unit: reading.unit, [isNumber ? 'value' : 'flag']: point[1] } : reading, digits)}</strong>
      <${DeviceLink} device=${reading.device} /> ${reading.resource}
      ${others.length > 0 && html`<button aria-label=${say('Take {0} out of the chart', nameOf(reading))} onClick=${() => go({ show: others })}>×</button>`}
      <small>${point ? momentText(point[0]) : range}</small>
    </li>`
}
