/** The keys that cases work on: values of one size, in one state. */
import type { RingKvClient } from '../../../src/client/index.ts'
import { startLoad } from '../../lib/load.ts'
import { LARGE_TYPES, largeValue, type LargeType } from './values.ts'

export const STATES = ['uncached', 'indexed', 'expired', 'with a merge base'] as const
export type State = (typeof STATES)[number]

/** The collection that has the indexed and the expired keys, and its index. */
export const COLLECTION = 'ranked'
export const INDEX = 'byRank'
/** The keys of a set have this many hash tags, so that a split divides them. */
const TAGS = 8
const FILL_IN_FLIGHT = 8

export interface StoredKey {
  readonly key: string
  readonly tag: string
  readonly type: LargeType
  /** Its first version; undefined if the key must be written again before it is used. */
  first: { readonly context: Uint8Array; readonly timestamp: number } | undefined
}

export async function defineCollection(kv: RingKvClient): Promise<void> {
  const indexes = { [INDEX]: ['/rank' as const] }
  await kv.defineCollection(COLLECTION, { prefix: `${COLLECTION}:`, indexes, wait: true })
}

export function typesIn(state: State): readonly LargeType[] {
  return state === 'indexed' ? ['json'] : LARGE_TYPES
}

export class StoredSet {
  readonly state: State
  readonly valueBytes: number
  readonly prefix: string
  /** The least recently used come first. */
  private keys: StoredKey[]

  /** @param versions the number of stored values, of which a key with a merge base has two */
  constructor(state: State, valueBytes: number, versions: number) {
    const isInCollection = state === 'indexed' || state === 'expired'
    const types = typesIn(state)
    this.state = state
    this.valueBytes = valueBytes
    const name = `${STATES.indexOf(state)}-${valueBytes}`
    this.prefix = `${isInCollection ? COLLECTION : 'plain'}:${name}:`
    const length = state === 'with a merge base' ? versions / 2 : versions
    this.keys = Array.from({ length }, (_, at) => {
      const tag = `${name}-${Math.floor(at / types.length) % TAGS}`
      const type = types[at % types.length]!
      return { key: `${this.prefix}{${tag}}${at}`, tag, type, first: undefined }
    })
  }

  /** The keys that are new, or that a case has changed. */
  get missing(): StoredKey[] {
    return this.keys.filter(({ first }) => first === undefined)
  }

  async fill(kv: RingKvClient): Promise<void> {
    const { missing } = this
    const pace = { inFlight: FILL_IN_FLIGHT, count: missing.length }
    await startLoad((at) => this.write(kv, missing[at]!), pace).finished()
  }

  /** Up to `count` keys of these types: those that a cache is least likely to hold. */
  take(types: readonly LargeType[], count: number): StoredKey[] {
    const taken = new Set(this.keys.filter(({ type }) => types.includes(type)).slice(0, count))
    this.keys = [...this.keys.filter((key) => !taken.has(key)), ...taken]
    return [...taken]
  }

  private async write(kv: RingKvClient, stored: StoredKey): Promise<void> {
    const { state, valueBytes } = this
    const { key, type } = stored
    const options = state === 'expired' ? { ttlMs: 1 } : {}
    const { context, timestamp } = await kv.put(key, largeValue(type, valueBytes, 'base'), options)
    if (state === 'with a merge base') await kv.put(key, largeValue(type, valueBytes, 'theirs'))
    stored.first = { context: context!, timestamp }
  }
}
