/** How the bounds of a range relate to the partition that `partitionOf` names. */
import { endOfPrefix, keyOfBytes, keyText, type Key } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { determinesPartition, partitionOf, type PartitionRule } from '../../../model/token.ts'
import type { ScanRequest } from './scan-request.ts'

/** The bounds of a scan, watch or deletion, as in its request. */
export type Bounds = Pick<ScanRequest, 'prefix' | 'start' | 'end' | 'partitionOf'>

/**
 * Describes how `partitionOf` leaves out keys that the bounds seem to ask for, if it does.
 * @param isEmpty whether it is known that no key was found
 */
export function partitionProblem(
  bounds: Bounds,
  rule: PartitionRule,
  isEmpty: boolean,
): string | undefined {
  const [prefix, named] = [sharedPrefix(bounds), keyOf(bounds.partitionOf)]
  if (prefix === '' || named === '') return undefined
  const isWrong = isElsewhere(prefix, named, rule) || (isEmpty && !mayContain(prefix, named, rule))
  if (!isWrong && !isOneOfMany(prefix, named, rule)) return undefined
  const [start, partition] = [prefix, partitionOf(named, rule)].map((key) => quoted(keyText(key)))
  const finding = isWrong
    ? `are not in the partition ${partition!}, so none is found`
    : `are in many partitions, and only those in ${partition!} are found`
  return `keys with the prefix ${start!} ${finding}`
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
export function isElsewhere(prefix: Key, named: Key, rule: PartitionRule): boolean {
  return determinesPartition(prefix, rule) && partitionOf(prefix, rule) !== partitionOf(named, rule)
}

/** Whether `named` is the prefix or a key with it, and other such keys are in other partitions. */
function isOneOfMany(prefix: Key, named: Key, rule: PartitionRule): boolean {
  if (determinesPartition(named, rule) || !named.startsWith(prefix)) return false
  if (rule.kind !== 'first') return true
  const next = prefix.endsWith(rule.separator) ? '\0' : rule.separator
  return partitionOf((prefix + next) as Key, rule) !== partitionOf(named, rule)
}

/**
 * Any key can join any partition by ending in its tag. That is assumed only of a caller who has
 * named the partition by a tag.
 */
function mayContain(prefix: Key, named: Key, rule: PartitionRule): boolean {
  if (determinesPartition(named, rule) || prefix.includes('{')) return true
  const partition = partitionOf(named, rule)
  return partition.startsWith(prefix) || partitionOf(`${prefix}\0` as Key, rule) === partition
}

function keyOf(bytes: Uint8Array | null | undefined): Key {
  return keyOfBytes(bytes ?? new Uint8Array())
}
