// The first view: what goes through the site, one chart, the cameras and the latest readings.
import { useLayoutEffect, useState } from 'preact/hooks'
import { Chart, useShown } from './chart.js'
import { Columns } from './columns.js'
import { given, nameOf, read } from './gateway.js'
import { Find, html, Problem } from './html.js'
import { Cameras } from './pictures.js'
import { place } from './place.js'
import { fewRows, mostRows, Readings } from './readings.js'
import { Results } from './results.js'
import { every, site, useLoaded } from './site.js'
import { say } from './words.js'

const chartFirst = 100 // ms for which the table and the cameras leave the browser to the chart

export function Overview() {
  const { find } = place()
  const [limit, setLimit] = useState(fewRows)
  // Now and then all is asked for again: readings may have been erased.
  const [latest, refusal] = useLoaded([find, limit, every(60)], site.last_seq, (known) => loadLatest(find, limit, known), !find && given.latest)
  given.latest = null // it is of the moment at which the page came
  const readings = latest?.readings ?? []
  const shown = useShown(readings)
  const [rest, setRest] = useState(shown.length === 0)
  useLayoutEffect(() => { setTimeout(() => setRest(true), chartFirst) }, [])
  return html`
    <${Columns} />
    <div class="wide ${site.last_frame > 0 ? 'beside-cameras' : ''}">
      <${Chart} names=${shown} readings=${readings} />
      <section class="card readings">
        <h2>${say('Latest readings')}</h2>
        <${Find} label=${say('Find a device or a reading')} />
        <${Problem} error=${refusal} />
        <${Readings} readings=${rest ? readings : []} shown=${shown} />
        ${rest && latest?.next && html`<p>${say('There are more: type a part of a name.')}
          ${limit < mostRows && html`<button class="button" onClick=${() => setLimit(mostRows)}>${say('Show more')}</button>`}</p>`}
        ${latest?.readings.length === 0 && html`<p>${find ? say('No reading has such a name.') : html`
          ${say('No reading has come in yet.')} <a class="button" href="#view=devices">${say('Add a device')}</a>`}</p>`}
      </section>
    </div>
    <div class="side">${rest && html`<${Cameras} /><${Results} />`}</div>`
}

// loadLatest is the first readings by name. Where some are known it asks for changes alone.
async function loadLatest(find, limit, known) {
  const seq = site.last_seq
  if (!known || seq < known.seq) return { ...await read('/v1/latest', { find, limit }), seq }
  const changes = await read('/v1/latest', { find, limit, after: known.seq, until: known.next })
  const readings = [...new Map([...known.readings, ...changes.readings].map((r) => [nameOf(r), r])).values()]
  return readings.length > known.readings.length ? loadLatest(find, limit) : { ...known, readings, seq }
}
