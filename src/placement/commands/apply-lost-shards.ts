/**
 * Unsafe recovery of a shard that has permanently lost its quorum. An administrator abandons the
 * shard, and a replacement shard starts from the data of one surviving replica. There are two
 * steps. Placement first records which replica is used, so that no second one can do the same. Once
 * that replica has applied its whole log, a single command hands the token range to the
 * replacement.
 */
import { replicaId, shardId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { Command } from './command.ts'
import { isLost, majorityProblem, type LostShard } from '../state/lost-shards.ts'
import { cancelOperator } from '../state/operator.ts'
import { reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import { STORED_NOTES } from '../state/stored-notes.ts'

/** Records that the shard is abandoned, and which replica seeds its replacement. */
export function abandonShard(state: PlacementState, command: Command<'give-up-shard'>): Outcome {
  const { at, shard, replica } = command
  const { view } = state
  const known = view.lostShard(shard)
  if (known !== undefined && (known.isReplaced || known.replica === replica))
    return lostShardOutcome(known)
  const descriptor = view.shards.byShard(shard)
  if (descriptor === undefined) return reject('NOT_FOUND', `there is no shard ${shard}`)
  const problem = majorityProblem(descriptor, (node) => view.node(node))
  if (problem !== undefined) return reject('CONFLICT', problem)
  const place = descriptor.replicas.find((one) => one.replica === replica)
  if (place === undefined) return reject('NOT_FOUND', `shard ${shard} has no replica ${replica}`)
  if (isLost(view.node(place.node))) return reject('CONFLICT', `node ${place.node} is down`)
  // Only one replica may seed the replacement, unless its node is lost as well.
  if (known !== undefined && known.node !== 0 && !isLost(view.node(known.node))) {
    return reject('CONFLICT', `shard ${shard} is being recovered from node ${known.node}`)
  }
  for (const operator of state.operators.values()) {
    if (operator.shard !== shard || operator.state !== 'running') continue
    state.operators.set(operator.id, cancelOperator(operator, STORED_NOTES.shardAbandoned, at))
  }
  const lost: LostShard = {
    shard,
    replica,
    node: place.node,
    at,
    isReplaced: false,
    heir: known?.heir ?? shardId(state.next.shard++),
  }
  return lostShardOutcome(lost, { lostShards: withRecords(view.lostShards, [lost]) })
}

/** The chosen replica has applied its whole log, so the replacement takes over the token range. */
export function replaceLostShard(
  state: PlacementState,
  command: Command<'replace-lost-shard'>,
): Outcome {
  const { at, shard, replica, rangeEpoch } = command
  const { view, cluster } = state
  const known = view.lostShard(shard)
  if (known === undefined) return reject('NOT_FOUND', `shard ${shard} has not been abandoned`)
  if (known.replica !== replica || known.node === 0) {
    return reject('CONFLICT', `shard ${shard} is being recovered from replica ${known.replica}`)
  }
  if (known.isReplaced) return lostShardOutcome(known)
  const descriptor = view.shards.byShard(shard)
  if (descriptor === undefined) return reject('NOT_FOUND', `there is no shard ${shard}`)
  if (rangeEpoch > descriptor.epoch.range) {
    return reject('RETRY', `the shard map does not have the latest split of shard ${shard} yet`)
  }
  const { heir: replacementShard, node } = known
  const replacement: Descriptor = {
    shard: replacementShard,
    range: descriptor.range,
    epoch: { config: 1, range: descriptor.epoch.range + 1 },
    replicas: [{ replica: replicaId(1), node, role: 'voter' }],
    incarnation: `${cluster!.id}.${replacementShard}`,
    nextReplica: 2,
    // Its leader finalizes the membership once it serves. Until then the other old replicas are
    // retained.
    settled: false,
  }
  const lost = { ...known, at, isReplaced: true }
  const records = [lost, ...unreportedSplits(state, lost)]
  return lostShardOutcome(lost, {
    descriptors: [replacement],
    lostShards: withRecords(view.lostShards, records),
  })
}

/**
 * The lost quorum may have split the shard without reporting it. The right-hand shards of such
 * splits are abandoned too.
 */
function unreportedSplits({ view, operators }: PlacementState, lost: LostShard): LostShard[] {
  const children: LostShard[] = []
  for (const { shard, action } of operators.values()) {
    if (shard !== lost.shard || action.kind !== 'split') continue
    if (view.shards.byShard(action.child) !== undefined) continue
    children.push({ ...lost, shard: action.child, replica: 0, node: 0 })
  }
  return children
}

/** Merges the records, sorted by shard id. */
function withRecords(
  known: readonly LostShard[],
  records: readonly LostShard[],
): readonly LostShard[] {
  const byShard = new Map([...known, ...records].map((record) => [record.shard, record]))
  return [...byShard.values()].sort((a, b) => a.shard - b.shard)
}

function lostShardOutcome(lost: LostShard, changes?: Outcome['changes']): Outcome {
  const reply = { kind: 'lost-shard', lost } as const
  return changes === undefined ? { reply } : { reply, changes }
}
