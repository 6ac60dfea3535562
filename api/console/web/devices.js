// The list of devices, and those that need a look.
import { Attention, useAttention } from './columns.js'
import { read, secondsOf } from './gateway.js'
import { DeviceLink, Find, html, Problem } from './html.js'
import { AddDevice } from './keys.js'
import { place } from './place.js'
import { mostRows } from './readings.js'
import { every, site, useLoaded } from './site.js'
import { ageText, say } from './words.js'

export function Devices() {
  const { find } = place()
  const [list, refusal] = useLoaded(find, every(10), () => read('/v1/devices', { find, limit: mostRows }))
  const look = useAttention(50)
  return html`
    ${look?.count > 0 && html`<section class="card"><h2>${say('Need a look')}</h2><${Attention} ...${look} /></section>`}
    ${list?.not_let_in?.length > 0 && html`
      <section class="card">
        <h2>${say('Not let in by {0}', site.node)}</h2>
        <ul class="rows">${list.not_let_in.slice(0, 5).map((s) => html`<li><div><b><bdi>${s.name}</bdi></b> ${s.address}<small>${s.why}</small></div>${ageText(secondsOf(s.at))}</li>`)}</ul>
      </section>`}
    <section class="card">
      <div class="title"><h2>${say('Devices')}</h2><${AddDevice} /></div>
      <${Find} label=${say('Find a device')} />
      <${Problem} error=${refusal} />
      <ul class="rows">${list?.devices.map((d) => html`
        <li key=${d.device}>
          <div><${DeviceLink} device=${d.device} /> ${d.note}<small>${d.resources.slice(0, 10).join(', ')}${d.resources.length > 10 && ' …'}</small></div>
          ${d.keys > 0 && html`<small>${say('has a key')}</small>`}
          ${d.received ? ageText(secondsOf(d.received)) : say('nothing sent yet')}
        </li>`)}
      </ul>
      ${list?.next && html`<p>${say('There are more: type a part of a name.')}</p>`}
      ${list?.devices.length === 0 && html`<p>${say('None.')}</p>`}
    </section>`
}
