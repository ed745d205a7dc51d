/** Fails a call that finds nothing because its `partition` is misnamed (misnamed-partition.ts). */
import { hasCode, invalid } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import { findMisnaming, isUncheckable, otherPartitions } from '../../../model/misnamed-partition.ts'
import { toKeyBound, type KeyInput } from '../../wire/keys.ts'
import { getCollection } from '../admin/collections.ts'
import type { ClientCore } from '../client-core.ts'
import type { KeyspaceOptions } from '../options/options.ts'
import { namedPartition, type PartitionOption } from '../options/partition-option.ts'

/** The pause between the checks of a silent watch doubles within these bounds, in milliseconds. */
const FIRST_PAUSE_MS = 250
const PAUSE_MAX_MS = 3_600_000
/** How long one of those checks may hold back the events, in milliseconds. */
const WATCH_CHECK_MS = 500

/** The options of a call that has been accepted. */
interface Selection extends PartitionOption, KeyspaceOptions {
  readonly prefix?: KeyInput | undefined
  /** In place of `prefix`. */
  readonly collection?: string
}

/**
 * Call it after an empty result. Returns whether a later check may find more.
 * @throws `INVALID_ARGUMENT` if the partition has no keys, and another spelling of it has. The
 *   error of a read, if that cannot be found out within the call's timeout.
 */
export async function checkEmptyPartition(
  core: ClientCore,
  selection: Selection,
): Promise<boolean> {
  const { partition, signal } = selection
  if (partition === undefined) return false
  const keyspace = core.keyspaceOf(selection)
  const unprefixed = namedPartition(core, keyspace, partition, '' as Key)
  if (unprefixed.rule.kind !== 'first' && otherPartitions(unprefixed).length === 0) return false
  let problem: string | undefined
  try {
    const deadlineMs = core.deadline(selection)
    const named = { ...unprefixed, prefix: await prefixOf(core, selection) }
    problem = await findMisnaming(named, (key) => {
      const keys = { keyspace, prefix: keyBytes(named.prefix), partitionOf: keyBytes(key) }
      const request = { countPartition: { ...keys, limit: 1 } }
      const invocation = { kind: 'read', request, keyspace, key } as const
      return core.invoke(invocation, deadlineMs, signal, ({ count }) => Boolean(count?.count))
    })
    if (problem === undefined) return otherPartitions(named).length > 0
  } catch (error) {
    if (isUncheckable(error)) return false
    throw error
  }
  throw invalid(problem)
}

async function prefixOf(core: ClientCore, selection: Selection): Promise<Key> {
  const { collection, prefix = '', timeoutMs, signal } = selection
  if (collection === undefined) return toKeyBound(prefix, 'the prefix')
  const keyspace = core.keyspaceOf(selection)
  return keyOfBytes(
    core.dispatcher.routes.collections.prefixOf(keyspace, collection) ??
      (
        await getCollection(core, collection, {
          keyspace,
          ...(timeoutMs && { timeoutMs }),
          ...(signal && { signal }),
        })
      ).prefixBytes,
  )
}

/**
 * Checks the partition of a watch while its consumer waits, until it has delivered a key. The keys
 * may be written only after it has started. A misnamed partition ends the watch.
 */
export function checkingPartition<Item>(
  core: ClientCore,
  selection: Selection,
  items: AsyncGenerator<Item, void, undefined>,
  hasKey: (item: Item) => boolean,
): AsyncGenerator<Item, void, undefined> {
  if (selection.partition === undefined) return items
  let [isInDoubt, dueMs, pauseMs] = [true, 0, FIRST_PAUSE_MS]
  const check = async (): Promise<void> => {
    dueMs = core.dispatcher.nowMs() + pauseMs
    pauseMs = Math.min(2 * pauseMs, PAUSE_MAX_MS)
    const mayFindMore = await checkEmptyPartition(core, { ...selection, timeoutMs: WATCH_CHECK_MS })
      // A watch waits out failures, and the check is repeated.
      .catch((error: unknown) => {
        if (hasCode(error, 'INVALID_ARGUMENT')) throw error
        return true
      })
    if (!mayFindMore) isInDoubt = false
  }
  const next = items.next.bind(items)
  const isDue = (signal: AbortSignal): Promise<boolean> =>
    core.pause(Math.max(0, dueMs - core.dispatcher.nowMs()), signal).then(
      () => true,
      () => false,
    )
  const checkedNext = async (): Promise<IteratorResult<Item, void>> => {
    const waiting = new AbortController()
    const step = next().finally(() => waiting.abort())
    // Its failure is thrown below.
    step.catch(() => undefined)
    try {
      // An empty result is delivered only after the first check.
      if (dueMs === 0) await check()
      while (isInDoubt && (await isDue(waiting.signal))) await check()
    } catch (error) {
      isInDoubt = false
      await items.return()
      throw error
    }
    const result = await step
    if (result.done === true || hasKey(result.value)) isInDoubt = false
    return result
  }
  // A generator around it could not be ended while it waits.
  items.next = () => (isInDoubt ? checkedNext() : next())
  return items
}
