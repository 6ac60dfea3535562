// Letting a device in: its place in the registry, and its keys.
import { Action, Copy, shell, skerry } from './action.js'
import { given, path, Refusal, secondsOf, send } from './gateway.js'
import { html } from './html.js'
import { site } from './site.js'
import { durationText, momentText, say } from './words.js'

export function AddDevice({ device }) {
  const fields = [
    { name: 'name', label: say('Name'), value: device, required: true, placeholder: 'pump-7' },
    { name: 'note', label: say('Note (optional)') },
    { name: 'writes', label: say('Other devices that it sends for (optional)'), placeholder: 'hall/*' },
  ]
  const patterns = (text) => text.split(/\s+/).filter(Boolean)
  const run = async ({ name, note, writes }) => {
    await send('PUT', path`/v1/devices/${name}`, { note, writes: patterns(writes) }, { 'If-None-Match': '*' }).catch((error) => {
      throw error.status === 412 ? new Refusal({ detail: say('{0} is registered already. Its page makes a new key.', name) }) : error
    })
    return send('POST', path`/v1/devices/${name}/keys`, {})
  }
  return html`<${Action} label=${device ? say('Register') : say('Add a device')} needs="operator" fields=${fields} run=${run} Result=${Key}
    command=${({ name, note, writes }) => skerry('device add', [name || 'NAME'], { note, writes: patterns(writes) })} />`
}

function Key({ device, identity, secret }) {
  const url = `coaps://${location.hostname}:${given.coaps}` + path`/r/${device}/temperature`
  return html`
    <p class="warning" role="alert">${say('Give this key to the device now: it is shown only once.')}</p>
    <${Copy} label=${say('Identity')} text=${identity} />
    <${Copy} label=${say('Key')} text=${secret} />
    ${given.coaps
      ? html`<${Copy} label=${say('Try it with libcoap')} text=${shell('coap-client-openssl', '-m', 'post', '-e', '21.6', '-u', identity, '-k', secret, url)} />`
      : html`<p>${say('{0} takes no devices with keys: start it with --coaps.', site.node)}</p>`}`
}

// registered is the device's record, null for none.
export function Keys({ device, registered }) {
  if (!registered) return html`<div class="title">${say('It is not registered, and has no key.')}<${AddDevice} device=${device} /></div>`
  const overlap = { name: 'hours', label: say('Hours for which its other keys still count'), value: 24, type: 'number', min: 0, required: true }
  return html`
    <ul class="rows">${registered.keys.map(({ identity, created, expires_in: left, exposed }) => html`
      <li key=${identity}>
        <div><b>${identity}</b><small>${left === undefined ? say('since {0}', momentText(secondsOf(created))) : say('ends in {0}', durationText(left))}</small></div>
        ${exposed && html`<span class="look">${say('was on a stolen gateway')}</span>`}
        <${Action} label=${say('Revoke')} title=${say('Revoke the key {0}', identity)} needs="operator" warning=${say('A device that uses this key is shut out at once.')}
          command=${() => skerry('device key', [device, identity], { revoke: true })} run=${() => send('DELETE', path`/v1/devices/${device}/keys/${identity}`)} />
      </li>`)}
    </ul>
    <div class="buttons">
      <${Action} label=${say('New key')} needs="operator" fields=${[overlap]} Result=${Key}
        command=${({ hours }) => skerry('device key', [device], { overlap: Number(hours) + 'h' })}
        run=${({ hours }) => send('POST', path`/v1/devices/${device}/keys`, { overlap: hours * 3600 })} />
      <${Action} label=${say('Remove')} title=${say('Remove {0}', device)} needs="operator" warning=${say('Its keys end at once. Its readings stay.')}
        command=${() => skerry('device rm', [device])} run=${() => send('DELETE', path`/v1/devices/${device}`)} />
    </div>`
}
