/**
 * The earlier states of a document that was edited offline several times. They show when each field
 * last changed, which the rule `lww` needs. The operations do not, because a put replaces those
 * before it.
 */
import { isCanonical } from '../../../versions/json/canonicalize.ts'
import type { Value } from '../../../versions/value.ts'

/** Gives the document as it was after the edit at `date`: `text` replaces `[start, end)`. */
interface Undo {
  readonly date: number
  readonly start: number
  readonly end: number
  /** UTF-8 with one character per byte, like the document. */
  readonly text: string
}

export interface Trail {
  /** The date of the first edit. The steps may no longer reach back to it. */
  readonly since: number
  /** Oldest first. The last one applies to the current document. */
  readonly steps: readonly Undo[]
}

/** A trail drops its oldest steps beyond this number, or this many bytes of their text. */
const STEPS_MAX = 1024
const BYTES_MAX = 1 << 20

/** The canonical text of a document; empty for any other value. */
export function textOf(value: Value | undefined): string {
  return value?.type === 'json' ? value.value : ''
}

/** The trail after the document `before`, which dates from `date`, has changed to `after`. */
export function extended(trail: Trail, date: number, before: string, after: string): Trail {
  const shorter = Math.min(before.length, after.length)
  let [start, tail] = [0, 0]
  while (start < shorter && before[start] === after[start]) start++
  while (start + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++
  // A slice would keep the whole document in memory.
  const text = Buffer.from(before.slice(start, before.length - tail), 'latin1').toString('latin1')
  const steps = [
    ...trail.steps.slice(1 - STEPS_MAX),
    { date, start, end: after.length - tail, text },
  ]
  let bytes = 0
  const dropped = steps.findLastIndex((step) => (bytes += step.text.length) > BYTES_MAX)
  return { since: trail.since, steps: steps.slice(dropped + 1) }
}

/** The documents before `current`, newest first, each with the date of the edit that made it. */
export function* earlierDocuments(
  { steps }: Trail,
  current: string,
): Generator<{ readonly date: number; readonly text: string }> {
  let text = current
  for (const step of steps.toReversed()) {
    text = text.slice(0, step.start) + step.text + text.slice(step.end)
    // An export may have been damaged. The dates of the remaining changes are then unknown.
    if (text !== '' && !isCanonical(text)) return
    yield { date: step.date, text }
  }
}
