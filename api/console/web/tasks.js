// The view in which tasks are added and ended.
import { Action, skerry } from './action.js'
import { path, send } from './gateway.js'
import { html, Problem } from './html.js'
import { mostRows } from './readings.js'
import { Task, useTasks } from './results.js'
import { say } from './words.js'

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
