/**
 * The placement group's replicated state machine (shard 0): registry, keyspaces, settings, shard
 * map, operators. Every replica applies the same commands at the same indexes and reaches the same
 * state, the same replies and, byte for byte, the same snapshot. A command that is refused changes
 * nothing.
 *
 * `version` is the index of the last entry that changed something gateways know; each entry's
 * `changes` is pushed to them, and `deltaSince` serves those that missed some.
 */
import { assert, unreachable } from '../base/assert.ts'
import { MalformedBytes } from '../base/bytes.ts'
import type { KeyspaceId, NodeId, Timestamp } from '../base/ids.ts'
import type { Descriptor } from '../shard/descriptor.ts'
import { changeAccess } from './apply-access.ts'
import { bootstrap, createInitialShards, setSettings } from './apply-cluster.ts'
import { settlePlacement } from './apply-group.ts'
import { releaseHold, renewHold, takeHold } from './apply-holds.ts'
import { alterKeyspace, createKeyspace, dropKeyspace, judgeQuota } from './apply-keyspaces.ts'
import { giveUpShard, replaceLostShard } from './apply-lost-shards.ts'
import { lastingMaintenance, setMaintenance } from './apply-maintenance.ts'
import {
  registerNode,
  registrationRefusal,
  restNode,
  setNodeIntent,
  setNodeLiveness,
  type RegisterNode,
} from './apply-nodes.ts'
import { addOperator, advance, cancel, updateDescriptors } from './apply-shards.ts'
import { addTask, endTask } from './apply-tasks.ts'
import { ChangeLog } from './change-log.ts'
import { setClusterVersion } from './cluster-version.ts'
import { bindOperationIds } from './id-binding.ts'
import { commandProblem } from './command-check.ts'
import type { PlacementCommand, PlacementRefusal, PlacementReply } from './command.ts'
import { parseRecord, requireVersion } from './command.ts'
import { snapshotProblem } from './delta-check.ts'
import type { Maintenance } from './decide/observations.ts'
import { beginEra, counterJump } from './era.ts'
import { upgradeSnapshot } from './format-1.ts'
import type { Operator } from './operator.ts'
import type {
  ClusterRecord,
  EntityChanges,
  IdRange,
  Outcome,
  PlacementState,
  SealedPacket,
} from './state.ts'
import { refuse } from './state.ts'
import type { Task } from './task.ts'
import { ClusterView } from './view.ts'
import type { MapDelta } from './view.ts'

const SNAPSHOT_VERSION = 3

/** A snapshot as JSON: every list in a fixed order. */
interface SnapshotRecord {
  readonly version: number
  readonly appliedIndex: number
  readonly cluster: ClusterRecord | undefined
  readonly next: PlacementState['next']
  readonly operators: readonly Operator[]
  /** Missing where none had been asked for before there were any. */
  readonly tasks?: readonly Task[]
  readonly maintenance?: readonly Maintenance[]
  readonly unheardNodes?: readonly IdRange[]
  /** Missing where nobody was invited. */
  readonly sealed?: readonly SealedPacket[]
  readonly view: MapDelta
}

export class PlacementMachine {
  private readonly state: PlacementState
  private index: number
  private readonly log: ChangeLog

  /** An empty machine. (Others come from `fromSnapshot`.) */
  constructor(snapshot?: SnapshotRecord) {
    const view = new ClusterView()
    if (snapshot !== undefined) view.apply(snapshot.view)
    this.state = {
      view,
      cluster: snapshot?.cluster,
      next: { node: 1, keyspace: 1, shard: 1, operator: 1, hold: 1, task: 1, ...snapshot?.next },
      operators: new Map(snapshot?.operators.map((operator) => [operator.id, operator])),
      tasks: new Map(snapshot?.tasks?.map((task) => [task.id, task])),
      unheardNodes: snapshot?.unheardNodes ?? [],
      maintenance: snapshot?.maintenance ?? [],
      sealed: snapshot?.sealed ?? [],
    }
    this.index = snapshot?.appliedIndex ?? 0
    this.log = new ChangeLog(view.version)
  }

  /** Index of the last applied entry. */
  get appliedIndex(): number {
    return this.index
  }

  /** Index of the last entry that changed the view. */
  get version(): number {
    return this.state.view.version
  }

  /** Undefined before bootstrap. */
  get cluster(): ClusterRecord | undefined {
    return this.state.cluster
  }

  /** The machine's own view: read it, never change it. */
  get view(): ClusterView {
    return this.state.view
  }

  /** All running operators and the last few hundred that have ended, in order of id. */
  operators(): readonly Operator[] {
    return [...this.state.operators.values()]
  }

  operator(id: number): Operator | undefined {
    return this.state.operators.get(id)
  }

  /** All running tasks and the last few hundred that have ended, in order of id. */
  tasks(): readonly Task[] {
    return [...this.state.tasks.values()]
  }

  /** The maintenance windows that last. */
  maintenance(now: Timestamp): readonly Maintenance[] {
    return lastingMaintenance(this.state, now)
  }

  /**
   * Applies the entry at `index`, which must be above all before it. `changes` is what gateways
   * must learn: an empty delta (`since` = `version`) if nothing.
   */
  apply(index: number, command: PlacementCommand): { reply: PlacementReply; changes: MapDelta } {
    this.reach(index)
    const { reply, changes } = this.evaluate(command)
    return { reply, changes: this.change(changes) }
  }

  /** The entry at `index` has changed the members of the group itself. */
  changeMembers(index: number, placement: Descriptor): MapDelta {
    this.reach(index)
    return this.change({ placement })
  }

  /**
   * The state goes on as that of a group in which only `node` has a replica: see era.ts.
   * @param lastIndex of the log that ends here
   */
  beginEra(lastIndex: number, node: NodeId): void {
    const jump = counterJump(this.view, node)
    const placement = beginEra(this.state, node)
    this.reach(lastIndex + jump)
    this.change({ placement })
  }

  /** Why the command would be refused now; undefined = it would be accepted. */
  registrationRefusal(command: RegisterNode): PlacementRefusal | undefined {
    return registrationRefusal(this.state, command)
  }

  private reach(index: number): void {
    assert(index > this.index, () => `entry ${index} comes after entry ${this.index}`)
    this.index = index
  }

  private change(changes: EntityChanges | undefined): MapDelta {
    const { index, version } = this
    if (changes === undefined) return deltaOf(version, version, {})
    const delta = deltaOf(version, index, changes)
    this.log.record(index, changes)
    assert(this.state.view.apply(delta), () => `the delta of entry ${index} does not follow`)
    return delta
  }

  /** What changed after `version`; everything, if the change log does not go back so far. */
  deltaSince(version: number): MapDelta {
    const { view } = this.state
    if (version >= view.version) return deltaOf(view.version, view.version, {})
    const names = version === 0 ? undefined : this.log.since(version)
    if (names === undefined) return view.toDelta()
    const keyspaces = [...names.keyspaces].sort((a, b) => a - b)
    const isRemembered = (id: KeyspaceId): boolean =>
      view.keyspace(id) !== undefined || view.dropped(id) !== undefined
    if (!keyspaces.every(isRemembered)) return view.toDelta()
    const isDefined = <T>(value: T | undefined): value is T => value !== undefined
    return deltaOf(version, view.version, {
      descriptors: [...names.shards].map((shard) => view.shards.byShard(shard)).filter(isDefined),
      nodes: [...names.nodes].map((node) => view.node(node)).filter(isDefined),
      keyspaces: keyspaces.map((id) => view.keyspace(id)).filter(isDefined),
      droppedKeyspaces: keyspaces.map((id) => view.dropped(id)).filter(isDefined),
      ...(names.hasSettings ? { settings: view.settings } : {}),
      ...(names.hasHolds ? { holds: view.holds } : {}),
      ...(names.hasPlacement ? { placement: view.placement } : {}),
      ...(names.hasLostShards ? { lostShards: view.lostShards } : {}),
      ...(names.hasClusterVersion ? { clusterVersion: view.clusterVersion } : {}),
      ...(names.hasAccess ? { access: view.access } : {}),
    })
  }

  /** The whole state as JSON in UTF-8; equal states give equal bytes. */
  toSnapshot(): Buffer {
    const record: SnapshotRecord = {
      version: SNAPSHOT_VERSION,
      appliedIndex: this.index,
      cluster: this.state.cluster,
      next: this.state.next,
      operators: this.operators(),
      tasks: this.tasks(),
      maintenance: this.state.maintenance,
      unheardNodes: this.state.unheardNodes,
      ...(this.state.sealed.length === 0 ? {} : { sealed: this.state.sealed }),
      view: this.state.view.toDelta(),
    }
    return Buffer.from(JSON.stringify(record), 'utf8')
  }

  /**
   * The machine that wrote `bytes`.
   * @throws FatalError `format-unsupported` on a snapshot of a newer format
   * @throws MalformedBytes on bytes that no `toSnapshot` wrote
   */
  static fromSnapshot(bytes: Uint8Array): PlacementMachine {
    const parsed = parseRecord(bytes, 'placement snapshot')
    requireVersion('placement snapshot', parsed['version'], SNAPSHOT_VERSION)
    const problem = snapshotProblem(parsed)
    if (problem !== undefined) throw new MalformedBytes(`placement snapshot: ${problem}`)
    return new PlacementMachine(parsed as unknown as SnapshotRecord)
  }

  private evaluate(command: PlacementCommand): Outcome {
    const problem = commandProblem(command)
    if (problem !== undefined) return refuse('INVALID_ARGUMENT', problem)
    const { state } = this
    if (command.kind === 'bootstrap') return bootstrap(state, command)
    if (state.cluster === undefined) {
      return refuse('NOT_FOUND', 'the cluster has not been bootstrapped yet')
    }
    switch (command.kind) {
      case 'register-node':
        return registerNode(state, command)
      case 'set-node-liveness':
        return setNodeLiveness(state, command)
      case 'set-node-intent':
        return setNodeIntent(state, command)
      case 'rest-node':
        return restNode(state, command)
      case 'create-initial-shards':
        return createInitialShards(state, state.cluster)
      case 'create-keyspace':
        return createKeyspace(state, command)
      case 'alter-keyspace':
        return alterKeyspace(state, command)
      case 'drop-keyspace':
        return dropKeyspace(state, command)
      case 'take-hold':
        return takeHold(state, command)
      case 'renew-hold':
        return renewHold(state, command)
      case 'release-hold':
        return releaseHold(state, command)
      case 'judge-quota':
        return judgeQuota(state, command)
      case 'set-settings':
        return setSettings(state, command)
      case 'operator-add':
        return addOperator(state, command)
      case 'operator-advance':
        return advance(state, command)
      case 'operator-cancel':
        return cancel(state, command)
      case 'task-add':
        return addTask(state, command)
      case 'task-end':
        return endTask(state, command)
      case 'settle-placement':
        return settlePlacement(state, command)
      case 'set-maintenance':
        return setMaintenance(state, command)
      case 'update-descriptor':
        return updateDescriptors(state, command)
      case 'give-up-shard':
        return giveUpShard(state, command)
      case 'replace-lost-shard':
        return replaceLostShard(state, command)
      case 'set-cluster-version':
        return setClusterVersion(state, command)
      case 'bind-operation-ids':
        return bindOperationIds(state, command)
      case 'change-access':
        return changeAccess(state, command)
      default:
        return unreachable(command)
    }
  }
}

/**
 * The bytes of `toSnapshot` for a snapshot that RingKV 0.1.0 wrote.
 * @throws MalformedBytes
 */
export function snapshotFromFormat1(bytes: Uint8Array, voters: readonly NodeId[]): Buffer {
  const upgraded = upgradeSnapshot(parseRecord(bytes, 'placement snapshot'), voters)
  return Buffer.from(JSON.stringify({ ...upgraded, version: SNAPSHOT_VERSION }), 'utf8')
}

/** Lists in order of id, so that deltas are the same wherever they are made. */
function deltaOf(since: number, version: number, changes: EntityChanges): MapDelta {
  return {
    since,
    version,
    full: false,
    descriptors: [...(changes.descriptors ?? [])].sort((a, b) => a.shard - b.shard),
    nodes: [...(changes.nodes ?? [])].sort((a, b) => a.id - b.id),
    keyspaces: changes.keyspaces ?? [],
    droppedKeyspaces: changes.droppedKeyspaces ?? [],
    settings: changes.settings,
    holds: changes.holds,
    placement: changes.placement,
    lostShards: changes.lostShards,
    ...(changes.clusterVersion && { clusterVersion: changes.clusterVersion }),
    access: changes.access,
  }
}
