// Series in windows of time, as lines are drawn of them.
import { hasClock, nameOf, now, read, timeOf } from './gateway.js'

export function isDrawable(reading) {
  return reading.value !== undefined || reading.flag !== undefined
}

// loadWindows is a Map from the names of the readings' series to their columns. A device whose
// clock is wrong is shown by the site's time.
export async function loadWindows(readings, { from, to, ...rest }) {
  const load = async (some, by) => {
    if (some.length === 0) return []
    return (await read('/v1/windows', { series: some.map(nameOf), by, from: Math.floor(from), to: Math.ceil(to), ...rest })).series
  }
  const both = await Promise.all([load(readings.filter(hasClock)), load(readings.filter((r) => !hasClock(r)), 'received')])
  return new Map(both.flat().map((series) => [nameOf(series), series]))
}

// loadPoints is loadWindows with each window as [time, value, lowest, highest]. The value of a
// number is its mean, and that of a flag its last, which costs the gateway more.
export async function loadPoints(readings, times) {
  const flags = readings.filter((r) => r.flag !== undefined)
  const both = await Promise.all([
    loadWindows(readings.filter((r) => r.flag === undefined), { ...times, agg: 'avg,min,max' }),
    loadWindows(flags, { ...times, agg: 'last,min,max' }),
  ])
  const points = ({ time, avg, last, min, max }) => time.map((t, i) => [t, Number((avg ?? last)[i]), min[i], max[i]]).filter((p) => p.every(Number.isFinite))
  const lines = new Map(both.flatMap((map) => [...map]).map(([name, columns]) => [name, points(columns)]))
  await beginFlags(flags, lines, times.from)
  return lines
}

// beginFlags has their lines begin with what they were at from: many are sent only when they change.
async function beginFlags(flags, lines, from) {
  const late = flags.filter((r) => (lines.get(nameOf(r))[0]?.[0] ?? Infinity) > from)
  const states = await loadWindows(late.filter((r) => timeOf(r) >= from), { from, to: Math.floor(from), changes: true })
  for (const reading of late) {
    const [was] = states.get(nameOf(reading))?.values ?? [reading.flag]
    if (typeof was === 'boolean') lines.get(nameOf(reading)).unshift([from, ...Array(3).fill(Number(was))])
  }
}

// columnsOf are points as uPlot takes them. The line of a number is broken where its device paused
// much longer than it usually does; a flag stays as it is until the end.
export function columnsOf(reading, points, end) {
  let rows = points
  if (reading.flag === undefined) {
    const pauses = points.slice(1).map(([time], i) => time - points[i][0])
    const usual = [...pauses].sort((a, b) => a - b)[pauses.length >> 1]
    rows = points.flatMap((point, i) => (pauses[i] > Math.max(5 * usual, 90) ? [point, [point[0] + usual, null, null, null]] : [point]))
  } else if (points.at(-1)?.[0] < end) {
    rows = [...points, [end, ...Array(3).fill(points.at(-1)[1])]]
  }
  return [0, 1, 2, 3].map((column) => rows.map((row) => row[column]))
}

const day = 86400
const mostDaily = 3000 // readings of a series that is read ahead
const readAlready = new Set() // names

// readAhead has the gateway take a year of a series out of its files, once, before somebody zooms
// out to it. It keeps a few such years in memory, but none of a quick series or a wrong clock.
export async function readAhead(reading) {
  if (!reading || !hasClock(reading) || readAlready.has(nameOf(reading))) return
  readAlready.add(nameOf(reading))
  const days = (n) => ({ from: Math.floor(now()) - n * day, to: Math.ceil(now()), step: day })
  try {
    const [{ count }] = (await loadWindows([reading], days(2))).values()
    if (count.length > 0 && Math.max(...count) <= mostDaily) await Promise.all([loadWindows([reading], days(366)), read('/v1/frames', days(366))])
  } catch {
    // The zoom then takes longer, and says what is wrong.
  }
}
