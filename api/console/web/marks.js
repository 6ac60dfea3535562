// Marks on a time axis where a camera took a picture.
import { now, read, timeOf } from './gateway.js'
import { html } from './html.js'
import { every, site, useLoaded } from './site.js'
import { momentText, say } from './words.js'

const places = 100 // for the marks of an axis
const late = 60 // seconds that a frame may take until the site has it

// useFrames is the frames of span seconds up to end, or up to now, by time. Of many it is one for
// each camera and place.
export function useFrames({ span, end }) {
  const last = site.last_frame
  const [loaded] = useLoaded([span, end || every(120)], end || last, async (known) => {
    if (last === 0) return { frames: [], last }
    const asked = { from: Math.floor((end || now()) - span), after: known?.last }
    // Frames are picked by when they came in. Where there are few, those that came late are found too.
    let answer = await read('/v1/frames', { ...asked, limit: places })
    if (answer.next) answer = await read('/v1/frames', { ...asked, to: end ? end + late : null, step: Math.ceil(span / places) })
    return { frames: [...(known?.frames ?? []), ...answer.frames].sort((a, b) => timeOf(a) - timeOf(b)), last }
  })
  return loaded?.frames ?? []
}

// placeOf is where a frame is between two times: 0 at the first, 1 at the second.
export function placeOf(frame, from, to) {
  return (timeOf(frame) - from) / (to - from)
}

// near is the frame that was taken nearest to a time, within so many seconds.
export function near(frames, time, within) {
  const distance = (frame) => Math.abs(timeOf(frame) - time)
  return frames.reduce((best, frame) => (distance(frame) < (best ? distance(best) : within) ? frame : best), null)
}

// Marks are buttons, of which the keys for left and right go from one to the next. Of several frames
// in one place the first is shown. mark is told the frame that is pointed at, or null.
export function Marks({ frames, from, to, mark }) {
  const shown = new Map()
  for (const frame of frames.filter((f) => timeOf(f) >= from && timeOf(f) <= to)) {
    const place = Math.floor(timeOf(frame) / Math.ceil((to - from) / places))
    if (!shown.has(place)) shown.set(place, frame)
  }
  const move = (event) => event.target[{ ArrowLeft: 'previousElementSibling', ArrowRight: 'nextElementSibling' }[event.key]]?.focus()
  return html`
    <div class="marks" role="group" aria-label=${say('Pictures')} onKeyDown=${move}>
      ${[...shown.values()].map((frame, i) => html`
        <button key=${frame.seq} tabindex=${i === shown.size - 1 ? 0 : -1} aria-label="${frame.device}, ${momentText(timeOf(frame))}"
          style=${{ left: `${100 * placeOf(frame, from, to)}%` }}
          onFocus=${() => mark(frame)} onMouseEnter=${() => mark(frame)} onBlur=${() => mark(null)} onMouseLeave=${() => mark(null)}></button>`)}
    </div>`
}
