/**
 * Wire encoding of the messages between nodes and the placement group. The fields mirror the types
 * in transport.ts.
 */
import { ERROR_TABLE, errorCodeOfWire } from '../../base/errors.ts'
import { keyspaceId, nodeId, shardId } from '../../base/ids.ts'
import { rangeOf, type VersionRange } from '../../base/release.ts'
import type { KeyspaceUse } from '../../shard/state/usage.ts'
import type { wire } from '../wire/protobuf.ts'
import { decodeAlarm } from './check-codec.ts'
import type {
  ClusterReports,
  StatusReportResponse,
  MapUpdate,
  StatusReport,
  NodeRejection,
  PlacementResponse,
  HealthFlags,
} from './transport.ts'

type WireRejection = Pick<wire.HeartbeatResponse, 'refusal' | 'refusalCode'>

export function encodeStatusReport(
  clusterId: string,
  statusReport: StatusReport,
): wire.HeartbeatRequest.$Properties {
  const { labels, shards, healthFlags, alarms, speaks, ...plain } = statusReport
  return {
    ...plain,
    ...healthFlags,
    ...encodeRange(speaks),
    clusterId,
    labels: { ...labels },
    shards: shards.map(encodeShard),
    alarms: [...alarms],
  }
}

export function decodeStatusReport(request: wire.HeartbeatRequest): StatusReport {
  return {
    node: nodeId(request.node),
    identity: request.identity,
    address: request.address,
    httpAddress: request.httpAddress,
    labels: { ...request.labels },
    capacity: request.capacity,
    version: request.version,
    bootId: request.bootId,
    bootCounter: request.bootCounter,
    protocol: request.protocol,
    speaks: decodeRange(request),
    diskFreeBytes: request.diskFreeBytes,
    diskTotalBytes: request.diskTotalBytes,
    memoryBytes: request.memoryBytes,
    uptimeSeconds: request.uptimeSeconds,
    shards: request.shards.map((report) => ({
      shard: shardId(report.shard ?? 0),
      leading: report.leading ?? false,
      term: report.term ?? 0,
      appliedIndex: report.appliedIndex ?? 0,
      approximateBytes: report.approximateBytes ?? 0,
      configEpoch: report.configEpoch ?? 0,
      rangeEpoch: report.rangeEpoch ?? 0,
      byteMiddle: report.byteMiddle ?? 0,
      load: report.load ?? 0,
      loadMiddle: report.loadMiddle ?? 0,
      usage: (report.usage ?? []).map(decodeUse),
    })),
    full: request.full,
    diskReserveBytes: request.diskReserveBytes,
    memoryLimitBytes: request.memoryLimitBytes,
    healthFlags: decodeHealthFlags(request),
    alarms: request.alarms.map(decodeAlarm),
    mapVersion: request.mapVersion,
  }
}

export function decodeStatusReportResponse(response: wire.HeartbeatResponse): StatusReportResponse {
  return {
    notLeader: response.notLeader,
    leader: nodeId(response.leader),
    wantFull: response.wantFull,
    certain: response.certain,
    identity: response.identity,
    wallMicros: response.wallMicros,
    mapVersion: response.mapVersion,
    rejection: decodeRejection(response),
  }
}

export function encodeStatusReportResponse(
  response: StatusReportResponse,
): wire.HeartbeatResponse.$Properties {
  const { rejection, ...plain } = response
  return { ...plain, ...encodeRejection(rejection) }
}

/** Encodes the rejection fields that several messages share. */
export function encodeRejection(rejection: NodeRejection | undefined): WireRejection {
  return rejection === undefined
    ? { refusal: '', refusalCode: 0 }
    : { refusal: rejection.message, refusalCode: ERROR_TABLE[rejection.error].wire }
}

export function decodeRejection({
  refusal: rejection,
  refusalCode,
}: WireRejection): NodeRejection | undefined {
  if (refusalCode === 0) return undefined
  return { error: errorCodeOfWire(refusalCode), message: rejection }
}

export function decodePlacementResponse(response: wire.PlacementResponse): PlacementResponse {
  return {
    reply: response.reply,
    notLeader: response.notLeader,
    leader: nodeId(response.leader),
  }
}

export function encodeMapUpdate(update: MapUpdate): wire.MapUpdate.$Properties {
  return { version: update.version, delta: update.delta, leaders: [...update.leaders] }
}

export function decodeMapUpdate(update: wire.MapUpdate): MapUpdate {
  return {
    version: update.version,
    delta: update.delta,
    leaders: update.leaders.map((hint) => ({
      shard: shardId(hint.shard ?? 0),
      leader: nodeId(hint.leader ?? 0),
      term: hint.term ?? 0,
    })),
  }
}

export function encodePlacementResponse(
  response: PlacementResponse,
): wire.PlacementResponse.$Properties {
  return { reply: response.reply, notLeader: response.notLeader, leader: response.leader }
}

export function encodeReports(reports: ClusterReports): wire.ReportsResponse.$Properties {
  return {
    ...reports,
    nodes: reports.nodes.map(({ healthFlags, alarms, speaks, ...plain }) => ({
      ...plain,
      ...healthFlags,
      ...encodeRange(speaks),
      alarms: [...alarms],
    })),
    shards: reports.shards.map(encodeShard),
    refused: [...reports.refused],
    growth: [...reports.growth],
  }
}

export function decodeReports(response: wire.ReportsResponse): ClusterReports {
  return {
    notLeader: response.notLeader,
    leader: nodeId(response.leader),
    nodes: response.nodes.map((report) => ({
      node: nodeId(report.node ?? 0),
      bootCounter: report.bootCounter ?? 0,
      speaks: decodeRange(report),
      diskFreeBytes: report.diskFreeBytes ?? 0,
      diskTotalBytes: report.diskTotalBytes ?? 0,
      memoryBytes: report.memoryBytes ?? 0,
      uptimeSeconds: report.uptimeSeconds ?? 0,
      diskReserveBytes: report.diskReserveBytes ?? 0,
      memoryLimitBytes: report.memoryLimitBytes ?? 0,
      healthFlags: decodeHealthFlags(report),
      alarms: (report.alarms ?? []).map(decodeAlarm),
    })),
    refused: response.refused.map(({ node, address, reason }) => ({
      node: nodeId(node ?? 0),
      address: address ?? '',
      reason: reason ?? '',
    })),
    replicasWanted: response.replicasWanted,
    growth: response.growth.map(({ keyspace, bytes, seconds }) => ({
      keyspace: keyspaceId(keyspace ?? 0),
      bytes: bytes ?? 0,
      seconds: seconds ?? 0,
    })),
    shards: response.shards.map((size) => ({
      shard: shardId(size.shard ?? 0),
      approximateBytes: size.approximateBytes ?? 0,
      usage: (size.usage ?? []).map(decodeUse),
    })),
  }
}

/** The fields, shared by several messages, for the cluster versions that a node supports. */
type WireRange = Pick<wire.JoinRequest.$Properties, 'oldestVersion' | 'newestVersion'>

export function encodeRange({ oldest, newest }: VersionRange): WireRange {
  return { oldestVersion: oldest, newestVersion: newest }
}

export function decodeRange({ oldestVersion, newestVersion }: WireRange): VersionRange {
  return rangeOf(oldestVersion ?? 0, newestVersion ?? 0)
}

export function decodeHealthFlags(
  flags: Pick<wire.RaftBeat.$Properties, keyof HealthFlags>,
): HealthFlags {
  return {
    stopping: flags.stopping ?? false,
    diskFull: flags.diskFull ?? false,
    diskStalled: flags.diskStalled ?? false,
    resting: flags.resting ?? false,
  }
}

function encodeShard<Shard extends { readonly usage: readonly KeyspaceUse[] }>(
  shard: Shard,
): Shard & { usage: KeyspaceUse[] } {
  return { ...shard, usage: [...shard.usage] }
}

function decodeUse(use: wire.KeyspaceUse.$Properties): KeyspaceUse {
  return {
    keyspace: keyspaceId(use.keyspace ?? 0),
    keys: use.keys ?? 0,
    bytes: use.bytes ?? 0,
    historyBytes: use.historyBytes ?? 0,
  }
}
