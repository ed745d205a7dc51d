/**
 * The replicated state machine of the placement group (shard 0), RingKV's counterpart of TiKV's PD.
 * It holds the node registry, keyspaces, settings, shard map, operators and tasks. Apply is
 * deterministic: every replica reaches the same state and a byte-identical snapshot. A rejected
 * command changes nothing. Texts that apply stores in the state must not change between releases,
 * because old and new replicas apply the same entries during an upgrade.
 *
 * `version` is the index of the last entry that changed the cluster view. Each entry's delta is
 * pushed to the gateways, and `deltaSince` serves those that missed some.
 */
import { assert, unreachable } from '../base/assert.ts'
import { MalformedBytes } from '../base/bytes.ts'
import type { KeyspaceId, NodeId, Timestamp } from '../base/ids.ts'
import { parseRecord } from '../base/parse-record.ts'
import type { Descriptor } from '../shard/descriptor.ts'
import { initialCopysets, initialPlacement } from './balance/initial-placement.ts'
import { changeAccess } from './commands/apply-access.ts'
import { applyBackupCommand } from './commands/apply-backups.ts'
import { defineCollection, dropCollection } from './commands/apply-collections.ts'
import { isBackupCommand } from './commands/backup-command.ts'
import { withKeyspaceEvents } from './commands/keyspace-events.ts'
import { bootstrap, createInitialShards, setSettings } from './commands/apply-cluster.ts'
import { finalizeMembership } from './commands/apply-group.ts'
import {
  releaseProtectedTimestamp,
  renewProtectedTimestamp,
  protectTimestamp,
} from './commands/apply-protected-timestamps.ts'
import {
  alterKeyspace,
  createKeyspace,
  dropKeyspace,
  evaluateQuota,
} from './commands/apply-keyspaces.ts'
import { abandonShard, replaceLostShard } from './commands/apply-lost-shards.ts'
import { activeMaintenance, setMaintenance } from './commands/apply-maintenance.ts'
import {
  registerNode,
  registrationRejection,
  evictLeaders,
  setNodeIntent,
  setNodeLiveness,
  type RegisterNode,
} from './commands/apply-nodes.ts'
import { addOperator, advance, cancel, updateDescriptors } from './commands/apply-shards.ts'
import { setReplicas } from './commands/apply-replicas.ts'
import { addTask, endTask, storePlan } from './commands/apply-tasks.ts'
import { ChangeLog } from './map/change-log.ts'
import { setClusterVersion } from './commands/cluster-version.ts'
import { bindOperationIds } from './commands/id-binding.ts'
import { commandProblem } from './commands/command-check.ts'
import {
  requireVersion,
  type PlacementCommand,
  type PlacementRejection,
  type PlacementReply,
} from './commands/command.ts'
import { snapshotProblem } from './map/delta-check.ts'
import type { Maintenance } from './scheduler/observations.ts'
import { startRecoveryEpoch, counterJump } from './state/recovery-epoch.ts'
import { NO_HISTORY, type KeyspaceHistory } from './state/keyspace-history.ts'
import type { Operator } from './state/operator.ts'
import {
  reject,
  type ClusterRecord,
  type EncryptedPacket,
  type EntityChanges,
  type IdRange,
  type Outcome,
  type PlacementState,
} from './state/placement-state.ts'
import type { StoredPlan } from './state/planned-splits.ts'
import type { Task } from './state/task.ts'
import { ClusterView, type MapDelta } from './map/cluster-view.ts'

const SNAPSHOT_VERSION = 3

/** The JSON form of a snapshot. Every list has a deterministic order. */
interface SnapshotRecord {
  readonly version: number
  readonly appliedIndex: number
  readonly cluster: ClusterRecord | undefined
  readonly next: PlacementState['next']
  readonly operators: readonly Operator[]
  /** A stored snapshot may lack this and the next two lists. */
  readonly tasks?: readonly Task[]
  readonly maintenance?: readonly Maintenance[]
  readonly unheardNodes?: readonly IdRange[]
  /** Encrypted invitation packets; omitted if there are none. */
  readonly sealed?: readonly EncryptedPacket[]
  /** Omitted before the first keyspace event or metadata export. */
  readonly keyspaceHistory?: KeyspaceHistory
  readonly balancePlan?: StoredPlan | undefined
  readonly view: MapDelta
}

export class PlacementMachine {
  private readonly state: PlacementState
  private index: number
  private readonly log: ChangeLog

  /** Creates an empty state machine. Use `fromSnapshot` to restore one. */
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
      keyspaceHistory: snapshot?.keyspaceHistory ?? NO_HISTORY,
      balancePlan: snapshot?.balancePlan,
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

  /** The state machine's own view. Callers must not modify it. */
  get view(): ClusterView {
    return this.state.view
  }

  /** All running operators and the last few hundred finished ones, sorted by id. */
  operators(): readonly Operator[] {
    return [...this.state.operators.values()]
  }

  operator(id: number): Operator | undefined {
    return this.state.operators.get(id)
  }

  /** All running tasks and the last few hundred finished ones, sorted by id. */
  tasks(): readonly Task[] {
    return [...this.state.tasks.values()]
  }

  get balancePlan(): StoredPlan | undefined {
    return this.state.balancePlan
  }

  /** The active maintenance windows. */
  maintenance(now: Timestamp): readonly Maintenance[] {
    return activeMaintenance(this.state, now)
  }

  /**
   * Applies the entry at `index`, which must exceed all earlier indexes. `changes` is the delta for
   * the gateways; it is empty (`since` = `version`) if the view did not change.
   */
  apply(index: number, command: PlacementCommand): { reply: PlacementReply; changes: MapDelta } {
    this.advanceTo(index)
    const { reply, changes } = withKeyspaceEvents(this.state, command, (dated) =>
      this.evaluate(dated),
    )
    return { reply, changes: this.change(changes) }
  }

  /** Applies a membership change of the placement group itself, at `index`. */
  changeMembers(index: number, placement: Descriptor): MapDelta {
    this.advanceTo(index)
    return this.change({ placement })
  }

  /**
   * Continues from this state with `node` as the group's only member (see recovery-epoch.ts).
   * @param lastIndex last index of the log that is being discarded
   */
  startRecoveryEpoch(lastIndex: number, node: NodeId): void {
    const jump = counterJump(this.view, node)
    const placement = startRecoveryEpoch(this.state, node)
    this.advanceTo(lastIndex + jump)
    this.change({ placement })
  }

  /** The rejection that the command would get now; undefined if it would be accepted. */
  registrationRejection(command: RegisterNode): PlacementRejection | undefined {
    return registrationRejection(this.state, command)
  }

  private advanceTo(index: number): void {
    assert(index > this.index, () => `entry ${index} applied after entry ${this.index}`)
    this.index = index
  }

  private change(changes: EntityChanges | undefined): MapDelta {
    const { index, version } = this
    if (changes === undefined) return deltaOf(version, version, {})
    const delta = deltaOf(version, index, changes)
    this.log.record(index, changes)
    assert(
      this.state.view.apply(delta),
      () => `the delta of entry ${index} does not follow the current view version`,
    )
    return delta
  }

  /**
   * The changes after `version`, or a full delta if the change log does not reach back that far.
   */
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
      ...(names.parts.has('settings') ? { settings: view.settings } : {}),
      ...(names.parts.has('holds') ? { holds: view.protectedTimestamps } : {}),
      ...(names.parts.has('placement') ? { placement: view.placement } : {}),
      ...(names.parts.has('lostShards') ? { lostShards: view.lostShards } : {}),
      ...(names.parts.has('clusterVersion') ? { clusterVersion: view.clusterVersion } : {}),
      ...(names.parts.has('access') ? { access: view.access } : {}),
    })
  }

  /** Serializes the whole state as UTF-8 JSON. Equal states yield equal bytes. */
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
      ...(this.state.keyspaceHistory.closed > 0 && { keyspaceHistory: this.state.keyspaceHistory }),
      balancePlan: this.state.balancePlan,
      view: this.state.view.toDelta(),
    }
    return Buffer.from(JSON.stringify(record), 'utf8')
  }

  /**
   * Restores a state machine from a snapshot.
   * @throws FatalError `format-unsupported` if the snapshot has another format version
   * @throws MalformedBytes if the bytes were not written by `toSnapshot`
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
    if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
    const { state } = this
    if (command.kind === 'bootstrap') return bootstrap(state, command)
    if (state.cluster === undefined) {
      return reject('NOT_FOUND', 'the cluster has not been bootstrapped yet')
    }
    if (isBackupCommand(command)) return applyBackupCommand(state, command)
    switch (command.kind) {
      case 'register-node':
        return registerNode(state, command)
      case 'set-node-liveness':
        return setNodeLiveness(state, command)
      case 'set-node-intent':
        return setNodeIntent(state, command)
      case 'rest-node':
        return evictLeaders(state, command)
      case 'create-initial-shards':
        return createInitialShards(state, state.cluster, initialPlacement)
      case 'create-initial-copysets':
        return createInitialShards(state, state.cluster, initialCopysets)
      case 'create-fewest-shards':
        return createInitialShards(
          state,
          { ...state.cluster, initialShards: command.shards },
          initialCopysets,
        )
      case 'create-keyspace':
        return createKeyspace(state, command)
      case 'alter-keyspace':
        return alterKeyspace(state, command)
      case 'drop-keyspace':
        return dropKeyspace(state, command)
      case 'define-collection':
        return defineCollection(state, command)
      case 'drop-collection':
        return dropCollection(state, command)
      case 'take-hold':
        return protectTimestamp(state, command)
      case 'renew-hold':
        return renewProtectedTimestamp(state, command)
      case 'release-hold':
        return releaseProtectedTimestamp(state, command)
      case 'judge-quota':
        return evaluateQuota(state, command)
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
      case 'store-plan':
        return storePlan(state, command)
      case 'set-replicas':
        return setReplicas(state, state.cluster, command)
      case 'task-end':
        return endTask(state, command)
      case 'settle-placement':
        return finalizeMembership(state, command)
      case 'set-maintenance':
        return setMaintenance(state, command)
      case 'update-descriptor':
        return updateDescriptors(state, command)
      case 'give-up-shard':
        return abandonShard(state, command)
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

/** Builds a delta with lists sorted by id, so that every replica produces the same one. */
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
