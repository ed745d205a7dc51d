/** Makes versions the heads of their keys, and decides which previous heads become deltas. */
import { SHORT_LIST_BYTES } from '../../versions/types/list-chunks.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Version } from '../../versions/version.ts'
import { ITEM_WORK, type Steps } from '../entries/apply-limits.ts'
import { planDelta } from '../rows/delta-rows.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { EntryContext } from './entry-context.ts'

export interface HeadWrite {
  readonly entry: HeadEntry
  readonly version: Version
}

/** Comparing two versions is faster than parsing one. */
const BYTES_PER_DELTA_WORK = 4

export function* writeHeads(context: EntryContext, writes: Iterable<HeadWrite>): Steps<void> {
  for (const { entry, version } of writes) {
    if (context.isStepOver) yield 'turn'
    if (context.rows.mayLack) yield* loadForDelta(context, entry, version)
    writeHead(context, entry, version)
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

/** If the entry may lack rows, call `loadForDelta` first. */
export function writeHead(context: EntryContext, entry: HeadEntry, version: Version): void {
  const { state, rows } = context
  const previous = mayBeDelta(context, entry, version) && rows.whole(entry, entry.version!)
  const delta = previous ? planDelta(previous, version, state.incarnation) : undefined
  // The bytes that two versions of a list share are not compared.
  const compared = delta?.unsharedBytes ?? (previous ? entry.valueBytes : 0)
  context.work += ITEM_WORK + Math.floor(compared / BYTES_PER_DELTA_WORK)
  rows.superseding(entry)
  state.writeHead(entry, version, delta)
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
