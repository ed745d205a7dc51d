/** Creates the version that a put or delete leaves, once its outcome is decided. */
import { assert } from '../base/assert.ts'
import { NEVER, type Timestamp } from '../base/ids.ts'
import { storeActor } from './actor.ts'
import { whole, type AnyVersion } from './outline.ts'
import { prunedDotOf } from './pruned-dots.ts'
import { storeVersion } from './store-version.ts'
import type { Value } from './value.ts'
import { advanceClock, dropThrough, EMPTY_CLOCK, pruneClock } from './vector-clock.ts'
import { withOptionalFields } from './version-codec.ts'
import type { Predecessor, VectorClock, Version } from './version.ts'
import type { WriteInput } from './write-input.ts'

/** The write as it is, as the successor of the head. */
export function newVersion(input: WriteInput): Version {
  const { current, incoming, writeTimestamp, incarnation } = input
  const { author, value, dot } = incoming
  const expiry = value === undefined ? NEVER : expiryOf(input)
  if (dot === undefined)
    return blindVersion(current, value, expiry, writeTimestamp, incarnation, author)
  const version = {
    timestamp: writeTimestamp,
    clock: clockWithEdit(input),
    dot,
    author,
    expiry,
    value,
  }
  return withEdit(input, version, true)
}

/**
 * Creates a version with a dot of the store. A blind write (no context and no precondition)
 * needs no other evaluation, because it overwrites the head unconditionally. This is the fast path
 * for most writes.
 */
export function blindVersion(
  current: Predecessor | undefined,
  value: Value | undefined,
  expiry: Timestamp,
  writeTimestamp: Timestamp,
  incarnation: string,
  author: string,
): Version {
  const head = current?.timestamp ?? NEVER
  assert(
    writeTimestamp > head,
    () => `write timestamp ${writeTimestamp} is not above the head's ${head}`,
  )
  const until = value === undefined ? NEVER : expiry
  return storeVersion(current?.clock, writeTimestamp, incarnation, author, until, value)
}

/**
 * The head's value with the losing write's dot added to its clock, so that neither side hits this
 * conflict again. An expired head leaves a tombstone with its expiry, unlike a deletion.
 */
export function keptVersion(input: WriteInput, head: AnyVersion): Version {
  const { dot, author, value } = whole(head)
  const expiry = value === undefined && !input.evaluation.keepsExpiredWinner ? NEVER : head.expiry
  const clock = clockWithEdit(input)
  const version = { timestamp: input.writeTimestamp, clock, dot, author, expiry, value }
  return withEdit(input, version, false)
}

/** The result of a merge, which is an event of the store that follows both sides. */
export function mergedVersion(input: WriteInput, value: Value | undefined): Version {
  const { incoming, writeTimestamp, incarnation } = input
  const clock = clockWithEdit(input)
  const expiry = value === undefined ? NEVER : expiryOf(input)
  const version = storeVersion(clock, writeTimestamp, incarnation, incoming.author, expiry, value)
  return withEdit(input, version, true)
}

function expiryOf({ current, incoming }: WriteInput): Timestamp {
  const keeps = incoming.keepExpiry === true
  return keeps && current?.value !== undefined ? current.expiry : incoming.expiry
}

/** Adds what the clock does not tell about an offline edit. */
function withEdit(input: WriteInput, version: Version, tookEffect: boolean): Version {
  const { dot, editTimes, recreates } = input.incoming
  if (dot === undefined) return version
  const hasSeveralEdits = editTimes !== undefined && editTimes.since < dot.counter
  return withOptionalFields(version, {
    editedSince: tookEffect && hasSeveralEdits ? editTimes.since : undefined,
    recreatedAt: tookEffect && recreates === true ? version.timestamp : undefined,
    prunedDot: input.evaluation.keepsPrunedDots ? prunedDotOf(dot, version) : undefined,
  })
}

/**
 * The key's clock, plus the dot of an offline edit. The context need not be merged in, because the
 * key's clock has every event that a reader can have seen.
 */
function clockWithEdit({ current, incoming, clockActors, incarnation }: WriteInput): VectorClock {
  const clock = current?.clock ?? EMPTY_CLOCK
  if (incoming.dot === undefined) return clock
  const { actor, counter } = incoming.dot
  // A dot that is too old for the clock counts as pruned, and every pruning raises `dropped`.
  const advanced =
    counter > clock.dropped
      ? advanceClock(clock, actor, counter)
      : dropThrough(clock, clock.dropped + 1)
  return pruneClock(advanced, clockActors, storeActor(incarnation))
}
