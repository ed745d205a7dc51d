/**
 * Makes the requests of each workload. The load generator must cost as little as it can, since it
 * shares the machine with what it measures: requests are built straight in wire form and values are
 * drawn from a few prepared ones.
 */
import { keyOfText, keyBytes, type Key } from '../../base/ids.ts'
import type { Random } from '../../base/random.ts'
import type { CallKind, Header } from '../../client/dispatch/call.ts'
import type { Dispatcher } from '../../client/dispatch/dispatcher.ts'
import type { WireRequest } from '../../client/dispatch/session.ts'
import { keyPicker, rankPicker, type PickKey } from './keys.ts'
import type { BenchPlan } from './plan.ts'
import { isYcsb, stepOf, YCSB_ZIPF, type Step } from './ycsb.ts'

/** One operation to do. */
export interface Task {
  readonly kind: CallKind
  readonly key: Key
  /**
   * `header` only for writes and transactions; `age`: cluster time of a transaction's first
   * attempt.
   */
  readonly build: (header: Header | undefined, age: number) => WireRequest
}

export type NextTask = () => Task

const VALUES = 16
/** A scan reads the keys of one partition: so many. */
const PARTITION_KEYS = 100

const HOT_KEY = keyOfText('bench:hot')
/** The key that `merge` writes. */
export const MERGED_KEY = keyOfText('bench:merged')

export class TaskSource {
  private readonly plan: BenchPlan
  private readonly dispatcher: Dispatcher
  private readonly random: Random
  private readonly pick: PickKey
  private readonly values: readonly { bytes: Buffer }[]
  /** What every merge starts from. */
  private readonly base: Uint8Array
  /** Keys that this source has added. */
  private inserted = 0

  constructor(plan: BenchPlan, dispatcher: Dispatcher, random: Random, base: Uint8Array) {
    this.plan = plan
    this.dispatcher = dispatcher
    this.random = random
    this.base = base
    this.pick = keyPicker(plan.keys, isYcsb(plan.workload) ? YCSB_ZIPF : plan.zipf, random)
    this.values = Array.from({ length: VALUES }, () => ({ bytes: this.randomBytes() }))
  }

  /** The put that fills in key number `index` before reads are measured. */
  fill(index: number): Task {
    return this.put(this.plan.hot ? HOT_KEY : this.keyOf(index))
  }

  next(): NextTask {
    const { plan } = this
    switch (plan.workload) {
      case 'put':
        return () => this.put(plan.hot ? HOT_KEY : benchKey(this.pick()))
      case 'get':
        return () => this.get(plan.hot ? HOT_KEY : benchKey(this.pick()))
      case 'mixed':
        return () => {
          const key = benchKey(this.pick())
          return this.random.float() < plan.readFraction ? this.get(key) : this.put(key)
        }
      case 'scan':
        return () => this.scan(this.keyOf(this.pick()))
      case 'incr':
        return () => this.increment(keyOfText(plan.hot ? 'bench:hot:n' : `bench:n:${this.pick()}`))
      case 'txn':
        return () => this.oneShard()
      case 'txn2':
        return () => this.twoShards()
      case 'merge':
        return () => this.merge()
      default: {
        const pickRank = rankPicker(plan.keys, YCSB_ZIPF, this.random)
        return () => this.step(stepOf(plan.workload, this.random.float()), pickRank)
      }
    }
  }

  private step(step: Step, pickRank: PickKey): Task {
    switch (step) {
      case 'read':
        return this.get(this.keyOf(this.pick()))
      case 'read-latest':
        return this.get(this.keyOf(this.plan.keys + this.inserted - 1 - pickRank()))
      case 'update':
        return this.put(this.keyOf(this.pick()))
      case 'insert':
        return this.put(this.keyOf(this.plan.keys + this.inserted++))
      case 'scan':
        return this.scan(this.keyOf(this.pick()))
      case 'modify':
        return this.modify(this.keyOf(this.pick()))
    }
  }

  /** Keys from `plan.keys` on are new, and no other source has them. */
  private keyOf(index: number): Key {
    const { keys, seed, workload } = this.plan
    const name = index < keys ? String(index) : `${seed}-${index}`
    const isScanned = workload === 'scan' || workload === 'ycsb-e'
    return isScanned
      ? keyOfText(`{bench:${Math.floor(index / PARTITION_KEYS)}}:${name}`)
      : keyOfText(`bench:${name}`)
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

  private scan(key: Key): Task {
    const { keyspace } = this.plan
    const bytes = keyBytes(key)
    const start = bytes.subarray(0, bytes.indexOf('}') + 1)
    const scan = { keyspace, prefix: start, partitionOf: bytes, limit: PARTITION_KEYS }
    return { kind: 'read', key, build: () => ({ scan }) }
  }

  /** Reads the key and writes it, in one transaction. */
  private modify(key: Key): Task {
    const { keyspace } = this.plan
    const bytes = keyBytes(key)
    const then = [
      { get: { keyspace, key: bytes } },
      { put: { keyspace, key: bytes, value: this.value() } },
    ]
    return {
      kind: 'transaction',
      key,
      build: (header, age) => ({ transact: { header: header!, then, age } }),
    }
  }

  private increment(key: Key): Task {
    const { keyspace } = this.plan
    return {
      kind: 'write',
      key,
      build: (header) => ({ increment: { header: header!, keyspace, key: keyBytes(key), by: 1n } }),
    }
  }

  /** A put with the context of an old version. It conflicts with all later ones, and is merged. */
  private merge(): Task {
    const { keyspace } = this.plan
    const key = MERGED_KEY
    const put = { keyspace, key: keyBytes(key), value: { int: 1n }, context: this.base }
    return { kind: 'write', key, build: (header) => ({ put: { header: header!, ...put } }) }
  }

  /** Two reads and two writes in one partition. */
  private oneShard(): Task {
    const { keyspace } = this.plan
    const partition = `bench:{t${this.pick()}}:`
    const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((name) => keyOfText(partition + name))
    const value = this.value()
    const then = [
      { get: { keyspace, key: keyBytes(a!) } },
      { get: { keyspace, key: keyBytes(b!) } },
      { put: { keyspace, key: keyBytes(c!), value } },
      { put: { keyspace, key: keyBytes(d!), value } },
    ]
    return {
      kind: 'transaction',
      key: a!,
      build: (header, age) => ({ transact: { header: header!, then, age } }),
    }
  }

  /** Two writes on two shards. */
  private twoShards(): Task {
    const { keyspace } = this.plan
    const first = benchKey(this.pick())
    const shard = this.dispatcher.routes.shardOf(keyspace, first)
    let second = benchKey(this.pick())
    for (let tries = 0; tries < 100 && this.isOn(second, shard); tries++) {
      second = benchKey(this.pick())
    }
    const value = this.value()
    const then = [
      { put: { keyspace, key: keyBytes(first), value } },
      { put: { keyspace, key: keyBytes(second), value } },
    ]
    return {
      kind: 'transaction',
      key: first,
      build: (header, age) => ({ transact: { header: header!, then, age } }),
    }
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

function benchKey(index: number): Key {
  return keyOfText(`bench:${index}`)
}
