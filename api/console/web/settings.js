// What an admin decides: which gateways the site has, and what it keeps.
import { Action, Copy, skerry } from './action.js'
import { stateText } from './columns.js'
import { given, path, read, send } from './gateway.js'
import { html, Problem } from './html.js'
import { every, site, useLoaded } from './site.js'
import { durationText, numberText, say } from './words.js'

export function Settings() {
  const [retention, refusal] = useLoaded(null, every(4), () => read('/v1/retention'))
  return html`
    <section class="card">
      <div class="title"><h2>${say('Gateways')}</h2>${given.secured && html`<${AddGateway} />`}</div>
      <ul class="rows">${site.gateways.map((g) => html`<${Member} key=${g.id} ...${g} />`)}</ul>
    </section>
    <${Problem} error=${refusal} />
    ${retention && html`<${Retention} ...${retention} />`}`
}

function AddGateway() {
  const Result = ({ token }) => html`<${Copy} label=${say('Run this on the new gateway, within an hour')} text=${'sudo ' + skerry('join', [location.host, token])} />`
  return html`<${Action} label=${say('Add a gateway')} needs="admin" Result=${Result}
    command=${() => skerry('token create', [], { role: 'gateway' })} run=${() => send('POST', '/v1/tokens', { role: 'gateway' })} />`
}

function Member(gateway) {
  const { name, role, address, report, demoted: vote = false } = gateway
  const rest = site.gateways.filter((g) => g.name !== name && g.role !== 'joining' && !g.demoted).length
  const order = (label, command, run, warning) => html`
    <${Action} label=${label} title="${name}: ${label}" needs="admin" warning=${warning} command=${() => skerry(command, [name])} run=${run} />`
  return html`
    <li>
      <div><b>${name}</b> ${stateText(gateway)}${role === 'non-voter' && ` (${say('no vote')})`}
        <small>${address} ${report && say('version {0}, up for {1}', report.version, durationText(report.uptime_seconds))}</small></div>
      ${role !== 'joining' && html`<span class="buttons">
        ${role === 'voter' && report && order(say('Make leader'), 'lead transfer', () => send('POST', '/v1/lead', { to: name }))}
        ${(vote || role !== 'non-voter') && order(vote ? say('Let it vote') : say('Take its vote'), vote ? 'members promote' : 'members demote', () => send('POST', path`/v1/members/${name}/vote`, { vote }),
          !vote && rest < 3 && say('The site could then not bear the loss of a gateway.'))}
        ${order(say('Remove'), 'members remove', () => send('DELETE', path`/v1/members/${name}`),
          say('It leaves the site for good. If it was stolen, run the command with --stolen instead.') + (rest < 3 ? ' ' + say('The site could then not bear the loss of a gateway.') : ''))}
      </span>`}
    </li>`
}

function Retention({ version, readings, frames, unshipped }) {
  const choices = [['keep', say('keep it, and refuse new readings when the disks are full')], ['drop', say('drop it too, and note a gap')]]
  const bounds = ({ age, bytes }) => [age && durationText(age), bytes && numberText(bytes, 'B')].filter(Boolean).join(', ') || say('no limit')
  const number = (name, label, value) => ({ name, label, value: value || '', type: 'number', min: 0, step: 'any', placeholder: say('no limit') })
  const fields = [
    number('days', say('Days of readings'), readings.age / 86400),
    number('size', say('GB of readings on each gateway'), readings.bytes / 1e9),
    number('frameDays', say('Days of pictures'), frames.age / 86400),
    number('frameSize', say('GB of pictures on each gateway'), frames.bytes / 1e9),
    { name: 'unshipped', label: say('What the cloud does not have yet'), value: unshipped, options: choices },
  ]
  const keep = (days, size) => ({ age: days * 86400, bytes: Math.round(size * 1e9) })
  const run = (v) => send('PUT', '/v1/retention', { version, readings: keep(v.days, v.size), frames: keep(v.frameDays, v.frameSize), unshipped: v.unshipped })
  const command = (v) => skerry('retention set', [], {
    age: Number(v.days) + 'd', bytes: Number(v.size) + 'GB', 'frames-age': Number(v.frameDays) + 'd', 'frames-bytes': Number(v.frameSize) + 'GB', unshipped: v.unshipped,
  })
  return html`
    <section class="card">
      <div class="title">
        <h2>${say('What the gateways keep')}</h2>
        <${Action} label=${say('Change')} title=${say('What the gateways keep')} needs="admin" fields=${fields} command=${command} run=${run}
          warning=${say('What is beyond these limits goes from all gateways, the oldest first.')} />
      </div>
      <ul class="rows">
        <li><div>${say('Readings')}</div><b>${bounds(readings)}</b></li>
        <li><div>${say('Pictures')}</div><b>${bounds(frames)}</b></li>
        <li><div>${say('What the cloud does not have yet')}</div><b>${new Map(choices).get(unshipped)}</b></li>
      </ul>
    </section>`
}
