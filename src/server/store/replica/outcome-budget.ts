/**
 * Divides `outcomesMax` among a node's shards. Each has an equal share, and lends up to half of it
 * to shards with the same replicas, so that one busy shard can get through a backlog. Lending to
 * others would fill the memory of followers that lack the lender.
 */
import type { Clock } from '../../../base/clock.ts'
import { replicaSetKey } from '../../../placement/state/replica-sets.ts'
import type { ShardMachine } from '../../../shard/machine.ts'

export type OutcomeHolder = Pick<ShardMachine, 'outcomeBytes' | 'descriptor'>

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
/** A count visits every replica, so it is reused for this many milliseconds. */
const COUNT_LASTS_MS = 50

export class OutcomeBudget {
  private readonly options: OutcomeBudgetOptions
  /** By replica set. */
  private readonly freeBytes = new Map<number, number>()
  /** Of the whole node. A shard that moves leaves its set with what it has borrowed. */
  private totalFreeBytes = 0
  private countedAtMs = -Infinity

  constructor(options: OutcomeBudgetOptions) {
    this.options = options
  }

  hasRoom(shard: OutcomeHolder): boolean {
    const { bytesMax, clock, store } = this.options
    const share = bytesMax / store().count
    if (shard.outcomeBytes <= share * KEPT_SHARE) return true
    const nowMs = clock.monotonicMs()
    if (nowMs - this.countedAtMs >= COUNT_LASTS_MS) {
      this.countedAtMs = nowMs
      this.count(share)
    }
    return this.totalFreeBytes >= 0 && (this.freeBytes.get(setOf(shard)) ?? 0) >= 0
  }

  private count(share: number): void {
    const { freeBytes } = this
    freeBytes.clear()
    this.totalFreeBytes = 0
    for (const { machine } of this.options.store().replicas()) {
      const [set, used] = [setOf(machine), Math.max(machine.outcomeBytes, share * KEPT_SHARE)]
      freeBytes.set(set, (freeBytes.get(set) ?? 0) + share - used)
      this.totalFreeBytes += share - used
    }
  }
}

function setOf({ descriptor }: OutcomeHolder): number {
  return replicaSetKey(descriptor.replicas.map(({ node }) => node))
}
