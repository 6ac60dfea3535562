// How things are said: in the page's language, and in the viewer's time zone.
import { given, now } from './gateway.js'

const { lang } = document.documentElement
const locale = navigator.languages.find((tag) => /^[a-z]+-[A-Z]+$/.test(tag) && tag.startsWith(lang + '-')) ?? lang

// say translates an English text and fills it in, as package language does.
export function say(text, ...args) {
  return (given.texts?.[text] ?? text).replace(/\{(\d)\}/g, (_, i) => args[i])
}

// A format takes long to make.
const formats = new Map()

function format(Kind, options, value) {
  const key = JSON.stringify(options)
  if (!formats.has(key)) formats.set(key, new Kind(locale, options))
  return formats.get(key).format(value)
}

const units = new Map([['Cel', '°C'], ['%RH', '%'], ['%EL', '%'], ['count', '']])
const prefixes = [[1e12, 'T'], [1e9, 'G'], [1e6, 'M'], [1e3, 'k']]
const prefixed = ['B', 'J', 'W', 'Pa', 'V', 'Hz', 'Wh']

export function numberText(value, unit = '', digits = 4) {
  const [factor, prefix] = (prefixed.includes(unit) && prefixes.find(([f]) => Math.abs(value) >= 2 * f)) || [1, '']
  const size = Math.abs(value / factor)
  let options = size >= 10 ** digits ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: digits }
  if (size >= 1e15 || (size > 0 && size < 1e-6)) options = { notation: 'scientific' }
  return `${format(Intl.NumberFormat, options, value / factor)} ${prefix}${units.get(unit) ?? unit}`.trim()
}

export function valueText({ value, flag, text, unit }, digits) {
  if (value !== undefined) return numberText(value, unit, digits)
  if (flag !== undefined) return flag ? say('yes') : say('no')
  return text ?? say('bytes')
}

// durationText says seconds in the largest unit of which there are two, or just one.
export function durationText(seconds) {
  const count = (length) => Math.round(seconds / length)
  if (seconds >= 2 * 365 * 86400) return say('{0} years', count(365.25 * 86400))
  if (seconds >= 2 * 86400) return say('{0} days', count(86400))
  if (seconds >= 7200 || seconds === 3600) return say('{0} h', count(3600))
  return seconds >= 120 || seconds === 60 ? say('{0} min', count(60)) : say('{0} s', count(1))
}

// Times are seconds since 1970.
export function ageText(time) {
  return now() - time < 5 ? say('just now') : say('{0} ago', durationText(now() - time))
}

export function clockText(time, withSeconds = true) {
  return format(Intl.DateTimeFormat, { timeStyle: withSeconds ? 'medium' : 'short', hourCycle: 'h23' }, time * 1000)
}

export function dayText(time) {
  const thisYear = new Date(time * 1000).getFullYear() === new Date(now() * 1000).getFullYear()
  return format(Intl.DateTimeFormat, { day: 'numeric', month: 'short', year: thisYear ? undefined : 'numeric' }, time * 1000)
}

export function momentText(time) {
  return (dayText(time) === dayText(now()) ? '' : dayText(time) + ' ') + clockText(time)
}
