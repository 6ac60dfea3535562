// All views but the first. They are loaded when somebody goes to one.
import { Dialog } from './action.js'
import { Device } from './device.js'
import { Devices } from './devices.js'
import { Events } from './events.js'
import { html } from './html.js'
import { Settings } from './settings.js'
import { Tasks } from './tasks.js'

export function View({ view, device }) {
  const Shown = device ? Device : { devices: Devices, tasks: Tasks, events: Events, settings: Settings }[view]
  return html`<${Shown} key=${device} device=${device} /><${Dialog} />`
}
