/** Release 0.9: documents, pages, locks and work queues. */
import * as sdk from 'ringkv-client'

interface Issue {
  votes: number
}
declare const kv: sdk.RingKvClient
declare const untyped: any
interface StoreOptions extends sdk.ReadOptions, sdk.TransactOptions, sdk.UpdateOptions {}

async function edit<T extends object>(change: (old: T | undefined) => T, options: StoreOptions) {
  const { value, context } = await kv.read<T>('k', options)
  await kv.put('k', sdk.json(change(value)), { context, merge: { '/votes': 'counter' } })
  await kv.transact(async (tx) => (await tx.get<T>('k'))?.value, options)
  return kv.update<T>('k', change, options)
}
;(await kv.get<Issue>('k', untyped))?.value.votes
;(await kv.put('k', { votes: 1 }, untyped)).timestamp
;(await kv.mergePatch<Issue>('k', untyped, untyped)).value?.votes
;(await kv.scanPage<Issue>({ prefix: sdk.orderedKey('issue', 1) })).rows[0]?.value.votes
for await (const event of kv.watch<Issue>()) if (event.type === 'put') event.value?.votes

class Fake implements Pick<sdk.RingKvClient, 'get' | 'patch'> {
  get<V = sdk.Value>(
    key: sdk.KeyInput,
    options?: sdk.ReadOptions,
  ): Promise<sdk.Entry<V> | undefined> {
    return kv.get<V>(key, options)
  }
  patch<V>(
    key: sdk.KeyInput,
    operations: readonly sdk.PatchOperation[],
    options?: sdk.PatchOptions,
  ) {
    return kv.patch<V>(key, operations, options)
  }
}

async function work<Payload>(
  queue: sdk.WorkQueue<Payload>,
  payload: Payload,
  options: sdk.EnqueueOptions,
) {
  await queue.enqueue(payload, options)
  await queue.process((job) => kv.transact((tx) => job.ack(tx)))
}
const queueFake: Pick<sdk.WorkQueue<Issue>, 'enqueue'> = {
  enqueue: async ({ votes }) => `${votes}`,
}
await work(new sdk.WorkQueue<Issue>(kv, 'issues'), { votes: 1 }, {})
;(await new sdk.Lock(kv, 'lock').run(() => 1)) satisfies number
