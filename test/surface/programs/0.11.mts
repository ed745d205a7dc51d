/** Release 0.11: handles in transactions, fields with types, live queries and snapshots. */
import type * as sdk from 'ringkv-client'

interface Offer {
  state: 'open' | 'closed'
  price: number
  tags: string[]
  endsAt?: string
}
const indexes = {
  byEnd: ['/state', { path: '/endsAt', type: 'time' }],
  byPrice: ['/price'],
} as const satisfies sdk.TypedIndexesOf<Offer>
type Offers = sdk.Collection<Offer, typeof indexes>
type Written = Promise<sdk.WriteResult<Offer>>

declare const kv: sdk.RingKvClient
declare const offer: Offer
declare const merge: sdk.MergeRulesOf<Offer>
declare const untyped: any
declare function unused(): never
const prefix = 'offer:'
const offers = await kv.defineCollection<Offer, typeof indexes>('offers', { prefix, indexes })

await kv.transact(async (tx) => {
  ;(await offers.get('1', { tx, forUpdate: true }))?.value.price
  const { context } = await offers.read('1', { tx })
  await offers.put('1', offer, { tx, context, merge, onConflict: 'abort' })
  await offers.put('1', offer, { tx: untyped, merge: { '/price': 'max' } })
  await offers.patch('1', { price: 1 }, { tx, ifExists: false })
  ;(await offers.update('1', (old) => old ?? offer, { tx, ttlMs: 1 })).price
  await offers.delete('1', { tx })
  // @ts-expect-error A write in a transaction has no result.
  ;(await offers.put('1', offer, { tx })).context
  // @ts-expect-error
  ;(await offers.patch('1', {}, { tx })).context
  // @ts-expect-error
  ;(await offers.delete('1', { tx })).outcome
  // @ts-expect-error The transaction has the timeout.
  await offers.put('1', offer, { tx, timeoutMs: 1 })
  // @ts-expect-error
  await offers.get('1', { tx, consistency: 'stale' })
  // @ts-expect-error
  await offers.put('1', offer, { tx, ttl: 1 })
})

// Shared options.
async function save(tx: sdk.Transaction | undefined, all: sdk.PutOptions & { tx?: typeof tx }) {
  await offers.get('1', { tx })
  await offers.put('1', offer, { tx })
  ;(await offers.put('1', offer, all)).context
  ;(await offers.delete('1', all)).outcome
  await offers.get('1', all)
}
interface ReportOptions extends sdk.TransactOptions {
  readonly consistency: 'snapshot'
}
const report = (options: ReportOptions) => kv.transact((tx) => tx.get('a'), options)
const level = (options: sdk.TransactOptions) => kv.get('a', options)

// Fakes.
class Fake implements Pick<Offers, 'get' | 'put' | 'delete'> {
  get(id: string, options?: { tx?: sdk.Transaction | undefined; timeoutMs?: number }) {
    return offers.get(id)
  }
  put(id: string, document: Offer, options: { tx: sdk.Transaction | undefined }): Promise<unknown>
  put(id: string, document: Offer, options?: sdk.PutOptions): Written
  put(): Promise<unknown> {
    return unused()
  }
  delete(id: string, options?: sdk.OverwriteOptions & { tx?: sdk.Transaction | undefined }) {
    return offers.delete(id)
  }
}

// Fields with types.
await offers.query('byEnd', { equals: ['open'], lt: new Date() })
await offers.count(untyped, untyped)
const either = (name: keyof typeof indexes) => offers.query(name, { limit: 1 })
const generic = <Name extends keyof typeof indexes>(name: Name) => offers.query(name)
const forward = <Name extends keyof typeof indexes>(
  name: Name,
  options: Parameters<typeof offers.query<Name>>[1],
) => offers.query(name, options)
async function define<T extends object, I extends sdk.TypedIndexesOf<T>>(
  indexes: I,
  name: keyof I & string,
) {
  const handle = await kv.defineCollection<T, I>('any', { prefix, indexes, replaceMerge: true })
  return handle.query(name, { limit: 1 })
}
const loose: sdk.Collection<Offer>[] = [
  offers,
  await kv.defineCollection<Offer>('offers', { prefix, indexes }),
]

for await (const { added } of offers.watchQuery('byPrice', { gte: 1 })) added[0]?.value.price
;(await offers.list({ limit: 1, after: '1' })).rows[0]?.id

// Wrappers and fakes of the calls for many documents.
declare const countOptions: Parameters<Offers['count']>[0]
declare const queryOptions: Parameters<sdk.Collection['query']>[1]
await kv.count({ ...countOptions, prefix })
await kv.query('offers', 'byPrice', queryOptions)
export const selections: Pick<sdk.Collection, 'query' | 'count'> = {
  query: (_index: string, _options?: Omit<sdk.QueryOptions, 'keyspace'>) => unused(),
  count: (_of?: string | sdk.CallOptions, _options?: sdk.CountOptions) => unused(),
}
