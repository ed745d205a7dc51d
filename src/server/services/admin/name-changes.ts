/**
 * Completes a change that takes a name from a keyspace: a rename, a drop or the swap of a restore.
 * Placement cannot reach a node that is paused or cut off, so every shard logs a name fence
 * instead, and then refuses gateways whose map is older. See
 * docs/internals/placement.md "Keyspaces".
 */
import { RingKvError } from '../../../base/errors.ts'
import { token, TOKEN_END, type KeyspaceId } from '../../../base/ids.ts'
import { inTime, sleep } from '../../../base/sleep.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import type { CommandOf } from '../../../shard/messages/command.ts'
import type { Node } from '../../node/node.ts'
import { PROPAGATION_TIMEOUT_MS } from './propose.ts'

/** How long the caller waits for the fences, in milliseconds. It covers an election. */
const WAIT_MS = 5_000
/** How long this node keeps trying to reach a shard, in milliseconds. */
const DELIVERY_MS = 600_000
/**
 * Timeout of one attempt, in milliseconds. The router does not resend to a leader that stays
 * reachable, and a fence may be logged twice.
 */
const ATTEMPT_MS = 10_000
const RETRY_MS = 200
const WHOLE_RING: TokenRange = { start: 0, end: TOKEN_END }

/**
 * Returns false if some shard may still accept the former name. Delivery then continues in the
 * background.
 * @param isInMap whether this node's map has the change
 * @param formerHolders the keyspaces that lost a name, asked once the map has the change
 */
export async function completeNameChange(
  node: Node,
  isInMap: () => boolean,
  formerHolders: () => readonly KeyspaceId[],
): Promise<boolean> {
  const { view } = node.cluster
  const { placement } = node.membership
  await placement.waitForMap(isInMap, PROPAGATION_TIMEOUT_MS)
  const deliver = async (): Promise<boolean> => {
    await placement.waitForMap(isInMap, DELIVERY_MS)
    if (!isInMap()) return false
    const keyspaces = formerHolders()
    return keyspaces.length === 0 || fenceKeyspaces(node, keyspaces, view.version)
  }
  return (await inTime(node.environment.scheduler, WAIT_MS, deliver())) ?? false
}

/**
 * Makes every shard refuse requests for these keyspaces from a gateway whose map is older than
 * `mapVersion`. Returns false if it gives up on a shard.
 */
export function fenceKeyspaces(
  node: Node,
  keyspaces: readonly KeyspaceId[],
  mapVersion: number,
): Promise<boolean> {
  const deadlineMs = node.environment.clock.monotonicMs() + DELIVERY_MS
  return fenceRange(node, WHOLE_RING, { kind: 'fence-names', keyspaces, mapVersion }, deadlineMs)
}

async function fenceRange(
  node: Node,
  range: TokenRange,
  fence: CommandOf<'fence-names'>,
  deadlineMs: number,
): Promise<boolean> {
  const { shards } = node.cluster.view
  const { router } = node.requests
  const { clock, scheduler } = router.options
  const fenceShard = async (owned: TokenRange): Promise<boolean> => {
    const isSingleShard = (): boolean =>
      shards.slotOf(token(owned.start)) === shards.slotOf(token(owned.end - 1))
    const isLogged = await new Promise<boolean>((resolve) => {
      const span = { isSingleShard, onSplit: () => resolve(false) }
      const done = (reply: unknown): void => resolve(!(reply instanceof RingKvError))
      const attemptEndMs = Math.min(deadlineMs, clock.monotonicMs() + ATTEMPT_MS)
      router.propose(owned.start, fence, attemptEndMs, done, { span })
    })
    if (isLogged || clock.monotonicMs() >= deadlineMs) return isLogged
    await sleep(scheduler, RETRY_MS)
    return fenceRange(node, owned, fence, deadlineMs)
  }
  const ranges = shards.overlapping(range).map((slot) => shards.descriptorAt(slot).range)
  return (await Promise.all(ranges.map(fenceShard))).every(Boolean)
}
