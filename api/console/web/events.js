// What happened, and what operators changed.
import { read, secondsOf, send } from './gateway.js'
import { html, Problem } from './html.js'
import { mostRows } from './readings.js'
import { every, site, useLoaded } from './site.js'
import { momentText, say } from './words.js'

export function Events() {
  const [seen, refusal] = useLoaded(null, every(4), () => send('GET', `/v1/events?limit=${mostRows}`))
  const [changes] = useLoaded(null, every(30), () => read('/v1/readings/skerry/changes', { order: 'desc', limit: 20 }))
  const row = ({ time, text, code = 'leader', ended }) => html`
    <li class=${ended ? 'ended' : code === 'leader' ? '' : 'begun'}><time>${momentText(secondsOf(time))}</time><div>${text}</div></li>`
  return html`
    <section class="card events">
      <h2>${say('What {0} has seen since it started', site.node)}</h2>
      <${Problem} error=${refusal} />
      <ul class="rows">${seen?.events.map(row)}</ul>
    </section>
    ${changes?.readings.length > 0 && html`<section class="card events"><h2>${say('What operators ordered')}</h2><ul class="rows">${changes.readings.map(row)}</ul></section>`}`
}
