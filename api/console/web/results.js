// Tasks, each with its latest result.
import { nameOf, read, secondsOf } from './gateway.js'
import { html } from './html.js'
import { link } from './place.js'
import { fewRows } from './readings.js'
import { every, useLoaded } from './site.js'
import { durationText, momentText, say, valueText } from './words.js'

// useTasks is so many of the tasks that run, with the latest reading of their output as result.
export function useTasks(most, seconds) {
  return useLoaded(most, every(seconds), async () => {
    const tasks = (await read('/v1/tasks')).tasks.filter((task) => task.state === 'active').slice(0, most)
    const outputs = tasks.map(({ spec }) => `${spec.output_device}/${spec.output_resource}`)
    const results = []
    for (let i = 0; i < outputs.length; i += fewRows) results.push(...(await read('/v1/latest', { series: outputs.slice(i, i + fewRows) })).readings)
    return tasks.map((task, i) => ({ ...task, result: results.find((r) => nameOf(r) === outputs[i]) }))
  })
}

// Results is the short list on the overview.
export function Results() {
  const [tasks] = useTasks(5, 20)
  return tasks?.length > 0 && html`
    <section class="card"><h2>${say('Tasks')}</h2><ul class="rows">${tasks.map((task) => html`<${Task} key=${task.id} ...${task} />`)}</ul></section>`
}

export function Task({ id, spec, result, children }) {
  const what = nameOf(spec) + (spec.op ? ` ${spec.op} ${spec.operand ?? 0}` : '')
  return html`
    <li>
      <div><b>${id}</b><small>${say('readings of {0} in each {1}', what, durationText(spec.every / 1e6))}</small></div>
      ${result
        ? html`<a class="result" href=${link({ show: nameOf(result) })}><b>${valueText(result)}</b><small>${momentText(secondsOf(result.time))}</small></a>`
        : html`<small>${say('no result yet')}</small>`}
      ${children}
    </li>`
}
