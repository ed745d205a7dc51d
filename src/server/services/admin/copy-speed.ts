/** Explains why the copies of a task are slower than `snapshotRate` allows. */
import type { NodeId } from '../../../base/ids.ts'
import type { NodeReport } from '../../../net/peer/transport.ts'
import { isShortOfCpu } from '../../../placement/scheduler/cpu-load.ts'
import { isCopying, SNAPSHOT_NOTE, type Operator } from '../../../placement/state/operator.ts'

/** Copies are slow below this fraction of their limit. */
const SLOW_BELOW = 0.6
/** A rate over fewer milliseconds than this is mostly the start of the copy. */
const MEASURED_MS_MIN = 3000

export interface Copy {
  readonly operator: Operator
  /** The shard's leader; undefined if it is unknown. */
  readonly sender: NodeId | undefined
  /** The size of the shard. */
  readonly bytes: number
}

export interface CopySpeed {
  readonly copies: readonly Copy[]
  /** The bytes that were copied in the last `ms`. */
  readonly bytes: number
  readonly ms: number
  /** Bytes per second for each sender; 0 = unlimited. */
  readonly snapshotRate: number
  readonly reports: readonly NodeReport[]
}

/** Empty if nothing is being copied, or at about the full rate. */
export function slowCopyCause({ copies, bytes, ms, snapshotRate, reports }: CopySpeed): string {
  const senders = new Set(copies.flatMap(({ sender }) => sender ?? []))
  const limit = snapshotRate * Math.max(1, senders.size)
  if (copies.length === 0 || ms < MEASURED_MS_MIN || (bytes * 1000) / ms >= limit * SLOW_BELOW)
    return ''
  if (copies.every((copy) => copy.bytes < snapshotRate))
    return 'the shards are small, so membership changes dominate'
  const targets = copies.map(({ operator: { action } }) => action.kind === 'replace' && action.add)
  const involved = reports.filter(({ node }) => senders.has(node) || targets.includes(node))
  for (const { node, healthFlags, cpuLoad, snapshotRate: paced = snapshotRate } of involved) {
    const { slow } = healthFlags
    if (slow === 'disk' || slow === 'link') return `node ${node} has a slow ${slow}`
    if (senders.has(node) && paced < snapshotRate * SLOW_BELOW)
      return `node ${node} is under load, and lets requests go first`
    if (isShortOfCpu(cpuLoad)) return `node ${node} is short of CPU`
  }
  if (copies.some(({ operator }) => isCopying(operator) && operator.note === SNAPSHOT_NOTE))
    return 'no node reports a cause; check the network and disks'
  return 'the new replicas are starting, or catching up on the log'
}
