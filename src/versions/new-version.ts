/** Creates the version that a put or delete leaves, once evaluate.ts has decided its outcome. */
import { assert } from '../base/assert.ts'
import { NEVER, type Timestamp } from '../base/ids.ts'
import { storeActor } from './actor.ts'
import { ownDotOf, type Missed } from './explain.ts'
import { writeRulesOf } from '../migrations/older-writes.ts'
import { whole, type AnyVersion } from './outline.ts'
import { storeVersion } from './store-version.ts'
import type { Value } from './value.ts'
import { advanceClock, dropThrough, EMPTY_CLOCK, pruneClock } from './vector-clock.ts'
import { withOptionalFields } from './version-codec.ts'
import type { Dot, Predecessor, VectorClock, Version } from './version.ts'
import type { IncomingWrite, WriteInput } from './write-input.ts'

/** The write as it is, as the successor of the head. */
export function newVersion(input: WriteInput, ownDot: Dot | undefined): Version {
  const { current, incoming, writeTimestamp, incarnation } = input
  const { author, value } = incoming
  const expiry = expiryOf(input, undefined)
  if (ownDot === undefined) {
    return blindVersion(current, value, expiry, writeTimestamp, incarnation, author)
  }
  const clock = clockWithOwnDot(input)
  const until = value === undefined ? NEVER : expiry
  const version = { timestamp: writeTimestamp, clock, dot: ownDot, author, expiry: until, value }
  return withOwnEdit(input, version, true)
}

/**
 * Creates a version with a dot of the store. A blind write (no context, own dots or precondition)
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
 * conflict again.
 */
export function keptVersion(input: WriteInput, head: AnyVersion): Version {
  const { dot, author, value } = whole(head)
  const expiry = value === undefined ? NEVER : head.expiry
  const clock = clockWithOwnDot(input)
  const version = { timestamp: input.writeTimestamp, clock, dot, author, expiry, value }
  return withOwnEdit(input, version, false)
}

/** The result of a merge, which is an event of the store that follows both sides. */
export function mergedVersion(
  input: WriteInput,
  { head, base }: Missed,
  value: Value | undefined,
): Version {
  const { incoming, writeTimestamp, incarnation } = input
  const clock = incoming.ownDots.length === 0 ? head.clock : clockWithOwnDot(input)
  const expiry = value === undefined ? NEVER : expiryOf(input, base)
  const version = storeVersion(clock, writeTimestamp, incarnation, incoming.author, expiry, value)
  return withOwnEdit(input, version, true)
}

/** The expiry of the new value. An offline edit that set none keeps that of the stored value. */
function expiryOf(input: WriteInput, mergeBase: AnyVersion | undefined): Timestamp {
  const { current, incoming, evaluation } = input
  const repeatsBase =
    mergeBase !== undefined && writeRulesOf(evaluation).repeatsExpiry(incoming, mergeBase)
  const keeps = incoming.keepExpiry === true || repeatsBase
  return keeps && current?.value !== undefined ? current.expiry : incoming.expiry
}

/** Adds what the clock does not tell about an offline edit. */
function withOwnEdit(input: WriteInput, version: Version, tookEffect: boolean): Version {
  const { incoming } = input
  const dot = ownDotOf(incoming)
  return withOptionalFields(version, {
    editedSince: tookEffect ? editedSinceOf(incoming) : undefined,
    recreatedAt: tookEffect && incoming.deletedAt !== undefined ? version.timestamp : undefined,
    prunedDot: dot && writeRulesOf(input.evaluation).prunedDotOf(dot, version),
  })
}

/** Undefined unless the write has several edits. */
function editedSinceOf({ editTimes, ownDots }: IncomingWrite): number | undefined {
  return editTimes !== undefined && editTimes.since < ownDots.at(-1)! ? editTimes.since : undefined
}

/**
 * The key's clock plus the last own dot. The context need not be merged in, because the write would
 * have been rejected if the context had an event that the key's clock lacks.
 */
function clockWithOwnDot(input: WriteInput): VectorClock {
  const { current, incoming, clockActors, incarnation } = input
  const { actor, counter } = ownDotOf(incoming)!
  const clock = current?.clock ?? EMPTY_CLOCK
  // A dot that is too old for the clock counts as pruned, and every pruning raises `dropped`.
  const advanced =
    counter > clock.dropped
      ? advanceClock(clock, actor, counter)
      : dropThrough(clock, clock.dropped + 1)
  return pruneClock(advanced, clockActors, storeActor(incarnation))
}
