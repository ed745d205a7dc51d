/**
 * Creates the local replicas of key-value shards. A replica can start in these ways:
 *
 * - `restore`: it existed before the process started;
 * - `createMissing`: it belongs to one of the cluster's initial shards;
 * - `splitOff`: it is the right-hand shard of a local split;
 * - `createReplacement`: its shard replaces one that has lost its quorum;
 * - `unknownReplica`: another member sends it a message, and it starts uninitialized;
 * - `install`: a snapshot replaces its state.
 *
 * Invariant: a replica's rows are durable before its log is, and its log is durable before it acts.
 * So a log never exists without the state that it starts from, and rows without a log belong to a
 * replica that has never voted or acknowledged an entry.
 */
import { assert } from '../../../base/assert.ts'
import {
  replicaId,
  segment,
  type ReplicaId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../../base/ids.ts'
import { nextTurn } from '../../../base/sleep.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { RaftEnvelope } from '../../../net/peer/transport.ts'
import {
  NO_MEMBERS,
  NONE,
  type ConfState,
  type MessageType,
  type RawNode,
} from '../../../raft/index.ts'
import {
  rangesOverlap,
  replicaOn,
  type Descriptor,
  type TokenRange,
} from '../../../shard/descriptor.ts'
import { evaluateOlderWrite } from '../../../migrations/older-writes.ts'
import { ShardMachine } from '../../../shard/machine.ts'
import { confStateOf } from '../../../shard/membership.ts'
import { metaKey, shardTableBounds } from '../../../shard/rows/keys.ts'
import type { HeadCacheBudget } from '../../../shard/state/head-cache-budget.ts'
import { decodeMeta } from '../../../shard/state/meta-row.ts'
import type { Row } from '../../../storage/engine.ts'
import type { LogItem } from '../../../storage/raft-log.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { StoreContext } from '../store-context.ts'
import { checkShardLog, logOfShardMissing, rowsOfShardMissing } from '../multiraft/log-check.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import { TableReader } from '../multiraft/table-reader.ts'
import type { ReplicaEnvironment } from '../replica/environment.ts'
import { KvReplica } from '../replica/kv-replica.ts'
import {
  sweepGarbageLists,
  sweepSegments,
  type RangesDeleted,
} from '../snapshot/segment-garbage.ts'
import { EarlyMessages } from './early-messages.ts'
import { convertToReplacement } from './replacement-rows.ts'
import { gathersLeaders } from '../../../placement/state/replica-sets.ts'
import { initialLeaders } from './initial-leaders.ts'
import { newRaftCore, type RaftCoreOptions } from './raft-core.ts'
import type { ReplicaRemoval } from './replica-removal.ts'
import type { Replicas } from './replicas.ts'

/** The log of an initial replica starts after a virtual entry that all initial members share. */
export const INITIAL_POSITION = { index: 1, term: 1 }

/** The message types that can create a missing replica: those from a leader or a candidate. */
export const CREATING_MESSAGE_TYPES: ReadonlySet<MessageType> = new Set([
  'MsgApp',
  'MsgHeartbeat',
  'MsgPreVote',
  'MsgVote',
])

export interface ReplicaLifecycleOptions extends StoreContext, RaftCoreOptions {
  readonly driver: RaftDriver
  readonly deleted: RangesDeleted
}

export class ReplicaLifecycle {
  private readonly options: ReplicaLifecycleOptions
  private readonly replicas: Replicas
  private readonly environment: ReplicaEnvironment
  private readonly caches: HeadCacheBudget
  private readonly removal: ReplicaRemoval
  /** Messages for replicas that do not exist yet. */
  private readonly earlyMessages: EarlyMessages
  /** Replicas that are being created, with the token range that each will own. */
  private readonly creating = new Map<ShardId, TokenRange>()
  /** The state machines of those that are right-hand shards. */
  private readonly rightHands = new Set<ShardMachine>()
  /** Replicas that were found to have a log but no state. */
  private readonly lostState = new Map<ShardId, ReplicaId>()
  private nextSegment = 1
  private closed = false

  constructor(
    options: ReplicaLifecycleOptions,
    replicas: Replicas,
    environment: ReplicaEnvironment,
    caches: HeadCacheBudget,
    removal: ReplicaRemoval,
  ) {
    this.options = options
    this.replicas = replicas
    this.environment = environment
    this.caches = caches
    this.removal = removal
    this.earlyMessages = new EarlyMessages(options.clock)
  }

  /**
   * Allocates a segment: the engine key prefix for a replica's rows, which the halves of a split
   * share.
   */
  newSegment(): Segment {
    return segment(this.nextSegment++)
  }

  /** Keeps a segment number of an earlier process run from being allocated again. */
  retireSegment(used: Segment): void {
    this.nextSegment = Math.max(this.nextSegment, used + 1)
  }

  /** The token ranges of the replicas that are being created. */
  get rangesInCreation(): TokenRange[] {
    return [...this.creating.values()]
  }

  isBeingCreated(shard: ShardId): boolean {
    return this.creating.has(shard)
  }

  /** Stops creating replicas, because the node is shutting down. */
  close(): void {
    this.closed = true
  }

  // ---- restoring at startup

  /** Restores every replica that has a `meta` row in the engine. */
  async restore(metas: readonly Buffer[]): Promise<void> {
    const { engine, deleted } = this.options
    const found = metas.map((meta) => {
      const { segment: segmentId, descriptor, inherits } = decodeMeta(meta)
      return { segmentId, descriptor, inherits, meta, id: this.storedReplicaId(descriptor) }
    })
    const live = new Set(found.map(({ segmentId }) => segmentId))
    this.nextSegment = Math.max(...live, await sweepSegments(engine, live, deleted)) + 1
    for (const { id, meta } of found) if (id === undefined) await this.removal.deleteRows(meta)
    const stored = found.filter(({ id }) => id !== undefined)
    // Before any replica runs, because a split creates lists that no stored row claims yet.
    await sweepGarbageLists(
      engine,
      stored.flatMap(({ segmentId, descriptor, inherits }) =>
        [descriptor.shard, ...inherits].map((shard) => ({ segment: segmentId, shard })),
      ),
    )
    // Sorted in key order, so that each table is read in one sequential scan.
    stored.sort((a, b) => a.segmentId - b.segmentId || a.descriptor.shard - b.descriptor.shard)
    const tables = ShardMachine.loadTables().map((bounds) => new TableReader(engine, bounds))
    for (const { segmentId, descriptor, meta, id } of stored) {
      await this.restoreShard(descriptor, id!, segmentId, meta, tables)
    }
    for (const { machine } of this.replicas.replicas()) this.retainLists(machine)
    await this.dropReplacedLogs()
  }

  /**
   * Finishes a replacement that crashed after writing its rows, before dropping the lost shard's
   * log.
   */
  private async dropReplacedLogs(): Promise<void> {
    const { raftLog } = this.options
    for (const { machine } of this.replicas.replicas()) {
      const { replaces } = machine
      const log = replaces === 0 ? undefined : raftLog.findShard(replaces)
      if (replaces === 0 || log === undefined || this.hasReplica(replaces)) continue
      await raftLog.drop(replaces, replicaId(log.replica + 1))
    }
  }

  /** The id of the replica with this stored descriptor; undefined if it has been destroyed. */
  private storedReplicaId(descriptor: Descriptor): ReplicaId | undefined {
    const { shard } = descriptor
    const { raftLog, self } = this.options
    const log = raftLog.findShard(shard)
    // A replica runs under the id in its log until it is destroyed, even if its descriptor no
    // longer lists it: other members may still need its vote.
    const listed = replicaOn(descriptor, self)?.replica
    const id = log?.replica ?? listed
    // A crash can undo the deletion of a destroyed replica's rows, but keep the empty log of the
    // next replica on this node.
    const isOfEarlier = log?.lastIndex() === 0 && raftLog.minReplicaId(shard) > (listed ?? 0)
    return id === undefined || raftLog.minReplicaId(shard) > id || isOfEarlier ? undefined : id
  }

  private async restoreShard(
    descriptor: Descriptor,
    id: ReplicaId,
    segmentId: Segment,
    meta: Buffer,
    tables: readonly TableReader[],
  ): Promise<void> {
    const { shard } = descriptor
    const { raftLog } = this.options
    const log = raftLog.findShard(shard)
    const bounds = ShardMachine.loadBounds(shard, segmentId)
    const rows: (readonly Row[])[] = []
    for (const [at, table] of tables.entries()) rows.push(await table.rowsOf(bounds[at]!))
    const machine = ShardMachine.load(meta, rows, this.caches, evaluateOlderWrite)
    if (log === undefined) {
      const { appliedIndex } = machine
      if (isInitial(descriptor) && appliedIndex > INITIAL_POSITION.index) {
        throw logOfShardMissing(raftLog, shard, appliedIndex)
      }
      // The node crashed between writing the first rows and creating the log, so the replica never
      // acted.
      await this.startLog(machine, id)
    }
    this.start(machine, id, true)
  }

  // ---- initial replicas

  /** Creates the missing replicas of initial shards that the map assigns to this node. */
  async createMissing(): Promise<void> {
    const { cluster, self, identity, engine, raftLog } = this.options
    // A wiped node has lost its replicas' votes, so it must never recreate them under the old ids.
    if (cluster.view.node(self)?.identity !== identity) return
    const { shards } = cluster.view
    const machines: ShardMachine[] = []
    for (const slot of shards.overlapping({ start: 0, end: 2 ** 32 })) {
      const shard = shards.shardAt(slot)
      if (this.hasReplica(shard)) continue
      const descriptor = shards.descriptorAt(slot)
      const member = replicaOn(descriptor, self)
      // Once a shard has changed, its new replicas start uninitialized and get a snapshot.
      if (member === undefined || !isInitial(descriptor)) continue
      if (raftLog.minReplicaId(shard) > member.replica) continue
      // Rows are durable before the log is, so a log without rows means that data was lost.
      if (raftLog.findShard(shard) !== undefined) throw rowsOfShardMissing(raftLog, shard)
      this.creating.set(shard, descriptor.range)
      machines.push(this.emptyMachine(descriptor, confStateOf(descriptor), INITIAL_POSITION))
    }
    if (machines.length === 0) return
    const batch = new WriteBatch()
    for (const machine of machines) batch.put(metaKey(machine.shard), machine.metaBytes())
    await engine.write(batch)
    await engine.flush()
    const items = machines.map((machine) => logStart(machine, this.localReplicaId(machine)))
    await raftLog.append(items)
    const descriptors = machines.map(({ descriptor }) => descriptor)
    const leaders = initialLeaders(descriptors, gathersLeaders(cluster.view))
    for (const machine of machines) this.startInitial(machine, leaders.get(machine.shard) === self)
  }

  private startInitial(machine: ShardMachine, shouldLead: boolean): void {
    this.creating.delete(machine.shard)
    const replica = this.start(machine, this.localReplicaId(machine), false)
    if (shouldLead) this.campaign(replica)
  }

  // ---- the right-hand shard of a split

  /**
   * Creates the right-hand replica of a split from `machine`, unless this node has or had a replica
   * of that shard. Returns whether it is being created.
   */
  splitOff(parent: ShardMachine, machine: ShardMachine, isLeader: boolean): boolean {
    const { self, raftLog, fatal } = this.options
    const { descriptor, shard } = machine
    this.environment.emit({ kind: 'split', parent: parent.descriptor, child: descriptor, isLeader })
    const member = replicaOn(descriptor, self)
    if (
      member === undefined ||
      this.hasReplica(shard) ||
      raftLog.findShard(shard) !== undefined ||
      raftLog.minReplicaId(shard) > member.replica
    ) {
      machine.close()
      parent.garbage.listsCopied(shard)
      if (this.replicas.replica(shard)?.machine.segment !== machine.segment) {
        parent.disown(descriptor.range)
      }
      return false
    }
    this.creating.set(shard, descriptor.range)
    this.rightHands.add(machine)
    this.retainLists(machine)
    this.startRightHand(machine, member.replica, isLeader).catch((error: unknown) => {
      // Errors are expected from work that was in flight when the shutdown started.
      if (!this.closed) fatal(error)
    })
    return true
  }

  /**
   * Makes the rows durable before it creates the log. A log without its state could not be
   * repaired: after a crash, the parent may receive a snapshot instead of applying the split again.
   */
  private async startRightHand(
    machine: ShardMachine,
    id: ReplicaId,
    isLeader: boolean,
  ): Promise<void> {
    const { engine, driver, scheduler } = this.options
    const { shard } = machine
    // Let the parent finish applying the split entry.
    await nextTurn(scheduler)
    await driver.pump.caughtUp()
    // The shard's requests wait meanwhile, and a flush can take seconds.
    await engine.sync()
    // The shutdown may have started meanwhile, and the log then accepts no writes.
    if (this.closed) return
    await this.startLog(machine, id)
    this.creating.delete(shard)
    this.rightHands.delete(machine)
    const replica = this.start(machine, id, false)
    driver.markDirty(shard)
    // The parent's leader campaigns at once: its peers are known to be live.
    if (isLeader) this.campaign(replica)
  }

  // ---- the replacement of a lost shard

  /**
   * Creates the replacement shard from the state of `survivor`, which has applied its whole log,
   * and destroys `survivor`.
   */
  async createReplacement(
    survivor: KvReplica,
    replacement: Descriptor,
    at: Timestamp,
  ): Promise<void> {
    const { shard, id: replica, raft, appliedIndex } = survivor
    const { driver, engine, raftLog, log } = this.options
    assert(
      raft.isRetired,
      () => `the replica of shard ${shard} must retire before its shard is replaced`,
    )
    this.creating.set(replacement.shard, replacement.range)
    await driver.pump.caughtUp()
    if (this.closed) return
    driver.remove(shard)
    this.replicas.beginRemoval(shard)
    // An engine batch with some of its rows may be in flight.
    await driver.pump.caughtUp()
    const meta = await convertToReplacement(engine, shard, replacement, at)
    const bounds = ShardMachine.loadBounds(replacement.shard, decodeMeta(meta).segment)
    const tables = await Promise.all(bounds.map((range) => engine.iterate(range)))
    const machine = ShardMachine.load(meta, tables, this.caches, evaluateOlderWrite)
    assert(
      machine.appliedIndex === appliedIndex,
      () => `the replacement of shard ${shard} lacks applied entries`,
    )
    const id = this.localReplicaId(machine)
    await this.startLog(machine, id)
    await raftLog.drop(shard, replicaId(replica + 1))
    this.replicas.endRemoval(shard)
    this.creating.delete(replacement.shard)
    log('warn', `shard ${replacement.shard} replaces shard ${shard}, which lost its quorum`, {
      shard: replacement.shard,
      replaces: shard,
    })
    this.campaign(this.start(machine, id, false))
  }

  // ---- uninitialized replicas

  /**
   * Handles a message for a replica that this node does not have. The message is buffered briefly,
   * because a split that its sender has already applied may be about to create the replica. If the
   * parent arrived by a snapshot taken after the split, that never happens; the replica then starts
   * uninitialized and gets a snapshot of its own. It must not start while a local replica owns some
   * of its tokens, because that one is still going to split.
   *
   * A vote request also creates the replica. It has made no promises and has no entries, so it may
   * vote like any lagging replica. If another member is permanently lost, no leader can be elected
   * without that vote.
   */
  unknownReplica(envelope: RaftEnvelope): void {
    const { shard, message } = envelope
    if (message.type !== 'MsgSnap') this.earlyMessages.add(envelope)
    const { cluster, self, identity, raftLog, fatal } = this.options
    if (!CREATING_MESSAGE_TYPES.has(message.type) || this.hasReplica(shard)) return
    const descriptor = cluster.view.shards.byShard(shard)
    const member = descriptor && replicaOn(descriptor, self)
    if (descriptor === undefined || member?.replica !== message.to || isInitial(descriptor)) return
    if (cluster.view.node(self)?.identity !== identity) return
    if (raftLog.minReplicaId(shard) > member.replica || this.owns(descriptor.range)) return
    if (this.hasLostState(shard, member.replica)) return
    this.creating.set(shard, descriptor.range)
    this.createUninitialized(descriptor, member.replica).catch(fatal)
  }

  /**
   * Whether the replica has a log but not the state that the log starts from. This follows a crash
   * while a snapshot moved the parent past a split that the engine had not stored yet. The votes
   * and acknowledgments under its id remain binding, so it can neither start empty nor continue.
   */
  private hasLostState(shard: ShardId, replica: ReplicaId): boolean {
    const { raftLog, log } = this.options
    const known = raftLog.findShard(shard)
    // A log of an earlier replica does not count: that one has been removed from the shard.
    if (known?.replica !== replica || known.firstIndex() === 1) return false
    if (this.lostState.get(shard) !== replica) {
      this.lostState.set(shard, replica)
      log('warn', 'a replica has a log but no state; placement will replace it', { shard, replica })
    }
    return true
  }

  /**
   * Alarms for replicas that are members of their shards but have lost their state. Placement
   * replaces them.
   */
  alarms(): ReplicaAlarm[] {
    const { cluster, self } = this.options
    return [...this.lostState]
      .filter(([shard, replica]) => {
        const descriptor = cluster.view.shards.byShard(shard)
        return descriptor !== undefined && replicaOn(descriptor, self)?.replica === replica
      })
      .map(([shard]) => {
        const text = `the replica of shard ${shard} on node ${self} has lost its state`
        return { shard, node: self, text }
      })
  }

  /**
   * Whether a local replica owns some of these tokens. Replicas that are being created count too: a
   * right-hand shard that waits for the engine may have further splits to apply.
   */
  private owns(range: TokenRange): boolean {
    for (const { descriptor } of this.replicas.replicas()) {
      if (rangesOverlap(descriptor.range, range)) return true
    }
    for (const ownedRange of this.creating.values())
      if (rangesOverlap(ownedRange, range)) return true
    return false
  }

  private async createUninitialized(descriptor: Descriptor, replica: ReplicaId): Promise<void> {
    const { raftLog, log } = this.options
    const { shard } = descriptor
    const known = raftLog.findShard(shard)?.replica
    const existed = known === replica
    // An earlier replica here was never initialized, so none of its votes counted.
    if (known !== undefined && !existed) await raftLog.drop(shard, replica)
    if (!existed) {
      const hardState = { term: 0, vote: NONE, commit: 0 }
      await raftLog.append([{ shard, start: { index: 0, term: 0, replica }, hardState }])
    }
    this.creating.delete(shard)
    const machine = this.emptyMachine(descriptor, NO_MEMBERS, { index: 0, term: 0 })
    log('info', 'created an empty replica, which waits for a snapshot', { shard, replica })
    this.start(machine, replica, existed)
  }

  // ---- snapshots

  /**
   * Creates a replica from the installed snapshot that `meta` describes, with the existing Raft
   * core.
   */
  async install(core: RawNode, meta: Buffer): Promise<KvReplica> {
    const { descriptor, segment: segmentId } = decodeMeta(meta)
    const bounds = ShardMachine.loadBounds(descriptor.shard, segmentId)
    const tables = await Promise.all(bounds.map((range) => this.options.engine.iterate(range)))
    return this.newReplica(core, ShardMachine.load(meta, tables, this.caches, evaluateOlderWrite))
  }

  /**
   * Lets the parents delete their garbage lists: this state machine is going away and will not copy
   * them.
   */
  releaseLists({ shard, inherits }: ShardMachine): void {
    for (const parent of inherits) {
      this.replicas.replica(parent)?.machine.garbage.listsCopied(shard)
    }
  }

  /**
   * A parent that got a snapshot has left its garbage lists in the old segment for its right-hand
   * shards. This deletes those of `parents` that no state machine owns or has yet to copy.
   */
  deleteOrphanedLists(segment: Segment, parents: readonly ShardId[]): void {
    const { engine, fatal } = this.options
    const started = [...this.replicas.replicas()].map(({ machine }) => machine)
    const machines = [...started, ...this.rightHands].filter((each) => each.segment === segment)
    const batch = new WriteBatch()
    for (const parent of parents) {
      if (machines.some(({ shard, inherits }) => [shard, ...inherits].includes(parent))) continue
      const { gte, lt } = shardTableBounds('garbage', segment, parent)
      batch.deleteRange(gte, lt)
    }
    if (batch.size === 0 || this.closed) return
    engine.write(batch).catch((error: unknown) => {
      if (!this.closed) fatal(error)
    })
  }

  /**
   * Makes the parents retain their garbage lists until this right-hand shard has copied its part.
   */
  private retainLists({ shard, segment: segmentId, inherits }: ShardMachine): void {
    for (const parent of inherits) {
      const machine = this.replicas.replica(parent)?.machine
      if (machine?.segment === segmentId) machine.garbage.keepListsFor(shard)
    }
  }

  // ---- shared helpers

  private hasReplica(shard: ShardId): boolean {
    const { replicas } = this
    return (
      replicas.replica(shard) !== undefined ||
      this.creating.has(shard) ||
      replicas.isBeingRemoved(shard)
    )
  }

  private emptyMachine(
    descriptor: Descriptor,
    confState: ConfState,
    applied: { readonly index: number; readonly term: number },
  ): ShardMachine {
    const { index: appliedIndex, term: appliedTerm } = applied
    const segmentId = this.newSegment()
    const initial = { segment: segmentId, descriptor, confState, appliedIndex, appliedTerm }
    return ShardMachine.empty(initial, this.caches, evaluateOlderWrite)
  }

  private localReplicaId({ descriptor }: ShardMachine): ReplicaId {
    const member = replicaOn(descriptor, this.options.self)
    assert(member !== undefined, () => `shard ${descriptor.shard} has no replica on this node`)
    return member.replica
  }

  private startLog(machine: ShardMachine, replica: ReplicaId): Promise<void> {
    return this.options.raftLog.append([logStart(machine, replica)])
  }

  /** @param existed whether the replica may have voted in an earlier process run */
  private start(machine: ShardMachine, id: ReplicaId, existed: boolean): KvReplica {
    const { raftLog, driver } = this.options
    const { shard, appliedIndex: applied, appliedTerm: term } = machine
    const log = raftLog.shard(shard)
    checkShardLog(raftLog, shard, { index: applied, term })
    log.setConfState(machine.confState)
    const core = newRaftCore(this.options, { shard, id, log, applied, mayHaveVoted: existed })
    const replica = this.newReplica(core, machine)
    driver.add(replica)
    for (const message of this.earlyMessages.take(shard, id)) driver.step(shard, message)
    return replica
  }

  private newReplica(core: RawNode, machine: ShardMachine): KvReplica {
    const replica = new KvReplica(core, machine, this.environment)
    this.replicas.set(replica)
    this.environment.emit({ kind: 'staged', shard: replica.shard })
    return replica
  }

  private campaign({ shard, raft }: KvReplica): void {
    const { driver, clock } = this.options
    raft.campaign(clock.monotonicMs())
    driver.touch(shard)
  }
}

/** The first log record of a replica with a state: its log starts after the last applied entry. */
function logStart(machine: ShardMachine, replica: ReplicaId): LogItem {
  const { shard, appliedIndex: index, appliedTerm: term } = machine
  return { shard, start: { index, term, replica }, hardState: { term, vote: NONE, commit: index } }
}

/**
 * Whether the shard is unchanged since bootstrap, so that its replicas can start without a
 * snapshot.
 */
function isInitial({ epoch }: Descriptor): boolean {
  return epoch.config === 1 && epoch.range === 1
}
