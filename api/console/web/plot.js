// uPlot in the page: it draws lines, and says where the pointer is and what is zoomed to.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { nameOf } from './gateway.js'
import { pinch } from './pinch.js'
import { columnsOf } from './windows.js'
import { clockText, dayText, numberText } from './words.js'

const height = 280 // pixels
const dark = matchMedia('(prefers-color-scheme: dark)')

// usePlot keeps a uPlot in an element. It is made anew for other series, and for other colours.
export function usePlot(holder, data, setPointer, zoom) {
  const [plot, setPlot] = useState(null)
  const [isDark, setDark] = useState(dark.matches)
  const shown = useRef({}).current // what the plot's callbacks need
  const pinched = useRef(null)
  Object.assign(shown, { data, zoom, setPointer })
  const series = data.lines.map((line) => line.reading)
  useEffect(() => {
    const follow = () => setDark(dark.matches)
    dark.addEventListener('change', follow)
    return () => dark.removeEventListener('change', follow)
  }, [])
  useLayoutEffect(() => {
    const element = holder.current
    const made = (shown.plot = new uPlot(options(series, element, shown, pinched), null, element))
    pinch(made, pinched, (from, to) => shown.zoom(from, to))
    const sizes = new ResizeObserver(() => made.width === element.clientWidth || made.setSize({ width: element.clientWidth, height }))
    sizes.observe(element)
    setPlot(made)
    return () => {
      sizes.disconnect()
      made.destroy()
    }
  }, [series.map((r) => nameOf(r) + scaleOf(r)).join('\n'), isDark])
  useLayoutEffect(() => {
    shown.plot.setData(uPlot.join(data.lines.map(({ reading, points }) => columnsOf(reading, points, data.to))))
  }, [data, isDark])
  return plot
}

function scaleOf({ flag, unit = '' }) {
  return flag === undefined ? 'in ' + unit : 'flag'
}

// Each series is three of uPlot's: its line, and the lowest and highest values with a band between
// them, so that a short peak is seen in a long time too.
function options(series, holder, shown, pinched) {
  const style = getComputedStyle(holder)
  const colour = (name) => style.getPropertyValue(name).trim()
  const units = [...new Set(series.filter((r) => r.flag === undefined).map((r) => r.unit ?? ''))]
  const axis = { stroke: colour('--dim'), font: '12px system-ui', ticks: { show: false }, grid: { stroke: colour('--line'), width: 1 } }
  return {
    width: holder.clientWidth,
    height,
    legend: { show: false },
    cursor: { y: false, drag: { x: true, y: false, setScale: false }, points: { show: false } },
    scales: { x: { range: () => pinched.current ?? [shown.data.from, shown.data.to] }, flag: { range: [-0.3, 5] } },
    axes: [
      { ...axis, grid: { show: false }, space: 90, gap: 14, size: 50, values: timeTexts },
      // There is room for the units of two axes.
      ...units.slice(0, 2).map((unit, i) => ({
        ...axis, scale: 'in ' + unit, side: i ? 1 : 3, grid: i ? { show: false } : axis.grid,
        size: (_, texts) => 12 + 7 * Math.max(4, ...(texts ?? []).map((text) => text.length)),
        values: (_, values) => values.map((value) => numberText(value, unit, 8)),
      })),
    ],
    series: [{}, ...series.flatMap((reading, i) => {
      const stroke = colour(`--series-${i + 1}`)
      const both = { scale: scaleOf(reading), ...(reading.flag !== undefined && { paths: uPlot.paths.stepped({ align: 1 }) }) }
      const edge = { ...both, stroke: 'transparent', points: { show: false } }
      return [{ ...both, stroke, width: 2, points: { space: 30, size: 5, fill: stroke } }, edge, { ...edge }]
    })],
    bands: series.map((_, i) => ({ series: [3 * i + 3, 3 * i + 2], fill: colour(`--series-${i + 1}`) + '33' })),
    hooks: {
      // Benchmarks and tests wait for this mark.
      draw: [() => performance.clearMarks('chart'), () => performance.mark('chart')],
      setCursor: [({ cursor, posToVal }) => shown.setPointer(cursor.left >= 0 ? posToVal(cursor.left, 'x') : null)],
      setSelect: [(plot) => {
        const { left, width } = plot.select
        if (width < 5) return
        plot.setSelect({ left: 0, width: 0 }, false)
        shown.zoom(plot.posToVal(left, 'x'), plot.posToVal(left + width, 'x'))
      }],
    },
  }
}

// timeTexts label the time axis. The first tick of a day has its date.
function timeTexts(_plot, times, _axis, _space, apart) {
  const days = times.map(dayText)
  return apart >= 86400 ? days : times.map((time, i) => clockText(time, apart < 60) + (days[i] === days[i - 1] ? '' : '\n' + days[i]))
}
