/**
 * The other spellings of a `partition`: `orderedKey` encodes its tags, and the rule `first`
 * includes the prefix. They are never read, since each could be the name of another owner.
 */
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

export function misnaming(
  { selected, prefix }: NamedPartition,
  finding: string,
  advice = 'name the partition as the keys spell it',
): string {
  const keys = prefix === '' ? 'keys' : `keys with the prefix ${quoted(keyText(prefix))}`
  return `the partition ${quoted(keyText(selected))} has no ${keys}, but ${finding}: ${advice}`
}
