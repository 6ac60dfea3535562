// html makes elements of a template: html`<p>${text}</p>`. Text in it is text, never markup.
// Beside it are the small elements that several views have.
import { h } from 'preact'
import htm from 'htm'
import { go, link, place } from './place.js'

export const html = htm.bind(h)

export function Problem({ error }) {
  return error && html`<p class="problem" role="alert">${error.message}</p>`
}

export function DeviceLink({ device }) {
  return html`<a href=${link({ device })}><b><bdi>${device}</bdi></b></a>`
}

export function Find({ label }) {
  return html`<input type="search" value=${place().find} placeholder=${label} aria-label=${label} onInput=${(event) => go({ find: event.target.value })} />`
}
