/** A collection with the values that the indexes of release 0.10.0 got wrong. */
import assert from 'node:assert/strict'
import type * as Sdk from '../../src/client/index.ts'

type Client = Pick<Sdk.RingKvClient, 'transactOnce' | 'queryAll' | 'count'>

export const PLACE_INDEXES = {
  byHeight: ['/height'],
  byVersion: ['/version'],
  byTag: ['/tags/*', '/rank'],
}
export const TYPED_PLACE_INDEXES = {
  bySeen: [{ path: '/seenAt', type: 'time' }],
  byName: [{ path: '/name', type: 'string' }],
} as const
/** More than a node would walk instead of reading an index. */
const PLACES = 2100
const BATCH = 300
const HOUR_MS = 3_600_000

/** The keys of the ranks in [from, to). They do not sort by rank. */
function placeKeys(from = 0, to = PLACES): string[] {
  return Array.from({ length: to - from }, (_, at) => `place:${from + at}`)
}

/** All fields but `tags` ascend with the rank. */
function placeOf(rank: number): Sdk.JsonObject {
  const offset = (rank % 2) * 9
  return {
    rank,
    height: rank - 1050,
    version: [1, rank],
    tags: rank < 10 ? 'single' : ['all'],
    ...(rank < 10 && {
      name: 'n'.repeat(2000) + String(rank),
      seenAt: new Date((rank + offset) * HOUR_MS).toISOString().replace('Z', `+0${offset}:00`),
    }),
  }
}

export async function writePlaces(kv: Client): Promise<void> {
  for (let first = 0; first < PLACES; first += BATCH) {
    const then = placeKeys(first, first + BATCH).map((key, at) => {
      const ttlMs = at % 100 === 0 ? 1000 * HOUR_MS : undefined
      return { op: 'put', key, value: placeOf(first + at), ttlMs } as const
    })
    await kv.transactOnce({ then })
  }
}

async function findPlaces(kv: Client, index: string, filter: Sdk.QueryFilter) {
  const keys: string[] = []
  for await (const { key } of kv.queryAll('places', index, filter)) keys.push(key)
  return keys
}

export async function assertPlaces(kv: Client): Promise<void> {
  assert.deepEqual(await findPlaces(kv, 'byHeight', { equals: [-2] }), ['place:1048'])
  assert.deepEqual(await findPlaces(kv, 'byHeight', { lt: -100 }), placeKeys(0, 950))
  assert.equal(await kv.count('places', 'byHeight', { gte: -512, lt: 3 }), 515)
  assert.deepEqual(await findPlaces(kv, 'byVersion', { lt: [1, 12] }), placeKeys(0, 12))
  assert.deepEqual(await findPlaces(kv, 'byTag', { equals: ['single'] }), placeKeys(0, 10))
  assert.deepEqual(await findPlaces(kv, 'byTag', { equals: [null] }), [])
}

export async function assertTypedPlaces(kv: Client): Promise<void> {
  assert.deepEqual(await findPlaces(kv, 'bySeen', { lt: '1970-01-01T06:00Z' }), placeKeys(0, 6))
  assert.deepEqual(await findPlaces(kv, 'byName', { lt: `${'n'.repeat(2000)}4` }), placeKeys(0, 4))
}
