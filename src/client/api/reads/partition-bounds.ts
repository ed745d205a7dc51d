/** Refuses a `partitionOf` that leaves out the keys which the bounds of a range ask for. */
import { RingKvError } from '../../../base/errors.ts'
import { endOfPrefix, keyOfBytes, keyText, type Key } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { determinesPartition, partitionOf, type PartitionRule } from '../../../model/token.ts'
import { decodePartitionRule } from '../../dispatch/routes.ts'
import type { ScanRequest, ScanResponse } from './scan-request.ts'

/** The bounds of a scan, watch or deletion, as in its request. */
type Bounds = Pick<ScanRequest, 'prefix' | 'start' | 'end' | 'partitionOf'>

/** @throws `KEY_INVALID` if the bounds alone show the mistake. */
export function checkPartition(bounds: Bounds, rule: PartitionRule): void {
  const [prefix, named] = [sharedPrefix(bounds), keyOf(bounds.partitionOf)]
  if (prefix === '' || named === '') return
  if (isElsewhere(prefix, named, rule)) throw mismatch(prefix, named, 'are not')
  if (isOneOfMany(prefix, named, rule)) throw mismatch(prefix, named, 'are not all')
}

/** Call with the first response of a scan. */
export function checkScannedPartition(
  request: Bounds,
  response: Pick<ScanResponse, 'partition'> | null | undefined,
): void {
  if (response?.partition) checkPartition(request, decodePartitionRule(response.partition))
}

function mismatch(prefix: Key, named: Key, finding: string): RingKvError {
  const [start, key] = [prefix, named].map((each) => quoted(keyText(each)))
  return new RingKvError(
    'KEY_INVALID',
    `keys with the prefix ${start!} ${finding} in the partition of ${key!}: name no partition, ` +
      'or name it by a {tag} that the keys have',
  )
}

/** What all keys within the bounds start with. */
export function sharedPrefix(bounds: Bounds): Key {
  const [prefix, start, end] = [keyOf(bounds.prefix), keyOf(bounds.start), keyOf(bounds.end)]
  if (prefix !== '') return prefix
  if (start !== '' && end === endOfPrefix(start)) return start
  let length = 0
  while (length < start.length && start[length] === end[length]) length++
  return start.slice(0, length) as Key
}

/** Whether the prefix has the tag of another partition than that of the key `named`. */
function isElsewhere(prefix: Key, named: Key, rule: PartitionRule): boolean {
  return determinesPartition(prefix, rule) && partitionOf(prefix, rule) !== partitionOf(named, rule)
}

/** Whether `named` is the prefix or a key with it, and other such keys are in other partitions. */
function isOneOfMany(prefix: Key, named: Key, rule: PartitionRule): boolean {
  if (determinesPartition(named, rule) || !named.startsWith(prefix)) return false
  if (rule.kind !== 'first') return true
  const next = prefix.endsWith(rule.separator) ? '\0' : rule.separator
  return partitionOf((prefix + next) as Key, rule) !== partitionOf(named, rule)
}

function keyOf(bytes: Uint8Array | null | undefined): Key {
  return keyOfBytes(bytes ?? new Uint8Array())
}
