/** Refuses a `partitionOf` that leaves out the keys which the bounds of a range ask for. */
import { RingKvError } from '../../../base/errors.ts'
import { endOfPrefix, keyBytes, keyOfBytes, keyText, type Key } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { isUncheckable } from '../../../model/misnamed-partition.ts'
import { determinesPartition, partitionOf, type PartitionRule } from '../../../model/token.ts'
import { decodePartitionRule } from '../../dispatch/routes.ts'
import type { ClientCore } from '../client-core.ts'
import type { KeyspaceOptions } from '../options/options.ts'
import type { ScanRequest, ScanResponse } from './scan-request.ts'

/** The keys that are read to tell whether a range has tags. */
const SAMPLE_KEYS = 20
/** A client remembers this many prefixes whose keys have tags, since the check asks every shard. */
const TAGGED_MAX = 1000
const taggedPrefixes = new WeakMap<ClientCore, Set<string>>()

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

/**
 * Call it after an empty result. With `partitionOf: 'ada'`, the prefix `order:` finds only keys
 * such as `order:{ada}:1`. The partition is simply empty, unless the range's keys have no tags.
 * @throws `KEY_INVALID` if they have none. The error of a read, if they cannot be read in time.
 */
export async function checkEmptyRange(
  core: ClientCore,
  bounds: Bounds,
  options: KeyspaceOptions,
): Promise<void> {
  const [prefix, named] = [sharedPrefix(bounds), keyOf(bounds.partitionOf)]
  const keyspace = core.keyspaceOf(options)
  const rule = core.dispatcher.routes.ruleOf(keyspace)
  if (prefix === '' || named === '' || !rule || mayContain(prefix, named, rule)) return
  const tagged = taggedPrefixes.get(core) ?? new Set()
  const range = `${core.dispatcher.routes.keyspaceIdOf(keyspace)}/${prefix}`
  if (tagged.has(range)) return
  const scan = {
    keyspace,
    prefix: keyBytes(prefix),
    keyOrder: true,
    keysOnly: true,
    limit: SAMPLE_KEYS,
  }
  const keys = await core
    .invoke(
      { kind: 'read', request: { scan } },
      core.deadline(options),
      options.signal,
      (response) => (response.scan?.rows ?? []).map(({ key }) => keyOf(key)),
    )
    .catch((error: unknown) => {
      if (isUncheckable(error)) return []
      throw error
    })
  if (keys.length === 0) return
  if (!keys.some((key) => determinesPartition(key, { kind: 'key' })))
    throw mismatch(prefix, named, 'have no {tag}, and are not')
  if (tagged.size >= TAGGED_MAX) tagged.clear()
  taggedPrefixes.set(core, tagged.add(range))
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
