/**
 * Rate-limits failed password checks on this node. Each failure is charged to three token buckets:
 * one for the source address, one for the user, and one for the pair. The pair has the lowest
 * limit, so one client guessing one user's password exhausts neither of the others. A pair that has
 * logged in before is subject only to its own bucket. Unknown users are treated like known ones, so
 * that the limit does not reveal which names exist.
 */
import { isIPv6 } from 'node:net'
import type { Limit } from '../../../flow/limits.ts'
import { userNameProblem } from '../../../base/user-name.ts'

interface Rate {
  /** Failures that are allowed in a row. */
  readonly burst: number
  /** After the burst, one more is allowed per interval. */
  readonly intervalMs: number
}

const PAIR_RATE: Rate = { burst: 10, intervalMs: 3_000 }
const USER_RATE: Rate = { burst: 20, intervalMs: 2_000 }
const ADDRESS_RATE: Rate = { burst: 30, intervalMs: 1_000 }
/**
 * Maximum entries per table. Passwords are hashed one at a time, so a bucket refills long before
 * enough failures occur to evict it.
 */
export const TRACKED_MAX = 10_000
/** Length limit that exceeds every valid user name. */
const NAME_CHARS_MAX = 100

export interface LoginAttempt {
  /** The user name as the caller sent it, not validated. */
  readonly user: string
  /** Source address, without its port. */
  readonly from: string
}

export class LoginLimiter {
  readonly limit: Limit
  private readonly nowMs: () => number
  private readonly pairs = new TokenBuckets(PAIR_RATE)
  private readonly users = new TokenBuckets(USER_RATE)
  private readonly addresses = new TokenBuckets(ADDRESS_RATE)
  /** Pairs that have presented a correct password, least recent first. */
  private readonly trusted = new Map<string, true>()

  /** @param nowMs any clock; it may step backwards */
  constructor(nowMs: () => number, limit: Limit) {
    this.limit = limit
    this.nowMs = nowMs
  }

  /** Entries in all tables. */
  get size(): number {
    return this.pairs.size + this.users.size + this.addresses.size + this.trusted.size
  }

  /**
   * Rejected attempts are not charged.
   * @throws RingKvError OVERLOADED, with the time until the next attempt is allowed
   */
  check(attempt: LoginAttempt): void {
    const nowMs = this.nowMs()
    const { pair, user, address } = keysOf(attempt)
    const sharedMs = this.trusted.has(pair)
      ? 0
      : Math.max(this.users.waitMs(user, nowMs), this.addresses.waitMs(address, nowMs))
    const retryAfterMs = Math.ceil(Math.max(this.pairs.waitMs(pair, nowMs), sharedMs))
    if (retryAfterMs <= 0) return
    const message = `too many failed logins from this address or for this user: retry in ${Math.ceil(retryAfterMs / 1000)} s`
    throw this.limit.refuse(message, retryAfterMs)
  }

  failed(attempt: LoginAttempt): void {
    const nowMs = this.nowMs()
    const { pair, user, address } = keysOf(attempt)
    this.pairs.charge(pair, nowMs)
    this.users.charge(user, nowMs)
    this.addresses.charge(address, nowMs)
  }

  /** Refunds nothing: otherwise a caller with one valid account could guess without limit. */
  succeeded(attempt: LoginAttempt): void {
    setMostRecent(this.trusted, keysOf(attempt).pair, true)
  }
}

/** Token buckets by key, each stored as the time at which it is full again. */
class TokenBuckets {
  private readonly rate: Rate
  private readonly fullAtMs = new Map<string, number>()

  constructor(rate: Rate) {
    this.rate = rate
  }

  get size(): number {
    return this.fullAtMs.size
  }

  /** Time until the bucket has a token; 0 or less = it has one. */
  waitMs(key: string, nowMs: number): number {
    const { burst, intervalMs } = this.rate
    return this.refillMs(key, nowMs) - (burst - 1) * intervalMs
  }

  charge(key: string, nowMs: number): void {
    setMostRecent(this.fullAtMs, key, nowMs + this.refillMs(key, nowMs) + this.rate.intervalMs)
  }

  private refillMs(key: string, nowMs: number): number {
    const refillMs = (this.fullAtMs.get(key) ?? nowMs) - nowMs
    const emptyMs = this.rate.burst * this.rate.intervalMs
    if (refillMs <= emptyMs) return Math.max(0, refillMs)
    // A bucket is at most empty, also after the clock has stepped backwards.
    this.fullAtMs.set(key, nowMs + emptyMs)
    return emptyMs
  }
}

/** Evicts the entry that was set least recently if the table is full. */
function setMostRecent<Value>(table: Map<string, Value>, key: string, value: Value): void {
  table.delete(key)
  table.set(key, value)
  if (table.size > TRACKED_MAX) table.delete(table.keys().next().value!)
}

function keysOf({ user: name, from }: LoginAttempt): Record<'pair' | 'user' | 'address', string> {
  // Invalid names share one bucket, which also bounds the size of keys.
  const user = name.length <= NAME_CHARS_MAX && userNameProblem(name) === undefined ? name : ''
  const address = networkOf(from)
  return { pair: `${address} ${user}`, user, address }
}

/** An IPv6 host can use any address of its /64 network, so these count as one. */
function networkOf(address: string): string {
  if (address.includes('.') || !isIPv6(address)) return address
  const [head = [], tail = []] = address.split('::').map((part) => (part ? part.split(':') : []))
  const zeros = new Array<string>(8 - head.length - tail.length).fill('0')
  return [...head, ...zeros, ...tail].slice(0, 4).join(':')
}
