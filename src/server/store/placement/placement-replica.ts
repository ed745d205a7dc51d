/**
 * A replica of the placement group (shard 0): it connects the Raft core to the placement state
 * machine. The state is small and changes rarely, so it is kept entirely in memory. Only
 * checkpoints write it to the storage engine, as a single row, and a restart replays the log from
 * there.
 */
import { isDeepStrictEqual } from 'node:util'
import { assert } from '../../../base/assert.ts'
import { RingKvError } from '../../../base/errors.ts'
import { versionProblem } from '../../../base/features.ts'
import { PLACEMENT_SHARD, type NodeId, type ReplicaId } from '../../../base/ids.ts'
import type { MembersResponse, MembersRequest } from '../../../net/peer/transport.ts'
import { decodeConfChange, type Entry, type RawNode, type Snapshot } from '../../../raft/index.ts'
import {
  encodeCommand,
  type PlacementCommand,
  type PlacementRejection,
  type PlacementReply,
} from '../../../placement/commands/command.ts'
import { versionRejection } from '../../../placement/commands/cluster-version.ts'
import { decodeLoggedCommand } from '../../../migrations/formats.ts'
import { COMMAND_GATES } from '../../../placement/state/version-rules.ts'
import { PlacementMachine } from '../../../placement/machine.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import { confStateOf, descriptorAfter } from '../../../shard/membership.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'
import { encodePlacementRow, PLACEMENT_ROW_KEY } from './placement-row.ts'
import type { Replica } from '../multiraft/replica.ts'
import type { ReplicatedState } from '../multiraft/replicated-state.ts'
import { NOT_LEADER_RESPONSE } from '../replica/kv-replica.ts'
import { MemberChanges, type ReconfigurableGroup } from '../replica/member-changes.ts'

export interface PlacementReplicaOptions {
  readonly raft: RawNode
  readonly machine: PlacementMachine
  /** Index and term of the last entry that `machine` has applied. */
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** The group's descriptor to use while `machine` has none yet. */
  readonly initialDescriptor: Descriptor
  readonly isLive: (node: NodeId) => boolean
  /** Whether the node is live and eligible to lead. */
  readonly mayLead: ReconfigurableGroup['mayLead']
  /** Whether this node knows cluster time, which it needs to timestamp commands. */
  readonly timeKnown: () => boolean
  readonly wake: () => void
  /** The highest cluster version that this software supports. */
  readonly maxSupportedVersion: number
  readonly durablyApplied: (index: number) => void
  /** Called when an entry changes the cluster view, to publish the delta. */
  readonly changed: (delta: MapDelta) => void
}

/** The outcome of a proposal. `undefined` means that it is not in the log and never will be. */
export type ProposalOutcome = PlacementReply | undefined

interface Proposal {
  readonly term: number
  readonly done: (outcome: ProposalOutcome) => void
}

export class PlacementReplica implements Replica, ReplicatedState {
  readonly shard = PLACEMENT_SHARD
  readonly id: ReplicaId
  readonly raft: RawNode
  readonly machine: PlacementMachine
  appliedIndex: number
  /** The log index as of which the engine's row holds the state. */
  stagedIndex: number
  /** Apply is never deferred, because the node must act on a new map immediately. */
  readonly mayDeferApply = false
  /** The whole state is a single row. */
  readonly pendingRows = 1
  readonly pendingBytes = 0
  private appliedTerm: number
  private readonly options: PlacementReplicaOptions
  private readonly proposals = new Map<number, Proposal>()
  private readonly members: MemberChanges
  /** The nodes of replicas that sent messages but are not, or not yet, in the descriptor. */
  private readonly nonMemberNodes = new Map<ReplicaId, NodeId>()
  private checkpointDue = false

  constructor(options: PlacementReplicaOptions) {
    this.options = options
    this.raft = options.raft
    this.machine = options.machine
    this.id = options.raft.id
    this.appliedIndex = this.stagedIndex = options.appliedIndex
    this.appliedTerm = options.appliedTerm
    this.members = new MemberChanges(this.asReconfigurableGroup())
  }

  get descriptor(): Descriptor {
    return this.machine.view.placement ?? this.options.initialDescriptor
  }

  get state(): ReplicatedState {
    return this
  }

  /**
   * Whether this replica is the leader, has applied an entry of its term, and knows cluster time.
   */
  get serving(): boolean {
    const { raft, appliedTerm, options } = this
    return raft.isLeader && appliedTerm === raft.term && options.timeKnown()
  }

  /** Whether this replica has applied every entry of its log. */
  get isCurrent(): boolean {
    return this.appliedIndex === this.raft.lastIndex
  }

  get leaderNode(): NodeId | undefined {
    const { leader } = this.raft
    return leader === 0 ? undefined : this.nodeOf(leader)
  }

  nodeOf(replica: ReplicaId): NodeId | undefined {
    return this.memberNode(replica) ?? this.nonMemberNodes.get(replica)
  }

  recordSender(replica: ReplicaId, node: NodeId): void {
    if (this.memberNode(replica) === undefined) this.nonMemberNodes.set(replica, node)
  }

  private memberNode(replica: ReplicaId): NodeId | undefined {
    return this.descriptor.replicas.find((place) => place.replica === replica)?.node
  }

  /**
   * Executes one step of a membership change of the placement group. Only the leader accepts it.
   */
  changeMembers(request: MembersRequest): MembersResponse {
    return this.serving ? this.members.executeStep(request) : NOT_LEADER_RESPONSE
  }

  /**
   * Proposes a command, and resolves once the log shows its outcome. Losing leadership does not
   * resolve it: the next leader may still commit the command, and a retry would then apply it
   * twice.
   */
  propose(command: PlacementCommand): Promise<ProposalOutcome> {
    if (!this.serving) return Promise.resolve(undefined)
    const rejection = this.rejectionOf(command)
    if (rejection !== undefined) return Promise.resolve(rejection)
    const result = this.raft.propose(encodeCommand(command))
    if (typeof result !== 'object') return Promise.resolve(undefined)
    this.options.wake()
    return new Promise((done) => this.proposals.set(result.index, { term: result.term, done }))
  }

  /**
   * Checks the feature gates: a command must not enter the log while some member may not support
   * it.
   */
  private rejectionOf(command: PlacementCommand): PlacementRejection | undefined {
    const { view } = this.machine
    const raises = command.kind === 'set-cluster-version'
    const reached = raises ? { clusterVersion: { number: command.to } } : view
    const problem = versionProblem(reached, COMMAND_GATES[command.kind])
    if (problem !== undefined) return { kind: 'error', error: 'UNIMPLEMENTED', message: problem }
    return raises ? versionRejection(view, command) : undefined
  }

  /** A Raft snapshot for a follower that is behind the retained log. */
  snapshot(): Snapshot {
    const { appliedIndex: index, appliedTerm: term, raft } = this
    return { index, term, confState: raft.confState, data: this.row() }
  }

  closeTimestamp(): number {
    // Placement has no MVCC history to read.
    return 0
  }

  receiveClosedTimestamp(): void {
    // Placement has no closed timestamps.
  }

  closeBatch(): void {
    // Commands are proposed individually.
  }

  roleChanged(): void {
    // `apply` resolves proposals.
  }

  readsConfirmed(): void {
    throw new RingKvError('INTERNAL', 'the placement group never requests a read index')
  }

  applied(): void {
    // `apply` resolves proposals.
  }

  tick(): void {
    // The placement controller has its own timer.
    if (this.serving) this.members.tick()
  }

  canHibernate(): boolean {
    // Never hibernates: the leader acts for the whole cluster, and must detect by itself that it
    // was deposed.
    return false
  }

  durablyApplied(index: number): void {
    this.options.durablyApplied(index)
  }

  close(): void {
    for (const { done } of this.proposals.values()) done(OUTCOME_UNKNOWN_REPLY)
    this.proposals.clear()
  }

  prefetch(): undefined {
    return undefined
  }

  apply(entry: Entry): undefined {
    this.advanceTo(entry)
    if (entry.data.length === 0) return
    const { reply, changes } = this.machine.apply(
      entry.index,
      decodeLoggedCommand(entry.data, this.options.maxSupportedVersion),
    )
    if (changes.version !== changes.since) this.options.changed(changes)
    this.proposals.get(entry.index)?.done(reply)
    this.proposals.delete(entry.index)
  }

  applyConfChange(entry: Entry): void {
    this.advanceTo(entry)
    const { raft, machine, options } = this
    const change = decodeConfChange(entry.data)
    const descriptor = descriptorAfter(this.descriptor, change)
    if (descriptor === undefined) return
    const confState = raft.applyConfChange(change)
    assert(
      isDeepStrictEqual(confState, confStateOf(descriptor)),
      'the Raft configuration of the placement group does not match its descriptor',
    )
    options.changed(machine.changeMembers(entry.index, descriptor))
  }

  private advanceTo(entry: Entry): void {
    this.appliedIndex = entry.index
    this.appliedTerm = entry.term
    // Terms never decrease in a log, so a pending proposal of an earlier term can no longer appear.
    for (const [index, { term, done }] of this.proposals) {
      if (term >= entry.term) continue
      this.proposals.delete(index)
      done(undefined)
    }
  }

  stage(_sequence: number, batch: WriteBatch): void {
    // A replica that started empty has no state to write yet.
    if (!this.checkpointDue || this.appliedIndex === 0) return
    this.checkpointDue = false
    this.stagedIndex = this.appliedIndex
    batch.put(PLACEMENT_ROW_KEY, this.row())
  }

  written(): void {
    // The whole state was already added to the write batch.
  }

  beforeCheckpoint(): void {
    this.checkpointDue = true
  }

  private asReconfigurableGroup(): ReconfigurableGroup {
    const descriptorNow = (): Descriptor => this.descriptor
    return {
      raft: this.raft,
      get descriptor() {
        return descriptorNow()
      },
      isBeingSplit: false,
      nodeOf: (replica) => this.nodeOf(replica),
      isLive: (node) => this.options.isLive(node),
      mayLead: (node, tolerated) => this.options.mayLead(node, tolerated),
      wake: () => this.options.wake(),
      finalize: ({ config }, done) => {
        void this.propose({ kind: 'settle-placement', config }).then(done)
      },
    }
  }

  private row(): Buffer {
    return encodePlacementRow({
      appliedIndex: this.appliedIndex,
      appliedTerm: this.appliedTerm,
      snapshot: this.machine.toSnapshot(),
    })
  }
}

/** The reply to pending proposals when a snapshot replaces the log or the node stops. */
const OUTCOME_UNKNOWN_REPLY: PlacementReply = {
  kind: 'error',
  error: 'OUTCOME_UNKNOWN',
  message:
    'the placement leader changed, and the change may have been applied: check before you retry',
}
