/**
 * The Admin RPC for manual splits. It determines the split token (the ring position at which to
 * split) and proposes a split operator to placement.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyOfBytes, shardId } from '../../../base/ids.ts'
import { tokenOf } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { unknownKeyspace } from '../../../net/wire/request-context.ts'
import { operatorSteps, requestProblem, type Operator } from '../../../placement/state/operator.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { Node } from '../../node/node.ts'
import { expectReply, proposeWithRetry } from './propose.ts'

/** Time after which an unfinished split operator times out. */
const TIMEOUT_MS = 60_000

/** @throws RingKvError NOT_FOUND, KEYSPACE_UNKNOWN, INVALID_ARGUMENT, CONFLICT, ALREADY_EXISTS */
export async function splitShard(
  node: Node,
  request: wire.SplitShardRequest,
): Promise<wire.SplitShardResponse.$Properties> {
  const descriptor = node.cluster.view.shards.byShard(shardId(request.shard))
  if (descriptor === undefined) {
    throw new RingKvError('NOT_FOUND', `there is no shard ${request.shard}`)
  }
  const token = tokenOfRequest(node, request, descriptor)
  const plan = await planOf(node, descriptor, token)
  if (request.plan) {
    const problem = requestProblem({ kind: 'split', token }, descriptor)
    if (problem !== undefined) throw new RingKvError('CONFLICT', problem)
    return plan
  }
  const reply = await proposeWithRetry(node, {
    kind: 'operator-add',
    at: node.clock.now(),
    shard: descriptor.shard,
    request: { kind: 'split', token },
    reason: 'asked',
    timeoutMs: TIMEOUT_MS,
  })
  expectReply(reply, 'operator')
  return { ...plan, operator: operatorInfo(reply.operator) }
}

function tokenOfRequest(
  node: Node,
  { token, key }: wire.SplitShardRequest,
  { range }: Descriptor,
): number {
  if (key != null) {
    const name = key.keyspace ?? ''
    const keyspace = node.cluster.view.keyspaceNamed(name)
    if (keyspace === undefined) throw unknownKeyspace(node.cluster, name)
    return tokenOf(keyspace.id, keyOfBytes(key.key ?? NO_BYTES), keyspace.partition)
  }
  return token ?? Math.floor((range.start + range.end) / 2)
}

async function planOf(
  node: Node,
  { shard, range, replicas }: Descriptor,
  token: number,
): Promise<wire.SplitShardResponse.$Properties> {
  const { shards } = await node.membership.placement.reports()
  const size = shards.find((each) => each.shard === shard)
  return {
    shard,
    start: range.start,
    token,
    end: range.end,
    approximateBytes: size?.approximateBytes ?? 0,
    shardsBefore: node.cluster.view.shards.size,
    sizeUnknown: size === undefined,
    replicas: replicas.map((place) => ({
      replica: place.replica,
      node: place.node,
      learner: place.role === 'learner',
    })),
  }
}

function operatorInfo(operator: Operator): wire.OperatorInfo.$Properties {
  const { id, shard, action, state, step, note } = operator
  const isSplit = action.kind === 'split'
  return {
    id,
    shard,
    kind: action.kind,
    state,
    step: operatorSteps(action)[step] ?? '',
    note,
    child: isSplit ? action.child : 0,
    token: isSplit ? action.token : 0,
  }
}

const NO_BYTES = new Uint8Array()
