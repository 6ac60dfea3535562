// What the cameras saw.
import { useState } from 'preact/hooks'
import { now, query, read, timeOf } from './gateway.js'
import { DeviceLink, html } from './html.js'
import { Marks, useFrames } from './marks.js'
import { every, site, useLoaded } from './site.js'
import { ageText, momentText, say } from './words.js'

const mostCameras = 12 // on the overview; each has its own page too
const mostPictures = 24 // on that page
const hour = 3600

// With its sum in the URL a browser keeps a picture.
function sourceOf({ seq, sha256 }, width) {
  return `/v1/frames/${seq}?${query({ consistency: 'local', sha256: sha256.slice(0, 16), width })}`
}

// A browser can show much of a damaged picture, which the gateway cannot make smaller.
function Thumbnail({ frame }) {
  const [failed, setFailed] = useState() // a seq
  return html`<img src=${sourceOf(frame, failed === frame.seq ? null : 320)} width=${frame.width} height=${frame.height} loading="lazy"
    onError=${() => setFailed(frame.seq)} alt=${say('Picture of {0}, {1}', frame.device, momentText(timeOf(frame)))} />`
}

// Picture shows a frame beside its place on the time axis, which goes from 0 to 1. It keeps to the
// left where it can: what the motion caused is on the right.
export function Picture({ frame, place }) {
  const beside = place < 0.4 ? { left: `calc(${100 * place}% + 14px)` } : { right: `calc(${100 * (1 - place)}% + 14px)` }
  return html`<figure class="picture" style=${beside}><${Thumbnail} frame=${frame} /><figcaption>${frame.device}, ${momentText(timeOf(frame))}</figcaption></figure>`
}

// Cameras shows the latest picture of each camera, and the marks of its last hour.
export function Cameras() {
  const [cameras = []] = useLoaded(every(120), site.last_frame, async () => (site.last_frame ? (await read('/v1/cameras')).cameras : []))
  const frames = useFrames({ span: hour })
  return cameras.length > 0 && html`
    <section class="card cameras">
      <h2>${say('Cameras: latest motion')}</h2>
      ${cameras.slice(0, mostCameras).map((c) => html`<${Camera} key=${c.device} ...${c} frames=${frames.filter((f) => f.device === c.device)} />`)}
      ${cameras.length > mostCameras && html`<a href="#view=devices">${say('and {0} more', cameras.length - mostCameras)}</a>`}
    </section>`
}

function Camera({ device, latest, frames }) {
  const [marked, setMarked] = useState(null)
  const frame = marked ?? latest
  return html`
    <div class="camera">
      <a href=${sourceOf(frame)}><${Thumbnail} frame=${frame} /></a>
      <p><${DeviceLink} device=${device} /> ${ageText(timeOf(frame))}</p>
      <${Marks} frames=${frames} from=${now() - hour} to=${now()} mark=${setMarked} />
      <small>${say('Last hour')}</small>
    </div>`
}

// usePictures is the latest frames of a device, and Gallery shows them.
export function usePictures(device) {
  const [frames = []] = useLoaded(device, site.last_frame, async () => {
    const { cameras } = await read('/v1/cameras')
    if (!cameras.some((camera) => camera.device === device)) return []
    const { frames } = await read('/v1/frames', { device: device.replace(/[*?[\]\\]/g, '?'), order: 'desc', limit: mostPictures })
    return frames.filter((frame) => frame.device === device)
  })
  return frames
}

export function Gallery({ frames }) {
  return frames.length > 0 && html`
    <section class="card">
      <h2>${say('Pictures')}</h2>
      <div class="gallery">${frames.map((frame) => html`
        <figure key=${frame.seq}><a href=${sourceOf(frame)}><${Thumbnail} frame=${frame} /></a><figcaption>${momentText(timeOf(frame))}</figcaption></figure>`)}
      </div>
    </section>`
}
