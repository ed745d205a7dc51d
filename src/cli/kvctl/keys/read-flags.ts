/** The `--at` and `--stale` flags, which select a snapshot read or a bounded-staleness read. */
import type { ReadOptions, RingKvClient } from '../../../client/index.ts'
import { usageError } from '../../../base/exit.ts'
import { parseTime } from '../../../syntax/times.ts'
import { parseDuration } from '../../../syntax/units.ts'

/** The flags that select the read timestamp. */
export interface ReadFlags {
  readonly at?: string
  readonly stale?: string | true
}

export const AT_FLAG = [
  '--at <time>',
  'read as of this time: -5m, 2026-01-31T12:00:00Z, or a version timestamp',
] as const

export const STALE_FLAG = [
  '--stale [duration]',
  'allow a stale read from any replica, at most this old (default: 10s)',
] as const

export function readOptions(kv: RingKvClient, { at, stale }: ReadFlags): ReadOptions {
  if (stale === undefined) {
    return at === undefined ? {} : { at: parseTime(at, kv.dispatcher.clusterClock.now()) }
  }
  if (at !== undefined) throw usageError('specify --at or --stale, not both')
  return {
    consistency: 'stale',
    ...(stale === true ? {} : { maxStalenessMs: parseDuration(stale) }),
  }
}
