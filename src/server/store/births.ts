/**
 * The ways in which a replica of a key-value shard begins on this node:
 *
 * - `restore`: it was here before the process started;
 * - `createMissing`: the cluster was founded with it;
 * - `splitOff`: a shard here has split, and this is the other half;
 * - `inherit`: it takes the place of a shard that has lost its majority;
 * - `unknownReplica`: other replicas of its shard write to it, and it begins empty;
 * - `install`: a snapshot takes the place of its state.
 *
 * Its rows are durable before its log is, and its log before it acts. So a log never lies here
 * without the state in which it begins, and rows without a log are of a replica that has promised
 * nothing.
 */
import { assert } from '../../base/assert.ts'
import type { Clock, Scheduler } from '../../base/clock.ts'
import {
  replicaId,
  segment,
  type NodeId,
  type ReplicaId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import type { NodeConfig } from '../../config/config.ts'
import type { ReplicaAlarm } from '../../net/peer/check-codec.ts'
import type { RaftEnvelope } from '../../net/peer/transport.ts'
import {
  NO_MEMBERS,
  NONE,
  type ConfState,
  type MessageType,
  type RawNode,
} from '../../raft/index.ts'
import {
  rangesOverlap,
  replicaOn,
  type Descriptor,
  type TokenRange,
} from '../../shard/descriptor.ts'
import { ShardMachine } from '../../shard/machine.ts'
import { confStateOf } from '../../shard/membership.ts'
import { metaKey } from '../../shard/rows/keys.ts'
import type { HeadCacheBudget } from '../../shard/state/head-cache-budget.ts'
import { decodeMeta } from '../../shard/state/meta-row.ts'
import type { Engine, Row } from '../../storage/engine.ts'
import type { LogItem, RaftLog } from '../../storage/raft-log.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import { checkShardLog, logOfShardMissing, rowsOfShardMissing } from '../multiraft/log-check.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import { TableReader } from '../multiraft/table-reader.ts'
import type { ReplicaEnvironment } from '../replica/environment.ts'
import { KvReplica } from '../replica/kv-replica.ts'
import { sweepSegments } from '../snapshot/segment-garbage.ts'
import { EarlyMessages } from './early-messages.ts'
import { handDown } from './heir-rows.ts'
import { newRaftCore, type RaftCoreOptions } from './raft-core.ts'
import type { ReplicaRemoval } from './replica-removal.ts'
import type { Replicas } from './replicas.ts'

/** The log of a founding replica begins behind an imaginary entry that all founders have. */
export const FOUNDING_POSITION = { index: 1, term: 1 }

/**
 * Messages with which a replica begins that is not here: those of a leader, and of a replica that
 * wants to lead.
 */
export const BEGINNINGS: ReadonlySet<MessageType> = new Set([
  'MsgApp',
  'MsgHeartbeat',
  'MsgPreVote',
  'MsgVote',
])

export interface BirthsOptions extends RaftCoreOptions {
  readonly config: NodeConfig
  readonly self: NodeId
  /** The identity of the data directory. */
  readonly identity: string
  readonly monotonic: Clock
  readonly scheduler: Scheduler
  readonly engine: Engine
  readonly raftLog: RaftLog
  readonly driver: RaftDriver
  readonly cluster: ClusterState
  readonly log: (message: string, fields: Record<string, unknown>) => void
  readonly fatal: (error: unknown) => void
}

export class Births {
  private readonly options: BirthsOptions
  private readonly replicas: Replicas
  private readonly environment: ReplicaEnvironment
  private readonly caches: HeadCacheBudget
  private readonly removal: ReplicaRemoval
  /** Messages for replicas that are not here yet. */
  private readonly early: EarlyMessages
  /** Replicas that are about to begin, with the tokens that each will own. */
  private readonly creating = new Map<ShardId, TokenRange>()
  /** Replicas without a state, which the log has told of. */
  private readonly lost = new Map<ShardId, ReplicaId>()
  private nextSegment = 1
  private closed = false

  constructor(
    options: BirthsOptions,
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
    this.early = new EarlyMessages(options.monotonic)
  }

  newSegment(): Segment {
    return segment(this.nextSegment++)
  }

  /** The node stops: nothing begins any more. */
  close(): void {
    this.closed = true
  }

  // ---- replicas that were here

  /** Brings back every replica of which the engine has a `meta` row. */
  async restore(metas: readonly Buffer[]): Promise<void> {
    const { engine } = this.options
    const stored = metas.map((meta) => {
      const { segment: own, descriptor } = decodeMeta(meta)
      return { own, descriptor, meta }
    })
    const live = new Set(stored.map(({ own }) => own))
    this.nextSegment = Math.max(...live, await sweepSegments(engine, live)) + 1
    // The order is that of their rows: so each table is read once, from end to end.
    stored.sort((a, b) => a.own - b.own || a.descriptor.shard - b.descriptor.shard)
    const tables = ShardMachine.loadTables().map((bounds) => new TableReader(engine, bounds))
    for (const { own, descriptor, meta } of stored) {
      await this.restoreShard(descriptor, own, meta, tables)
    }
    for (const { machine } of this.replicas.replicas()) this.keepLists(machine)
    await this.dropLostLogs()
  }

  /** A crash may have come between the rows of an heir and the end of the lost shard's log. */
  private async dropLostLogs(): Promise<void> {
    const { raftLog } = this.options
    for (const { machine } of this.replicas.replicas()) {
      const { replaces } = machine
      const log = replaces === 0 ? undefined : raftLog.findShard(replaces)
      if (replaces === 0 || log === undefined || this.isHere(replaces)) continue
      await raftLog.drop(replaces, replicaId(log.replica + 1))
    }
  }

  private async restoreShard(
    descriptor: Descriptor,
    own: Segment,
    meta: Buffer,
    tables: readonly TableReader[],
  ): Promise<void> {
    const { shard } = descriptor
    const { raftLog, self } = this.options
    const log = raftLog.findShard(shard)
    // A replica runs under the id that its log names until it is destroyed, also when its
    // descriptor does not name it any more: others may still need its vote.
    const id = log?.replica ?? replicaOn(descriptor, self)?.replica
    if (id === undefined || raftLog.smallestAcceptable(shard) > id) {
      await this.removal.deleteRows(meta)
      return
    }
    const bounds = ShardMachine.loadBounds(shard, own)
    const rows: (readonly Row[])[] = []
    for (const [at, table] of tables.entries()) rows.push(await table.rowsOf(bounds[at]!))
    const machine = ShardMachine.load(meta, rows, this.caches)
    if (log === undefined) {
      const { appliedIndex } = machine
      if (isFounding(descriptor) && appliedIndex > FOUNDING_POSITION.index) {
        throw logOfShardMissing(raftLog, shard, appliedIndex)
      }
      // Its first rows were written, and then the power failed: it has never acted.
      await this.startLog(machine, id)
    }
    this.start(machine, id, true)
  }

  // ---- founding replicas

  /** Makes the founding replicas that the map says belong here and that are missing. */
  async createMissing(): Promise<void> {
    const { cluster, self, identity, engine, raftLog } = this.options
    // A wiped node has lost the votes of its replicas: it must never hold them again under the old
    // ids.
    if (cluster.view.node(self)?.identity !== identity) return
    const { shards } = cluster.view
    const machines: ShardMachine[] = []
    for (const slot of shards.overlapping({ start: 0, end: 2 ** 32 })) {
      const shard = shards.shardAt(slot)
      if (this.isHere(shard)) continue
      const descriptor = shards.descriptorAt(slot)
      const place = replicaOn(descriptor, self)
      // Replicas of later states of a shard begin empty and get a snapshot.
      if (place === undefined || !isFounding(descriptor)) continue
      if (raftLog.smallestAcceptable(shard) > place.replica) continue
      // Its rows were durable before its log was.
      if (raftLog.findShard(shard) !== undefined) throw rowsOfShardMissing(raftLog, shard)
      this.creating.set(shard, descriptor.range)
      machines.push(this.emptyMachine(descriptor, confStateOf(descriptor), FOUNDING_POSITION))
    }
    if (machines.length === 0) return
    const batch = new WriteBatch()
    for (const machine of machines) batch.put(metaKey(machine.shard), machine.metaBytes())
    await engine.write(batch)
    await engine.flush()
    const items = machines.map((machine) => logStart(machine, this.ownReplica(machine)))
    await raftLog.append(items)
    for (const machine of machines) this.found(machine)
  }

  private found(machine: ShardMachine): void {
    const { self } = this.options
    const { shard, descriptor } = machine
    this.creating.delete(shard)
    const replica = this.start(machine, this.ownReplica(machine), false)
    // The preferred leader asks first, so that leaders are spread from the start.
    if (descriptor.replicas[0]?.node === self) this.campaign(replica)
  }

  // ---- the other half of a split

  /**
   * A shard has split: its other half begins here with what was made of it, unless there is a
   * replica already, or was one. Returns whether it does.
   */
  splitOff(parent: ShardMachine, machine: ShardMachine, isLed: boolean): boolean {
    const { self, raftLog, fatal } = this.options
    const { descriptor, shard } = machine
    this.environment.tell({ kind: 'split', parent: parent.descriptor, child: descriptor, isLed })
    const place = replicaOn(descriptor, self)
    if (
      place === undefined ||
      this.isHere(shard) ||
      raftLog.findShard(shard) !== undefined ||
      raftLog.smallestAcceptable(shard) > place.replica
    ) {
      machine.close()
      parent.garbage.listsCopied(shard)
      if (this.replicas.replica(shard)?.machine.segment !== machine.segment) {
        parent.disown(descriptor.range)
      }
      return false
    }
    this.creating.set(shard, descriptor.range)
    this.keepLists(machine)
    this.begin(machine, place.replica, isLed).catch((error: unknown) => {
      // What was under way when the node began to stop.
      if (!this.closed) fatal(error)
    })
    return true
  }

  /**
   * A log without its state could not be mended here: after a crash the parent may get a snapshot
   * instead of coming to the split once more.
   */
  private async begin(machine: ShardMachine, id: ReplicaId, isLed: boolean): Promise<void> {
    const { engine, driver, scheduler } = this.options
    const { shard } = machine
    // The entry of the split must be applied to its end.
    await new Promise<void>((resolve) => scheduler.endOfTurn(resolve))
    await driver.pump.caughtUp()
    await engine.flush()
    // Meanwhile the node may have begun to stop: its log takes nothing any more.
    if (this.closed) return
    await this.startLog(machine, id)
    this.creating.delete(shard)
    const replica = this.start(machine, id, false)
    driver.unsealed(shard)
    // The leader of the parent campaigns at once: its peers are known to be alive.
    if (isLed) this.campaign(replica)
  }

  // ---- the heir of a lost shard

  /**
   * The heir begins with everything that the replica has applied, which is its whole log. The
   * replica is destroyed.
   */
  async inherit(lost: KvReplica, heir: Descriptor, at: Timestamp): Promise<void> {
    const { shard, replica, node, appliedIndex } = lost
    const { driver, engine, raftLog, log } = this.options
    assert(node.isRetired, () => `shard ${shard} has an heir, and its replica has not retired`)
    this.creating.set(heir.shard, heir.range)
    await driver.pump.caughtUp()
    if (this.closed) return
    driver.remove(shard)
    this.replicas.beginLeaving(shard)
    // A batch with some of its rows may be under way.
    await driver.pump.caughtUp()
    const meta = await handDown(engine, shard, heir, at)
    const bounds = ShardMachine.loadBounds(heir.shard, decodeMeta(meta).segment)
    const tables = await Promise.all(bounds.map((range) => engine.iterate(range)))
    const machine = ShardMachine.load(meta, tables, this.caches)
    assert(machine.appliedIndex === appliedIndex, () => `shard ${shard} was not handed down whole`)
    const id = this.ownReplica(machine)
    await this.startLog(machine, id)
    await raftLog.drop(shard, replicaId(replica + 1))
    this.replicas.left(shard)
    this.creating.delete(heir.shard)
    log(`shard ${heir.shard} takes the place of shard ${shard}, which lost its majority`, {
      shard: heir.shard,
      replaces: shard,
    })
    this.campaign(this.start(machine, id, false))
  }

  // ---- replicas that begin empty

  /**
   * A message for a replica that is not here. It waits for a moment, as the replica may be about to
   * come: by a split, which its sender has applied sooner. If it never comes that way, since the
   * parent came here by a snapshot that had shrunk already, it begins empty and gets a snapshot. It
   * must not as long as a replica here owns some of its tokens: that one will split.
   *
   * A vote request lets it begin, too. A replica that never was here has promised nothing and holds
   * nothing, so it may vote as any that is far behind; and where another one is gone for good there
   * is no leader without its vote.
   */
  unknownReplica(envelope: RaftEnvelope): void {
    const { shard, message } = envelope
    if (message.type !== 'MsgSnap') this.early.keep(envelope)
    const { cluster, self, identity, raftLog, fatal } = this.options
    if (!BEGINNINGS.has(message.type) || this.isHere(shard)) return
    const descriptor = cluster.view.shards.byShard(shard)
    const place = descriptor && replicaOn(descriptor, self)
    if (descriptor === undefined || place?.replica !== message.to || isFounding(descriptor)) return
    if (cluster.view.node(self)?.identity !== identity) return
    if (raftLog.smallestAcceptable(shard) > place.replica || this.owns(descriptor.range)) return
    if (this.isLost(shard, place.replica)) return
    this.creating.set(shard, descriptor.range)
    this.beginEmpty(descriptor, place.replica).catch(fatal)
  }

  /**
   * Whether the log of the replica is here and the state in which it begins is not: a crash came
   * while a snapshot took the parent beyond a split that the engine did not have yet. What was
   * acknowledged from that log and voted under its id stands, so it can neither begin anew nor go
   * on.
   */
  private isLost(shard: ShardId, replica: ReplicaId): boolean {
    const { raftLog, log } = this.options
    const known = raftLog.findShard(shard)
    // An earlier replica is gone from the shard, and what it promised with it.
    if (known?.replica !== replica || known.firstIndex() === 1) return false
    if (this.lost.get(shard) !== replica) {
      this.lost.set(shard, replica)
      log('a replica has its log and no state: placement replaces it', { shard, replica })
    }
    return true
  }

  /** Replicas that are in their shards and cannot work here; placement replaces them. */
  alarms(): ReplicaAlarm[] {
    const { cluster, self } = this.options
    return [...this.lost]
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
   * Whether a replica here owns some of these tokens, or will when it is made: a child that waits
   * for the engine may have splits of its own ahead of it.
   */
  private owns(range: TokenRange): boolean {
    for (const { descriptor } of this.replicas.replicas()) {
      if (rangesOverlap(descriptor.range, range)) return true
    }
    for (const own of this.creating.values()) if (rangesOverlap(own, range)) return true
    return false
  }

  private async beginEmpty(descriptor: Descriptor, replica: ReplicaId): Promise<void> {
    const { raftLog, log } = this.options
    const { shard } = descriptor
    const known = raftLog.findShard(shard)?.replica
    const existed = known === replica
    // An earlier one never had a state, so it never had a vote that counted.
    if (known !== undefined && !existed) await raftLog.drop(shard, replica)
    if (!existed) {
      const hardState = { term: 0, vote: NONE, commit: 0 }
      await raftLog.append([{ shard, start: { index: 0, term: 0, replica }, hardState }])
    }
    this.creating.delete(shard)
    const machine = this.emptyMachine(descriptor, NO_MEMBERS, { index: 0, term: 0 })
    log('a replica begins empty', { shard, replica })
    this.start(machine, replica, existed)
  }

  // ---- snapshots

  /** The rows under `meta` are the state of the replica from now on. */
  async install(core: RawNode, meta: Buffer): Promise<KvReplica> {
    const { descriptor, segment: own } = decodeMeta(meta)
    const bounds = ShardMachine.loadBounds(descriptor.shard, own)
    const tables = await Promise.all(bounds.map((range) => this.options.engine.iterate(range)))
    return this.newReplica(core, ShardMachine.load(meta, tables, this.caches))
  }

  /** A snapshot takes the machine's place, with lists of garbage of its own. */
  releaseLists({ shard, inherits }: ShardMachine): void {
    for (const parent of inherits) {
      this.replicas.replica(parent)?.machine.garbage.listsCopied(shard)
    }
  }

  /**
   * Lists of garbage stay where they are until the shards that were split off have copied their
   * parts.
   */
  private keepLists({ shard, segment: own, inherits }: ShardMachine): void {
    for (const parent of inherits) {
      const machine = this.replicas.replica(parent)?.machine
      if (machine?.segment === own) machine.garbage.keepListsFor(shard)
    }
  }

  // ---- what they have in common

  private isHere(shard: ShardId): boolean {
    const { replicas } = this
    return (
      replicas.replica(shard) !== undefined || this.creating.has(shard) || replicas.isLeaving(shard)
    )
  }

  private emptyMachine(
    descriptor: Descriptor,
    confState: ConfState,
    applied: { readonly index: number; readonly term: number },
  ): ShardMachine {
    const { index: appliedIndex, term: appliedTerm } = applied
    const own = this.newSegment()
    const begun = { segment: own, descriptor, confState, appliedIndex, appliedTerm }
    return ShardMachine.empty(begun, this.caches)
  }

  private ownReplica({ descriptor }: ShardMachine): ReplicaId {
    const place = replicaOn(descriptor, this.options.self)
    assert(place !== undefined, () => `shard ${descriptor.shard} has no replica here`)
    return place.replica
  }

  private startLog(machine: ShardMachine, replica: ReplicaId): Promise<void> {
    return this.options.raftLog.append([logStart(machine, replica)])
  }

  /** @param existed the replica may have voted in an earlier life of the process */
  private start(machine: ShardMachine, id: ReplicaId, existed: boolean): KvReplica {
    const { raftLog, driver } = this.options
    const { shard, appliedIndex: applied, appliedTerm: term } = machine
    const log = raftLog.shard(shard)
    checkShardLog(raftLog, shard, { index: applied, term })
    log.setConfState(machine.confState)
    const core = newRaftCore(this.options, { id, log, applied, existed })
    const replica = this.newReplica(core, machine)
    driver.add(replica)
    for (const message of this.early.take(shard, id)) driver.step(shard, message)
    return replica
  }

  private newReplica(core: RawNode, machine: ShardMachine): KvReplica {
    const replica = new KvReplica(core, machine, this.environment)
    this.replicas.set(replica)
    this.environment.tell({ kind: 'sealed', shard: replica.shard })
    return replica
  }

  private campaign({ shard, node }: KvReplica): void {
    const { driver, monotonic } = this.options
    node.campaign(monotonic.monotonicMs())
    driver.touch(shard)
  }
}

/** A replica that begins with a state has a log behind the entry that made the state. */
function logStart(machine: ShardMachine, replica: ReplicaId): LogItem {
  const { shard, appliedIndex: index, appliedTerm: term } = machine
  return { shard, start: { index, term, replica }, hardState: { term, vote: NONE, commit: index } }
}

/** Whether the shard is as the cluster was founded with it: its replicas begin empty. */
function isFounding({ epoch }: Descriptor): boolean {
  return epoch.config === 1 && epoch.range === 1
}
