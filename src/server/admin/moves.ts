/** Single shards that get another place or another leader, in the Admin service. */
import { RingKvError } from '../../base/errors.ts'
import { nodeId, shardId, type NodeId, type ShardId } from '../../base/ids.ts'
import { TRANSFER_BEGUN, type MembersAnswer } from '../../net/peer/transport.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { Hosts } from '../../placement/decide/hosts.ts'
import type { RemovalInput } from '../../placement/decide/removal.ts'
import { survey } from '../../placement/decide/survey.ts'
import { Targets } from '../../placement/decide/targets.ts'
import { moveProblem, moveState, type TaskMove } from '../../placement/task.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { Node } from '../node/node.ts'
import { nodeNamed, planOf, removalInput, shardNamed } from './preflight.ts'
import { proposeTask } from './propose.ts'
import { taskInfo } from './tasks.ts'

/** An election takes less, also where its first try fails. */
const TRANSFER_WITHIN_MS = 5_000
const ASK_EVERY_MS = 100

/**
 * Begins a task, or finds the one that runs. With `plan` only says what would happen.
 * @throws RingKvError NOT_FOUND, CONFLICT where it cannot work, NO_QUORUM
 */
export async function moveReplica(
  node: Node,
  { shard, from, to, plan, by }: wire.MoveReplicaRequest,
): Promise<wire.PlannedTask.$Properties> {
  const move: TaskMove = { shard: shardId(shard), from: nodeId(from), to: nodeId(to) }
  const descriptor = shardNamed(node.cluster, move.shard)
  for (const id of [nodeId(from), move.to]) nodeNamed(node.cluster, id)
  if (from === to) throw new RingKvError('INVALID_ARGUMENT', 'give two different nodes')
  if (moveState(move, node.cluster.view.shards) === 'done') {
    return { nothing: `shard ${shard} is on node ${to} already, and not on node ${from}` }
  }
  const input = await removalInput(node)
  const planned = planOf([move], input)
  const obstacle = obstacleOf(move, descriptor, input)
  if (obstacle !== undefined) throw new RingKvError('CONFLICT', obstacle)
  if (plan) {
    const problem = moveProblem(move, descriptor)
    if (problem !== undefined) throw new RingKvError('CONFLICT', problem)
    return planned
  }
  const at = node.clock.now()
  const request = { kind: 'move', plan: '', moves: [move] } as const
  const task = await proposeTask(node, { kind: 'task-add', at, by, request })
  return { ...planned, task: taskInfo(task), existed: task.createdAt !== at }
}

/** Why the replica would wait for ever to lie there. */
function obstacleOf(
  { shard, from, to }: TaskMove,
  { replicas: places }: Descriptor,
  { view, replicas, observations }: RemovalInput,
): string | undefined {
  const hosts = new Hosts(view.nodes(), observations, replicas)
  const { loads } = survey(view.shards, hosts, replicas, observations.broken)
  const targets = new Targets(hosts, loads, view.shards.size, replicas, () => true)
  const staying = places.map(({ node }) => node).filter((node) => node !== from && node !== to)
  const obstacle = targets.obstacle(staying, to)
  if (obstacle === undefined) return undefined
  return obstacle.code === 'NO_TARGET'
    ? `shard ${shard} has another replica in the same failure domain: choose a node in ${obstacle.detail}`
    : `node ${to} takes no replicas now`
}

/**
 * Answers when the shard is led by that node.
 * @throws RingKvError NOT_FOUND, CONFLICT if that node cannot lead it, NO_QUORUM if no transfer
 *   has begun, OUTCOME_UNKNOWN if one may have
 */
export async function transferLeader(
  node: Node,
  { shard: id, to, plan }: wire.TransferLeaderRequest,
): Promise<wire.TransferLeaderResponse.$Properties> {
  const [shard, heir] = [shardId(id), nodeId(to)]
  nodeNamed(node.cluster, heir)
  const from = node.router.leaderOf(shard)?.node ?? 0
  const untilMs = node.time.monotonicMs() + TRANSFER_WITHIN_MS
  let mayHaveBegun = false
  for (;;) {
    const descriptor = shardNamed(node.cluster, shard)
    if (replicaOn(descriptor, heir)?.role !== 'voter') {
      throw new RingKvError('CONFLICT', `node ${to} has no voter of shard ${shard}`)
    }
    if (plan) return { from }
    const answer = await askLeader(node, shard, descriptor, heir)
    const response = answer === 'lost' ? undefined : answer
    if (response?.done === true) return { from }
    mayHaveBegun ||= answer === 'lost' || response?.note === TRANSFER_BEGUN
    if (node.time.monotonicMs() >= untilMs) {
      const why = response?.note ?? 'it has no leader that answers'
      if (mayHaveBegun) {
        const message = `the transfer of shard ${shard} to node ${to} is not confirmed, and may still finish: ${why}`
        throw new RingKvError('OUTCOME_UNKNOWN', message)
      }
      throw new RingKvError('NO_QUORUM', `node ${to} does not lead shard ${shard}: ${why}`)
    }
    await node.placement.heard(() => false, ASK_EVERY_MS)
  }
}

/** Undefined: no leader was found. `lost`: the request may have reached one, without a response. */
async function askLeader(
  node: Node,
  shard: ShardId,
  descriptor: Descriptor,
  heir: NodeId,
): Promise<MembersAnswer | 'lost' | undefined> {
  const leader = node.router.leaderOf(shard)?.node
  if (leader === undefined) return undefined
  const { replica } = replicaOn(descriptor, heir)!
  const request = {
    shard,
    epoch: descriptor.epoch,
    step: { kind: 'lead', replica, forBalance: false },
  } as const
  const answer =
    leader === node.self
      ? node.host.changeMembers(request)
      : await node.transport.changeMembers(leader, request).catch(() => undefined)
  if (answer === undefined) return 'lost'
  return answer.notLeader ? undefined : answer
}
