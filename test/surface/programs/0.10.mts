/** Release 0.10: collections, queries and counts. */
import type * as sdk from 'ringkv-client'

interface Issue {
  state: 'open' | 'closed'
  votes: number
  labels: string[]
}
interface User {
  name: string
  votes: number
}
const indexes = { mine: ['/state', '/votes'], byLabel: ['/labels/*'] } as const
type Indexes = typeof indexes
type Issues = sdk.Collection<Issue, Indexes>
type Written = Promise<sdk.WriteResult<Issue>>
type Calls = Pick<Issues, 'get' | 'read' | 'put' | 'patch' | 'update' | 'delete'>

declare const kv: sdk.RingKvClient
declare const issue: Issue
declare const users: sdk.Collection<User>
declare const untyped: any
declare function unused(): never
const prefix = 'issue:'
const issues = await kv.defineCollection<Issue, Indexes>('issues', { prefix, indexes })

// Shared options.
interface StoreOptions extends sdk.ReadOptions, sdk.TransactOptions, sdk.PutOptions {}
async function share(read: sdk.ReadOptions, all: StoreOptions, query: sdk.QueryOptions) {
  await kv.transact((tx) => tx.getMany(['a']), read)
  await kv.transactWithTimestamp((tx) => tx.get('a'), { ...read, lock: ['a'] })
  await kv.transact((tx) => tx.get('a'), { consistency: read.consistency ?? 'stale', ...all })
  await kv.transactOnce({ then: [] }, read)
  await issues.get('1', all)
  ;(await issues.put('1', issue, all)).context
  ;(await issues.patch('1', { votes: 1 }, all)).timestamp
  ;(await issues.delete('1', all)).outcome
  await users.query('any', query)
  await users.count('any', query)
}
const shareGeneric = <Options extends sdk.PutOptions>(options: Options): Written[] => [
  issues.put('1', issue, options),
  issues.delete('1', options),
]

// Arguments of the type `any`.
;(await issues.put('1', issue, untyped)).context
;(await issues.put(untyped, untyped, { ...untyped, ttlMs: 1 })).context
;(await issues.put('1', issue, { context: untyped })).context
;(await issues.put('1', issue, untyped as Record<string, any>)).context
;(await issues.patch('1', untyped, untyped)).timestamp
;(await issues.delete('1', untyped)).outcome
;(await issues.get('1', untyped))?.value.votes
;(await issues.update('1', untyped, untyped)).votes
;(await issues.query(untyped, untyped)).rows
;(await issues.query(untyped, { equals: ['open'], limit: 1 })).rows
;(await (untyped as sdk.Collection<any, any>).query('a', { equals: [1], gt: 1 })).rows
;(await (untyped as sdk.Collection<any>).put('1', 1, { ttlMs: 1 })).context

// Fakes.
class Fake implements Calls {
  get = (id: string, options?: sdk.ReadOptions): Promise<sdk.Entry<Issue> | undefined> => unused()
  read = (id: string, options?: sdk.ReadOptions): Promise<sdk.Reading<Issue>> => unused()
  put = (id: string, document: Issue, options?: sdk.PutOptions): Written => unused()
  patch = (id: string, patch: object, options?: sdk.PatchOptions): Written => unused()
  update = (id: string, change: unknown, options?: sdk.UpdateOptions): Promise<Issue> => unused()
  delete = (id: string, options?: sdk.OverwriteOptions): Written => unused()
}
class GenericFake<T extends object> implements Pick<sdk.Collection<T>, 'put' | 'query'> {
  put(id: string, document: T, options?: Parameters<sdk.Collection<T>['put']>[2]) {
    return unused() as Promise<sdk.WriteResult<T>>
  }
  query(index: string, options?: sdk.QueryOptions): Promise<sdk.CollectionPage<T>> {
    return unused()
  }
}
const narrowFake: Partial<Calls> = {
  get: (id: string, options: { at: number }) => issues.get(id, options),
  put: (id: string, document: Issue, options: { ttlMs: number }): Written => unused(),
  update: (id: string, change: unknown, options: { ttlMs: number }): Promise<Issue> => unused(),
}
const queryFake: Pick<Issues, 'query'> = {
  query: (index: string, options?: sdk.QueryOptions) => users.query(index, options) as never,
}
const clientFake: Pick<sdk.RingKvClient, 'transact' | 'collection' | 'defineCollection'> = {
  transact: <R,>(body: (tx: sdk.Transaction) => R | Promise<R>, options?: sdk.CallOptions) =>
    kv.transact(body, options),
  collection: (name, options) => kv.collection(name, options),
  defineCollection: (name, definition) => kv.defineCollection(name, definition),
}
class OpeningFake implements Pick<sdk.RingKvClient, 'collection'> {
  collection<T extends object, I extends sdk.IndexesOf<T>>(
    name: string,
  ): Promise<sdk.Collection<T, I>> {
    return kv.collection<T, I>(name)
  }
}
interface Store {
  put(id: string, document: Issue, options?: sdk.PutOptions): Written
  delete: (id: string) => Written
  query(index: 'mine', options?: { limit?: number }): Promise<sdk.CollectionPage<Issue>>
}
issues satisfies Store

// Wrappers whose parameters have no annotations.
const wrapped: Calls & Pick<Issues, 'query'> = {
  get: (id, options) => issues.get(id, options),
  read: (id, options) => issues.read(id, { ...options, consistency: 'stale' }),
  put: (id, document, options) => issues.put(id, document, options),
  patch: (id, patch, options) => issues.patch(id, patch, options),
  update: (id, change, options) => issues.update(id, change, options),
  delete: (id, options) => issues.delete(id, { ...options, timeoutMs: options?.timeoutMs ?? 1 }),
  query: (index, options) => issues.query(index, { ...options, limit: options?.limit ?? 1 }),
}
const puts: Issues['put'][] = [
  (id, document, options) => issues.put(id, document, { ...options }),
  (id, document, options) => issues.put(id, document, { ttlMs: options?.ttlMs ?? 1, ...options }),
  (id, document, options = {}) => issues.put(id, document, { ...options, timeoutMs: 1 }),
  (id, document, { ttlMs, ...rest } = {}) => issues.put(id, document, rest),
  (...args) => issues.put(...args),
  issues.put.bind(issues),
]

// Derived types.
declare function traced<Args extends unknown[], R>(call: (...args: Args) => R): (...args: Args) => R
;(await traced(issues.put)('1', issue)).context
;(await traced(issues.delete)('1', { timeoutMs: 1 })).outcome
const forward = (...args: Parameters<Issues['put']>): ReturnType<Issues['put']> =>
  issues.put(...args)
;(await forward('1', issue, { ttlMs: 1 })).context
;(await traced(kv.collection.bind(kv))<Issue>('issues')) satisfies sdk.Collection<Issue>
type QueryOptions = NonNullable<Parameters<Issues['query']>[1]>
interface PagedOptions extends QueryOptions {
  page: number
}
const paged = (options: QueryOptions) => issues.query('mine', { limit: options.limit ?? 1 })

// Functions that are generic in the name of the index, the indexes or the documents.
async function byName<Name extends keyof Indexes>(
  name: Name,
  options: Parameters<typeof issues.query<Name>>[1],
  page: Pick<sdk.QueryOptions, 'limit' | 'cursor'>,
) {
  await issues.query(name)
  await issues.query(name, {})
  await issues.query(name, { gte: 1, limit: 1, reverse: true })
  await issues.query(name, page)
  await issues.query(name, options)
  await issues.query(name, { ...options, cursor: options?.cursor })
  await issues.query(name, { equals: untyped })
  await issues.count(name, { limit: 1 })
}
const byUnion = (name: keyof Indexes) => issues.query(name, { equals: ['open'], limit: 1 })
const byAnyName = <Name extends string>(name: Name) => users.query(name, { equals: [1], limit: 1 })
async function byIndexes<T extends object, I extends sdk.IndexesOf<T>, N extends keyof I & string>(
  definition: sdk.CollectionDefinition<T, I>,
  name: N,
  document: T,
) {
  const handle: sdk.Collection<T, I> = await kv.defineCollection('any', definition)
  await handle.query(name, { gte: 1, limit: 1 })
  await handle.count(name, { limit: 1 })
  ;(await handle.put('1', document, { ttlMs: 1 })).context
}
const byShape = <I extends Indexes>(handle: sdk.Collection<Issue, I>) =>
  handle.query('mine', { limit: 1 })
const byDocument = <T extends Issue, N extends keyof Indexes>(
  handle: sdk.Collection<T, Indexes>,
  name: N,
) => handle.count(name, { limit: 1 })

// Handles as values.
type Names = Readonly<Record<string, readonly string[]>>
declare function anyIndexes<T extends object, I extends Names>(handle: sdk.Collection<T, I>): I
declare function ownIndexes<T extends object, I extends sdk.IndexesOf<T>>(
  handle: sdk.Collection<T, I>,
): T
const loose = await kv.defineCollection<Issue>('issues', { prefix, indexes })
anyIndexes(loose)
anyIndexes(users)
ownIndexes(loose).votes
const handles: sdk.Collection<Issue>[] = [issues, loose, await kv.collection<Issue>('issues')]
const named: sdk.Collection<Issue, Names>[] = [issues, loose, ...handles]
const exact: Issues = await kv.collection('issues')
for (const handle of [issues, users]) {
  ;(await handle.get('1'))?.value.votes
  ;(await handle.delete('1', { timeoutMs: 1 })).outcome
}
for (const handle of [issues, loose]) (await handle.put('1', issue, { ttlMs: 1 })).context
