/** The option `partition` of queries, counts, lists and watches. */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, type Key } from '../../../base/ids.ts'
import type { NamedPartition } from '../../../model/misnamed-partition.ts'
import { keyOfPartition } from '../../../model/partition-name.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import { orderedKey } from '../../wire/ordered-key.ts'
import type { ClientCore } from '../client-core.ts'

/** Selects one partition. */
export interface PartitionOption {
  /**
   * Only the keys with this tag, such as `'ada'` for `order:{ada}:1`. The call then asks only their
   * shard. For keys from `orderedKey`, pass their `{ tag }`. `undefined` is refused. Default: all
   * partitions.
   */
  readonly partition?: KeyInput | { readonly tag: string | number | bigint }
}

type Partition = Required<PartitionOption>['partition']

/** The same choice as the option of a scan, or the field of a request. */
export function partitionField(
  core: ClientCore,
  options: PartitionOption & { readonly keyspace?: string | undefined },
): { readonly partitionOf?: Uint8Array } {
  const { partition } = options
  if (partition === undefined) {
    if (!('partition' in options)) return {}
    // An owner that is undefined by mistake must not select the documents of every owner.
    throw invalid('the partition is undefined: give a tag, or omit the option for all partitions')
  }
  const rule = core.dispatcher.routes.ruleOf(core.keyspaceOf(options))
  return { partitionOf: keyBytes(keyOfPartition(nameOf(partition), rule)) }
}

/** For a partition that `partitionField` accepts. */
export function namedPartition(
  core: ClientCore,
  keyspace: string,
  partition: Partition,
  prefix: Key,
): NamedPartition {
  const selected = nameOf(partition)
  const given = isTag(partition) ? toKey(String(partition.tag)) : selected
  return {
    selected,
    given,
    prefix,
    rule: core.dispatcher.routes.ruleOf(keyspace) ?? { kind: 'key' },
  }
}

function nameOf(partition: Partition): Key {
  if (typeof partition === 'bigint' || Number.isSafeInteger(partition)) {
    const tag = (partition as unknown as number | bigint).toString()
    throw new RingKvError(
      'KEY_INVALID',
      `partition must not be a number: pass { tag: ${tag} } for keys from orderedKey, or '${tag}' for keys with {${tag}}`,
    )
  }
  return toKey(isTag(partition) ? orderedKey(partition).slice(1, -2) : partition, 'partition')
}

/** In JavaScript, options in a further argument would select all partitions, or no transaction. */
export function refuseLateOptions(extra: unknown): void {
  if (typeof extra === 'object' && extra !== null && ('tx' in extra || 'partition' in extra))
    throw invalid('give "tx" and "partition" in the same argument as the other options')
}

function isTag(partition: unknown): partition is { readonly tag: string | number | bigint } {
  return typeof partition === 'object' && partition !== null && 'tag' in partition
}
