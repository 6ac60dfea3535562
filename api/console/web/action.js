// What an operator changes. A button opens a dialog that shows the command which does the same.
// The gateway checks what is asked, as it does for the command line.
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { given, Refusal } from './gateway.js'
import { html, Problem } from './html.js'
import { changed } from './site.js'
import { say } from './words.js'

const roles = ['viewer', 'operator', 'admin']
let open = () => {}

// Action is the button. Its properties:
//   label, title  of the button, and of the dialog where that says more
//   needs         the lowest role that may do it
//   warning       what cannot be taken back; optional
//   fields        [{ name, label, value, options: [[value, text]], and attributes of an input }]
//   command       from the fields' values to a command line
//   run           does it with these values
//   Result        shows what run returned; without it the dialog closes
export function Action(action) {
  return html`<button class="button" title=${action.title} onClick=${() => open(action)}>${action.label}</button>`
}

// Dialog is there once, so that it stays when its button goes.
export function Dialog() {
  const [action, setAction] = useState(null)
  open = setAction
  return action && html`<${Form} ...${action} closed=${() => setAction(null)} />`
}

function Form({ label, title = label, needs, warning, fields = [], command, run, Result, closed }) {
  const dialog = useRef()
  const [typed, setTyped] = useState(() => Object.fromEntries(fields.map((f) => [f.name, String(f.value ?? '')])))
  // The keyboard of a phone puts a space after a word, which nobody sees in a name.
  const values = Object.fromEntries(Object.entries(typed).map(([name, text]) => [name, text.trim()]))
  const [{ busy, error, result }, setOutcome] = useState({})
  useLayoutEffect(() => dialog.current.showModal(), [])
  useLayoutEffect(() => {
    if (result || error) dialog.current.querySelector('input, button').focus() // the pressed button has lost it
  }, [result, error])
  // A second Escape closes any dialog, but the answer may be a key that is shown only once.
  const onClose = () => (busy ? dialog.current.showModal() : closed())
  const close = () => dialog.current?.close()
  const may = roles.indexOf(given.role) >= roles.indexOf(needs)
  const submit = async (event) => {
    event.preventDefault()
    setOutcome({ busy: true })
    try {
      const result = await run(values)
      setOutcome(Result ? { result } : {})
      if (!Result) close()
    } catch (error) {
      setOutcome({ error: error instanceof Refusal ? error : new Error(say('No answer came. Look whether it was done before you try again.')) })
    }
    changed()
  }
  return html`
    <dialog ref=${dialog} onClose=${onClose} onCancel=${(event) => busy && event.preventDefault()} aria-label=${title}>
      <form onSubmit=${submit}>
        <h2>${title}</h2>
        ${result ? html`<${Result} ...${result} />` : html`
          ${fields.map((f) => html`<${Field} ...${f} value=${typed[f.name]} onInput=${(event) => setTyped({ ...typed, [f.name]: event.target.value })} />`)}
          ${warning && html`<p class="warning">${warning}</p>`}
          <${Copy} label=${say('The same on a terminal')} text=${command(values)} />
          ${!may && html`<p class="warning">${say('This needs the role {0}, and you are logged in as {1}.', needs, given.role)}</p>`}
          <${Problem} error=${error} />`}
        <div class="buttons">
          <button type="button" class="button" disabled=${busy} onClick=${close}>${say('Close')}</button>
          ${!result && html`<button class="button main" disabled=${busy || !may}>${label}</button>`}
        </div>
      </form>
    </dialog>`
}

function Field({ label, options, ...input }) {
  return html`
    <label>${label}${options
      ? html`<select ...${input}>${options.map(([value, text]) => html`<option value=${value}>${text}</option>`)}</select>`
      : html`<input autocomplete="off" autocapitalize="off" ...${input} />`}
    </label>`
}

export function Copy({ label, text }) {
  const [copied, setCopied] = useState()
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text), () => {}) // it can still be selected
  return html`
    <div class="copy" role="group" aria-label=${label}>
      <small>${label}</small><code>${text}</code>
      ${navigator.clipboard && html`<button type="button" class="button" onClick=${copy}>${copied === text ? say('Copied') : say('Copy')}</button>`}
    </div>`
}

// shell is a command line of words. Devices choose their names, and none may run in the terminal
// of who copies it.
export function shell(...words) {
  const quoted = (word) => `'${word.replace(/['\\]/g, "'\\$&'")}'`
  return words.map((word) => (/^[\w@%:./-]+$/.test(word) ? word : quoted(word))).join(' ')
}

// skerry is a command line of skerry's. Flags that are '' are left out, and lists repeated.
export function skerry(command, names = [], flags = {}) {
  const options = Object.entries(flags).flatMap(([flag, values]) => [values].flat().filter(Boolean).flatMap((v) => (v === true ? ['--' + flag] : ['--' + flag, v])))
  const words = names.some((name) => name.startsWith('-')) ? [...options, '--', ...names] : [...names, ...options]
  return shell('skerry', ...command.split(' '), ...words)
}
