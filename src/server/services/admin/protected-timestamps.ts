/**
 * The Admin RPCs for protected timestamps ("holds" in the API). Changes are proposed to placement,
 * and the listing comes from this node's view.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { unknownKeyspace } from '../../../net/wire/request-context.ts'
import type { PlacementCommand } from '../../../placement/commands/command.ts'
import type { ProtectedTimestamp } from '../../../placement/state/protected-timestamps.ts'
import type { Node } from '../../node/node.ts'
import { maxSkewMicros } from '../../../base/clock-skew.ts'
import { expectReply } from './propose.ts'

/**
 * @throws RingKvError KEYSPACE_UNKNOWN, INVALID_ARGUMENT, SNAPSHOT_TOO_OLD, CLOCK_AHEAD, OVERLOADED
 */
export async function protectTimestamp(
  node: Node,
  { keyspace: name, readAt, purpose, lifeMs }: wire.TakeHoldRequest,
): Promise<wire.HoldInfo.$Properties> {
  const keyspace = name === '' ? undefined : node.cluster.view.keyspaceNamed(name)
  if (name !== '' && keyspace === undefined) throw unknownKeyspace(node.cluster, name)
  // Placement compares the two timestamps, and a node with a faster clock may have issued this one.
  node.clock.mergeNear(timestamp(readAt), maxSkewMicros(node.cluster.limits))
  const at = node.clock.now()
  return proposeChange(node, {
    kind: 'take-hold',
    at,
    keyspace: keyspace?.id ?? 0,
    readAt: readAt === 0 ? at : timestamp(readAt),
    purpose,
    lifeMs,
  })
}

/** @throws RingKvError NOT_FOUND, INVALID_ARGUMENT */
export function renewProtectedTimestamp(
  node: Node,
  { id, lifeMs }: wire.RenewHoldRequest,
): Promise<wire.HoldInfo.$Properties> {
  return proposeChange(node, { kind: 'renew-hold', at: node.clock.now(), hold: id, lifeMs })
}

/** @throws RingKvError INVALID_ARGUMENT */
export async function releaseProtectedTimestamp(
  node: Node,
  { id }: wire.ReleaseHoldRequest,
): Promise<wire.ReleaseHoldResponse.$Properties> {
  if (id === 0) throw invalid('the id of the protected timestamp is required')
  const reply = await node.membership.placement.propose({
    kind: 'release-hold',
    at: node.clock.now(),
    hold: id,
  })
  if (reply.kind === 'error') throw new RingKvError(reply.error, reply.message)
  return {}
}

/** The unexpired protected timestamps in this node's view. */
export function listProtectedTimestamps(node: Node): wire.HoldInfo.$Properties[] {
  const now = node.clock.peek()
  const active = node.cluster.view.protectedTimestamps.filter(({ expiresAt }) => expiresAt > now)
  return active.map((record) => infoOf(node, record))
}

async function proposeChange(
  node: Node,
  command: PlacementCommand,
): Promise<wire.HoldInfo.$Properties> {
  const reply = await node.membership.placement.propose(command)
  expectReply(reply, 'hold')
  return infoOf(node, reply.hold)
}

function infoOf(node: Node, record: ProtectedTimestamp): wire.HoldInfo.$Properties {
  const { id, keyspace, readAt, purpose, takenAt, expiresAt } = record
  const name = keyspace === 0 ? '' : (node.cluster.view.keyspace(keyspace)?.name ?? `#${keyspace}`)
  return { id, keyspace: name, readAt, purpose, takenAt, expiresAt }
}
