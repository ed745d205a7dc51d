/** Asynchronous work on many items, with bounded parallelism. */

/**
 * Calls `work` for each item, `workers` at a time. After a failure no item is started. The first
 * error is thrown once all calls have ended, so that none outlives the caller.
 */
export async function inParallel<Item>(
  items: Iterable<Item> | AsyncIterable<Item>,
  workers: number,
  work: (item: Item, hasFailed: () => boolean) => Promise<void>,
): Promise<void> {
  const iterator =
    Symbol.iterator in items ? items[Symbol.iterator]() : items[Symbol.asyncIterator]()
  const errors: unknown[] = []
  const hasFailed = (): boolean => errors.length > 0
  const worker = async (): Promise<void> => {
    try {
      while (!hasFailed()) {
        const next = await iterator.next()
        if (next.done === true || hasFailed()) return
        await work(next.value, hasFailed)
      }
    } catch (error) {
      errors.push(error)
    }
  }
  await Promise.all(Array.from({ length: workers }, worker))
  await iterator.return?.()
  if (hasFailed()) throw errors[0]
}

/** Like `inParallel`, but a failure does not stop the others. Results are in the items' order. */
export async function settleInParallel<Item, Result>(
  items: readonly Item[],
  workers: number,
  work: (item: Item) => Promise<Result>,
): Promise<readonly PromiseSettledResult<Result>[]> {
  const results: PromiseSettledResult<Result>[] = []
  await inParallel(items.entries(), Math.min(workers, items.length), async ([index, item]) => {
    results[index] = (await Promise.allSettled([work(item)]))[0]
  })
  return results
}
