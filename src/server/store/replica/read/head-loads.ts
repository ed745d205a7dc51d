/** Lets concurrent reads of one uncached key wait for the first, whose load caches the head. */
import { HighChurnMap } from '../../../../base/high-churn-map.ts'
import type { Key, KeyspaceId } from '../../../../base/ids.ts'
import type { RowFetch } from '../../../../shard/reads/row-fetch.ts'

/** The reads that wait for each load. A combined name would have to be hashed for every miss. */
type Loads = HighChurnMap<Key, (() => void)[]>

export class HeadLoads {
  private readonly keyspaces = new HighChurnMap<KeyspaceId, Loads>()

  /** Returns true if the fetch's only row is being loaded. `retry` is called afterwards. */
  join({ onlyHead: head }: RowFetch, retry: () => void): boolean {
    const waiting = head && this.keyspaces.get(head.keyspace)?.get(head.key)
    waiting?.push(retry)
    return waiting !== undefined
  }

  /** Call the result in the turn in which the fetch is filled, before the head can be evicted. */
  begin({ onlyHead: head }: RowFetch): (() => void) | undefined {
    if (head === undefined) return undefined
    const { keyspace, key } = head
    const loads: Loads = this.keyspaces.get(keyspace) ?? new HighChurnMap()
    if (loads.has(key)) return undefined
    if (loads.size === 0) this.keyspaces.set(keyspace, loads)
    const waiting: (() => void)[] = []
    loads.set(key, waiting)
    return () => {
      loads.delete(key)
      if (loads.size === 0) this.keyspaces.delete(keyspace)
      for (const retry of waiting) retry()
    }
  }
}
