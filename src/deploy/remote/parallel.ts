/** Bounded parallelism for work on many hosts. */

/**
 * Runs `work` for each item, at most `bound` at a time, and waits for all of them. A failure does
 * not stop the others.
 */
export async function inParallel<Item, Result>(
  items: readonly Item[],
  bound: number,
  work: (item: Item) => Promise<Result>,
): Promise<readonly PromiseSettledResult<Result>[]> {
  const results: PromiseSettledResult<Result>[] = []
  const pending = items.entries()
  const worker = async (): Promise<void> => {
    for (const [index, item] of pending) {
      const [result] = await Promise.allSettled([work(item)])
      results[index] = result
    }
  }
  await Promise.all(Array.from({ length: Math.min(bound, items.length) }, worker))
  return results
}
