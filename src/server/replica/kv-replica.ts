/**
 * A replica of a key-value shard: it applies the entries of its Raft core to its state machine.
 * While it leads it has a `ShardLeader`, which serves its callers.
 */
import { BusyMap } from '../../base/busy-map.ts'
import { RareMap } from '../../base/rare-map.ts'
import { isDeepStrictEqual } from 'node:util'
import { assert } from '../../base/assert.ts'
import {
  timestamp,
  type NodeId,
  type ReplicaId,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import type { MembersAnswer, MembersRequest } from '../../net/peer/transport.ts'
import {
  decodeConfChange,
  NONE,
  type Entry,
  type RawNode,
  type ReadState,
} from '../../raft/index.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import { confStateOf, descriptorAfter } from '../../shard/membership.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import { decodeBatch } from '../../shard/entries/command-codec.ts'
import type { Batch } from '../../shard/messages/command.ts'
import { isOfAnyReplica, type Read } from '../../shard/messages/request.ts'
import type { RowFetch } from '../../shard/reads/row-fetch.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import type { CommandCall, ReadCall } from '../calls/calls.ts'
import type { KnownLeader } from '../cluster/leader-table.ts'
import type { Replica } from '../multiraft/raft-group.ts'
import type { PendingRows, ReplicatedState } from '../multiraft/replicated-state.ts'
import { ClosedReads } from './closed-reads.ts'
import { servingFailed, type ReplicaEnvironment } from './environment.ts'
import { ShardLeader } from './leader.ts'
import { LoadMeter } from './load-meter.ts'
import { notLedHere, rangeChanged, type LedReplica } from './led-replica.ts'

/** Which replica leads, as far as this one knows, and whether it serves, if it is this one. */
interface Leadership {
  readonly leader: ReplicaId
  readonly term: number
  readonly serving: boolean
}

/** To a question for a shard's leader. */
export const NOT_LED: MembersAnswer = {
  notLeader: true,
  done: false,
  note: '',
  entries: 0,
  entriesTotal: 0,
}
const UNKNOWN: Leadership = { leader: NONE, term: 0, serving: false }

export class KvReplica implements Replica, ReplicatedState, LedReplica {
  readonly shard: ShardId
  readonly replica: ReplicaId
  readonly node: RawNode
  readonly machine: ShardMachine
  readonly environment: ReplicaEnvironment
  /** While this replica leads. */
  private leader: ShardLeader | undefined
  /** Requests to this replica while it leads. */
  readonly load: LoadMeter
  private readonly closedReads: ClosedReads
  /** Where replicas are that the descriptor does not name, or not yet. */
  private readonly strangers = new RareMap<ReplicaId, NodeId>()
  /**
   * Shards that were split off and that the engine does not have. Their first rows go into one
   * batch with those by which this one has shrunk: else a crash in between would leave a parent
   * without a child, or a parent that is replayed from before the split and writes old heads over
   * the child's.
   */
  private readonly unborn: ShardMachine[] = []
  /** Batches of entries in the log that are not applied yet, decoded once. */
  private readonly foreseen = new BusyMap<
    number,
    { readonly term: number; readonly batch: Batch }
  >()
  /** What the node was told last: the core reports much that is no news. */
  private told = UNKNOWN
  private lastKnownLeader: (KnownLeader & { readonly replica: ReplicaId }) | undefined
  private closed = false
  private locksReleased = false

  constructor(node: RawNode, machine: ShardMachine, environment: ReplicaEnvironment) {
    this.node = node
    this.machine = machine
    this.environment = environment
    this.shard = machine.descriptor.shard
    this.replica = node.id
    this.load = new LoadMeter(() => environment.conditions.settings)
    this.closedReads = new ClosedReads(this)
  }

  get state(): ReplicatedState {
    return this
  }

  get descriptor(): Descriptor {
    return this.machine.descriptor
  }

  get appliedIndex(): number {
    return this.machine.appliedIndex
  }

  /** A seal always holds everything that is applied. */
  get sealedIndex(): number {
    return this.machine.appliedIndex
  }

  get unsealedRows(): number {
    return this.machine.unsealedRows
  }

  get unsealedBytes(): number {
    return this.machine.unsealedBytes
  }

  /** Whether this replica leads, and answers its callers. */
  get serving(): boolean {
    return this.leader !== undefined && this.leader.serving
  }

  /** Node of the leader as this replica sees it. */
  get leaderNode(): NodeId | undefined {
    const { leader } = this.node
    return leader === NONE ? undefined : this.nodeOf(leader)
  }

  /** The leader's node and term. It is one object a term, as every request asks for it. */
  get knownLeader(): KnownLeader | undefined {
    const { leader, term } = this.node
    if (leader === NONE) return undefined
    const last = this.lastKnownLeader
    if (last?.replica === leader && last.term === term) return last
    const node = this.nodeOf(leader)
    this.lastKnownLeader = node === undefined ? undefined : { replica: leader, node, term }
    return this.lastKnownLeader
  }

  nodeOf(replica: ReplicaId): NodeId | undefined {
    return this.memberNode(replica) ?? this.strangers.get(replica)
  }

  heardFrom(replica: ReplicaId, node: NodeId): void {
    if (this.memberNode(replica) === undefined) this.strangers.set(replica, node)
  }

  private memberNode(replica: ReplicaId): NodeId | undefined {
    for (const place of this.descriptor.replicas) if (place.replica === replica) return place.node
    return undefined
  }

  // ---- requests of gateways

  submit(call: CommandCall): void {
    const { leader } = this
    if (leader?.serving === true) {
      this.load.command(call.command)
      try {
        leader.submit(call)
      } catch (error) {
        servingFailed(this.environment, error)
      }
    } else call.answered(notLedHere(this))
  }

  read(call: ReadCall): void {
    const { leader } = this
    if (leader?.serving === true) {
      this.load.read(call.read)
      leader.read(call)
    } else if (!this.holds(call.read)) call.readAnswered(notLedHere(this))
    else if (call.rangeEpoch === this.descriptor.epoch.range) this.closedReads.submit(call)
    else call.readAnswered(rangeChanged(this))
  }

  /** One step of a change of the shard's members, for its leader. */
  changeMembers(request: MembersRequest): MembersAnswer {
    const { leader } = this
    return leader?.serving === true ? leader.changeMembers(request) : NOT_LED
  }

  /** Whether this replica, which does not lead, may answer the read all the same. */
  private holds(read: Read): boolean {
    if (this.closed || this.node.isRetired || !isOfAnyReplica(read)) return false
    return read.at !== 0 && read.at <= this.machine.closedUpTo
  }

  /** Snapshot and stale reads up to here are answered here, by this replica alone. */
  get closedUpTo(): Timestamp {
    if (this.closed || this.node.isRetired) return timestamp(0)
    if (!this.serving) return this.machine.closedUpTo
    return this.closable
  }

  /** A leader may close time up to this, by the ceiling that is applied here. */
  private get closable(): Timestamp {
    return timestamp(Math.min(this.environment.clock.peek(), this.machine.ceiling))
  }

  /** `closedUpTo` could be so much later, by what is applied; 0 before anything was closed. */
  get closedLagMicros(): number {
    const { closedUpTo } = this
    if (closedUpTo === 0) return 0
    return Math.max(0, this.closable - closedUpTo)
  }

  // ---- Replica: the driver's side

  closeBatch(): void {
    this.leader?.closeBatch()
  }

  roleChanged(): void {
    const { node, leader } = this
    if (leader !== undefined && !(node.isLeader && node.term === leader.term)) {
      this.leader = undefined
      leader.end()
    }
    if (node.isLeader && !this.closed) this.leader ??= new ShardLeader(this)
    this.tellLeader()
  }

  /** This node knows how late it is: what is led here may serve. */
  timeIsKnown(): void {
    this.tellLeader()
  }

  /** Tells the node which replica leads and whether it serves, when that is news. */
  private tellLeader(): void {
    const { serving, told } = this
    const { leader, term } = this.node
    if (leader === told.leader && term === told.term && serving === told.serving) return
    this.told = { leader, term, serving }
    this.environment.tell({ kind: 'leader-changed', shard: this.shard })
  }

  readsConfirmed(states: readonly ReadState[]): void {
    this.leader?.readsConfirmed(states)
  }

  applied(): void {
    const { locksReleased } = this
    this.locksReleased = false
    this.leader?.applied(locksReleased)
    if (locksReleased) this.closedReads.locksReleased()
  }

  tick(nowMs: number): void {
    this.closedReads.tick(nowMs)
    this.leader?.tick(nowMs)
  }

  mayRest(): boolean {
    return this.leader !== undefined && this.leader.mayRest()
  }

  /**
   * A leader closes time up to the ceiling that is applied: the next leader stamps above that, and
   * this one above its clock.
   */
  closesUpTo(): Timestamp {
    if (!this.serving) return timestamp(0)
    const closed = this.closable
    this.environment.clock.merge(closed)
    this.machine.closeTimestamp(closed, this.node.lastIndex)
    return closed
  }

  leaderClosed(at: number, index: number): void {
    this.machine.closeTimestamp(timestamp(at), index)
  }

  durablyApplied(index: number): void {
    this.environment.keeper.durablyApplied(this, index)
  }

  close(): void {
    if (this.closed) return
    this.closed = true
    const { leader } = this
    this.leader = undefined
    leader?.end()
    this.closedReads.end()
    this.machine.close()
  }

  // ---- ReplicatedState: the pump's side

  get mayLag(): boolean {
    return !this.node.isLeader
  }

  foresee(entry: Entry): PendingRows | undefined {
    if (entry.data.length === 0) return undefined
    const fetch = this.machine.missingHeads(this.batchOf(entry))
    return fetch === undefined ? undefined : this.pending(fetch)
  }

  apply(entry: Entry): PendingRows | undefined {
    const { index, term } = entry
    const batch = entry.data.length === 0 ? undefined : this.batchOf(entry)
    const { config } = this.descriptor.epoch
    const { leader } = this
    const result = this.machine.apply(index, term, batch, leader !== undefined)
    if (result.kind === 'needs') return this.pending(result.fetch)
    this.foreseen.delete(index)
    // With the first entry of its term a leader begins to serve.
    if (leader !== undefined && !this.told.serving) this.tellLeader()
    if (batch !== undefined) this.follow(batch)
    if (result.released.length > 0) this.locksReleased = true
    leader?.answer(index, term, result.replies, result.released)
    if (result.child !== undefined) this.split(result.child)
    if (this.descriptor.epoch.config !== config) this.membersChanged()
    return undefined
  }

  private split(child: ShardMachine): void {
    const { environment, machine, node } = this
    if (environment.splitOff(machine, child, node.isLeader)) this.unborn.push(child)
    this.leader?.wasSplit()
  }

  applyConfChange(entry: Entry): void {
    const { node, machine, shard } = this
    const change = decodeConfChange(entry.data)
    const descriptor = descriptorAfter(this.descriptor, change)
    if (descriptor === undefined) {
      machine.applyMembership(entry.index, entry.term, this.descriptor, node.confState)
      return
    }
    const confState = node.applyConfChange(change)
    assert(
      isDeepStrictEqual(confState, confStateOf(descriptor)),
      () => `the members of shard ${shard} are not those of its descriptor`,
    )
    machine.applyMembership(entry.index, entry.term, descriptor, confState)
    // The node of the leader may be known only now.
    this.told = UNKNOWN
    this.tellLeader()
    this.membersChanged()
  }

  private membersChanged(): void {
    const { descriptor, node, environment } = this
    environment.tell({ kind: 'members-changed', descriptor, isLed: node.isLeader })
  }

  get owesRows(): boolean {
    return this.unborn.length > 0
  }

  seal(sequence: number, batch: WriteBatch): void {
    const { largeBytes } = this.environment.conditions.settings
    if (largeBytes !== undefined) this.machine.storeLargeFrom(largeBytes)
    this.machine.seal(sequence, batch)
    for (const child of this.unborn.splice(0)) child.seal(sequence, batch)
    this.environment.tell({ kind: 'sealed', shard: this.shard })
  }

  written(sequence: number): void {
    this.machine.cleanUpTo(sequence)
  }

  beforeCheckpoint(): void {
    // Everything is in the rows already.
  }

  // ----

  private batchOf(entry: Entry): Batch {
    const known = this.foreseen.get(entry.index)
    if (known?.term === entry.term) return known.batch
    const proposed = this.leader?.batchOf(entry.index, entry.term)
    const batch = proposed ?? decodeBatch(entry.data, this.environment.newestEvaluation)
    this.foreseen.set(entry.index, { term: entry.term, batch })
    return batch
  }

  private pending(fetch: RowFetch): PendingRows {
    const { keys, ranges } = fetch
    return { keys, ranges, fill: (values, rows) => this.machine.fill(fetch, values, rows) }
  }

  /** The clock follows the log, so that whichever replica leads next stamps above it. */
  private follow(batch: Batch): void {
    this.environment.clock.merge(timestamp(batch.stamp + batch.commands.length))
  }
}
