/**
 * Wire encoding of the messages between nodes and the placement group. On the wire, health flags,
 * version ranges and rejections are flattened into their message.
 */
import { ERROR_TABLE, errorCodeOfWire } from '../../base/errors.ts'
import { nodeId } from '../../base/ids.ts'
import type { VersionRange } from '../../base/release.ts'
import type { wire } from '../wire/protobuf.ts'
import { decodeAlarm } from './check-codec.ts'
import type {
  ClusterReports,
  StatusReportResponse,
  StatusReport,
  NodeRejection,
  HealthFlags,
  SlowCause,
} from './transport.ts'
import { fromWire, toWire } from './mirrored.ts'

type WireRejection = Pick<wire.HeartbeatResponse, 'refusal' | 'refusalCode'>

export function encodeStatusReport(statusReport: StatusReport): wire.HeartbeatRequest.$Properties {
  const { healthFlags, speaks, ...plain } = toWire(statusReport)
  return { ...plain, ...encodeLoad(statusReport), ...healthFlags, ...encodeRange(speaks) }
}

type Load = Pick<StatusReport, 'cpuLoad' | 'snapshotRate'>
type WireLoad = Pick<wire.NodeReport.$Properties, keyof Load>

function encodeLoad({ cpuLoad, snapshotRate }: Load): Required<WireLoad> {
  return { cpuLoad: cpuLoad ?? null, snapshotRate: snapshotRate ?? null }
}

function decodeCpuLoad(load: wire.CpuLoad.$Properties): Load['cpuLoad'] {
  const { busy, spare, quota, eventLoop } = load
  return {
    busy: busy ?? 0,
    spare: spare ?? 0,
    ...(quota ? { quota } : {}),
    ...(eventLoop ? { eventLoop } : {}),
  }
}

function decodeLoad({ cpuLoad, snapshotRate }: WireLoad): Load {
  return {
    ...(cpuLoad && { cpuLoad: decodeCpuLoad(cpuLoad) }),
    ...(snapshotRate ? { snapshotRate } : {}),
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
    shards: fromWire(request).shards,
    full: request.full,
    diskReserveBytes: request.diskReserveBytes,
    memoryLimitBytes: request.memoryLimitBytes,
    healthFlags: decodeHealthFlags(request),
    alarms: request.alarms.map(decodeAlarm),
    mapVersion: request.mapVersion,
    ...decodeLoad(request),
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

export function encodeReports(reports: ClusterReports): wire.ReportsResponse.$Properties {
  return {
    ...toWire(reports),
    nodes: toWire(reports.nodes).map(({ healthFlags, speaks, ...plain }) => ({
      ...plain,
      ...encodeLoad(plain),
      ...healthFlags,
      ...encodeRange(speaks),
    })),
  }
}

export function decodeReports(response: wire.ReportsResponse): ClusterReports {
  return {
    ...fromWire(response),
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
      ...decodeLoad(report),
    })),
  }
}

/** The fields, shared by several messages, for the cluster versions that a node supports. */
type WireRange = Pick<wire.JoinRequest.$Properties, 'oldestVersion' | 'newestVersion'>

export function encodeRange({ oldest, newest }: VersionRange): WireRange {
  return { oldestVersion: oldest, newestVersion: newest }
}

export function decodeRange({ oldestVersion, newestVersion }: WireRange): VersionRange {
  return { oldest: oldestVersion ?? 0, newest: newestVersion ?? 0 }
}

const SLOW_CAUSES: readonly SlowCause[] = ['disk', 'link', 'distance']

export function decodeHealthFlags(
  flags: Pick<wire.RaftBeat.$Properties, keyof HealthFlags>,
): HealthFlags {
  const slow = SLOW_CAUSES.find((cause) => cause === flags.slow)
  return {
    stopping: flags.stopping ?? false,
    diskFull: flags.diskFull ?? false,
    diskStalled: flags.diskStalled ?? false,
    resting: flags.resting ?? false,
    ...(slow && { slow }),
  }
}
