// The page: how the site is, what goes through it, one chart, and the latest readings.
import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Chart } from './chart.js'
import { Columns } from './columns.js'
import { html } from './html.js'
import { Cameras } from './pictures.js'
import { Readings } from './readings.js'
import { look, nameOf, now, site, useSite, watch } from './site.js'
import { clockText } from './words.js'

const root = document.getElementById('page')
const { node, secured } = root.dataset

// What the chart shows stands in the URL: series by name, span seconds up to end, which is null
// where the chart follows the time.
function fromURL() {
  const hash = new URLSearchParams(location.hash.slice(1))
  return { chosen: hash.getAll('show'), span: Number(hash.get('span')) || 900, end: Number(hash.get('end')) || null }
}

function toURL({ chosen, span, end }) {
  const hash = new URLSearchParams(chosen.map((name) => ['show', name]))
  hash.set('span', Math.round(span))
  if (end) hash.set('end', Math.round(end))
  history.replaceState(null, '', '#' + hash)
}

// firstChoice is a reading that a chart says something about.
function firstChoice(readings) {
  const reading = readings.find((r) => r.resource === 'temperature') ?? readings.find((r) => r.unit && r.value !== undefined)
  return reading ? [nameOf(reading)] : []
}

function Page() {
  const { status, readings, clocks, lostSince } = useSite()
  const [view, setView] = useState(fromURL)
  useEffect(() => {
    const follow = () => setView(fromURL())
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  const change = (part) => {
    const next = { ...shown, ...part }
    toURL(next)
    setView(next)
  }
  const shown = view.chosen.length ? view : { ...view, chosen: firstChoice(readings) }
  const { verdict } = status
  document.title = lostSince ? `${node} does not answer` : verdict.headline
  return html`
    <header>
      <img src="/console/icon.svg" alt="" width="28" height="28" /><strong>${status.site}</strong>
      <span>seen from ${node}, <time>${clockText(now())}</time></span>
      ${secured === 'true' && html`<form method="post" action="/logout"><button>Log out</button></form>`}
    </header>
    <main class=${lostSince ? 'stale' : ''}>
      ${lostSince ? html`<${Lost} since=${lostSince} gateways=${status.gateways} />` : html`<${Verdict} ...${verdict} />`}
      <${Columns} status=${status} clocks=${clocks} />
      <div class="wide">
        ${shown.chosen.length > 0 && html`<${Chart} ...${shown} change=${change} />`}
        <${Readings} chosen=${shown.chosen} choose=${(chosen) => change({ chosen })} />
      </div>
      <${Cameras} />
    </main>`
}

function Verdict({ level: state, headline, detail, do: what, reasons: troubles }) {
  return html`
    <section class="verdict ${state}" role="status">
      <h1>${headline}</h1>
      <p>${detail}</p>
      ${what && html`<p class="do">${what}</p>`}
      ${troubles.slice(1).map((t) => html`<p><b>${t.text}.</b> ${t.detail} ${t.do}</p>`)}
    </section>`
}

// Lost says where to look when the gateway that served the page is gone.
function Lost({ since, gateways }) {
  const others = gateways.filter((g) => g.name !== node && g.http)
  const link = (g) => html`<a href="${location.protocol}//${g.http}/${location.search}${location.hash}">${g.name}</a> `
  return html`
    <section class="verdict down" role="alert">
      <h1>${node} does not answer</h1>
      <p>What you see is from ${clockText(since)}. ${others.length > 0 && html`Ask another gateway: ${others.map(link)}`}</p>
    </section>`
}

// Until the first answer the page stays as the gateway wrote it.
while (!site.status) {
  try {
    await look()
  } catch {
    await new Promise((resolve) => setTimeout(resolve, 1000))
  }
}
root.replaceChildren()
render(html`<${Page} />`, root)
watch()
