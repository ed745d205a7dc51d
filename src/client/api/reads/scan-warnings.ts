/**
 * Warnings for scans that work as specified, but almost certainly not as their caller intends. Each
 * is emitted once per process.
 */
import type { PartitionRule } from '../../../model/token.ts'
import { decodePartitionRule } from '../../dispatch/routes.ts'
import { warnOnce } from '../warn-once.ts'
import { partitionProblem, type Bounds } from './partition-bounds.ts'
import type { ScanRequest, ScanResponse } from './scan-request.ts'

/** Call with the first response of a scan that has a limit. */
export function warnOfRingPaging(request: ScanRequest, response: ScanResponse): void {
  if (request.keyOrder === true || response.partition || !request.start?.length) return
  warnOnce(
    'RINGKV_RING_ORDER_PAGING',
    'RingKV: a scan across partitions returns rows in ring order, so "start" and "limit" cannot be ' +
      "used for paging: it would skip and repeat keys. Use scanPage, or order: 'key'.",
  )
}

/** Call when a scan without an `order` reaches its limit. */
export function warnOfRingLimit(request: ScanRequest, isOfPartition: boolean): void {
  if (request.keyOrder === true || isOfPartition || request.start?.length) return
  warnOnce(
    'RINGKV_RING_ORDER_LIMIT',
    'RingKV: a scan across partitions returns rows in ring order, so "limit" selects arbitrary ' +
      "rows. For the first keys, pass order: 'key'; if any will do, pass order: 'ring'.",
  )
}

/** Call with the first response of a scan. */
export function warnOfOtherPartition(request: ScanRequest, response: ScanResponse): void {
  if (!response.partition) return
  warnOfPartition(request, decodePartitionRule(response.partition), !response.rows?.length)
}

/** See `partitionProblem`. */
export function warnOfPartition(bounds: Bounds, rule: PartitionRule, isEmpty: boolean): void {
  const problem = partitionProblem(bounds, rule, isEmpty)
  if (problem === undefined) return
  warnOnce(
    'RINGKV_PARTITION_MISMATCH',
    `RingKV: ${problem}. Omit "partitionOf" for all partitions, or put a {tag} into the keys.`,
  )
}
