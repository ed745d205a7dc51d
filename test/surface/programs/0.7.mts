/** Release 0.7: lists as queues, reverse scans, and the locks of transactions. */
import type * as sdk from 'ringkv-client'

declare const kv: sdk.RingKvClient
declare const untyped: any
interface StoreOptions extends sdk.ReadOptions, sdk.TransactOptions {}

async function share(options: StoreOptions, lock: sdk.LockedKey[], pop: sdk.ListPopOptions) {
  await kv.transact((tx) => tx.get('k', { forUpdate: true }), { ...options, lock })
  await kv.transactOnce({ then: [] }, { lock: true })
  ;(await kv.listRange('k', options)) satisfies readonly sdk.Scalar[]
  ;(await kv.listPop('k', pop)) satisfies sdk.Scalar | undefined
}
;(await kv.listPopMany('k', 2, untyped)).length
;(await kv.listAppend('k', ['a'], { omitValue: true })).timestamp
kv.scan({ reverse: true })
const fake: Pick<sdk.RingKvClient, 'transact' | 'listWait'> = {
  transact: (body, options) => kv.transact(body, { ...options, lock: options?.lock ?? [] }),
  listWait: async (key: sdk.KeyInput, options?: sdk.ListWaitOptions) => true,
}
