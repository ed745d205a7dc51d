/** The messages of the replica consistency check, and their wire encoding. */
import {
  keyBytes,
  keyOfBytes,
  keyspaceId,
  nodeId,
  replicaId,
  shardId,
  timestamp,
  type Key,
  type KeyspaceId,
  type NodeId,
  type ReplicaId,
  type ShardId,
} from '../../base/ids.ts'
import type { DigestObstacle, DigestRequest, KeyPlace } from '../../shard/range-digest.ts'
import { wire } from '../wire/protobuf.ts'

export interface Digest {
  readonly kind: 'digest'
  readonly digest: string
  readonly versions: number
  readonly bytes: number
  /** Where the range ended; undefined = at the requested end. */
  readonly end: KeyPlace | undefined
  /** The first and the last key included; undefined = none. */
  readonly first: KeyPlace | undefined
  readonly last: KeyPlace | undefined
}

/** `working`: the digest is not ready; poll again. */
export type DigestResponse = Digest | { readonly kind: DigestObstacle | 'working' }

/** A range in which replicas differ. */
export interface ReplicaDifference {
  readonly keyspace: KeyspaceId
  /** The first and the last key of the range, in token order. */
  readonly first: Key
  readonly last: Key
  /** The nodes whose replicas differ from the majority; empty = there is no majority. */
  readonly nodes: readonly NodeId[]
}

/**
 * `unclear`: replicas differ and there is no majority. `silent`: the replica did not respond, so
 * its comparison is incomplete.
 */
export type CheckedState = 'equal' | 'differs' | 'unclear' | 'silent'

export interface CheckReport {
  readonly shard: ShardId
  /** Id of the check. It stays the same when another leader resumes the check. */
  readonly check: number
  readonly state: 'running' | 'done' | 'given-up'
  /** Why the check was abandoned. */
  readonly reason: string
  /** Amounts compared so far, per replica. */
  readonly ranges: number
  readonly versions: number
  readonly bytes: number
  readonly replicas: readonly { readonly node: NodeId; readonly state: CheckedState }[]
  readonly differences: readonly ReplicaDifference[]
}

/** What the next leader of a shard needs to resume a check. */
export interface CheckProgress {
  readonly report: CheckReport
  /** The term of the leader that runs the check. */
  readonly term: number
  readonly rangeEpoch: number
  /** The compared replicas, ascending. */
  readonly voters: readonly ReplicaId[]
  /** The last compared range; undefined = none yet. */
  readonly last: CheckedRange | undefined
}

export interface CheckedRange {
  readonly keyspace: KeyspaceId
  /** Exclusive; undefined = the end of the shard. */
  readonly end: KeyPlace | undefined
}

/** `check` 0 = start a check, or join the running one. */
export interface CheckRequest {
  readonly shard: ShardId
  readonly check: number
  /** Set by the leader that runs this check, for the other voters. */
  readonly progress?: CheckProgress
}

/** An alarm that a node reports to placement and administrators. */
export interface ReplicaAlarm {
  readonly shard: ShardId
  /** The node whose replica differs; 0 = there is no majority to decide which replica is wrong. */
  readonly node: NodeId | 0
  /** Human-readable description. */
  readonly text: string
  /**
   * Absent = `replicas-differ`. Other kinds are about the node as a whole and name no shard, except
   * `catching-up` for a voter that has no room for its snapshot.
   */
  readonly kind?: AlarmKind
}

/**
 * `certificate`: it expires soon, or a new one cannot be used. `audit`, `log`: writes fail.
 * `open-files`: the node is short of file descriptors. `unreachable`: it cannot be dialed.
 * `catching-up`: some of its voters need a snapshot. `key-index`: it rebuilds its damaged key
 * index. `building-index`: it builds that index for the first time, which is not a problem.
 * `index-paused`: it lacks the disk space to build an index of a collection.
 * `cannot-dial`: it cannot open a new connection to a running peer. `disk-slow`, `link-slow`: it is
 * much slower than its peers. `distant`: it is far from them, which is not a problem.
 */
const ALARM_KINDS = [
  'certificate',
  'audit',
  'log',
  'open-files',
  'unreachable',
  'catching-up',
  'key-index',
  'building-index',
  'index-paused',
  'cannot-dial',
  'disk-slow',
  'link-slow',
  'distant',
] as const
export type AlarmKind = (typeof ALARM_KINDS)[number]

export function encodeDigestRequest(request: DigestRequest): wire.DigestRequest.$Properties {
  const { start, end } = request
  return { ...request, start: encodePlace(start), end: optionalPlace(end) }
}

export function decodeDigestRequest(request: wire.DigestRequest): DigestRequest {
  return {
    shard: shardId(request.shard),
    rangeEpoch: request.rangeEpoch,
    index: request.index,
    settledAt: timestamp(request.settledAt),
    collectedUpTo: timestamp(request.collectedUpTo),
    keyspace: keyspaceId(request.keyspace),
    start: decodePlace(request.start) ?? { token: 0, key: '' as Key },
    end: decodePlace(request.end),
    cutBytes: request.cutBytes,
  }
}

export function encodeDigestResponse(result: DigestResponse): wire.DigestResponse.$Properties {
  if (result.kind !== 'digest') return result
  const { end, first, last } = result
  return {
    ...result,
    end: optionalPlace(end),
    first: optionalPlace(first),
    last: optionalPlace(last),
  }
}

export function decodeDigestResponse(response: wire.DigestResponse): DigestResponse {
  const { kind, digest, versions, bytes } = response
  if (kind !== 'digest') return { kind: kind as Exclude<DigestResponse['kind'], 'digest'> }
  const [end, first, last] = [response.end, response.first, response.last].map(decodePlace)
  return { kind, digest, versions, bytes, end, first, last }
}

export function encodeReport(report: CheckReport): wire.CheckShardResponse.$Properties {
  return {
    ...report,
    replicas: [...report.replicas],
    differences: report.differences.map(({ keyspace, first, last, nodes }) => ({
      keyspace,
      first: keyBytes(first),
      last: keyBytes(last),
      nodes: [...nodes],
    })),
  }
}

export function decodeReport(response: wire.CheckShardResponse): CheckReport {
  return {
    shard: shardId(response.shard),
    check: response.check,
    state: response.state as CheckReport['state'],
    reason: response.reason,
    ranges: response.ranges,
    versions: response.versions,
    bytes: response.bytes,
    replicas: response.replicas.map(({ node, state }) => ({
      node: nodeId(node ?? 0),
      state: state as CheckedState,
    })),
    differences: response.differences.map(({ keyspace, first, last, nodes }) => ({
      keyspace: keyspaceId(keyspace ?? 0),
      first: keyOfBytes(first ?? NO_BYTES),
      last: keyOfBytes(last ?? NO_BYTES),
      nodes: (nodes ?? []).map(nodeId),
    })),
  }
}

export function encodeCheckRequest(request: CheckRequest): wire.CheckReplicasRequest.$Properties {
  const { shard, check, progress } = request
  if (progress === undefined) return { shard, check }
  const { report, term, rangeEpoch, voters, last } = progress
  return {
    shard,
    check,
    progress: {
      report: encodeReport(report),
      term,
      rangeEpoch,
      voters: [...voters],
      keyspace: last?.keyspace ?? 0,
      end: optionalPlace(last?.end),
    },
  }
}

export function decodeCheckRequest(request: wire.CheckReplicasRequest): CheckRequest {
  const { check, progress } = request
  const shard = shardId(request.shard)
  if (progress?.report == null) return { shard, check }
  const { term, rangeEpoch, voters, keyspace, end } = new wire.CheckProgress(progress)
  const report = decodeReport(new wire.CheckShardResponse(progress.report))
  const last =
    report.ranges === 0 ? undefined : { keyspace: keyspaceId(keyspace), end: decodePlace(end) }
  return {
    shard,
    check,
    progress: { report, term, rangeEpoch, voters: voters.map(replicaId), last },
  }
}

export function decodeAlarm(alarm: wire.ReplicaAlarm.$Properties): ReplicaAlarm {
  return {
    shard: shardId(alarm.shard ?? 0),
    node: nodeId(alarm.node ?? 0),
    text: alarm.text ?? '',
    ...kindOf(alarm.kind),
  }
}

function kindOf(name: string | null | undefined): Pick<ReplicaAlarm, 'kind'> {
  const kind = ALARM_KINDS.find((known) => known === name)
  return kind === undefined ? {} : { kind }
}

const NO_BYTES = Buffer.alloc(0)

function encodePlace({ token, key }: KeyPlace): wire.KeyPlace.$Properties {
  return { token, key: keyBytes(key) }
}

function optionalPlace(place: KeyPlace | undefined): wire.KeyPlace.$Properties | null {
  return place === undefined ? null : encodePlace(place)
}

function decodePlace(place: wire.KeyPlace.$Properties | null | undefined): KeyPlace | undefined {
  if (place == null) return undefined
  return { token: place.token ?? 0, key: keyOfBytes(place.key ?? NO_BYTES) }
}
