/**
 * A gateway's search for the leader of one shard. One response tells all requests the leader, and a
 * crowd would only delay the election, so the search has a few permits to ask the replicas. The
 * other requests wait, without timers, for a permit or for news of the leader.
 *
 * A permit is good for one round. It then backs off and goes to any waiting request, so that
 * requests that can never succeed do not keep it.
 */
import { backoffMs } from '../../../base/backoff.ts'
import type { Scheduler, Timer } from '../../../base/clock.ts'
import type { ShardId } from '../../../base/ids.ts'
import type { Random } from '../../../base/random.ts'
import { SearchPool, type RequestClass } from './search-pool.ts'

/**
 * Timeout for a node that is not known to be the leader, in milliseconds. Its process may be
 * paused, and no event would report that.
 */
export const GUESS_TIMEOUT_MS = 250
/** Milliseconds after which a silent request loses its permit. It may be waiting for a lock. */
const PERMIT_MS = 2 * GUESS_TIMEOUT_MS
const PERMITS_MAX = 8
/** Initial and maximum backoff between rounds, in milliseconds. */
const BACKOFF_MIN_MS = 25
const BACKOFF_MAX_MS = 200

export function backoffAfter(rounds: number, random: Random): number {
  return backoffMs(rounds, BACKOFF_MIN_MS, BACKOFF_MAX_MS, random)
}

export interface Searcher {
  readonly requestClass: RequestClass
  /** The number of rounds that it has ended. */
  readonly rounds: number
  /** Starts its next round through the scheduler. */
  retryNow(): void
}

interface Permit {
  /** Permits start with different replicas, since one of those may be dead. */
  readonly offset: number
  /** Undefined during the backoff. */
  holder: Searcher | undefined
  rounds: number
  timer: Timer | undefined
}

interface SearchOptions {
  readonly scheduler: Pick<Scheduler, 'after'>
  readonly random: Random
}

/** The searches in progress. One ends with its last permit. */
export class LeaderSearches {
  private readonly options: SearchOptions
  private readonly searches = new Map<ShardId, LeaderSearch>()

  constructor(options: SearchOptions) {
    this.options = options
  }

  find(shard: ShardId): LeaderSearch | undefined {
    return this.searches.get(shard)
  }

  /** Starts a search if the shard has none. */
  of(shard: ShardId): LeaderSearch {
    const search =
      this.searches.get(shard) ?? new LeaderSearch(this.options, () => this.searches.delete(shard))
    this.searches.set(shard, search)
    return search
  }

  wakeAll(): void {
    for (const search of this.searches.values()) search.wake()
  }
}

class LeaderSearch {
  private readonly options: SearchOptions
  private readonly onEnd: () => void
  private readonly permits: Permit[] = []
  private readonly waiting = new SearchPool<Searcher>()

  constructor(options: SearchOptions, onEnd: () => void) {
    this.options = options
    this.onEnd = onEnd
  }

  /** Returns the position of the first replica to ask; undefined = the request must `wait`. */
  ask(request: Searcher): number | undefined {
    const permit = this.permitOf(request) ?? this.newPermit()
    if (permit !== undefined) this.assign(permit, request, PERMIT_MS)
    return permit?.offset
  }

  /** Holds back a request whose round has ended. */
  wait(request: Searcher): void {
    this.waiting.add(request)
    const permit = this.permitOf(request) ?? this.newPermit()
    if (permit === undefined) return
    permit.rounds = Math.max(permit.rounds + 1, request.rounds)
    this.assign(permit, undefined, backoffAfter(permit.rounds, this.options.random))
  }

  leave(request: Searcher): void {
    const permit = this.permitOf(request)
    if (permit !== undefined) this.passOn(permit)
    else if (this.waiting.delete(request)) this.dropSparePermits()
  }

  /** Retries the waiting requests of one class, or all of them. */
  wake(only?: RequestClass): void {
    for (const request of this.waiting.takeAll(only)) request.retryNow()
    this.dropSparePermits()
  }

  private permitOf(request: Searcher): Permit | undefined {
    return this.permits.find(({ holder }) => holder === request)
  }

  private newPermit(): Permit | undefined {
    const { permits } = this
    if (permits.length === PERMITS_MAX) return undefined
    permits.push({ offset: permits.length, holder: undefined, rounds: 0, timer: undefined })
    return permits.at(-1)
  }

  private assign(permit: Permit, holder: Searcher | undefined, forMs: number): void {
    permit.holder = holder
    permit.timer?.cancel()
    permit.timer = this.options.scheduler.after(forMs, () => this.passOn(permit))
  }

  private passOn(permit: Permit): void {
    const next = this.waiting.takeOne(this.options.random)
    if (next === undefined) this.drop(permit)
    else {
      this.assign(permit, next, PERMIT_MS)
      next.retryNow()
    }
  }

  /** A backoff that no request waits for must not hold back a new one. */
  private dropSparePermits(): void {
    const idle = this.permits.filter(({ holder }) => holder === undefined)
    for (const permit of idle.slice(this.waiting.size)) this.drop(permit)
  }

  private drop(permit: Permit): void {
    permit.timer?.cancel()
    this.permits.splice(this.permits.indexOf(permit), 1)
    if (this.permits.length === 0) this.onEnd()
  }
}
