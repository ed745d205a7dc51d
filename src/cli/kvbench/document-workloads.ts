/** The workloads for JSON documents. They use the SDK, since encoding is part of their cost. */
import type { Random } from '../../base/random.ts'
import type { RingKvClient } from '../../client/index.ts'
import { ownKeyPicker } from './keys.ts'
import type { BenchPlan } from './plan.ts'

export interface Cart {
  readonly items: { readonly id: number; readonly name: string; qty: number }[]
}

/** The sizes of a cart without items and of an item with its comma, as JSON. */
const EMPTY_BYTES = 12
const ITEM_BYTES = 64
/** Ids from here on have the same length for any document that a cluster can hold. */
const FIRST_ID = 1_000_000
const NAME_LENGTH = 31

/** A document with at least one item, and otherwise of at most `bytes` bytes. */
export function cartOf(bytes: number): Cart {
  const length = Math.max(1, Math.floor((bytes - EMPTY_BYTES) / ITEM_BYTES))
  const item = (_: unknown, index: number): Cart['items'][number] => {
    return { id: FIRST_ID + index, name: `item ${index}`.padEnd(NAME_LENGTH, '.'), qty: 1 }
  }
  return { items: Array.from({ length }, item) }
}

/** Puts a document and gets it back. */
export function putAndGet(kv: RingKvClient, plan: BenchPlan, random: Random): () => Promise<void> {
  const pick = ownKeyPicker(plan, random)
  const cart = cartOf(plan.valueBytes)
  return async () => {
    const key = `bench:document:${pick()}`
    await kv.put(key, cart)
    await kv.getJson(key)
  }
}

/** Changes one field of a document that all clients share, without changing its size. */
export async function patchShared(
  kv: RingKvClient,
  { valueBytes }: Pick<BenchPlan, 'valueBytes'>,
  random: Random,
  key = `bench:patched:${valueBytes}`,
): Promise<() => Promise<void>> {
  const cart = cartOf(valueBytes)
  await kv.put(key, cart)
  return async () => {
    const path = `/items/${random.integer(0, cart.items.length - 1)}/qty`
    await kv.patch(key, [{ op: 'replace', path, value: random.integer(1, 9) }], { omitValue: true })
  }
}
