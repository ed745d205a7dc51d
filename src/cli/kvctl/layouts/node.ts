/** Output layout for nodes. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { clockOffsetText } from '../../../doctor/status-problems.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { formatBytes, formatSeconds } from '../../../syntax/units.ts'

export type Node = wire.NodeInfo.$Properties

export const NODES: Layout<Node> = {
  columns: [
    { title: 'node', text: (node) => String(node.id), right: true },
    { title: 'address', text: (node) => node.address ?? '' },
    { title: 'state', text: stateText },
    { title: 'leaders', text: (node) => leadersText(node, node.leaders ?? 0), right: true },
    { title: 'replicas', text: (node) => String(node.replicas ?? 0), right: true },
    { title: 'clock', text: clockText },
    { title: 'cpu', text: cpuText, right: true },
    { title: 'memory', text: (node) => known(node.memoryBytes, formatBytes), right: true },
    { title: 'disk free', text: (node) => known(node.diskFreeBytes, formatBytes), right: true },
    { title: 'uptime', text: (node) => known(node.uptimeSeconds, formatSeconds), right: true },
    { title: 'cpu spare', text: (node) => cpuShare(node, node.cpuSpare), right: true, wide: true },
    { title: 'version', text: (node) => node.version ?? '', wide: true },
    { title: 'labels', text: (node) => labelsText(node.labels), wide: true },
  ],
  data: nodeData,
  name: (node) => String(node.id),
  empty: 'no nodes',
}

/** A node that is down reports no values. */
function known(value: number | null | undefined, format: (value: number) => string): string {
  return value ? format(value) : '?'
}

/** A node that the responding one cannot reach may lead shards on the other side of a partition. */
export function leadersText({ liveness }: Node, leaders: number): string {
  return liveness === 'unknown' && leaders === 0 ? '?' : String(leaders)
}

export function byId(left: Node, right: Node): number {
  return (left.id ?? 0) - (right.id ?? 0)
}

/** For example `up` or `down, draining`. */
export function stateText({ liveness, intent, restsUntil, replicas }: Node): string {
  if (intent === 'removed') return intent
  if (intent === 'draining') return `${liveness}, ${replicas ? intent : 'drained'}`
  return restsUntil
    ? `${liveness}, leaders evicted until ${minuteOf(restsUntil)}`
    : (liveness ?? '')
}

/** For example `14:05Z`. The date is omitted because a leader eviction lasts hours at most. */
function minuteOf(timestamp: number): string {
  return `${formatTimestamp(timestamp).slice(11, 16)}Z`
}

function cpuText(node: Node): string {
  return `${cpuShare(node, node.cpuBusy)}${node.cpuShort === true ? ' short' : ''}`
}

function hasCpuLoad({ cpuBusy, cpuSpare }: Node): boolean {
  return (cpuBusy ?? 0) + (cpuSpare ?? 0) > 0
}

function cpuShare(node: Node, share: Node['cpuBusy']): string {
  return hasCpuLoad(node) ? `${Math.round(100 * (share ?? 0))}%` : '?'
}

function clockText({ clockKnown, clockAheadMs, clockWrong }: Node): string {
  if (clockKnown !== true) return '?'
  return clockWrong === true ? clockOffsetText(clockAheadMs ?? 0) : 'ok'
}

export function labelsText(labels: Node['labels']): string {
  return Object.entries(labels ?? {})
    .map(([name, value]) => `${name}=${value}`)
    .join(',')
}

function nodeData(node: Node): object {
  return {
    id: node.id,
    address: node.address,
    // Derived here, because nodes of 0.2 and 0.3 do not send it.
    state: node.intent === 'draining' || node.intent === 'removed' ? node.intent : node.liveness,
    liveness: node.liveness,
    intent: node.intent,
    restsUntil: node.restsUntil || undefined,
    version: node.version,
    labels: { ...node.labels },
    leaders: node.leaders,
    replicas: node.replicas,
    cpuBusy: hasCpuLoad(node) ? node.cpuBusy : undefined,
    cpuSpare: hasCpuLoad(node) ? node.cpuSpare : undefined,
    cpuShort: node.cpuShort,
    memoryBytes: node.memoryBytes,
    diskFreeBytes: node.diskFreeBytes,
    diskTotalBytes: node.diskTotalBytes,
    uptimeSeconds: node.uptimeSeconds,
    clockAheadMs: node.clockKnown === true ? node.clockAheadMs : undefined,
    clockWrong: node.clockWrong,
  }
}
