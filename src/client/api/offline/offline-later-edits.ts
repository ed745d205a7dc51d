/**
 * Moves the edits that a program made during a commit onto the version that the commit wrote. On
 * their old base they could not be merged any more, because a merge would count the committed edits
 * twice.
 */
import { RingKvError } from '../../../base/errors.ts'
import { NEWEST_RULES } from '../../../versions/evaluation-rules.ts'
import { parseRules } from '../../../versions/json/rules.ts'
import { mergeValues } from '../../../versions/merge.ts'
import { valuesEqual } from '../../../versions/value-codec.ts'
import type { Value } from '../../../versions/value.ts'
import type { WriteResult } from '../../wire/entries.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions, MergeRules } from '../options/options.ts'
import type { OfflineClock } from './offline-clock.ts'
import type { CommitDefaults } from './offline-commit.ts'
import { readVersionAt } from './offline-fetch.ts'
import {
  dotOf,
  keepsExpiry,
  rebased,
  type DatedOperation,
  type OfflineKeyState,
  type OfflineVersion,
} from './offline-key.ts'
import { readStoredRules } from './offline-rules.ts'

export interface CommittedEdit {
  /** The value that the later edits start from. */
  readonly start: Value | undefined
  readonly version: OfflineVersion
  readonly isMerged: boolean
  /** The rules of the key's collection. */
  readonly stored: MergeRules
}

export async function readCommitted(
  core: ClientCore,
  state: OfflineKeyState,
  { outcome, timestamp }: WriteResult,
  options: CallOptions,
): Promise<CommittedEdit> {
  const isMerged = outcome === 'MERGED'
  const [version, [stored = {}]] = await Promise.all([
    readVersionAt(core, state, timestamp, options),
    readStoredRules(core, isMerged ? [state] : [], options),
  ])
  return { start: state.value, version, isMerged, stored }
}

/** Returns `state` itself if its edits conflict with the version. Their commit will say so. */
export function onCommitted(
  state: OfflineKeyState,
  committed: CommittedEdit,
  defaults: CommitDefaults,
  clock: OfflineClock,
): OfflineKeyState {
  const operations = operationsOn(state, committed, defaults)
  if (operations === undefined) return state
  try {
    // An export may have the timestamps, so they change only if they must.
    return rebased(state, committed.version, operations, (least, { date }) =>
      date > least ? date : clock.nextTimestamp(least),
    )
  } catch (error) {
    if (error instanceof RingKvError) return state
    throw error
  }
}

function operationsOn(
  { value, expiry, edit }: OfflineKeyState,
  { start, version, isMerged, stored }: CommittedEdit,
  defaults: CommitDefaults,
): readonly DatedOperation[] | undefined {
  const { operations, merge = defaults.merge ?? {}, onConflict = defaults.onConflict } = edit!
  const theirs = version.value
  if (start && theirs ? valuesEqual(start, theirs) : start === theirs) return operations
  if (!isMerged || onConflict === 'abort' || onConflict === 'lww') return undefined
  if (keepsExpiry(edit!)) return operations
  if (operations[0]!.op !== 'put') return undefined
  const result = mergeValues(start, theirs, value, {
    text: onConflict === 'text',
    mineIsHigher: true,
    evaluation: NEWEST_RULES,
    valueByteLimit: Infinity,
    paths: [merge, stored].flatMap((each) => parseRules(Object.entries(each))),
  })
  if (result.kind !== 'merged' || result.value === undefined) return undefined
  return [{ op: 'put', value: result.value, expiry, date: dotOf(edit!) }]
}
