/**
 * Recognizes a `partition` that selects nothing because the keys spell it differently: `orderedKey`
 * encodes its tags, and the rule `first` includes the prefix. The other spelling is only reported,
 * never selected, since it could be the name of another owner.
 */
import { RingKvError } from '../base/errors.ts'
import { keyText, type Key } from '../base/ids.ts'
import { orderedInteger, orderedText } from './ordered-parts.ts'
import { quoted } from '../base/printable.ts'
import { determinesPartition, partitionOf, type PartitionRule } from './token.ts'

export interface NamedPartition {
  /** The partition that the call selects. */
  readonly selected: Key
  /** What the caller has written, which `{ tag }` encodes. */
  readonly given: Key
  /** That of the keys which the call reads. */
  readonly prefix: Key
  readonly rule: PartitionRule
}

/** The name itself, and what `orderedKey` makes of it as a text or an integer. */
export function spellingsOf(name: Key): Key[] {
  const integer = /^(0|-?[1-9]\d*)$/.test(name) ? orderedInteger(BigInt(name)) : undefined
  return [name, orderedText(name), integer ?? name] as Key[]
}

/** The other partitions that the caller may mean. Most names have none. */
export function otherPartitions({ selected, given, prefix, rule }: NamedPartition): Key[] {
  if (determinesPartition(prefix, rule)) return []
  const names = spellingsOf(given)
  if (rule.kind === 'first') {
    const isKey = prefix !== '' && given.startsWith(prefix)
    for (const name of isKey ? [] : [...names]) {
      const partition = partitionOf((prefix + name + rule.separator) as Key, rule)
      const hasName = partition.length > prefix.length || partition.endsWith(name)
      if (hasName && prefix !== '') names.push(partition)
    }
    names.push(partitionOf(given, rule))
  }
  return [...new Set(names)].filter((name) => name !== selected && /^[^}]+$/.test(name))
}

/**
 * Describes the mistake if the selected partition is empty and another that may be meant is not.
 * @param hasKeys whether the partition of this key has any with the prefix
 */
export async function findMisnaming(
  named: NamedPartition,
  hasKeys: (partitionKey: Key) => Promise<boolean>,
): Promise<string | undefined> {
  for (const other of otherPartitions(named)) {
    if (!(await hasKeys(`{${other}}` as Key))) continue
    if (await hasKeys(`{${named.selected}}` as Key)) return undefined
    return misnaming(named, `such keys are in the partition ${quoted(keyText(other))}`)
  }
  return undefined
}

/**
 * Whether a check has failed for good, as for a user who may not read other partitions. The empty
 * result then stands. After any other failure, nobody knows whether it is the one that was meant.
 */
export function isUncheckable(error: unknown): boolean {
  return error instanceof RingKvError && error.retry === 'no' && error.code !== 'DEADLINE'
}

export function misnaming(
  { selected, prefix }: NamedPartition,
  finding: string,
  advice = 'name the partition as the keys spell it',
): string {
  const keys = prefix === '' ? 'keys' : `keys with the prefix ${quoted(keyText(prefix))}`
  return `the partition ${quoted(keyText(selected))} has no ${keys}, but ${finding}: ${advice}`
}
