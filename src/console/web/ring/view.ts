/** The range of tokens that the ring shows, and where a token is on the screen. */
import { RING_TOKENS, type Arc } from '../../api/cluster.ts'

export interface View {
  readonly from: number
  readonly to: number
}

export const WHOLE_RING: View = { from: 0, to: RING_TOKENS }
const TOKENS_MIN = 16
const TURN = 2 * Math.PI
/** A zoomed view is drawn as an open ring with this gap at the top, in radians. */
const GAP = 0.5

export function isWhole({ from, to }: View): boolean {
  return to - from === RING_TOKENS
}

export function viewAround(center: number, tokens: number): View {
  const width = Math.round(Math.min(RING_TOKENS, Math.max(TOKENS_MIN, tokens)))
  const from = Math.round(Math.min(RING_TOKENS - width, Math.max(0, center - width / 2)))
  return { from, to: from + width }
}

/** @param shift in widths of the view */
export function panned({ from, to }: View, shift: number): View {
  return viewAround((from + to) / 2 + shift * (to - from), to - from)
}

export function middleOf({ start, end }: Pick<Arc, 'start' | 'end'>): number {
  return (start + end) / 2
}

/** The canvas angle of a token. Tokens increase clockwise from the top. */
export function angleOf(view: View, token: number): number {
  const gap = isWhole(view) ? 0 : GAP
  const share = Math.min(1, Math.max(0, (token - view.from) / (view.to - view.from)))
  return -TURN / 4 + gap / 2 + share * (TURN - gap)
}

/** The token in the direction (`x`, `y`) from the center; undefined in the gap. */
export function tokenAt(view: View, x: number, y: number): number | undefined {
  const gap = isWhole(view) ? 0 : GAP
  const share = (((Math.atan2(y, x) + TURN * 1.25) % TURN) - gap / 2) / (TURN - gap)
  return share >= 0 && share < 1 ? view.from + share * (view.to - view.from) : undefined
}
