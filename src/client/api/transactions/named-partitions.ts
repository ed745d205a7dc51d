/**
 * Keeps a transaction from acting on a check that could not see its documents: it has found a
 * partition empty, and writes under another spelling of that name (misnamed-partition.ts).
 */
import { invalid } from '../../../base/errors.ts'
import { endOfPrefix, keyOfBytes, keyText, type Key } from '../../../base/ids.ts'
import {
  misnaming,
  otherPartitions,
  spellingsOf,
  type NamedPartition,
} from '../../../model/misnamed-partition.ts'
import { quoted } from '../../../base/printable.ts'
import { determinesPartition, partitionOf } from '../../../model/token.ts'
import { NO_READ_SET, type ReadSet } from './read-set.ts'
import type { WrittenKeys } from './written-keys.ts'

export class NamedPartitions {
  private readonly all = new Map<string, NamedPartition & { readonly keyspace: string }>()

  add(keyspace: string, named: NamedPartition): void {
    this.all.set(JSON.stringify([keyspace, named.prefix, named.selected]), { ...named, keyspace })
  }

  /** @throws RingKvError INVALID_ARGUMENT */
  check(readSet: ReadSet, writtenKeys: WrittenKeys): void {
    // A snapshot run has no read set, and is repeated as a strict one if it writes.
    if (this.all.size === 0 || readSet === NO_READ_SET) return
    const { ranges } = readSet
    for (const named of this.all.values()) {
      const { keyspace, prefix, selected, rule } = named
      const rangesIn = (partition: Key) =>
        ranges.filter(
          (range) =>
            range.keyspace === keyspace &&
            partitionOf(keyOfBytes(range.partitionOf!), rule) === partition,
        )
      const found = rangesIn(selected).flatMap(({ rows }) => rows!)
      if (found.some(({ key }) => keyOfBytes(key!).startsWith(prefix))) continue
      const written = writtenKeys.inside(keyspace, { start: prefix, end: endOfPrefix(prefix) })
      if (written.some((key) => partitionOf(key, rule) === selected)) continue
      const meant = [named, { ...named, given: bareName(named) }]
      const unread = meant.flatMap(otherPartitions).filter((other) => rangesIn(other).length === 0)
      const misnamed = written.find((key) => unread.includes(partitionOf(key, rule)))
      if (misnamed !== undefined) throw invalid(problemOf(named, misnamed))
      const untagged = written.find((key) => meant.some((it) => lacksTag(it, key)))
      if (untagged !== undefined) throw invalid(missingTag(named, untagged))
    }
  }
}

/** The name as an id has it: under the rule `first`, that of a partition includes the prefix. */
function bareName({ given, prefix, rule }: NamedPartition): Key {
  if (rule.kind !== 'first' || !given.startsWith(prefix)) return given
  const end = given.endsWith(rule.separator) ? -rule.separator.length : undefined
  return (given.slice(prefix.length, end) || given) as Key
}

/** Whether the id starts with the name, without braces. */
function lacksTag({ given, prefix, rule }: NamedPartition, key: Key): boolean {
  if (determinesPartition(key, rule)) return false
  const id = key.slice(prefix.length)
  return spellingsOf(given).some(
    (name) => id.startsWith(name) && /^[^a-z\d]/i.test(id.slice(name.length)),
  )
}

function missingTag(named: NamedPartition, key: Key): string {
  const tag = `{ tag: ${quoted(keyText(bareName(named)))} }`
  return misnaming(
    named,
    `the transaction writes ${quoted(keyText(key))}, which has no tag and is outside it`,
    `put a tag into the id, as in orderedKey(${tag}, id), and pass partition: ${tag}`,
  )
}

function problemOf(named: NamedPartition, key: Key): string {
  const partition = quoted(keyText(partitionOf(key, named.rule)))
  return misnaming(named, `the transaction writes one in the partition ${partition}`)
}
