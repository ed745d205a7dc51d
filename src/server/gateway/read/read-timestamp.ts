/**
 * Chooses the timestamp of a snapshot read or a bounded-staleness read. All shards that the read
 * touches use the same timestamp, so the result is a consistent snapshot.
 *
 * A `snapshot` read without a timestamp reads at the current time. A `stale` read uses the closed
 * timestamp of the local replicas if that is recent enough, and is then served as a follower read.
 * Otherwise it uses the oldest timestamp that the client accepts, which a leader can almost always
 * serve without writing to its log.
 */
import { maxSkewMicros } from '../../../base/clock-skew.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { PointRead } from '../codec/read-codec.ts'

/** Default staleness bound of a stale read, in milliseconds. */
const STALENESS_DEFAULT_MS = 10_000

const { CONSISTENCY_STRICT, CONSISTENCY_SNAPSHOT } = wire.Consistency

/**
 * The consistency fields common to all read requests. `floor` is the client's minimum timestamp:
 * the newest one that it has seen.
 */
export interface ConsistencyOptions {
  readonly at?: number | null
  readonly consistency?: wire.Consistency | null
  readonly maxStalenessMs?: number | null
  readonly floor?: number | null
}

export function isStrict({ consistency }: ConsistencyOptions): boolean {
  return (consistency ?? CONSISTENCY_STRICT) === CONSISTENCY_STRICT
}

/**
 * The read of keys at the consistency that the request asks for.
 * @throws RingKvError INVALID_ARGUMENT, CLOCK_AHEAD, NO_QUORUM
 */
export function withConsistency(
  context: GatewayContext,
  read: PointRead,
  requested: ConsistencyOptions,
): PointRead {
  context.checkReadTime(read.at)
  if (isStrict(requested)) return read
  const tokens = read.keys.map((key) => context.tokenOf(read.keyspace, key))
  return { ...read, at: chooseReadTimestamp(context, requested, tokens), anyReplica: true }
}

/**
 * @param tokens one token in each shard that is read
 * @throws RingKvError INVALID_ARGUMENT, CLOCK_AHEAD, NO_QUORUM
 */
export function chooseReadTimestamp(
  context: GatewayContext,
  requested: ConsistencyOptions,
  tokens: Iterable<number>,
): Timestamp {
  const at = timestamp(requested.at ?? 0)
  const floor = timestamp(requested.floor ?? 0)
  context.checkReadTime(floor)
  // A restored keyspace cannot be read before its publication.
  const { clock, cluster } = context.options
  const minTimestamp = timestamp(Math.max(floor, Math.min(cluster.lastRestoredAt, clock.peek())))
  if (requested.consistency === CONSISTENCY_SNAPSHOT)
    return at === 0 ? currentTimestamp(context, minTimestamp) : at
  if (at !== 0)
    throw invalid(
      'a stale read chooses its own timestamp; use snapshot consistency to read at a given timestamp',
    )
  const stalenessMs = requested.maxStalenessMs ?? 0
  const remainingMicros = remainingStaleness(
    context,
    stalenessMs === 0 ? STALENESS_DEFAULT_MS : stalenessMs,
  )
  const now = context.options.clock.peek()
  const oldest = now - remainingMicros
  return timestamp(Math.max(1, oldest, minTimestamp, Math.min(now, closedUpTo(context, tokens))))
}

/**
 * Now, but not below `floor`, which the client may have from a node with a faster clock.
 * @param isValidatedLater the read is a transaction's. Its commit would reveal a clock that has
 *   missed a suspend, and is ordered after the floor.
 * @throws RingKvError CLOCK_AHEAD, or NO_QUORUM if the clock may be behind
 */
export function currentTimestamp(
  context: GatewayContext,
  floor: Timestamp,
  { isValidatedLater = false } = {},
): Timestamp {
  const { clock, cluster } = context.options
  if (!isValidatedLater) remainingStaleness(context, 0)
  context.checkReadTime(floor)
  if (isValidatedLater) clock.mergeNear(floor, maxSkewMicros(cluster.limits))
  return timestamp(Math.max(clock.now(), floor))
}

/**
 * The accepted staleness minus the possible lag of this node's clock, in microseconds.
 * @throws RingKvError NO_QUORUM if the lag alone may exceed it
 */
function remainingStaleness({ options }: GatewayContext, stalenessMs: number): number {
  const remainingMicros = stalenessMs * 1000 - Math.ceil(options.possibleLagMicros())
  if (remainingMicros >= 0) return remainingMicros
  throw new RingKvError(
    'NO_QUORUM',
    'this node was suspended or its wall clock was set, and other nodes have not confirmed the time yet',
  )
}

/**
 * The minimum closed timestamp of the local replicas of these shards; 0 if a shard has no local
 * replica.
 */
function closedUpTo(context: GatewayContext, tokens: Iterable<number>): number {
  const { shards } = context.cluster.view
  const { local } = context.router.options
  let minimum = Infinity
  for (const token of tokens) {
    const slot = shards.slotOf(token as Parameters<typeof shards.slotOf>[0])
    minimum = Math.min(minimum, local.closedUpTo(shards.shardAt(slot)))
  }
  return Number.isFinite(minimum) ? minimum : 0
}
