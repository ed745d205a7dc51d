/**
 * The Admin RPC for unsafe recovery of a shard that has permanently lost its quorum. It finds the
 * surviving replicas and abandons the shard. Placement and the chosen survivor's node then create
 * the replacement shard.
 */
import { RingKvError } from '../../../base/errors.ts'
import { shardId, type NodeId, type ShardId } from '../../../base/ids.ts'
import { encodeSurvivor, type Survivor } from '../../../net/peer/survivor-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { isLost, majorityProblem, type LostShard } from '../../../placement/state/lost-shards.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { Node } from '../../node/node.ts'
import { expectReply } from './propose.ts'

/**
 * How long to wait for the committed change to reach this node's view. The RPC succeeds either way.
 */
const PROPAGATION_TIMEOUT_MS = 2_000

/** @throws RingKvError NOT_FOUND, CONFLICT, NO_QUORUM */
export async function recoverShard(
  node: Node,
  request: wire.RecoverShardRequest,
): Promise<wire.RecoverShardResponse.$Properties> {
  const shard = shardId(request.shard)
  const { view } = node.cluster
  const known = view.lostShard(shard)
  if (known?.isReplaced === true) return { shard, ...replacementInfo(known) }
  const descriptor = view.shards.byShard(shard)
  if (descriptor === undefined) throw new RingKvError('NOT_FOUND', `there is no shard ${shard}`)
  const { survivors, unreachable } = await findSurvivors(node, descriptor)
  const [best] = survivors
  const rejection = recoveryProblem(node, descriptor, survivors, unreachable)
  const found = { shard, survivors: survivors.map(encodeSurvivor), lost: unreachable }
  if (request.plan) return { ...found, refusal: rejection ?? '', ...replacementInfo(known) }
  if (rejection !== undefined || best === undefined) throw new RingKvError('CONFLICT', rejection!)
  // Keep a previously chosen replica as long as its node is reachable.
  const chosen = survivors.find(({ replica }) => replica === known?.replica) ?? best
  const reply = await node.membership.placement.propose({
    kind: 'give-up-shard',
    at: node.clock.now(),
    shard,
    replica: chosen.replica,
  })
  expectReply(reply, 'lost-shard')
  await node.membership.placement.waitForMap(
    () => view.lostShard(shard) !== undefined,
    PROPAGATION_TIMEOUT_MS,
  )
  return { ...found, ...replacementInfo(reply.lost) }
}

/** Why the shard cannot be abandoned now; undefined if it can. */
function recoveryProblem(
  { cluster, config }: Node,
  descriptor: Descriptor,
  survivors: readonly Survivor[],
  unreachable: readonly NodeId[],
): string | undefined {
  // An unreachable node that is not down yet may have a longer log than the survivors.
  const notDown = unreachable.filter((id) => !isLost(cluster.view.node(id)))
  if (notDown.length > 0) {
    const seconds = Math.round(config.nodeDownAfter / 1000)
    return notDown.length === 1
      ? `no response from node ${notDown.join(', ')}, which is not declared down until it has been unreachable for ${seconds} s`
      : `no response from nodes ${notDown.join(', ')}, which are not declared down until they have been unreachable for ${seconds} s`
  }
  const problem = majorityProblem(descriptor, (id) => cluster.view.node(id))
  if (problem !== undefined) return problem
  return survivors.length === 0
    ? `shard ${descriptor.shard} cannot be recovered: no reachable node has a replica`
    : undefined
}

/** Queries all replicas. The survivor with the most up-to-date log is first. */
async function findSurvivors(
  node: Node,
  { shard, replicas }: Descriptor,
): Promise<{ readonly survivors: Survivor[]; readonly unreachable: NodeId[] }> {
  const unreachable: NodeId[] = []
  const query = async (id: NodeId): Promise<Survivor | undefined> => {
    try {
      return await survivorOn(node, id, shard)
    } catch {
      unreachable.push(id)
      return undefined
    }
  }
  const responses = await Promise.all(replicas.map((place) => query(place.node)))
  const survivors = responses
    .filter((response) => response !== undefined)
    .sort((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex || a.node - b.node)
  return { survivors, unreachable: unreachable.sort((a, b) => a - b) }
}

function survivorOn(node: Node, id: NodeId, shard: ShardId): Promise<Survivor | undefined> {
  return id === node.self
    ? Promise.resolve(node.store.survivor(shard))
    : node.transport.call(id, 'survivor', shard)
}

/** The response fields about the replacement shard: `heir` is its id, or 0 if there is none. */
function replacementInfo(lost: LostShard | undefined): {
  readonly heir: number
  readonly replaced: boolean
} {
  return { heir: lost?.heir ?? 0, replaced: lost?.isReplaced ?? false }
}
