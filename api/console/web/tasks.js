// Tasks, each with its latest result.
import { Action, skerry } from './action.js'
import { nameOf, path, read, secondsOf, send } from './gateway.js'
import { html, Problem } from './html.js'
import { link } from './place.js'
import { fewRows, mostRows } from './readings.js'
import { every, useLoaded } from './site.js'
import { durationText, momentText, say, valueText } from './words.js'

// useTasks is so many of the tasks that run, with the latest reading of their output as result.
function useTasks(most, seconds) {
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

export function Tasks() {
  const [tasks, refusal] = useTasks(mostRows, 4)
  return html`
    <section class="card">
      <div class="title"><h2>${say('Tasks')}</h2><${AddTask} /></div>
      <p>${say('A task counts readings as they come in. It moves to another gateway when its own fails.')}</p>
      <${Problem} error=${refusal} />
      <ul class="rows">${tasks?.map((task) => html`
        <${Task} key=${task.id} ...${task}>
          <small>${task.lease_left > 0 ? say('runs on {0}', task.node) : say('waits')}</small>
          <${Action} label=${say('End')} title=${say('End the task {0}', task.id)} needs="operator" warning=${say('It counts no more. What it has counted stays.')}
            command=${() => skerry('task cancel', [task.id])} run=${() => send('DELETE', path`/v1/tasks/${task.id}`)} />
        <//>`)}
      </ul>
    </section>`
}

function Task({ id, spec, result, children }) {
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

function AddTask() {
  const fields = [
    { name: 'id', label: say('Name'), required: true, placeholder: 'warm' },
    { name: 'device', label: say('Devices (* stands for anything)'), value: '*', required: true },
    { name: 'resource', label: say('Reading'), required: true, placeholder: 'temperature' },
    { name: 'where', label: say('Condition (optional)'), placeholder: '> 20', title: '> 20', pattern: ' *([<>]=?|!?=) *-?\\d+(\\.\\d+)? *' },
    { name: 'seconds', label: say('Seconds for each count'), value: 60, type: 'number', min: 1, required: true },
  ]
  const run = ({ id, device, resource, where, seconds }) => {
    const [, op, operand] = where.match(/([<>!=]+)(.+)/) ?? []
    const spec = { kind: 'count', device, resource, op, operand: op && Number(operand), every: seconds * 1e6, output_device: 'counts', output_resource: id }
    return send('POST', '/v1/tasks', { id, spec })
  }
  return html`<${Action} label=${say('Add a task')} needs="operator" fields=${fields} run=${run}
    command=${({ seconds, ...flags }) => skerry('task create count', [], { ...flags, every: Number(seconds) + 's', output: 'counts/' + flags.id })} />`
}
