// What the page shows stands in its URL, after the #.
import { query } from './gateway.js'

export const mostSeries = 6 // in the chart at once
export const shortest = 10 // seconds that it spans
const longest = 20 * 365 * 86400

// place has the view or the device, the words to find, and of the chart the series by name, and
// span seconds up to end, which is 0 where it follows the time. span is 0 until somebody chooses.
export function place() {
  const hash = new URLSearchParams(location.hash.slice(1))
  const number = (name, most) => Math.min(most, Math.max(0, Math.round(Number(hash.get(name))) || 0))
  return {
    view: hash.get('view') ?? '',
    device: hash.get('device') ?? '',
    find: hash.get('find') ?? '',
    show: [...new Set(hash.getAll('show'))].filter((name) => name.includes('/')).slice(0, mostSeries),
    span: number('span', longest) && Math.max(shortest, number('span', longest)),
    end: number('end', 2 ** 33),
  }
}

export function link(to) {
  return '#' + query(to)
}

// go changes a part of the place. The browser's Back undoes it, but for what is typed.
export function go(part) {
  const to = { ...place(), ...part }
  history['find' in part ? 'replaceState' : 'pushState'](null, '', link({ ...to, span: to.span || null, end: to.end || null }))
  dispatchEvent(new Event('hashchange'))
}
