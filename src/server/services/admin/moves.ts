/** The Admin RPCs that move one replica of a shard or transfer its leadership. */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { nodeId, shardId, type NodeId, type ShardId } from '../../../base/ids.ts'
import { TRANSFER_BEGUN, type MembersResponse } from '../../../net/peer/transport.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { copyBytesOf } from '../../../placement/scheduler/observations.ts'
import { ReplicaHosts } from '../../../placement/scheduler/replica-hosts.ts'
import type { RemovalInput } from '../../../placement/scheduler/removal.ts'
import { scanShards } from '../../../placement/scheduler/scan-shards.ts'
import { TargetSelector } from '../../../placement/scheduler/target-selector.ts'
import { enforcedRule } from '../../../placement/state/enforced-rule.ts'
import { moveProblem, moveState, type Task, type TaskMove } from '../../../placement/state/task.ts'
import { replicaOn, type Descriptor } from '../../../shard/descriptor.ts'
import type { Node } from '../../node/node.ts'
import { projectedData } from './node-data.ts'
import {
  requireNode,
  estimateMoves,
  loadPlanningInput,
  requireShard,
  silentText,
} from './preflight.ts'
import { proposeTask } from './propose.ts'
import { taskInfo } from './tasks.ts'

/**
 * Timeout of a leadership transfer. It is long enough for an election to fail once and be retried.
 */
const TRANSFER_TIMEOUT_MS = 5_000
const POLL_INTERVAL_MS = 100
const MIB = 2 ** 20

/**
 * Starts a move task, or returns the identical one that is running. `plan` makes it a dry run, and
 * `by` names the requesting user. If the replica has already moved, the response has only an
 * explanation, in `nothing`.
 * @throws RingKvError NOT_FOUND, CONFLICT if the move is impossible, NO_QUORUM
 */
export async function moveReplica(
  node: Node,
  { shard, from, to, plan, by }: wire.MoveReplicaRequest,
): Promise<wire.PlannedTask.$Properties> {
  const move: TaskMove = { shard: shardId(shard), from: nodeId(from), to: nodeId(to) }
  const descriptor = requireShard(node.cluster, move.shard)
  for (const id of [nodeId(from), move.to]) requireNode(node.cluster, id)
  if (from === to) throw invalid('the source and destination nodes must differ')
  if (moveState(move, node.cluster.view.shards) === 'done') {
    return {
      nothing: `node ${to} already has a replica of shard ${shard}, and node ${from} has none`,
    }
  }
  const input = await loadPlanningInput(node)
  const estimate = { ...estimateMoves([move], input), nodes: projectedData([move], input) }
  const obstacle = destinationProblem(move, descriptor, input)
  if (obstacle !== undefined) {
    const running = plan ? undefined : await runningTaskOf(node, move)
    if (running === undefined) throw new RingKvError('CONFLICT', obstacle)
    return { task: taskInfo(running), existed: true }
  }
  if (plan) {
    const problem = moveProblem(move, descriptor)
    if (problem !== undefined) throw new RingKvError('CONFLICT', problem)
    return estimate
  }
  const at = node.clock.now()
  // This `plan` is the id of a rebalance plan, which a single move does not have.
  const request = { kind: 'move', plan: '', moves: [move] } as const
  const task = await proposeTask(node, { kind: 'task-add', at, by, request })
  return { ...estimate, task: taskInfo(task), existed: task.createdAt !== at }
}

/** The task for just this move. It waits if an obstacle has appeared since it started. */
async function runningTaskOf(node: Node, move: TaskMove): Promise<Task | undefined> {
  const { tasks } = await node.membership.placement.work()
  return tasks.find(({ task: { state, request } }) => {
    if (state !== 'running' || request.kind !== 'move' || request.plan !== '') return false
    return request.moves.some(
      ({ shard, from, to }) => shard === move.shard && from === move.from && to === move.to,
    )
  })?.task
}

/** Why the destination cannot accept the replica, so that the task would never finish. */
function destinationProblem(
  { shard, from, to }: TaskMove,
  { replicas: members }: Descriptor,
  { view, replicas: replicationFactor, observations }: RemovalInput,
): string | undefined {
  const rule = enforcedRule(view, replicationFactor)
  const hosts = new ReplicaHosts(view.nodes(), observations, replicationFactor, rule)
  const { loads } = scanShards(view.shards, hosts, observations.broken)
  const targets = new TargetSelector(hosts, loads, view.shards.size, replicationFactor, () => true)
  const remainingNodes = members
    .map(({ node }) => node)
    .filter((node) => node !== from && node !== to)
  // The free space of a node that is already receiving the replica says nothing about it.
  const isUnderWay = members.some(({ node }) => node === to)
  const bytes = isUnderWay ? 0 : copyBytesOf(observations.shards.get(shard))
  const obstacle = targets.obstacle(remainingNodes, to, bytes)
  if (obstacle === undefined) return undefined
  if (obstacle.code === 'NO_SPACE') {
    const free = Math.floor(hosts.freeBytes(to) / MIB)
    return `shard ${shard} needs about ${Math.ceil(bytes / MIB)} MiB, but node ${to} has ${free} MiB free above its reserve`
  }
  if (obstacle.code === 'SHARED_DOMAIN') {
    const label = obstacle.detail
    return `shard ${shard} has another replica in the same failure domain: choose a node in another ${label}`
  }
  if (obstacle.code === 'NO_TARGET') {
    return `shard ${shard} has another replica in the same failure domain: choose a node in ${obstacle.detail}`
  }
  const isSilent = !hosts.isLive(to) && !hosts.isRemoved(to)
  return `node ${to} is not accepting replicas${isSilent ? ': it is not responding' : ''}`
}

/**
 * Resolves once the target node leads the shard.
 * @throws RingKvError NOT_FOUND, CONFLICT if that node cannot lead it, NO_QUORUM if no transfer has
 *   started, OUTCOME_UNKNOWN if one may have
 */
export async function transferLeader(
  node: Node,
  { shard: id, to, plan, movable }: wire.TransferLeaderRequest,
): Promise<wire.TransferLeaderResponse.$Properties> {
  const [shard, transferee] = [shardId(id), nodeId(to)]
  const { liveness } = requireNode(node.cluster, transferee)
  const from = node.requests.router.leaderOf(shard)?.node ?? 0
  const deadlineMs = node.peers.time.monotonicMs() + TRANSFER_TIMEOUT_MS
  let mayHaveStarted = false
  for (;;) {
    const descriptor = requireShard(node.cluster, shard)
    if (replicaOn(descriptor, transferee)?.role !== 'voter') {
      throw new RingKvError('CONFLICT', `node ${to} has no voting replica of shard ${shard}`)
    }
    if (plan && (liveness !== 'up' || node.peers.isUnresponsive(transferee))) {
      throw new RingKvError(
        'NO_QUORUM',
        `${silentText([transferee])}, so it cannot lead shard ${shard}`,
      )
    }
    const { slow } =
      transferee === node.self ? node.peers.heartbeats.localHealth : node.peers.healthOf(transferee)
    if ((slow === 'disk' || slow === 'link') && from !== transferee && !mayHaveStarted) {
      throw new RingKvError(
        'CONFLICT',
        `node ${to} cannot lead while its ${slow} is much slower than its peers'`,
      )
    }
    if (plan) return { from }
    const result = await requestTransfer(node, shard, descriptor, transferee, movable)
    const response = result === 'lost' ? undefined : result
    if (response?.done === true) return { from }
    mayHaveStarted ||= result === 'lost' || response?.note === TRANSFER_BEGUN
    if (node.peers.time.monotonicMs() >= deadlineMs) {
      const reason = response?.note ?? 'the shard has no reachable leader'
      if (mayHaveStarted) {
        const message = `the transfer of shard ${shard} to node ${to} is not confirmed, and may still finish: ${reason}`
        throw new RingKvError('OUTCOME_UNKNOWN', message)
      }
      throw new RingKvError('NO_QUORUM', `node ${to} does not lead shard ${shard}: ${reason}`)
    }
    // The condition never holds, so this only sleeps.
    await node.membership.placement.waitForMap(() => false, POLL_INTERVAL_MS)
  }
}

/**
 * Asks the shard's leader once to transfer leadership. Returns undefined if no leader was found,
 * and `lost` if the request may have reached one but no response arrived.
 */
async function requestTransfer(
  node: Node,
  shard: ShardId,
  descriptor: Descriptor,
  transferee: NodeId,
  isMovable: boolean,
): Promise<MembersResponse | 'lost' | undefined> {
  const leader = node.requests.router.leaderOf(shard)?.node
  if (leader === undefined) return undefined
  const { replica } = replicaOn(descriptor, transferee)!
  // The request that reaches the transferee as the leader pins it, unless it is one for balance.
  const step = { kind: 'lead', replica, forBalance: isMovable && leader === transferee } as const
  const request = { shard, epoch: descriptor.epoch, step }
  const result =
    leader === node.self
      ? node.store.changeMembers(request)
      : await node.transport.call(leader, 'changeMembers', request).catch(() => undefined)
  if (result === undefined) return 'lost'
  return result.notLeader ? undefined : result
}
