/**
 * Offline recovery of a placement group that has permanently lost its quorum, like etcd's
 * `--force-new-cluster`: one surviving member becomes the only member, with the state that it has.
 * The change is a single engine batch. The Raft log is updated at the node's next start, when
 * placement-lifecycle.ts sees that the state belongs to a newer replica than the log.
 */
import { assert } from '../../../base/assert.ts'
import { FatalError } from '../../../base/errors.ts'
import { nodeId, PLACEMENT_SHARD, type NodeId, type ReplicaId } from '../../../base/ids.ts'
import { decodeLoggedCommand } from '../../../migrations/formats.ts'
import { EPOCH_MAX, nextEpoch, COUNTER_GAP } from '../../../placement/state/recovery-epoch.ts'
import { initialVotersOf, initialGroup } from '../../../placement/state/initial-group.ts'
import { PlacementMachine } from '../../../placement/machine.ts'
import { placementNodesOf, type ClusterView } from '../../../placement/map/cluster-view.ts'
import { decodeConfChange, type Entry } from '../../../raft/index.ts'
import { replicaOn, type Descriptor } from '../../../shard/descriptor.ts'
import { descriptorAfter } from '../../../shard/membership.ts'
import { stagedMetaKey } from '../../../shard/rows/keys.ts'
import type { DataDirectory } from '../../../storage/data-directory.ts'
import type { Engine } from '../../../storage/engine.ts'
import type { ShardLog } from '../../../storage/shard-log.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import { checkLogEnd } from '../multiraft/log-check.ts'
import {
  decodePlacementRow,
  encodePlacementRow,
  PLACEMENT_ROW_KEY,
} from '../placement/placement-row.ts'

/** Bytes of log entries read at a time. */
const PAGE_BYTES = 2 ** 20

/** The placement state that survives on one node, with its whole log applied. */
export interface SurvivingPlacement {
  readonly node: NodeId
  readonly clusterId: string
  /** The nodes of the placement group, including this one. */
  readonly members: readonly NodeId[]
  readonly view: ClusterView
  readonly lastTerm: number
  readonly lastIndex: number
  /** The last index known to be committed. Later entries may be committed too. */
  readonly committed: number
  /** The recovery epoch that a recovery on this node starts. */
  readonly epoch: number
}

type ReplayedState = Pick<SurvivingPlacement, 'lastTerm' | 'lastIndex' | 'committed'> & {
  readonly machine: PlacementMachine
  readonly group: Descriptor
}

/**
 * Returns the placement state that the directory holds. With `apply`, its node becomes the only
 * member at its next start, and all its log entries count as committed.
 * @param path the directory's path, for messages
 * @throws FatalError if the directory holds no placement state, or no recovery is needed
 */
export async function recoverPlacementIn(
  directory: DataDirectory,
  path: string,
  apply: boolean,
): Promise<SurvivingPlacement> {
  const { membership, engine, contacts } = directory
  const initialMembers = initialVotersOf(membership?.founding?.members ?? []).map(({ node }) =>
    nodeId(node),
  )
  const initial = initialGroup(membership?.clusterId ?? '', initialMembers)
  const replayed = membership && (await replayPlacement(directory, initial))
  if (membership === undefined || replayed === undefined) {
    const members = contacts.placement.length === 0 ? '' : `: ${contacts.placement.join(', ')}`
    const message = `${path} holds no placement state: use the data directory of a member of the placement group${members}`
    throw new FatalError('data-directory-unusable', message)
  }
  const { group, machine, ...log } = replayed
  const { nodeId: node, clusterId } = membership
  const members = placementNodesOf(group)
  if (members.length === 1) {
    const message = `node ${members[0]!} is already the only member of the placement group, so no recovery is needed: start the node, then run kvctl doctor`
    throw new FatalError('bad-configuration', message)
  }
  const epoch = nextEpoch(machine.view, node)
  if (epoch > EPOCH_MAX) {
    const message = `placement was recovered too often: its epoch would be ${epoch}, and the limit is ${EPOCH_MAX}`
    throw new FatalError('data-directory-unusable', message)
  }
  if (apply) await forceNewGroup(engine, node, replayed)
  return { ...log, node, clusterId, members, epoch, view: machine.view }
}

/** Returns undefined if the directory has no placement replica, or an uninitialized one. */
async function replayPlacement(
  { engine, raftLog }: Pick<DataDirectory, 'engine' | 'raftLog'>,
  initial: Descriptor,
): Promise<ReplayedState | undefined> {
  await checkLogEnd(engine, raftLog)
  const log = raftLog.findShard(PLACEMENT_SHARD)
  const machine = await storedMachine(engine, log)
  if (log === undefined || machine === undefined) return undefined
  await applyRemainingLog(machine, log, initial)
  if (machine.cluster === undefined) return undefined
  const lastIndex = Math.max(log.lastIndex(), machine.appliedIndex)
  const { term, commit: committed } = log.hardState()
  const lastTerm = log.term(lastIndex)
  const group = machine.view.placement ?? initial
  return {
    machine,
    group,
    lastIndex,
    committed,
    lastTerm: typeof lastTerm === 'number' ? lastTerm : term,
  }
}

/** Starts a new recovery epoch with `node` as the only member. Resolves when that is durable. */
async function forceNewGroup(
  engine: Engine,
  node: NodeId,
  { machine, lastIndex, lastTerm }: ReplayedState,
): Promise<void> {
  machine.startRecoveryEpoch(lastIndex, node)
  const row = encodePlacementRow({
    appliedIndex: machine.appliedIndex,
    appliedTerm: lastTerm + COUNTER_GAP,
    snapshot: machine.toSnapshot(),
  })
  const batch = new WriteBatch().put(PLACEMENT_ROW_KEY, row)
  await engine.write(batch.delete(stagedMetaKey(PLACEMENT_SHARD)))
  await engine.flush()
}

/** The state as of the last checkpoint, or of a snapshot that came after it. */
async function storedMachine(
  engine: Engine,
  log: ShardLog | undefined,
): Promise<PlacementMachine | undefined> {
  const rows = await engine.multiGet([PLACEMENT_ROW_KEY, stagedMetaKey(PLACEMENT_SHARD)])
  const [stored, staged] = rows.map((row) =>
    row === undefined ? undefined : decodePlacementRow(row),
  )
  const isStagedNewer =
    staged !== undefined &&
    staged.appliedIndex === log?.snapshotMark()?.index &&
    staged.appliedIndex > (stored?.appliedIndex ?? 0)
  const row = isStagedNewer ? staged : stored
  if (row !== undefined) return PlacementMachine.fromSnapshot(row.snapshot)
  // An initial member that has never made a checkpoint still has its whole log.
  return log !== undefined && log.firstIndex() > 1 ? new PlacementMachine() : undefined
}

async function applyRemainingLog(
  machine: PlacementMachine,
  log: ShardLog,
  initial: Descriptor,
): Promise<void> {
  const last = log.lastIndex()
  let next = Math.max(machine.appliedIndex + 1, log.firstIndex())
  while (next <= last) {
    const entries = await log.load(next, last + 1, PAGE_BYTES)
    assert(
      typeof entries === 'object',
      () => `cannot load entry ${next} of the placement log: ${entries as string}`,
    )
    for (const entry of entries) applyEntry(machine, entry, initial)
    next += entries.length
  }
}

function applyEntry(machine: PlacementMachine, entry: Entry, initial: Descriptor): void {
  if (entry.type === 'normal') {
    if (entry.data.length > 0) machine.apply(entry.index, decodeLoggedCommand(entry.data))
    return
  }
  const group = machine.view.placement ?? initial
  const changed = descriptorAfter(group, decodeConfChange(entry.data))
  if (changed !== undefined) machine.changeMembers(entry.index, changed)
}

/**
 * This node's replica id in the state, if it is newer than the one in the log. That is the case
 * after a recovery.
 */
export function recoveredReplicaId(
  { view: { placement } }: PlacementMachine,
  node: NodeId,
  log: ShardLog,
): ReplicaId | undefined {
  const member = placement && replicaOn(placement, node)
  return member !== undefined && member.replica > log.replica ? member.replica : undefined
}
