/**
 * Lets the placement group begin anew with what one member has, while the node of that member does
 * not run (docs/design/06-placement.md "Lost majority"). Everything happens in one batch of the
 * engine. The Raft log follows at the next start of the node: placement-host.ts sees that the state
 * belongs to a later replica than the log.
 */
import { assert } from '../../base/assert.ts'
import { FatalError } from '../../base/errors.ts'
import { nodeId, PLACEMENT_SHARD, type NodeId, type ReplicaId } from '../../base/ids.ts'
import { decodeCommand } from '../../placement/command.ts'
import { EPOCH_MAX, nextEpoch, UNHEARD_MAX } from '../../placement/era.ts'
import { foundersOf, foundingGroup } from '../../placement/founders.ts'
import { PlacementMachine } from '../../placement/machine.ts'
import { placementNodesOf, type ClusterView } from '../../placement/view.ts'
import { decodeConfChange, type Entry } from '../../raft/index.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import { descriptorAfter } from '../../shard/membership.ts'
import { stagedMetaKey } from '../../shard/rows/keys.ts'
import type { DataDirectory } from '../../storage/data-directory.ts'
import type { Engine } from '../../storage/engine.ts'
import type { ShardLog } from '../../storage/shard-log.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import { checkLogEnd } from '../multiraft/log-check.ts'
import {
  decodePlacementRow,
  encodePlacementRow,
  PLACEMENT_ROW_KEY,
} from '../control/placement-row.ts'

/** Bytes of entries that are read at once. */
const PAGE_BYTES = 2 ** 20

/** What is left of placement on one node, its whole log applied. */
export interface PlacementLeft {
  readonly node: NodeId
  readonly clusterId: string
  /** All that hold the placement group, this node included. */
  readonly members: readonly NodeId[]
  readonly view: ClusterView
  readonly lastTerm: number
  readonly lastIndex: number
  /** Known to be committed; later entries may be, too. */
  readonly committed: number
  /** The recovery epoch that a recovery on this node starts. */
  readonly epoch: number
}

type Remains = Pick<PlacementLeft, 'lastTerm' | 'lastIndex' | 'committed'> & {
  readonly machine: PlacementMachine
  readonly group: Descriptor
}

/**
 * Says what the directory has of placement. With `apply` its node becomes the only member, from its
 * next start on, and what it has stands, committed or not.
 * @param path of the directory, for messages
 * @throws FatalError if there is nothing to begin with, or no need to
 */
export async function recoverPlacementIn(
  directory: DataDirectory,
  path: string,
  apply: boolean,
): Promise<PlacementLeft> {
  const { membership, engine, contacts } = directory
  const founders = foundersOf(membership?.founding?.members ?? []).map(({ node }) => nodeId(node))
  const founding = foundingGroup(membership?.clusterId ?? '', founders)
  const remains = membership && (await placementRemains(directory, founding))
  if (membership === undefined || remains === undefined) {
    const members = contacts.placement.length === 0 ? '' : `: ${contacts.placement.join(', ')}`
    const message = `${path} has nothing of placement: take the directory of a node that holds it${members}`
    throw new FatalError('data-directory-unusable', message)
  }
  const { group, machine, ...log } = remains
  const { nodeId: node, clusterId } = membership
  const members = placementNodesOf(group)
  if (members.length === 1) {
    const message = `node ${members[0]!} alone holds placement already, so placement needs no recovery: start the node, then ask kvctl doctor`
    throw new FatalError('bad-configuration', message)
  }
  const epoch = nextEpoch(machine.view, node)
  if (epoch > EPOCH_MAX) {
    const message = `placement was recovered too often: its epoch would be ${epoch}, and the limit is ${EPOCH_MAX}`
    throw new FatalError('data-directory-unusable', message)
  }
  if (apply) await beginAnew(engine, node, remains)
  return { ...log, node, clusterId, members, epoch, view: machine.view }
}

/** Undefined: no replica of the placement group is here, or it has no state. */
async function placementRemains(
  { engine, raftLog }: Pick<DataDirectory, 'engine' | 'raftLog'>,
  founding: Descriptor,
): Promise<Remains | undefined> {
  await checkLogEnd(engine, raftLog)
  const log = raftLog.findShard(PLACEMENT_SHARD)
  const machine = await storedMachine(engine, log)
  if (log === undefined || machine === undefined) return undefined
  await applyRest(machine, log, founding)
  if (machine.cluster === undefined) return undefined
  const lastIndex = Math.max(log.lastIndex(), machine.appliedIndex)
  const { term, commit: committed } = log.hardState()
  const lastTerm = log.term(lastIndex)
  const group = machine.view.placement ?? founding
  return {
    ...{ machine, group, lastIndex, committed },
    lastTerm: typeof lastTerm === 'number' ? lastTerm : term,
  }
}

/** Durable when it resolves. */
async function beginAnew(
  engine: Engine,
  node: NodeId,
  { machine, lastIndex, lastTerm }: Remains,
): Promise<void> {
  machine.beginEra(lastIndex, node)
  const row = encodePlacementRow({
    appliedIndex: machine.appliedIndex,
    appliedTerm: lastTerm + UNHEARD_MAX,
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
  const isNewer =
    staged !== undefined &&
    staged.appliedIndex === log?.snapshotMark()?.index &&
    staged.appliedIndex > (stored?.appliedIndex ?? 0)
  const row = isNewer ? staged : stored
  if (row !== undefined) return PlacementMachine.fromSnapshot(row.snapshot)
  // A founder that never made a checkpoint has its whole log.
  return log !== undefined && log.firstIndex() > 1 ? new PlacementMachine() : undefined
}

async function applyRest(
  machine: PlacementMachine,
  log: ShardLog,
  founding: Descriptor,
): Promise<void> {
  const last = log.lastIndex()
  let next = Math.max(machine.appliedIndex + 1, log.firstIndex())
  while (next <= last) {
    const entries = await log.load(next, last + 1, PAGE_BYTES)
    assert(typeof entries === 'object', () => `entry ${next} of placement is ${entries as string}`)
    for (const entry of entries) applyEntry(machine, entry, founding)
    next += entries.length
  }
}

function applyEntry(machine: PlacementMachine, entry: Entry, founding: Descriptor): void {
  if (entry.type === 'normal') {
    if (entry.data.length > 0) machine.apply(entry.index, decodeCommand(entry.data))
    return
  }
  const group = machine.view.placement ?? founding
  const changed = descriptorAfter(group, decodeConfChange(entry.data))
  if (changed !== undefined) machine.changeMembers(entry.index, changed)
}

/** The replica of the state, if it is a later one than that of the log: an era has begun. */
export function replicaOfNewEra(
  { view: { placement } }: PlacementMachine,
  node: NodeId,
  log: ShardLog,
): ReplicaId | undefined {
  const place = placement && replicaOn(placement, node)
  return place !== undefined && place.replica > log.replica ? place.replica : undefined
}
