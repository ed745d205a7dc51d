/**
 * Validates a strict read-only transaction: everything that it read must still be the newest, and
 * not be locked exclusively. Rows that are not in memory come from one fetch, which keeps few
 * values. Each is then at least as new as the check of the locks that preceded the fetch.
 */
import type { Key, Timestamp } from '../../base/ids.ts'
import { tokenOf } from '../../model/token.ts'
import type { LockTable } from '../../txn/locks.ts'
import type { RangeCheck, ReadCheck } from '../../txn/types.ts'
import { rangeContains } from '../descriptor.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'
import { dirtyInRange } from './cached-rows.ts'
import { OutlineFetch } from './outline-fetch.ts'
import {
  ELSEWHERE,
  type ReadElsewhere,
  type ReadLocked,
  type ReadNeeds,
  type RulesLookup,
} from './reads.ts'
import type { RowFetch } from './row-fetch.ts'
import { RangeValidation, validateRead } from './validation.ts'

export type ConfirmResult =
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'changed'; readonly key: Key }
  | ReadLocked
  | ReadNeeds
  | ReadElsewhere

class ConfirmFetch extends OutlineFetch {
  readonly validations: RangeValidation[] = []
}

/** `now` must be at least every clock reading that was used to evaluate an expiry. */
export function confirmReads(
  state: ShardState,
  { reads, ranges }: { reads: readonly ReadCheck[]; ranges: readonly RangeCheck[] },
  rules: RulesLookup,
  now: Timestamp,
  fetched: RowFetch | undefined,
): ConfirmResult {
  const block = confirmBlocker(state.prepared.locks, reads, ranges)
  if (block !== undefined) return block
  const fetch = new ConfirmFetch(state)
  const cached: HeadEntry[] = []
  for (const check of reads) {
    const entry = state.heads.get(check.keyspace, check.key)
    const partition = rules.get(check.keyspace)?.partition
    if (entry === undefined && partition === undefined) return { kind: 'changed', key: check.key }
    const token = entry?.token ?? tokenOf(check.keyspace, check.key, partition!)
    if (!rangeContains(state.descriptor.range, token)) return ELSEWHERE
    if (entry !== undefined) cached.push(entry)
    const head = entry ?? fetched?.heldHead(check)
    if (head === undefined) fetch.wantHead(check.keyspace, check.key, token, 'outline')
    else if (validateRead(state, check, head.version, now).kind === 'changed') {
      return { kind: 'changed', key: check.key }
    }
  }
  if (ranges.some(({ token }) => !rangeContains(state.descriptor.range, token))) return ELSEWHERE
  if (fetched instanceof ConfirmFetch && fetch.filled) return resultOf(state, fetched, now)
  for (const check of ranges) {
    const validation = new RangeValidation(state, check, now, rules.get(check.keyspace)?.partition)
    fetch.validations.push(validation)
    const dirty = dirtyInRange(state, check)
    const keys = new Set(dirty.map(({ key }) => key))
    if (dirty.every(({ key, version }) => validation.visit(key, version)))
      fetch.visitRange(check, (key, head) => keys.has(key) || validation.visit(key, head))
  }
  if (fetch.filled) return resultOf(state, fetch, now)
  fetch.holdCached(cached)
  return { kind: 'needs', fetch }
}

function resultOf(state: ShardState, { validations }: ConfirmFetch, now: Timestamp): ConfirmResult {
  for (const validation of validations) {
    for (const { key, version } of dirtyInRange(state, validation.check))
      validation.isNotNewer(key, version)
    const validity = validation.resultAt(now)
    if (validity.kind === 'changed') return { kind: 'changed', key: validity.key }
  }
  return { kind: 'unchanged' }
}

function confirmBlocker(
  locks: LockTable,
  reads: readonly ReadCheck[],
  ranges: readonly RangeCheck[],
): ReadLocked | undefined {
  if (locks.isEmpty) return undefined
  for (const { keyspace, key } of reads) {
    const block = locks.readBlocker(keyspace, key, Infinity)
    if (block !== undefined) return { kind: 'locked', holder: block.holder, key }
  }
  for (const range of ranges) {
    const block = locks.rangeBlocker(range, Infinity)
    if (block !== undefined) return { kind: 'locked', holder: block.holder, key: block.key }
  }
  return undefined
}
