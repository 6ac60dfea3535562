// The page: how the site is, and below that one view of it.
import { render } from 'preact'
import { given, secondsOf, send } from './gateway.js'
import { html } from './html.js'
import { Overview } from './overview.js'
import { link, place } from './place.js'
import { leader, site, useLoaded, watch } from './site.js'
import { momentText, say } from './words.js'

const views = [['', say('Overview')], ['devices', say('Devices')], ['tasks', say('Tasks')], ['events', say('Events')], ['settings', say('Settings')]]

function Page() {
  const { view, device } = place()
  const [current] = device ? ['devices'] : views.find(([name]) => name === view) ?? views[0]
  document.title = site.lost ? say('{0} does not answer', site.node) : site.verdict.headline
  return html`
    <header>
      <img src="/console/icon.svg" alt="" width="28" height="28" />skerry<strong>${site.site}</strong>
      <nav>${views.map(([name, label]) => html`<a href=${link({ view: name })} aria-current=${name === current && 'page'}>${label}</a>`)}</nav>
      <span>${say('seen from {0} at {1}', site.node, momentText(site.at))}</span>
      ${given.languages.map(({ tag, name }) => html`<a href="?lang=${tag}${location.hash}" lang=${tag}>${name}</a>`)}
      ${given.secured && html`<form method="post" action="/logout"><button>${say('Log out')}</button></form>`}
    </header>
    <main class=${site.lost ? 'stale' : ''}>
      <section class="verdict ${site.lost ? 'lost' : site.verdict.level}" role="status">
        ${site.lost ? html`<${Lost} />` : html`<${Verdict} ...${site.verdict} />`}
      </section>
      <${current ? OtherView : Overview} view=${current} device=${device} />
    </main>`
}

function OtherView(props) {
  // A browser remembers that an import has failed, until the page is loaded again.
  const reload = () => send('GET', '/healthz').then(() => location.reload())
  const [module] = useLoaded(null, null, () => import('./views.js').catch(reload))
  return module && html`<${module.View} ...${props} />`
}

function Verdict({ headline, detail, do: what, reasons: [worst, ...others] }) {
  const since = (reason) => html`<small>${say('since {0}', momentText(secondsOf(reason.since)))}</small>`
  return html`
    ${worst && since(worst)}
    <h1>${headline}</h1>
    <p>${detail}</p>
    ${what && html`<p class="do">${withCommand(what)}</p>`}
    ${others.map((r) => html`<details key=${r.code + r.node + r.device}><summary>${r.text} ${since(r)}</summary>${r.detail} ${withCommand(r.do)}</details>`)}
    ${!leader() && html`<p>${say('Below is what {0} had when it last heard from a leader.', site.node)} <${Others} /></p>`}`
}

// withCommand sets a command off that ends a sentence.
function withCommand(text) {
  return text.split(/(skerry (?:[a-z]+ ){1,2}[\w'*-]+(?=[.。]))/).map((part, i) => (i % 2 ? html`<code>${part}</code>` : part))
}

function Lost() {
  return html`
    <h1>${say('{0} does not answer', site.node)}</h1>
    <p>${say('This page came from there. What you see is from {0}; the site may well go on.', momentText(site.at))}</p>
    <p><${Others} /></p>`
}

// Others links to the same place at the other gateways.
function Others() {
  const others = site.gateways.filter((g) => g.name !== site.node && g.http)
  return others.length > 0 && html`
    ${say('Ask another gateway:')}
    ${others.map((g) => html`<a class="button" href="${location.protocol}//${g.http}/${location.search}${location.hash}">${g.name}</a>`)}`
}

const root = document.getElementById('page')
let shown = '' // view and device

function draw() {
  const { view, device } = place()
  render(html`<${Page} />`, root)
  if (shown !== view + device) scrollTo(0, 0)
  shown = view + device
}

root.replaceChildren() // what the gateway wrote for browsers without JavaScript
draw()
addEventListener('hashchange', draw)
watch(draw)
