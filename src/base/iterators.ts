/**
 * Runs `cleanup` once, when the generator ends, fails or is closed. A `finally` block in the
 * generator is not enough: it does not run if `return` comes before the first `next`, and it runs
 * late if a `next` is pending. `isComplete` says whether the generator reached its end.
 */
export function withCleanup<Item>(
  items: AsyncGenerator<Item>,
  cleanup: (isComplete: boolean) => void | Promise<void>,
): AsyncIterableIterator<Item> {
  let isOver = false
  const end = async (isComplete: boolean): Promise<void> => {
    if (isOver) return
    isOver = true
    await cleanup(isComplete)
  }
  return {
    [Symbol.asyncIterator]() {
      return this
    },
    async next() {
      try {
        const next = await items.next()
        if (next.done === true) await end(true)
        return next
      } catch (error) {
        await end(false)
        throw error
      }
    },
    async return() {
      await end(false)
      return items.return(undefined)
    },
  }
}

/** Divides `items` into consecutive arrays of `size` items. The last may be shorter. */
export function slicesOf<Item>(items: readonly Item[], size: number): Item[][] {
  const slices: Item[][] = []
  for (let from = 0; from < items.length; from += size) slices.push(items.slice(from, from + size))
  return slices
}
