/** The workload `query`: pages of an owner's newest documents, and writes that move index rows. */
import type { Random } from '../../base/random.ts'
import type { RingKvClient } from '../../client/index.ts'
import { ownKeyPicker } from './keys.ts'
import type { BenchPlan, Operation } from './plan.ts'

const COLLECTION = 'kvbench'
const PREFIX = 'bench:indexed:'
const PAGE_ROWS = 20
const DOCUMENTS_PER_OWNER = 100
/** The size of a document with an empty body, as JSON. */
const EMPTY_BYTES = 48

export async function defineQueried(kv: RingKvClient): Promise<void> {
  const indexes = { newest: ['/owner', '/changedAt'] }
  await kv.defineCollection(COLLECTION, { prefix: PREFIX, indexes })
}

export async function putQueried(kv: RingKvClient, plan: BenchPlan, id: number): Promise<void> {
  const body = 'x'.repeat(Math.max(0, plan.valueBytes - EMPTY_BYTES))
  await kv.put(`${PREFIX}${id}`, { owner: ownerOf(id), changedAt: Date.now(), body })
}

export function queryOrPut(kv: RingKvClient, plan: BenchPlan, random: Random): Operation {
  const pick = ownKeyPicker(plan, random)
  return async (observer) => {
    if (random.float() >= plan.readFraction) return putQueried(kv, plan, pick())
    observer.access = 'reads'
    const filter = { equals: [ownerOf(pick())], reverse: true, limit: PAGE_ROWS }
    const { rows } = await kv.query(COLLECTION, 'newest', filter)
    if (rows.length === 0) observer.missed()
  }
}

function ownerOf(id: number): number {
  return Math.floor(id / DOCUMENTS_PER_OWNER)
}
