// The way of readings: from the devices to the gateways to the cloud.
import { html } from './html.js'
import { now } from './site.js'
import { ageText, bytesText, countText, durationText } from './words.js'

export function Columns({ status, clocks }) {
  return html`
    <section class="columns" aria-label="The way of the readings">
      <${Devices} status=${status} clocks=${clocks} />
      <${Gateways} gateways=${status.gateways} />
      <${Cloud} cloud=${status.cloud} leader=${leaderOf(status)} />
    </section>`
}

function leaderOf({ gateways }) {
  return gateways.find((g) => g.role === 'leader' && g.report)
}

function Devices({ status, clocks }) {
  const leader = leaderOf(status)
  return html`
    <div class="card devices">
      <h2>Devices <span>send</span></h2>
      <p class="figure">${leader ? rateText(leader.report.readings_per_second) : 0} readings/s</p>
      <p>in ${status.names.series.used.toLocaleString()} series</p>
      ${[...clocks].slice(0, 3).map(([device, ahead]) => html`
        <p class="look">${device}: clock ${durationText(Math.abs(ahead))} ${ahead > 0 ? 'ahead' : 'behind'}</p>`)}
      ${clocks.size > 3 && html`<p>and ${clocks.size - 3} more with a wrong clock</p>`}
    </div>`
}

function rateText(rate) {
  return rate.toLocaleString([], { maximumFractionDigits: rate < 10 ? 1 : 0 })
}

function Gateways({ gateways }) {
  return html`
    <div class="card gateways">
      <h2>Gateways <span>keep</span></h2>
      <ul>${gateways.map((g) => html`<${Gateway} key=${g.id} ...${g} />`)}</ul>
    </div>`
}

function Gateway({ name, role, health, report }) {
  const well = health === 'ok'
  const state = well ? (role === 'leader' ? 'leads' : 'in step') : health
  return html`
    <li class=${report ? (well ? '' : 'harmed') : 'silent'}>
      <b>${name}</b> <span>${state}</span>
      ${report && html`
        <meter value=${report.disk.total - report.disk.free} max=${report.disk.total} aria-label="disk in use"></meter>
        <small>${bytesText(report.disk.free)} free</small>
        <small>clock ${report.clock === 'ok' ? 'right' : report.clock}</small>`}
    </li>`
}

function Cloud({ cloud, leader }) {
  const bucket = leader?.report.parts?.bucket
  const readings = cloud?.tables?.find((t) => t.table === 'readings')
  const stuck = !leader || bucket?.failure
  return html`
    <div class="card cloud">
      <h2>Cloud <span>gets</span></h2>
      <p class="figure">${stuck ? 'nothing now' : bucket ? behindText(bucket.behind_seconds) : 'nothing'}</p>
      ${!readings && html`<p>no bucket is set</p>`}
      ${readings && html`
        <p>${readings.backlog_rows > 0 ? `${countText(readings.backlog_rows, 'reading')} for the next delivery` : 'nothing waits'}</p>
        ${readings.last_commit && html`<p>last delivery ${ageText((now() - Date.parse(readings.last_commit)) / 1000)}</p>`}`}
    </div>`
}

function behindText(seconds) {
  return seconds < 1800 ? 'all readings' : durationText(seconds) + ' behind'
}
