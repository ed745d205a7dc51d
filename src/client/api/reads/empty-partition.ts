/** Warns if a call finds nothing because its `partition` is misnamed (misnamed-partition.ts). */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import {
  findMisnaming,
  otherPartitions,
  PARTITION_CHECK_MS,
  type NamedPartition,
} from '../../../model/misnamed-partition.ts'
import { toKeyBound, type KeyInput } from '../../wire/keys.ts'
import { getCollection } from '../admin/collections.ts'
import type { ClientCore } from '../client-core.ts'
import type { KeyspaceOptions } from '../options/options.ts'
import { namedPartition, type PartitionOption } from '../options/partition-option.ts'
import { warnOnce } from '../warn-once.ts'

/** The pause between the checks of a silent watch doubles within these bounds, in milliseconds. */
const FIRST_PAUSE_MS = 250
const PAUSE_MAX_MS = 3_600_000

/** The options of a call that has been accepted. */
interface Selection extends PartitionOption, KeyspaceOptions {
  readonly prefix?: KeyInput
  /** In place of `prefix`. */
  readonly collection?: string
}

/** Warns once for each prefix, since a program makes the same mistake for all of its partitions. */
export function warnOfMisnaming({ prefix }: NamedPartition, problem: string): void {
  warnOnce('RINGKV_PARTITION_MISMATCH', `RingKV: ${problem}.`, `misnamed partition ${prefix}`)
}

/** Call it after an empty result. It never fails. Returns whether a later check may find more. */
export async function checkEmptyPartition(
  core: ClientCore,
  selection: Selection,
): Promise<boolean> {
  const { partition, signal } = selection
  if (partition === undefined) return false
  const keyspace = core.keyspaceOf(selection)
  const unprefixed = namedPartition(core, keyspace, partition, '' as Key)
  if (unprefixed.rule.kind !== 'first' && otherPartitions(unprefixed).length === 0) return false
  const timeoutMs = Math.min(selection.timeoutMs ?? Infinity, PARTITION_CHECK_MS)
  try {
    const deadlineMs = core.deadline({ timeoutMs })
    const named = { ...unprefixed, prefix: await prefixOf(core, selection, timeoutMs) }
    const problem = await findMisnaming(named, (key) => {
      const keys = { keyspace, prefix: keyBytes(named.prefix), partitionOf: keyBytes(key) }
      const request = { countPartition: { ...keys, limit: 1 } }
      const invocation = { kind: 'read', request, keyspace, key } as const
      return core.invoke(invocation, deadlineMs, signal, ({ count }) => Boolean(count?.count))
    })
    if (problem !== undefined) warnOfMisnaming(named, problem)
    return problem === undefined && otherPartitions(named).length > 0
  } catch (error) {
    // The caller has its result, whatever becomes of the check.
    return error instanceof RingKvError && error.retry !== 'no'
  }
}

async function prefixOf(core: ClientCore, selection: Selection, timeoutMs: number): Promise<Key> {
  const { collection, prefix = '' } = selection
  if (collection === undefined) return toKeyBound(prefix, 'the prefix')
  const keyspace = core.keyspaceOf(selection)
  return keyOfBytes(
    core.dispatcher.routes.collections.prefixOf(keyspace, collection) ??
      (await getCollection(core, collection, { keyspace, timeoutMs })).prefixBytes,
  )
}

/**
 * Checks the partition of a watch while its consumer waits, until it has delivered a key. The keys
 * may be written only after it has started.
 */
export function checkingPartition<Item>(
  core: ClientCore,
  selection: Selection,
  items: AsyncGenerator<Item, void, undefined>,
  hasKey: (item: Item) => boolean,
): AsyncGenerator<Item, void, undefined> {
  if (selection.partition === undefined) return items
  let [isInDoubt, dueMs, pauseMs] = [true, 0, FIRST_PAUSE_MS]
  const repeat = async (signal: AbortSignal): Promise<void> => {
    while (isInDoubt) {
      await core.pause(Math.max(0, dueMs - core.dispatcher.nowMs()), signal)
      dueMs = core.dispatcher.nowMs() + pauseMs
      pauseMs = Math.min(2 * pauseMs, PAUSE_MAX_MS)
      if (!(await checkEmptyPartition(core, selection))) isInDoubt = false
    }
  }
  const next = items.next.bind(items)
  const checkedNext = async (): Promise<IteratorResult<Item, void>> => {
    const waiting = new AbortController()
    repeat(waiting.signal).catch(() => undefined)
    const step = await next().finally(() => waiting.abort())
    if (step.done === true || hasKey(step.value)) isInDoubt = false
    return step
  }
  // A generator around it could not be ended while it waits.
  items.next = () => (isInDoubt ? checkedNext() : next())
  return items
}
