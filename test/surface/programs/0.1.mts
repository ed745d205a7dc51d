/** Release 0.1: keys, transactions, watches, conflicts and offline sessions. */
import * as sdk from 'ringkv-client'

declare const untyped: any
declare function unused(): never
await using kv = await sdk.RingKv.connect(['127.0.0.1:7401'], { actor: 'ada', timeoutMs: 1 })

// Shared options.
interface StoreOptions extends sdk.ReadOptions, sdk.PutOptions {}
async function share<Options extends StoreOptions>(options: Options, read: sdk.ReadOptions) {
  await kv.get('k', options)
  await kv.history('k', options)
  await kv.put('k', 1, options)
  await kv.delete('k', options)
  await kv.increment('k', 1n, options)
  await kv.listAppend('k', ['a'], options)
  await kv.batchPut([{ key: 'k', value: 1 }], options)
  await kv.transact((tx) => tx.get('k', read), read)
  await kv.transact((tx) => tx.put('k', 1, options), options)
  await kv.transactOnce({ then: [{ op: 'put', key: 'k', value: 1 }] }, options)
  for await (const { key } of kv.scan({ ...read, prefix: 'k' })) key.length
}

// Arguments of the type `any`.
;(await kv.get(untyped, untyped))?.value satisfies sdk.Value | undefined
;(await kv.put('k', 'text', untyped)).value satisfies sdk.Value | undefined
;(await kv.put('k', untyped)).value satisfies sdk.Value | undefined
;(await kv.increment('k', untyped, untyped)).value satisfies bigint | undefined
for await (const event of kv.watch({ prefix: untyped })) if (event.type !== 'progress') event.key

// Fakes and wrappers.
class Fake implements Pick<sdk.RingKvClient, 'get' | 'put' | 'transact' | 'scan'> {
  get(key: sdk.KeyInput, options?: sdk.ReadOptions): Promise<sdk.Entry | undefined> {
    return unused()
  }
  put(
    key: sdk.KeyInput,
    value: sdk.ValueInput,
    options?: sdk.PutOptions,
  ): Promise<sdk.WriteResult> {
    return unused()
  }
  transact<R>(
    body: (tx: sdk.Transaction) => R | Promise<R>,
    options?: sdk.CallOptions,
  ): Promise<R> {
    return kv.transact(body, options)
  }
  async *scan(options?: sdk.ScanOptions): AsyncGenerator<sdk.KeyedEntry, void, undefined> {
    yield* kv.scan(options)
  }
}
const transact = <R,>(...args: Parameters<typeof kv.transact<R>>): Promise<R> =>
  kv.transact(...args)
const put = (...args: Parameters<sdk.RingKvClient['put']>): ReturnType<sdk.RingKvClient['put']> =>
  kv.put(...args)

async function commit(session: sdk.OfflineSession) {
  await session.fetch(kv, ['k'])
  session.put('k', 'text')
  try {
    return await sdk.OfflineSession.import(session.export()).commit(kv)
  } catch (error) {
    if (sdk.isConflict(error))
      return error.details!.conflicts.map((each) => sdk.describeConflict(each))
    if (sdk.isOutcomeUnknown(error)) return kv.resolve(error.details!)
    if (error instanceof sdk.RingKvError) error.code satisfies sdk.ErrorCode
    throw error
  }
}
