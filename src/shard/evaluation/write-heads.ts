/** Makes versions the heads of their keys, and decides which previous heads become deltas. */
import { whole } from '../../versions/outline.ts'
import { SHORT_LIST_BYTES } from '../../versions/types/list-chunks.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import type { Version } from '../../versions/version.ts'
import { ITEM_WORK, PAUSED, type Steps } from './apply-limits.ts'
import { planDelta } from '../rows/delta-rows.ts'
import { mayWriteAhead } from '../rows/around-batch.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { EntryContext } from './entry-context.ts'

export interface HeadWrite {
  readonly entry: HeadEntry
  readonly version: Version
}

/** Comparing two versions is faster than parsing one. */
const BYTES_PER_DELTA_WORK = 4

/** The large values of a transaction beyond this many bytes are written ahead of its batch. */
const IN_BATCH_BYTES_MAX = 4 << 20

export function* writeHeads(context: EntryContext, writes: Iterable<HeadWrite>): Steps<void> {
  let bytes = 0
  for (const { entry, version } of writes) {
    if (context.work >= context.stepWork) yield PAUSED
    if (entry.isOutline) yield* loadForDelta(context, entry, version)
    writeHead(context, entry, version)
    bytes += entry.valueBytes
    if (bytes > IN_BATCH_BYTES_MAX) mayWriteAhead(entry.packed!)
  }
}

/** Loads the value of the head if `version` may turn it into a delta. */
export function* loadForDelta(
  context: EntryContext,
  entry: HeadEntry,
  version: Version,
): Steps<void> {
  if (mayBeDelta(context, entry, version)) yield* context.rows.loadHead(entry)
}

/** If the head may be an outline, call `loadForDelta` first. */
export function writeHead(context: EntryContext, entry: HeadEntry, version: Version): void {
  const { state, rows } = context
  context.work += ITEM_WORK
  if (entry.valueBytes <= rows.smallBytes) {
    state.writeHead(entry, version)
    return
  }
  const previous =
    mayBeDelta(context, entry, version) && whole(rows.withValue(entry, entry.version!))
  const delta = previous ? planDelta(previous, version, state.incarnation) : undefined
  // The bytes that two versions of a list share are not compared.
  const compared = delta?.unsharedBytes ?? (previous ? entry.valueBytes : 0)
  context.work += Math.floor(compared / BYTES_PER_DELTA_WORK)
  // The large row of a delta is deleted, so readers could not take the value from there.
  if (previous && delta && entry.isOutline) state.heads.restoreValue(entry, previous)
  rows.superseding(entry)
  state.writeHead(entry, version, delta)
}

/** Whether a new value may turn its predecessor into a delta, as far as is known without that. */
export function mayMakeDelta(value: Value | undefined): boolean {
  if (value?.type !== 'list' && value?.type !== 'json') return false
  return 2 * valueBytes(value) > SHORT_LIST_BYTES
}

/** Needs only the outline of the head. */
function mayBeDelta(
  { state, evaluation }: EntryContext,
  entry: HeadEntry,
  { value }: Version,
): boolean {
  if (entry.valueBytes <= SHORT_LIST_BYTES || !evaluation.storesDeltas) return false
  if (value?.type !== 'list' && value?.type !== 'json') return false
  if (evaluation.boundsDeltas && entry.valueBytes > 2 * valueBytes(value)) return false
  const previous = entry.version!
  return previous.value?.type === value.type && !state.isCollected(entry.keyspace, previous)
}
