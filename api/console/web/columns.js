// The way of readings: from the devices to the gateways to the cloud.
import { read } from './gateway.js'
import { html } from './html.js'
import { link } from './place.js'
import { every, leader, site, useLoaded } from './site.js'
import { durationText, numberText, say } from './words.js'

const mostLooks = 2 // devices that are named
const inStep = 1000 // entries: the gateways do not answer at the same moment

export function Columns() {
  return html`
    <div class="columns">
      <section class="card"><h2>${say('Devices send')}</h2><${Devices} /></section>
      <section class="card gateways"><h2>${say('Gateways keep')}</h2><ul>${site.gateways.map((g) => html`<${Gateway} key=${g.id} ...${g} />`)}</ul></section>
      <section class="card"><h2>${say('The cloud gets')}</h2><${Cloud} /></section>
    </div>`
}

function Devices() {
  const look = useAttention(mostLooks)
  const rate = leader()?.report.readings_per_second ?? 0
  return html`
    <p class="figure">${site.verdict.level === 'down' ? say('nothing is taken') : say('{0} readings/s', numberText(rate, '', 2))}</p>
    ${look && html`
      <p>${look.devices === 1 ? say('from 1 device') : say('from {0} devices', numberText(look.devices))}</p>
      <${Attention} ...${look} />`}`
}

export function stateText({ role, health, behind_entries: behind }) {
  if (health !== 'ok') return say(health)
  if (!leader()) return say('waits')
  if (behind > inStep) return say('{0} entries behind', numberText(behind))
  return role === 'leader' ? say('leads') : say('up to date')
}

function Gateway(gateway) {
  const { name, health, report } = gateway
  return html`
    <li class=${report ? (health === 'ok' ? '' : 'harmed') : 'silent'}>
      <b>${name}</b> <span>${stateText(gateway)}</span>
      ${report && html`
        <meter value=${report.disk.total - report.disk.free} max=${report.disk.total} aria-label=${say('disk in use')}></meter>
        <small>${say('disk: {0} free', numberText(report.disk.free, 'B', 2))}</small>
        <small>${{ ok: say('clock right'), unknown: say('no time') }[report.clock] ?? say('clock wrong')}</small>`}
    </li>`
}

function Cloud() {
  const shipper = leader()?.report.parts?.bucket
  const bucket = shipper ?? site.gateways.find((g) => g.report?.parts?.bucket)?.report.parts.bucket
  if (!bucket) return html`<p class="figure">${say('nothing')}</p><p>${say('No bucket is set: start the gateways with --cloud.')}</p>`
  const { backlog_readings: backlog, behind_seconds: behind, due_seconds: due } = bucket
  const ships = shipper && !shipper.failure
  const late = due === 0 && behind > 1800
  return html`
    <p class="figure">${!ships ? say('nothing now') : late ? say('{0} behind', durationText(behind)) : say('every reading')}</p>
    <p>${backlog > 0 ? say('{0} still to go, the oldest {1} old', numberText(backlog), durationText(behind)) : say('nothing waits')}</p>
    ${ships && backlog > 0 && html`<p>${due >= 1 ? say('next delivery in {0}', durationText(due)) : say('a delivery is under way')}</p>`}`
}

export function useAttention(limit) {
  const young = performance.now() < 20_000 // the site may just have begun
  return useLoaded(limit, [young, every(young ? 4 : 60)], () => read('/v1/attention', { limit }))[0]
}

export function Attention({ attention, count }) {
  const text = (code, time) => ({
    silent: say('silent for {0}', time), 'clock-ahead': say('clock {0} ahead', time), 'clock-behind': say('clock {0} behind', time),
  })[code]
  return html`
    <p class="attention">
      ${attention.map(({ device, code, seconds }) => html`<a class="look" href=${link({ device })}><bdi>${device}</bdi>: ${text(code, durationText(seconds))}</a>`)}
      ${count > attention.length && html`<a href="#view=devices">${say('and {0} more', numberText(count - attention.length))}</a>`}
    </p>`
}
