/**
 * Warnings for scans that work as specified, but almost certainly not as their caller intends. Each
 * is emitted once per process.
 */
import { keyOfBytes, keyText, type Key } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { determinesPartition, partitionOf, type PartitionRule } from '../../../base/token.ts'
import { decodePartitionRule } from '../../dispatch/routes.ts'
import type { ScanRequest, ScanResponse } from './scan-request.ts'

const warned = new Set<string>()

function warnOnce(code: string, message: string): void {
  if (warned.has(code)) return
  warned.add(code)
  process.emitWarning(message, { code })
}

/** Call with the first response of a scan that has a limit. */
export function warnOfRingPaging(request: ScanRequest, response: ScanResponse): void {
  if (request.keyOrder === true || response.partition || !request.start?.length) return
  warnOnce(
    'RINGKV_RING_ORDER_PAGING',
    'RingKV: a scan across partitions returns rows in ring order, so "start" and "limit" cannot be ' +
      "used for paging: it would skip and repeat keys. Use scanPage, or order: 'key'.",
  )
}

/** Call with the first response of a scan. */
export function warnOfOtherPartition(request: ScanRequest, response: ScanResponse): void {
  if (response.rows?.length || !response.partition) return
  const [prefix, named] = [request.prefix, request.partitionOf].map((bytes) => {
    return keyOfBytes(bytes ?? new Uint8Array())
  })
  warnIfDisjoint(prefix!, named!, decodePartitionRule(response.partition))
}

/** Call when no key with the prefix was found in the partition of the key `named`. */
export function warnIfDisjoint(prefix: Key, named: Key, rule: PartitionRule): void {
  if (prefix === '' || named === '' || mayContain(prefix, named, rule)) return
  const [start, partition] = [prefix, partitionOf(named, rule)].map((key) => quoted(keyText(key)))
  warnOnce(
    'RINGKV_PARTITION_MISMATCH',
    `RingKV: keys with the prefix ${start!} are not in the partition ${partition!}, so none was ` +
      'found. Omit "partitionOf" to scan all partitions, or put a {tag} into the keys.',
  )
}

/**
 * Any key can join any partition by ending in its tag. That is assumed only of a caller who has
 * named the partition by a tag.
 */
function mayContain(prefix: Key, named: Key, rule: PartitionRule): boolean {
  const partition = partitionOf(named, rule)
  if (determinesPartition(prefix, rule)) return partitionOf(prefix, rule) === partition
  if (determinesPartition(named, rule) || prefix.includes('{')) return true
  return partition.startsWith(prefix) || partitionOf(`${prefix}\0` as Key, rule) === partition
}
