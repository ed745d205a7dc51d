/**
 * A replica's `meta` row: all of its state other than versions and per-operation records. It is
 * part of every write batch that contains changes of the shard, so the engine always holds the
 * state at exactly one applied index.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import {
  nodeId,
  replicaId,
  segment,
  shardId,
  type KeyspaceId,
  type ReplicaId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import { upgradeReplicaState } from './older-meta-rows.ts'
import type { ConfState } from '../../raft/messages.ts'
import {
  descriptorProblem,
  REPLICA_ROLES,
  type Descriptor,
  type ReplicaPlace,
} from '../descriptor.ts'
import { versionRangesOf, type KeyBounds } from '../rows/keys.ts'
import { DroppedKeyspaces } from './dropped-keyspaces.ts'
import {
  readKeyspace,
  readList,
  readMember,
  readTimestamp,
  writeList,
} from '../rows/field-codecs.ts'
import type { LargeRule } from '../rows/large-rows.ts'
import type { NameFence, NameFences } from './name-fences.ts'
import { KeyspaceUsage } from './usage.ts'

/**
 * A leader's promise that nothing more is written at or below `timestamp` once entry `index` has
 * been applied.
 */
export interface ClosedTimestamp {
  readonly timestamp: Timestamp
  readonly index: number
}

/** The initial state of a new shard. */
export interface NewShard {
  readonly segment: Segment
  readonly descriptor: Descriptor
  readonly confState: ConfState
  readonly appliedIndex: number
  readonly appliedTerm: number
}

export interface MetaRow extends NewShard {
  readonly lastTimestamp: Timestamp
  readonly maxCommitTimestamp: Timestamp
  readonly readBound: Timestamp
  readonly closed: ClosedTimestamp
  /**
   * When this shard replaced one that had lost its quorum. Writes acknowledged at or below this
   * timestamp may be missing. 0 = it replaced none.
   */
  readonly replacedAt: Timestamp
  /** The shard that this one replaced; 0 = none. */
  readonly replaces: ShardId | 0
  /** GC point of every keyspace that ever had a row in the shard. */
  readonly gcPoints: ReadonlyMap<KeyspaceId, Timestamp>
  /**
   * Number of garbage lists that this replica has written, which gives each a unique key. Not
   * replicated.
   */
  readonly garbageLists: number
  /** Usage of the keyspaces in `gcPoints`. */
  readonly usage: ReadonlyMap<KeyspaceId, KeyspaceUsage>
  /** All dropped keyspaces, whether or not they had rows here. */
  readonly dropped: DroppedKeyspaces
  /**
   * The shards that this one was split from and whose garbage lists still contain its rows. Not
   * replicated.
   */
  readonly inherits: readonly ShardId[]
  /**
   * The rule for large values; undefined = no row of the replica holds a pointer. Not replicated.
   */
  readonly large: LargeRule | undefined
  /** The garbage lists name every key with a version above this timestamp. Not replicated. */
  readonly listedSince: Timestamp
  /** They end the row, if there are any. */
  readonly nameFences?: NameFences
}

/** It has a rule for large values with outlines, before the one for bare pointers. */
export const META_FORMAT = 8
/** Written until the replica stores outlines (`hasOutlines` in base/release.ts). */
const FORMAT_WITHOUT_OUTLINES = 7

const metaWriter = new ByteWriter(1024)

export function encodeMeta(meta: MetaRow): Buffer {
  const { large } = meta
  const [outlined, bare] = large?.hasOutlines === true ? [large, large.earlier] : [undefined, large]
  const format = outlined === undefined ? FORMAT_WITHOUT_OUTLINES : META_FORMAT
  const writer = metaWriter.reset().u8(format).varint(meta.segment)
  writeDescriptor(writer, meta.descriptor)
  writeConfState(writer, meta.confState)
  writer
    .varint(meta.appliedIndex)
    .varint(meta.appliedTerm)
    .varint(meta.lastTimestamp)
    .varint(meta.maxCommitTimestamp)
    .varint(meta.readBound)
    .varint(meta.closed.timestamp)
    .varint(meta.closed.index)
    .varint(meta.replacedAt)
    .varint(meta.replaces)
    .varint(meta.gcPoints.size)
  for (const [keyspace, point] of meta.gcPoints) writer.varint(keyspace).varint(point)
  writer.varint(meta.garbageLists)
  for (const keyspace of meta.gcPoints.keys()) meta.usage.get(keyspace)!.write(writer)
  meta.dropped.write(writer)
  writeList(writer, meta.inherits, (to, shard) => to.varint(shard))
  writer.varint(meta.listedSince)
  if (outlined !== undefined) writer.varint(outlined.bytes).varint(outlined.since)
  writer.bool(bare !== undefined)
  if (bare !== undefined) writer.varint(bare.bytes).varint(bare.since)
  if (meta.nameFences?.length) writeList(writer, meta.nameFences, writeNameFence)
  return writer.finish()
}

/** @throws MalformedBytes if the bytes are not a `meta` row */
export function decodeMeta(bytes: Uint8Array): MetaRow {
  const reader = new ByteReader(upgradeReplicaState(bytes))
  const format = reader.u8()
  if (format !== FORMAT_WITHOUT_OUTLINES && format !== META_FORMAT) {
    throw new MalformedBytes(`unknown meta format ${format}`)
  }
  const row = {
    segment: segment(reader.varint()),
    descriptor: readDescriptor(reader),
    confState: readConfState(reader),
    appliedIndex: reader.varint(),
    appliedTerm: reader.varint(),
    lastTimestamp: readTimestamp(reader),
    maxCommitTimestamp: readTimestamp(reader),
    readBound: readTimestamp(reader),
    closed: { timestamp: readTimestamp(reader), index: reader.varint() },
    replacedAt: readTimestamp(reader),
    replaces: shardId(reader.varint()),
    gcPoints: new Map(
      readList(reader, (from) => [readKeyspace(from), readTimestamp(from)] as const),
    ),
    garbageLists: reader.varint(),
  }
  const usage = new Map<KeyspaceId, KeyspaceUsage>()
  for (const keyspace of row.gcPoints.keys()) usage.set(keyspace, KeyspaceUsage.read(reader))
  const dropped = DroppedKeyspaces.read(reader)
  const inherits = readList(reader, (from) => shardId(from.varint()))
  const listedSince = readTimestamp(reader)
  const outlined = format === META_FORMAT ? readRule(reader, true) : undefined
  const earlier = reader.bool() ? readRule(reader, false) : undefined
  const large = outlined && earlier ? { ...outlined, earlier } : (outlined ?? earlier)
  const fenced = reader.done ? {} : { nameFences: readList(reader, readNameFence) }
  if (fenced.nameFences?.length === 0) throw new MalformedBytes('an empty list of name fences')
  reader.expectEnd()
  return { ...row, usage, dropped, inherits, large, listedSince, ...fenced }
}

function readRule(reader: ByteReader, hasOutlines: boolean): LargeRule {
  return { bytes: reader.varint(), since: readTimestamp(reader), hasOutlines }
}

function writeNameFence(writer: ByteWriter, { keyspace, mapVersion }: NameFence): void {
  writer.varint(keyspace).varint(mapVersion)
}

function readNameFence(reader: ByteReader): NameFence {
  return { keyspace: readKeyspace(reader), mapVersion: reader.varint() }
}

function writeDescriptor(writer: ByteWriter, descriptor: Descriptor): void {
  writer
    .varint(descriptor.shard)
    .varint(descriptor.range.start)
    .varint(descriptor.range.end)
    .varint(descriptor.epoch.config)
    .varint(descriptor.epoch.range)
    .utf8(descriptor.incarnation)
    .varint(descriptor.nextReplica)
    .bool(descriptor.settled)
  writeList(writer, descriptor.replicas, (to, { replica, node, role }) =>
    to.varint(replica).varint(node).u8(REPLICA_ROLES.indexOf(role)),
  )
}

function readDescriptor(reader: ByteReader): Descriptor {
  const descriptor = {
    shard: shardId(reader.varint()),
    range: { start: reader.varint(), end: reader.varint() },
    epoch: { config: reader.varint(), range: reader.varint() },
    incarnation: reader.utf8(),
    nextReplica: replicaId(reader.varint()),
    settled: reader.bool(),
    replicas: readList(reader, readPlace),
  }
  const problem = descriptorProblem(descriptor)
  if (problem !== undefined) throw new MalformedBytes(`descriptor: ${problem}`)
  return descriptor
}

function readPlace(reader: ByteReader): ReplicaPlace {
  const replica = replicaId(reader.varint())
  const node = nodeId(reader.varint())
  return { replica, node, role: readMember(reader, REPLICA_ROLES, 'role') }
}

function writeConfState(writer: ByteWriter, state: ConfState): void {
  writeReplicas(writer, state.voters)
  writeReplicas(writer, state.votersOutgoing)
  writeReplicas(writer, state.learners)
  writeReplicas(writer, state.learnersNext)
  writer.bool(state.autoLeave)
}

function readConfState(reader: ByteReader): ConfState {
  return {
    voters: readReplicas(reader),
    votersOutgoing: readReplicas(reader),
    learners: readReplicas(reader),
    learnersNext: readReplicas(reader),
    autoLeave: reader.bool(),
  }
}

function writeReplicas(writer: ByteWriter, replicas: readonly ReplicaId[]): void {
  writeList(writer, replicas, (to, replica) => to.varint(replica))
}

function readReplicas(reader: ByteReader): ReplicaId[] {
  return readList(reader, (from) => replicaId(from.varint()))
}

/** The engine key ranges of all versions of a replica, by ascending keyspace. */
export function versionRanges(meta: MetaRow): KeyBounds[] {
  const { segment: own, descriptor } = meta
  const keyspaces = [...meta.gcPoints.keys()].sort((a, b) => a - b)
  return versionRangesOf(own, keyspaces, descriptor.range)
}
