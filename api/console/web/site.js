// The page's pulse. It asks for the site every two seconds while somebody can see it, and the
// whole page is drawn again. All else is asked for only then, so a hidden tab rests.
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { given, now, Refusal, send } from './gateway.js'

const pause = 2000 // ms

export const site = {
  ...given.site, // as GET /v1/site has it
  at: now(), // when the gateway answered last
  lost: false, // it has not answered since
  changes: 0, // that were made on this page
}

const opened = site.at
let wake = () => {}

export async function watch(draw) {
  document.addEventListener('visibilitychange', () => wake())
  for (;;) {
    await new Promise((resolve) => {
      wake = resolve
      if (!document.hidden) setTimeout(resolve, pause)
    })
    if (document.hidden) continue
    try {
      Object.assign(site, await send('GET', '/v1/site'), { at: now(), lost: false })
    } catch {
      site.lost = true
    }
    draw()
  }
}

// changed has everything asked for again.
export function changed() {
  site.changes++
  wake()
}

// every is a number that changes every so many seconds, while the gateway answers.
export function every(seconds) {
  return Math.floor((site.at - opened) / seconds)
}

export function leader() {
  return site.gateways.find((gateway) => gateway.role === 'leader')
}

// useLoaded returns [what load gave last, why the gateway refused since]. It calls load() when
// subject changes, and load(what it gave) when version does; both are compared as JSON. One call
// runs at a time, so a slow gateway gets no more to do. One that fails is repeated with the pulse.
// Where first is given it stands for the first call.
export function useLoaded(subject, version, load, first) {
  const [, draw] = useState()
  subject = JSON.stringify([subject, site.changes])
  version = JSON.stringify(version)
  const state = useRef(first ? { subject, version, value: first } : {}).current
  useLayoutEffect(() => {
    const known = state.subject === subject
    const attempt = subject + site.at
    if (state.busy || site.lost || state.failed === attempt || (known && state.version === version)) return
    state.busy = true
    load(known ? state.value : undefined).then(
      (value) => ({ value, subject, version, refusal: null }),
      (error) => ({ failed: attempt, refusal: error instanceof Refusal ? error : null }),
    ).then((outcome) => {
      Object.assign(state, outcome, { busy: false })
      draw({})
    })
  })
  return [state.value, state.refusal]
}
