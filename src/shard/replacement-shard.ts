/**
 * The initial state of a replacement shard, which takes over the tokens of a shard that has
 * permanently lost its quorum. It starts from everything that one surviving replica had applied.
 * Versions stay in place, because the replacement takes over that replica's segment. Rows whose
 * keys contain the shard id are copied.
 */
import type { ShardId, Timestamp } from '../base/ids.ts'
import type { Descriptor, TokenRange } from './descriptor.ts'
import { confStateOf } from './membership.ts'
import { shardTableBounds, versionRangesOf, type KeyBounds } from './rows/keys.ts'
import type { MetaRow } from './state/meta-row.ts'

const OWN_TABLES = ['prepared', 'outcomes', 'marks', 'conflicts', 'garbage'] as const

/**
 * The replacement shard's `meta` row.
 * @param at a timestamp above all that the lost shard assigned; the replacement assigns only higher
 *   ones
 */
export function replacementMeta(lost: MetaRow, replacement: Descriptor, at: Timestamp): MetaRow {
  return {
    ...lost,
    descriptor: replacement,
    confState: confStateOf(replacement),
    lastTimestamp: at,
    maxCommitTimestamp: at,
    readBound: at,
    closed: { timestamp: at, index: lost.appliedIndex },
    replacedAt: at,
    replaces: lost.descriptor.shard,
    usage: replacementUsage(lost, replacement),
    inherits: [],
  }
}

/**
 * The surviving replica may have missed a split, in which case part of its range now belongs to
 * another shard.
 */
function replacementUsage(
  { usage, descriptor }: MetaRow,
  replacement: Descriptor,
): MetaRow['usage'] {
  const share = widthOf(replacement.range) / widthOf(descriptor.range)
  if (share === 1) return usage
  return new Map([...usage].map(([keyspace, use]) => [keyspace, use.divide(share)]))
}

/** The key ranges of the rows whose keys contain the shard id, one per table. */
export function ownRowsOf({ segment }: Pick<MetaRow, 'segment'>, shard: ShardId): KeyBounds[] {
  return OWN_TABLES.map((table) => shardTableBounds(table, segment, shard))
}

/** The key ranges of the lost shard's versions outside the replacement's token range. */
export function versionsOutside(lost: MetaRow, { range }: Descriptor): KeyBounds[] {
  const { segment, descriptor, gcPoints } = lost
  const outside = [
    { start: descriptor.range.start, end: range.start },
    { start: range.end, end: descriptor.range.end },
  ]
  return outside
    .filter(({ start, end }) => start < end)
    .flatMap((part) => versionRangesOf(segment, [...gcPoints.keys()], part))
}

function widthOf({ start, end }: TokenRange): number {
  return end - start
}
