// Series in windows of time, as lines are drawn of them.
import { hasClock, nameOf, read } from './gateway.js'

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
  const both = await Promise.all([
    loadWindows(readings.filter((r) => r.flag === undefined), { ...times, agg: 'avg,min,max' }),
    loadWindows(readings.filter((r) => r.flag !== undefined), { ...times, agg: 'last,min,max' }),
  ])
  const points = ({ time, avg, last, min, max }) => time.map((t, i) => [t, Number((avg ?? last)[i]), min[i], max[i]]).filter((p) => p.every(Number.isFinite))
  return new Map(both.flatMap((map) => [...map]).map(([name, columns]) => [name, points(columns)]))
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
