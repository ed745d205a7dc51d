/**
 * Chooses the time of a read that need not be strict (docs/design/05-transactions.md "Guarantees").
 * All shards that it touches get the same time, so that it is one consistent cut.
 *
 * A `snapshot` read without a time reads now. A `stale` read takes the newest time that the
 * replicas on this node have closed, if that is fresh enough. Else it takes the oldest time that
 * the client accepts: leaders can nearly always answer that without logging anything.
 */
import { RingKvError } from '../../base/errors.ts'
import { timestamp, type Timestamp } from '../../base/ids.ts'
import { wire } from '../../net/wire/protobuf.ts'
import { invalid } from '../../net/wire/request-context.ts'
import type { GatewayContext } from './context.ts'

/** How old a stale read may be where the client does not say. */
const STALENESS_DEFAULT_MS = 10_000

const { CONSISTENCY_STRICT, CONSISTENCY_SNAPSHOT } = wire.Consistency

/** What every read request says of its time. */
export interface AskedConsistency {
  readonly at?: number | null
  readonly consistency?: wire.Consistency | null
  readonly maxStalenessMs?: number | null
  readonly floor?: number | null
}

export function isStrict({ consistency }: AskedConsistency): boolean {
  return (consistency ?? CONSISTENCY_STRICT) === CONSISTENCY_STRICT
}

/**
 * @param tokens one in each shard that is read
 * @throws RingKvError INVALID_ARGUMENT, CLOCK_AHEAD, NO_QUORUM
 */
export function readTime(
  context: GatewayContext,
  asked: AskedConsistency,
  tokens: Iterable<number>,
): Timestamp {
  const at = timestamp(asked.at ?? 0)
  const floor = timestamp(asked.floor ?? 0)
  context.checkReadTime(floor)
  if (asked.consistency === CONSISTENCY_SNAPSHOT) {
    if (at !== 0) return at
    checkClockIsCurrent(context)
    return timestamp(Math.max(context.options.clock.now(), floor))
  }
  if (at !== 0) throw invalid('a stale read chooses its time itself; read at a time by a snapshot')
  const stalenessMs = asked.maxStalenessMs ?? 0
  const leftMicros = stalenessLeft(context, stalenessMs === 0 ? STALENESS_DEFAULT_MS : stalenessMs)
  const now = context.options.clock.peek()
  const oldest = now - leftMicros
  return timestamp(Math.max(1, oldest, floor, Math.min(now, closedUpTo(context, tokens))))
}

/**
 * Call before this node's clock chooses the time of a read that must not be stale.
 * @throws RingKvError NO_QUORUM if the clock may be behind after a suspend
 */
export function checkClockIsCurrent(context: GatewayContext): void {
  stalenessLeft(context, 0)
}

/**
 * The accepted staleness minus the possible lag of this node's clock, microseconds.
 * @throws RingKvError NO_QUORUM if the lag alone may exceed it
 */
function stalenessLeft({ options }: GatewayContext, stalenessMs: number): number {
  const leftMicros = stalenessMs * 1000 - Math.ceil(options.possibleLagMicros())
  if (leftMicros >= 0) return leftMicros
  throw new RingKvError(
    'NO_QUORUM',
    'this node was suspended or its wall clock was set, and other nodes have not confirmed the time yet',
  )
}

/** The time up to which replicas on this node have closed all these shards; 0 if one is missing. */
function closedUpTo(context: GatewayContext, tokens: Iterable<number>): number {
  const { shards } = context.cluster.view
  const { local } = context.router.options
  let least = Infinity
  for (const token of tokens) {
    const slot = shards.slotOf(token as Parameters<typeof shards.slotOf>[0])
    least = Math.min(least, local.closedUpTo(shards.shardAt(slot)))
  }
  return Number.isFinite(least) ? least : 0
}
