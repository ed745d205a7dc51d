/**
 * Safety invariants that the simulator checks continuously, under any fault. The tags in brackets
 * name the guarantees:
 *
 * - Each term has one leader, elected once, whose log contains every entry committed in earlier
 *   terms [EL].
 * - An index and a term identify one entry [log matching]. An applied index has the same entry, the
 *   same replies and the same resulting state on every replica [SM].
 * - Write timestamps increase along the log, and the read-timestamp bound never decreases [TS].
 * - The shards in a node's map cover the ring without overlap, and no two replicas on a node own
 *   the same token [OWN].
 * - No shard has two voters on one host (failure-domains.ts).
 * - A split creates the same right-hand shard on every replica [SM].
 *
 * The checker sees every packet as it is sent and every entry as it is applied. It wraps the
 * replicas' apply methods, so the production code needs no hooks.
 */
import assert from 'node:assert/strict'
import { xxh32 } from '@node-rs/xxhash'
import { PLACEMENT_SHARD, type NodeId, type ShardId } from '../../src/base/ids.ts'
import type { RawNode } from '../../src/raft/index.ts'
import type { Entry } from '../../src/raft/messages.ts'
import { KvReplica } from '../../src/server/store/replica/kv-replica.ts'
import { PlacementReplica } from '../../src/server/store/placement/placement-replica.ts'
import type { ApplyWait } from '../../src/shard/evaluation/apply-limits.ts'
import { ShardMachine, type AppliedEntry } from '../../src/shard/machine.ts'
import { encodeCommandReply } from '../../src/shard/messages/reply-codec.ts'
import type { Packet } from '../cluster/rig/rig-network.ts'
import type { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { stateDigest } from '../shard/digest.ts'
import { assertDistinctHosts } from './failure-domains.ts'
import type { Trace } from './trace.ts'
import { shown } from './workloads/workload.ts'

export interface InvariantOptions {
  /** Interval, in log indexes, at which the full state of replicas is compared. */
  readonly digestEvery: number
  /** For debugging diverged replicas: receives the state of each replica at this index. */
  readonly show?: {
    readonly shard: number
    readonly index: number
    readonly text: (text: string) => void
  }
}

interface Applied {
  readonly term: number
  readonly entry: number
  replies: number
  digest: string
  readonly timestamp: number
  readonly readBound: number
}

/**
 * The leader of a term, and its boot. If re-elected in the same term after a restart, it would be a
 * different leader with a different log.
 */
interface Leader {
  readonly node: NodeId
  /** Undefined while only delayed messages of this term have been seen. */
  core: RawNode | undefined
}

/** The observations about one Raft group. */
class GroupRecord {
  readonly leaders = new Map<number, Leader>()
  /** Hash of every entry seen, by index and term. */
  readonly entries = new Map<number, number>()
  readonly applied = new Map<number, Applied>()
  /** The greatest index known to be committed by the leader of a term, or of an earlier one. */
  readonly committedBy = new Map<number, number>()

  committed(term: number, index: number): void {
    if (index > (this.committedBy.get(term) ?? 0)) this.committedBy.set(term, index)
  }

  /**
   * The index that the leader of this term must have. A later leader may commit more before this
   * one's messages are seen.
   */
  committedBefore(term: number): number {
    let greatest = 0
    for (const [by, index] of this.committedBy) if (by < term && index > greatest) greatest = index
    return greatest
  }
}

/** Upper bound on the terms of a run. */
const TERMS = 2 ** 20

let wrapped = false
/** The checker of the running simulation. */
let watching: Invariants | undefined

export class Invariants {
  /** The timestamps of the last steps that have decided a transaction. */
  readonly lastSteps = new Set<number>()
  private readonly options: InvariantOptions
  private readonly cluster: RigCluster
  private readonly trace: Trace
  private readonly groups = new Map<ShardId, GroupRecord>()
  private lastReplies: AppliedEntry | ApplyWait | undefined
  /** Digests of right-hand shards at the moment of their split. */
  private readonly children = new Map<ShardId, string>()

  constructor(cluster: RigCluster, trace: Trace, options: InvariantOptions) {
    this.options = options
    this.cluster = cluster
    this.trace = trace
    watch(this)
  }

  /** Number of distinct entries applied. */
  get appliedCount(): number {
    let count = 0
    for (const { applied } of this.groups.values()) count += applied.size
    return count
  }

  /** Stops checking. */
  close(): void {
    if (watching === this) watching = undefined
  }

  /** Called for each packet as it is sent. */
  sent(packet: Packet): void {
    for (const { shard, message } of packet.envelopes) {
      if (message.type !== 'MsgApp' && message.type !== 'MsgHeartbeat') continue
      this.leads(shard, message.term, packet.from)
      const group = this.group(shard)
      group.committed(message.term, message.commit)
      for (const entry of message.entries) this.entry(group, shard, entry)
    }
  }

  /** Runs the periodic checks, which are too expensive for every event. */
  checkPeriodically(): void {
    this.checkOwners()
    assertDistinctHosts(this.cluster)
    for (const { id, node } of this.cluster.running) {
      const { shards } = node.cluster.view
      let end = 0
      for (const slot of shards.overlapping({ start: 0, end: 2 ** 32 })) {
        const { range } = shards.descriptorAt(slot)
        assert.equal(range.start, end, `node ${id}: the ring has a gap or an overlap at ${end}`)
        end = range.end
      }
      assert(end === 0 || end === 2 ** 32, `node ${id}: the ring ends at ${end}`)
    }
  }

  /** Records the replies of an entry, just before the replica calls `applied`. */
  replied(result: AppliedEntry | ApplyWait): void {
    this.lastReplies = result
    if (result.kind !== 'applied') return
    if (result.child !== undefined) this.wasSplit(result.child)
    for (const reply of result.replies) {
      const vote = reply.kind === 'participant' ? reply.response : undefined
      if (vote?.kind === 'prepared' && vote.isFinished) this.lastSteps.add(vote.prepareTimestamp)
    }
  }

  private wasSplit(child: ShardMachine): void {
    const digest = stateDigest(child)
    const known = this.children.get(child.shard)
    if (known === undefined) {
      this.children.set(child.shard, digest)
      this.trace.record('split', child.shard, child.appliedIndex)
    } else assert.equal(digest, known, `shard ${child.shard} was split off differently`)
  }

  /** Checks that no two replicas on a node own the same token. */
  private checkOwners(): void {
    for (const { id, node } of this.cluster.running) {
      let end = 0
      const ranges = [...node.store.replicas()].map(({ descriptor }) => descriptor.range)
      for (const range of ranges.sort((a, b) => a.start - b.start)) {
        assert(range.start >= end, `node ${id}: two replicas own token ${range.start}`)
        end = range.end
      }
    }
  }

  private leads(shard: ShardId, term: number, node: NodeId): void {
    const group = this.group(shard)
    const { store } = this.cluster.node(node).node
    const core = (shard === PLACEMENT_SHARD ? store.placement : store.replica(shard))?.raft
    // Use the core only for its current term: a message of an older term may have been delayed.
    const leading = core?.term === term && core.isLeader ? core : undefined
    const known = group.leaders.get(term)
    if (known !== undefined) {
      const other = `shard ${shard}: nodes ${known.node} and ${node} lead in term ${term}`
      assert.equal(node, known.node, other)
      known.core ??= leading
      const again = `shard ${shard}: node ${node} was elected twice in term ${term}`
      assert(leading === undefined || leading === known.core, again)
      return
    }
    group.leaders.set(term, { node, core: leading })
    this.trace.record('leads', shard, term, node)
    if (leading === undefined) return
    const { lastIndex } = leading
    const committed = group.committedBefore(term)
    assert(
      lastIndex >= committed,
      `shard ${shard}: node ${node} leads term ${term} with ${lastIndex} entries, ${committed} were committed before`,
    )
  }

  private entry(group: GroupRecord, shard: ShardId, { index, term, data }: Entry): number {
    const hash = xxh32(data)
    const place = index * TERMS + term
    const known = group.entries.get(place)
    if (known === undefined) group.entries.set(place, hash)
    else assert.equal(hash, known, `shard ${shard}: two entries ${index} of term ${term}`)
    return hash
  }

  /** Called when a replica has applied an entry. */
  applied(replica: KvReplica, entry: Entry): void {
    const { shard, machine } = replica
    const group = this.group(shard)
    // The replica may have seen later terms since, so its term is an upper bound on the committing
    // one.
    group.committed(replica.raft.term, entry.index)
    const hash = this.entry(group, shard, entry)
    const replies = hashOfReplies(this.lastReplies)
    const known = this.appliedBefore(group, shard, entry, hash)
    const { digestEvery, show } = this.options
    const digest = entry.index % digestEvery === 0 ? stateDigest(machine) : ''
    if (show?.shard === shard && show.index === entry.index) show.text(stateText(machine))
    if (known === undefined) {
      const { lastTimestamp: timestamp, readBound } = machine
      const before = group.applied.get(entry.index - 1)
      if (before !== undefined) {
        assert(
          timestamp >= before.timestamp,
          `shard ${shard}: the write timestamp decreases at ${entry.index}`,
        )
        assert(
          readBound >= before.readBound,
          `shard ${shard}: the read-timestamp bound decreases at ${entry.index}`,
        )
      }
      const { term } = entry
      group.applied.set(entry.index, { term, entry: hash, replies, digest, timestamp, readBound })
      this.trace.record('applied', shard, entry.index, hash)
      return
    }
    const where = `shard ${shard}, entry ${entry.index}`
    assert.equal(replies, known.replies, `${where}: two replicas reply differently`)
    assert.equal(
      machine.lastTimestamp,
      known.timestamp,
      `${where}: two replicas have different write timestamps`,
    )
    assert.equal(
      machine.readBound,
      known.readBound,
      `${where}: two replicas have different read-timestamp bounds`,
    )
    if (digest === '') return
    if (known.digest === '') known.digest = digest
    else assert.equal(digest, known.digest, `${where}: the states of two replicas differ`)
  }

  placementApplied(entry: Entry): void {
    const group = this.group(PLACEMENT_SHARD)
    const hash = this.entry(group, PLACEMENT_SHARD, entry)
    if (this.appliedBefore(group, PLACEMENT_SHARD, entry, hash) !== undefined) return
    const { term, index } = entry
    group.applied.set(index, {
      term,
      entry: hash,
      replies: 0,
      digest: '',
      timestamp: 0,
      readBound: 0,
    })
  }

  private appliedBefore(
    group: GroupRecord,
    shard: ShardId,
    { index, term }: Entry,
    hash: number,
  ): Applied | undefined {
    const known = group.applied.get(index)
    if (known === undefined) return undefined
    const where = `shard ${shard}, entry ${index}`
    assert.equal(term, known.term, `${where}: applied with two terms`)
    assert.equal(hash, known.entry, `${where}: two entries were applied`)
    return known
  }

  private group(shard: ShardId): GroupRecord {
    let group = this.groups.get(shard)
    if (group === undefined) {
      group = new GroupRecord()
      this.groups.set(shard, group)
    }
    return group
  }
}

function watch(invariants: Invariants): void {
  assert(watching === undefined, 'one simulation at a time')
  if (!wrapped) wrapReplicas()
  wrapped = true
  watching = invariants
}

/**
 * Patches replicas to report what they apply. Done once per process, because each patch deoptimizes
 * compiled code.
 */
function wrapReplicas(): void {
  /* oxlint-disable typescript/unbound-method -- called with the replica as `this` */
  const kvApply = KvReplica.prototype.apply
  const machineApply = ShardMachine.prototype.apply
  const placementApply = PlacementReplica.prototype.apply
  /* oxlint-enable typescript/unbound-method */
  KvReplica.prototype.apply = function (entry) {
    const rows = kvApply.call(this, entry)
    if (rows === undefined) watching?.applied(this, entry)
    return rows
  }
  ShardMachine.prototype.apply = function (index, term, batch, options) {
    // A simulation compares the replies of all replicas, so its followers build them too.
    const withReplies = watching === undefined ? options : { ...options, needsReplies: true }
    const result = machineApply.call(this, index, term, batch, withReplies)
    watching?.replied(result)
    return result
  }
  PlacementReplica.prototype.apply = function (entry): undefined {
    placementApply.call(this, entry)
    watching?.placementApplied(entry)
  }
}

/** Everything that a replica's in-memory digest covers, one item per line. */
export function stateText(machine: ShardMachine): string {
  const { internals, confState, descriptor } = machine
  const { lastTimestamp, maxCommitTimestamp, readBound, gcPoints, outcomes, prepared, conflicts } =
    internals
  const { appliedIndex, appliedTerm } = internals
  const meta = {
    appliedIndex,
    appliedTerm,
    lastStamp: lastTimestamp,
    clockFloor: maxCommitTimestamp,
    ceiling: readBound,
    conflicts: conflicts.size,
  }
  return [
    { ...meta, gcPoints: [...gcPoints], confState, descriptor },
    { usage: [...internals.usage], dropped: internals.dropped },
    ...outcomes.views(lastTimestamp),
    ...outcomes.marks(lastTimestamp),
    ...prepared.all(),
  ]
    .map((fact) => shown(fact))
    .join('\n')
}

function hashOfReplies(result: AppliedEntry | ApplyWait | undefined): number {
  let hash = 0
  if (result?.kind !== 'applied') return hash
  for (const reply of result.replies) hash = xxh32(encodeCommandReply(reply), hash)
  return hash
}
