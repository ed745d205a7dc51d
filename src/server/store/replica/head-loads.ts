/** Lets concurrent reads of one uncached key wait for the first, whose load caches the head. */
import { HighChurnMap } from '../../../base/high-churn-map.ts'
import type { RowFetch } from '../../../shard/reads/row-fetch.ts'

export class HeadLoads {
  /** The reads that wait for each load, by the engine key of its head. */
  private readonly loading = new HighChurnMap<string, (() => void)[]>()

  /** Returns true if the fetch's only row is being loaded. `retry` is called afterwards. */
  join(fetch: RowFetch, retry: () => void): boolean {
    const name = this.loading.size === 0 ? undefined : nameOf(fetch)
    const waiting = name === undefined ? undefined : this.loading.get(name)
    waiting?.push(retry)
    return waiting !== undefined
  }

  /** Call the result in the turn in which the fetch is filled, before the head can be evicted. */
  begin(fetch: RowFetch): () => void {
    const name = nameOf(fetch)
    if (name === undefined || this.loading.has(name)) return () => undefined
    const waiting: (() => void)[] = []
    this.loading.set(name, waiting)
    return () => {
      this.loading.delete(name)
      for (const retry of waiting) retry()
    }
  }
}

function nameOf({ keys, ranges }: RowFetch): string | undefined {
  return keys.length === 1 && ranges.length === 0 ? keys[0]!.toString('latin1') : undefined
}
