/**
 * Builds the requests of each workload. The load generator often shares a machine with the cluster
 * and must be cheap, so requests are built directly in wire form and values come from a small pool.
 */
import { randomUUID } from 'node:crypto'
import { keyOfText, keyBytes, type Key } from '../../base/ids.ts'
import type { Random } from '../../base/random.ts'
import type { CallKind, Header } from '../../client/dispatch/call.ts'
import type { Dispatcher } from '../../client/dispatch/dispatcher.ts'
import type { WireRequest } from '../../client/dispatch/session.ts'
import { usageError } from '../../base/exit.ts'
import { keyRangeOf, ownKeyPicker, rankPicker, type KeyRange, type PickKey } from './keys.ts'
import type { BenchPlan } from './plan.ts'
import { stepOf, type Step } from './ycsb.ts'

/** One benchmark operation. */
export interface Task {
  readonly kind: CallKind
  readonly key: Key
  /**
   * `header` is set only for writes and transactions. `age` is the cluster time of the first
   * attempt, and `isRetry` is set for the later ones.
   */
  readonly build: (header: Header | undefined, age: number, isRetry: boolean) => WireRequest
  /** Called on success. Returns the next request of the same operation, if any. */
  readonly after?: () => Task | undefined
}

export type NextTask = () => Task

const VALUES = 16
/** Number of keys per partition, and therefore per scan. */
export const PARTITION_KEYS = 100

const ONE_SHARD =
  'txn2 needs keys on two shards, but all are on one. If the cluster has several, raise --keys. ' +
  'If not, its transactions never cross shards: measure txn instead, or run txn2 on a test ' +
  'cluster. Do not split a shard for a benchmark, because splits are permanent'

const HOT_KEY = keyOfText('bench:hot')
/** The key that `merge` writes. */
export const MERGED_KEY = keyOfText('bench:merged')
const AS_COUNTER = [{ path: '', rule: 'counter' }]

export class TaskSource {
  private readonly plan: BenchPlan
  private readonly dispatcher: Dispatcher
  private readonly random: Random
  private readonly range: KeyRange
  private readonly pick: PickKey
  private readonly values: readonly { bytes: Buffer }[]
  /** The context of the base version of every merge. */
  private readonly base: Uint8Array
  /** Part of every key that this source inserts, to make it unique across sources and runs. */
  private readonly name = randomUUID().slice(0, 8)
  private inserts = 0
  /** Key numbers of the acknowledged inserts, in order of acknowledgment. */
  private readonly inserted: number[] = []

  constructor(plan: BenchPlan, dispatcher: Dispatcher, random: Random, base: Uint8Array) {
    this.plan = plan
    this.dispatcher = dispatcher
    this.random = random
    this.base = base
    this.range = keyRangeOf(plan)
    this.pick = ownKeyPicker(plan, random)
    this.values = Array.from({ length: VALUES }, () => ({ bytes: this.randomBytes() }))
  }

  /** Returns the write that loads key number `index` before reads are measured. */
  fill(index: number): Task {
    if (this.plan.workload === 'txn') return this.oneShard(index)
    return this.put(this.plan.hot ? HOT_KEY : this.keyOf(index))
  }

  next(): NextTask {
    const { plan } = this
    switch (plan.workload) {
      case 'put':
        return () => this.put(plan.hot ? HOT_KEY : this.keyOf(this.pick()))
      case 'get':
        return () => this.get(plan.hot ? HOT_KEY : this.keyOf(this.pick()))
      case 'mixed':
        return () => {
          const key = this.keyOf(this.pick())
          return this.random.float() < plan.readFraction ? this.get(key) : this.put(key)
        }
      case 'scan':
        return () => this.scan(keyOfText(partitionOf(this.pick())), PARTITION_KEYS)
      case 'incr':
        return () => this.increment(keyOfText(plan.hot ? 'bench:hot:n' : `bench:n:${this.pick()}`))
      case 'txn':
        return () => this.oneShard(this.pick())
      case 'txn2':
        if (!this.hasTwoShards()) throw usageError(ONE_SHARD)
        return () => this.twoShards()
      case 'merge':
        return () => this.merge()
      default: {
        const pickRank = rankPicker(this.range.end - this.range.first, plan.zipf, this.random)
        return () => this.step(stepOf(plan.workload, this.random.float()), pickRank)
      }
    }
  }

  private step(step: Step, pickRank: PickKey): Task {
    switch (step) {
      case 'read':
        return this.get(this.keyOf(this.pick()))
      case 'read-latest':
        return this.get(this.latest(pickRank()))
      case 'update':
        return this.put(this.keyOf(this.pick()))
      case 'insert':
        return this.insert(this.plan.keys + this.inserts++)
      case 'scan':
        return this.scan(this.keyOf(this.pick()), this.random.integer(1, PARTITION_KEYS))
      case 'modify':
        return this.modify(this.keyOf(this.pick()))
    }
  }

  /**
   * Indexes from `plan.keys` up are inserted keys. Scan workloads interleave them with loaded keys.
   */
  private keyOf(index: number): Key {
    const { keys, workload, partitioned = false } = this.plan
    const old = index % keys
    const isPartitioned = partitioned || workload === 'scan' || workload === 'ycsb-e'
    const loaded = isPartitioned ? partitionedKey(old) : `bench:${old}`
    return keyOfText(index < keys ? loaded : `${loaded}-${this.name}-${index}`)
  }

  private insert(index: number): Task {
    return { ...this.put(this.keyOf(index)), after: () => void this.inserted.push(index) }
  }

  /** Rank 0 is the newest key that is known to exist. */
  private latest(rank: number): Key {
    const { inserted, range } = this
    return this.keyOf(inserted.at(-1 - rank) ?? range.end + inserted.length - 1 - rank)
  }

  private put(key: Key): Task {
    const { keyspace } = this.plan
    const value = this.value()
    return {
      kind: 'write',
      key,
      build: (header) => ({ put: { header: header!, keyspace, key: keyBytes(key), value } }),
    }
  }

  private get(key: Key): Task {
    const { keyspace } = this.plan
    return { kind: 'read', key, build: () => ({ get: { keyspace, key: keyBytes(key) } }) }
  }

  /** Scans from `key` within its partition. */
  private scan(key: Key, limit: number): Task {
    const start = keyBytes(key)
    const scan = { keyspace: this.plan.keyspace, start, partitionOf: start, limit }
    return { kind: 'read', key, build: () => ({ scan }) }
  }

  private modify(key: Key): Task {
    return { ...this.get(key), after: () => this.put(key) }
  }

  private increment(key: Key): Task {
    const { keyspace } = this.plan
    return {
      kind: 'write',
      key,
      build: (header) => ({ increment: { header: header!, keyspace, key: keyBytes(key), by: 1n } }),
    }
  }

  /**
   * A put with the context of an old version. It conflicts with all later versions and is merged.
   */
  private merge(): Task {
    const { keyspace } = this.plan
    const key = MERGED_KEY
    const put = {
      keyspace,
      key: keyBytes(key),
      value: { int: 1n },
      context: this.base,
      merge: AS_COUNTER,
    }
    return { kind: 'write', key, build: (header) => ({ put: { header: header!, ...put } }) }
  }

  /** Reads two keys of one partition and writes them, in one request. */
  private oneShard(index: number): Task {
    const { keyspace } = this.plan
    const partition = `bench:{t${index}}:`
    const [a, b] = ['a', 'b'].map((name) => keyOfText(partition + name))
    const value = this.value()
    const then = [
      { get: { keyspace, key: keyBytes(a!) } },
      { get: { keyspace, key: keyBytes(b!) } },
      { put: { keyspace, key: keyBytes(a!), value } },
      { put: { keyspace, key: keyBytes(b!), value } },
    ]
    return {
      kind: 'transaction',
      key: a!,
      build: (header, age) => ({ transact: { header: header!, then, age } }),
    }
  }

  /** Writes two keys on different shards. */
  private twoShards(): Task {
    const { keyspace } = this.plan
    const first = this.keyOf(this.pick())
    const shard = this.dispatcher.routes.shardOf(keyspace, first)
    let second = this.keyOf(this.pick())
    for (let tries = 0; tries < 100 && this.isOn(second, shard); tries++) {
      second = this.keyOf(this.pick())
    }
    const value = this.value()
    const then = [
      { put: { keyspace, key: keyBytes(first), value } },
      { put: { keyspace, key: keyBytes(second), value } },
    ]
    return {
      kind: 'transaction',
      key: first,
      build: (header, age, reserve) => ({ transact: { header: header!, then, age, reserve } }),
    }
  }

  private hasTwoShards(): boolean {
    const { first, end } = this.range
    const shard = this.dispatcher.routes.shardOf(this.plan.keyspace, this.keyOf(first))
    for (let index = first + 1; index < end; index++)
      if (!this.isOn(this.keyOf(index), shard)) return true
    // Without a route, assume that there are two shards.
    return shard === undefined
  }

  private isOn(key: Key, shard: number | undefined): boolean {
    return this.dispatcher.routes.shardOf(this.plan.keyspace, key) === shard
  }

  private value(): { bytes: Buffer } {
    return this.values[this.random.integer(0, VALUES - 1)]!
  }

  private randomBytes(): Buffer {
    const bytes = Buffer.alloc(this.plan.valueBytes)
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.random.integer(0, 255)
    return bytes
  }
}

function partitionOf(index: number): string {
  return `{bench:${Math.floor(index / PARTITION_KEYS)}}:`
}

/** The name of key number `index` in the scan workloads, and with `--partitioned`. */
export function partitionedKey(index: number): string {
  return `${partitionOf(index)}${index}`
}
