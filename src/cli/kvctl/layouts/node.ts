/** Output layout for nodes. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { clockOffsetText } from '../../../doctor/status-problems.ts'
import { formatDeviation } from '../../../syntax/deviation.ts'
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
    { title: 'data', text: (node) => dataText([node]), right: true },
    { title: 'deviation', text: (node) => deviationText([node]), right: true },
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

/** The size of all replicas of these nodes. */
export function dataText(nodes: readonly Node[]): string {
  return nodes.every(({ bytesKnown }) => bytesKnown) ? formatBytes(sumOf(nodes, 'bytes')) : '?'
}

export function deviationText(nodes: readonly Node[]): string {
  return formatDeviation(sumOf(nodes, 'bytes'), sumOf(nodes, 'shareBytes'))
}

function sumOf(nodes: readonly Node[], field: 'bytes' | 'shareBytes'): number {
  return nodes.reduce((sum, node) => sum + (node[field] ?? 0), 0)
}

/** The keys of structured output; none while sizes are unknown. */
export function dataFields(nodes: readonly Node[]): object {
  if (!nodes.every(({ bytesKnown }) => bytesKnown)) return {}
  const [bytes, shareBytes] = [sumOf(nodes, 'bytes'), sumOf(nodes, 'shareBytes')]
  return { bytes, shareBytes, ...(shareBytes > 0 && { deviation: bytes / shareBytes - 1 }) }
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
    state: node.state,
    liveness: node.liveness,
    intent: node.intent,
    restsUntil: node.restsUntil || undefined,
    version: node.version,
    labels: { ...node.labels },
    leaders: node.leaders,
    replicas: node.replicas,
    ...dataFields([node]),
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
