/**
 * Divides `outcomesMax` among a node's shards. Each has an equal share, and lends up to half of it
 * to shards with the same replicas, so that one busy shard can get through a backlog. Lending to
 * others would fill the memory of followers that lack the lender.
 *
 * A table counts as full a little early. The rest is a reserve for clients with few records, so
 * that those that have crashed or are stuck do not stop everybody's writes.
 */
import type { Clock } from '../../../../base/clock.ts'
import { replicaSetKey } from '../../../../placement/state/replica-sets.ts'
import type { ShardMachine } from '../../../../shard/machine.ts'

export type OutcomeHolder = Pick<ShardMachine, 'outcomeBytes' | 'baseOutcomeBytes' | 'descriptor'>

export interface OutcomeBudgetOptions {
  readonly bytesMax: number
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly store: () => {
    readonly count: number
    replicas(): Iterable<{ readonly machine: OutcomeHolder }>
  }
}

/** The part of its share that a shard never lends. */
const KEPT_SHARE = 0.5
/** The part of each share that is the reserve. */
const RESERVE_SHARE = 0.125
/** The part of its share that the first few records of all clients may take in any case. */
const BASE_SHARE = 0.25
/** A count visits every replica, so it is reused for this many milliseconds. */
const COUNT_LASTS_MS = 50

/** The sums over some shards. */
interface Usage {
  usedBytes: number
  shareBytes: number
}

export class OutcomeBudget {
  private readonly options: OutcomeBudgetOptions
  /** By replica set. */
  private readonly sets = new Map<number, Usage>()
  /** Of the whole node. A shard that moves leaves its set with what it has borrowed. */
  private total: Usage = { usedBytes: 0, shareBytes: 0 }
  private countedAtMs = -Infinity

  constructor(options: OutcomeBudgetOptions) {
    this.options = options
  }

  /** Whether the table has room for any client. */
  hasRoom(shard: OutcomeHolder): boolean {
    return this.isWithin(shard, 1 - RESERVE_SHARE)
  }

  /**
   * Whether the table has room for a client with few records. The commands that were in flight when
   * it filled up may have overrun the reserve, which must not count against such clients.
   */
  hasReserve(shard: OutcomeHolder): boolean {
    return this.isWithin(shard, 1) || shard.baseOutcomeBytes <= this.share * BASE_SHARE
  }

  private get share(): number {
    return this.options.bytesMax / this.options.store().count
  }

  private isWithin(shard: OutcomeHolder, fraction: number): boolean {
    const { share } = this
    if (shard.outcomeBytes <= share * KEPT_SHARE) return true
    const nowMs = this.options.clock.monotonicMs()
    if (nowMs - this.countedAtMs >= COUNT_LASTS_MS) {
      this.countedAtMs = nowMs
      this.count(share)
    }
    const fits = ({ usedBytes, shareBytes }: Usage): boolean => usedBytes <= shareBytes * fraction
    return fits(this.total) && fits(this.sets.get(setOf(shard)) ?? this.total)
  }

  private count(share: number): void {
    const { sets } = this
    sets.clear()
    this.total = { usedBytes: 0, shareBytes: 0 }
    for (const { machine } of this.options.store().replicas()) {
      const key = setOf(machine)
      const set = sets.getOrInsertComputed(key, () => ({ usedBytes: 0, shareBytes: 0 }))
      for (const usage of [set, this.total]) {
        usage.usedBytes += Math.max(machine.outcomeBytes, share * KEPT_SHARE)
        usage.shareBytes += share
      }
    }
  }
}

function setOf({ descriptor }: OutcomeHolder): number {
  return replicaSetKey(descriptor.replicas.map(({ node }) => node))
}
