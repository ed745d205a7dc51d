/**
 * The Admin RPCs for in-doubt transactions, which an administrator must commit or abort manually.
 * They were prepared in a shard that then lost its quorum, and no other participant knows their
 * outcome.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { NodeId, ShardId } from '../../../base/ids.ts'
import { encodeUndecided, type UndecidedTransaction } from '../../../net/peer/survivor-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { CommandOf } from '../../../shard/messages/command.ts'
import type { Node } from '../../node/node.ts'

const DECIDE_TIMEOUT_MS = 5_000

export async function listUndecided(node: Node): Promise<wire.ListUndecidedResponse.$Properties> {
  const { found, unreachable } = await findUndecided(node)
  return { transactions: found.map(encodeUndecided), silent: unreachable }
}

/** @throws RingKvError NOT_FOUND, NO_QUORUM */
export async function decideTransaction(
  node: Node,
  { client, sequence, commit }: wire.DecideTransactionRequest,
): Promise<wire.DecideTransactionResponse.$Properties> {
  const { found, unreachable } = await findUndecided(node)
  // The decision must reach every participant, so all of them must be reachable.
  if (unreachable.length > 0) {
    throw new RingKvError(
      'NO_QUORUM',
      `the leaders of shards ${unreachable.join(', ')} are not responding`,
    )
  }
  const prepares = found.filter(({ id }) => id.client === client && id.sequence === sequence)
  if (prepares.length === 0) {
    throw new RingKvError(
      'NOT_FOUND',
      `transaction ${client}/${sequence} is not waiting for a decision`,
    )
  }
  const at = prepares.map(({ preparedAt }) => preparedAt).reduce((a, b) => (a > b ? a : b))
  const rejection = { code: 'RETRY', message: 'an administrator aborted the transaction' } as const
  for (const { id, token } of prepares) {
    const abort = { kind: 'abort', id, participants: [], abortRecord: rejection } as const
    await submit(node, token, commit ? { kind: 'commit', id, at } : abort)
  }
  return { shards: prepares.map(({ shard }) => shard) }
}

/**
 * Only the shards created by an unsafe recovery, and those split off from them, can have in-doubt
 * transactions. All others still have the cluster id as their incarnation.
 */
async function findUndecided(
  node: Node,
): Promise<{ readonly found: UndecidedTransaction[]; readonly unreachable: ShardId[] }> {
  const { shards } = node.cluster.view
  const found: UndecidedTransaction[] = []
  const unreachable: ShardId[] = []
  for (const { shard, incarnation } of [...shards.descriptors()]) {
    if (incarnation === node.config.clusterId) continue
    const response = await queryLeader(node, shard, node.requests.router.leaderOf(shard)?.node)
    if (response === undefined) unreachable.push(shard)
    else found.push(...response)
  }
  return { found, unreachable }
}

async function queryLeader(
  node: Node,
  shard: ShardId,
  leader: NodeId | undefined,
): Promise<readonly UndecidedTransaction[] | undefined> {
  if (leader === undefined) return undefined
  if (leader === node.self) {
    return node.store.leads(shard) ? node.store.survivor(shard)?.undecided : undefined
  }
  return node.transport.call(leader, 'survivor', shard).then(
    (response) => response?.undecided,
    () => undefined,
  )
}

function submit(node: Node, token: number, command: CommandOf<'commit' | 'abort'>): Promise<void> {
  return new Promise((resolve, reject) => {
    const deadlineMs = node.environment.clock.monotonicMs() + DECIDE_TIMEOUT_MS
    node.requests.router.propose(token, command, deadlineMs, (reply) => {
      if (reply instanceof RingKvError) reject(new RingKvError(reply.code, reply.message))
      else resolve()
    })
  })
}
