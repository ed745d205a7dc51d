/** The state of the Ring page, which lives in the URL, and the actions that change it. */
import type { Arc, Ring } from '../../api/cluster.ts'
import { linkTo, placeOf } from '../lib/location.ts'
import type { Coloring } from './colors.ts'
import { isWhole, middleOf, panned, viewAround, WHOLE_RING, type View } from './view.ts'

export interface RingState {
  readonly view: View
  readonly coloring: Coloring
  readonly shard: string | undefined
}

const ZOOM_FACTOR = 2
/** Clicking a run of shards zooms to this many times its width. */
const RUN_ZOOM = 3

export function stateOf(query: URLSearchParams): RingState {
  const [from, to] = [Number(query.get('from')), Number(query.get('to'))]
  const color = query.get('color')
  return {
    view: to > from ? viewAround((from + to) / 2, to - from) : WHOLE_RING,
    coloring: color === 'load' || color === 'size' ? color : 'leader',
    shard: query.get('shard') ?? undefined,
  }
}

export class Controls {
  private readonly ring: Ring
  /** The arc that contains the selected shard, if it is in view. */
  private readonly selected: Arc | undefined

  constructor(ring: Ring, selected: Arc | undefined) {
    this.ring = ring
    this.selected = selected
  }

  /** From the URL, because a second key can be pressed before the page shows the first. */
  private get state(): RingState {
    return stateOf(placeOf(location.hash).query)
  }

  change(changes: Partial<RingState>): void {
    const { view, coloring, shard } = { ...this.state, ...changes }
    const color = coloring === 'leader' ? undefined : coloring
    location.replace(linkTo('ring', { ...(isWhole(view) ? {} : view), color, shard }))
  }

  /** @param direction 1 = in, -1 = out */
  zoom(direction: number): void {
    const { from, to } = this.state.view
    const center = middleOf(this.selected ?? { start: from, end: to })
    this.change({ view: viewAround(center, (to - from) / ZOOM_FACTOR ** direction) })
  }

  pan(direction: number): void {
    this.change({ view: panned(this.state.view, direction / 2) })
  }

  pick(arc: Arc): void {
    if (arc.count === 1) this.change({ shard: String(arc.shard) })
    else this.change({ view: viewAround(middleOf(arc), RUN_ZOOM * (arc.end - arc.start)) })
  }

  onKeyDown(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey) return
    const { key } = event
    if (key === 'ArrowRight' || key === 'ArrowDown') this.step(1)
    else if (key === 'ArrowLeft' || key === 'ArrowUp') this.step(-1)
    else if (key === '+' || key === '=') this.zoom(1)
    else if (key === '-') this.zoom(-1)
    else if (key === '0') this.change({ view: WHOLE_RING })
    else if (key === 'Escape') this.change({ shard: undefined })
    else return
    event.preventDefault()
  }

  /** Selects the neighboring arc. At the edge of a zoomed view, pans instead. */
  private step(direction: number): void {
    const { arcs } = this.ring
    const next = this.selected === undefined ? 0 : arcs.indexOf(this.selected) + direction
    const arc = isWhole(this.ring) ? arcs.at(next % arcs.length) : arcs[next]
    if (arc === undefined) this.pan(direction)
    else this.change({ shard: String(arc.shard) })
  }
}
