/** The option `partition`, which names a partition by the text of its tag. */
import { invalid } from '../base/errors.ts'
import { keyText, type Key } from '../base/ids.ts'
import { quoted } from '../base/printable.ts'
import type { PartitionRule } from './token.ts'

/**
 * A key of the partition with this name.
 * @param rule that of the keyspace, if it is known
 * @throws RingKvError INVALID_ARGUMENT if no tag can select that partition
 */
export function keyOfPartition(name: Key, rule: PartitionRule | undefined): Key {
  if (name.includes('}')) {
    throw invalid(
      `a partition is the text inside a tag, such as "ada" for {ada}, not ${quoted(keyText(name))}`,
    )
  }
  const key = `{${name}}` as Key
  refuseIgnoredTag(key, rule)
  return key
}

/** @throws RingKvError INVALID_ARGUMENT if `key` is only a tag, and the rule ignores tags */
export function refuseIgnoredTag(key: Key, rule: PartitionRule | undefined): void {
  if (rule?.kind !== 'all' || !/^\{[^}]*\}$/.test(key)) return
  throw invalid('the keyspace has the partition rule "all", which ignores tags: omit the partition')
}
