// Requests to the gateway that served the page. They are those of docs/api.md.

// given is what the gateway wrote into the page: see console.Page.Given.
export const given = JSON.parse(document.getElementById('given').textContent)

const patience = { GET: 8000, other: 90_000 } // ms
let ahead = given.now - Date.now() / 1000 // seconds that the site's clock is before this one

// now is the site's time in seconds.
export function now() {
  return Date.now() / 1000 + ahead
}

// Refusal is an answer that says no. Any other error means that no answer came.
export class Refusal extends Error {
  constructor({ detail, status }) {
    super(detail)
    this.status = status
  }
}

// send returns the answer's JSON, null where it has none.
export async function send(method, path, body, headers = {}) {
  const answer = await fetch(path, {
    method,
    body: body && JSON.stringify(body),
    headers: { 'Accept-Language': document.documentElement.lang, ...(body && { 'Content-Type': 'application/json' }), ...headers },
    signal: AbortSignal.timeout(patience[method] ?? patience.other),
  })
  if (answer.status === 401) location.reload() // it asks to log in
  const told = Date.parse(answer.headers.get('Date')) / 1000 // in whole seconds
  if (now() < told || now() > told + 3) ahead = told - Date.now() / 1000
  if (!answer.ok) throw new Refusal(await answer.json())
  return answer.status === 204 ? null : answer.json()
}

// read asks for what this gateway has itself, which needs no leader.
export function read(path, parameters = {}) {
  return send('GET', `${path}?${query({ consistency: 'local', ...parameters })}`)
}

// query leaves out parameters without a value, and repeats those that have a list.
export function query(parameters) {
  const pairs = Object.entries(parameters).flatMap(([name, value]) => [value].flat().map((one) => [name, one]))
  return new URLSearchParams(pairs.filter(([, value]) => value || value === 0))
}

// path`/v1/devices/${name}` escapes the names in a path.
export function path(parts, ...names) {
  return String.raw({ raw: parts }, ...names.map(encodeURIComponent))
}

export function nameOf({ device, resource }) {
  return device + '/' + resource
}

export function secondsOf(time) {
  return Date.parse(time) / 1000
}

// hasClock tells whether the time that a reading or frame has of its own can be right.
export function hasClock({ time, received }) {
  const ahead = secondsOf(time) - secondsOf(received)
  return ahead < 300 && ahead > -30 * 86400
}

// timeOf is where a reading or frame is drawn, in seconds.
export function timeOf(row) {
  return secondsOf(hasClock(row) ? row.time : row.received)
}
