/**
 * The stored heads (shard/entries/stored-heads.ts) that a follower holds for entries that it has
 * not applied yet. Dropping any of them only costs engine reads.
 */
import { HighChurnMap } from '../../../base/high-churn-map.ts'
import type { StoredHeadsMessage } from '../../../net/peer/transport.ts'
import type { Entry } from '../../../raft/index.ts'
import { decodeStoredHeads, type StoredHeads } from '../../../shard/entries/stored-heads.ts'

/** The most memory for the received heads of all replicas of a node, in bytes. */
const NODE_BYTES_MAX = 8 * 2 ** 20
/** Estimated memory of a decoded head beyond its encoding, in bytes. */
const HEAD_BYTES = 160

/** The memory that the replicas of a node share. */
export class ReceivedHeadsBudget {
  freeBytes = NODE_BYTES_MAX
}

interface Held {
  readonly term: number
  readonly heads: StoredHeads
  readonly bytes: number
}

export class ReceivedHeads {
  private readonly budget: ReceivedHeadsBudget
  private readonly byIndex = new HighChurnMap<number, Held>()

  constructor(budget: ReceivedHeadsBudget) {
    this.budget = budget
  }

  /**
   * The caller must later call `release` for the message's index, or `clear`.
   * @throws MalformedBytes
   */
  add({ index, term, heads: encoded }: StoredHeadsMessage, incarnation: string): void {
    if (this.byIndex.has(index) || encoded.length > this.budget.freeBytes) return
    const heads = decodeStoredHeads(encoded, incarnation)
    const bytes = encoded.length + HEAD_BYTES * heads.all.length
    if (bytes > this.budget.freeBytes) return
    this.budget.freeBytes -= bytes
    this.byIndex.set(index, { term, heads, bytes })
  }

  of({ index, term }: Entry): StoredHeads | undefined {
    const held = this.byIndex.get(index)
    // The recovery of a lost shard applies entries that were never committed.
    return held?.term === term ? held.heads : undefined
  }

  release(index: number): void {
    const held = this.byIndex.get(index)
    if (held === undefined) return
    this.byIndex.delete(index)
    this.budget.freeBytes += held.bytes
  }

  clear(): void {
    for (const { bytes } of this.byIndex.values()) this.budget.freeBytes += bytes
    this.byIndex.clear()
  }
}
