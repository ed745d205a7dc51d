/** Release 0.8: the types of values before documents, and expiries as dates. */
import type {
  BatchEntry,
  Compare,
  Entry,
  OfflineSession,
  OneShot,
  RingKvClient,
  Transaction,
  Value,
  ValueInput,
  ValueType,
  WatchEvent,
  WriteResult,
} from 'ringkv-client'

declare const kv: RingKvClient
declare const tx: Transaction
declare const session: OfflineSession
declare const batch: BatchEntry[]
declare const compare: Compare
declare const oneShot: OneShot
declare const input: ValueInput
declare function takesInput(value: ValueInput): void

/** Handles every type of value. */
function sizeOf(value: Value | undefined): number {
  return typeof value === 'bigint' ? 8 : (value?.length ?? 0)
}

sizeOf((await kv.get('k'))?.value)
sizeOf((await kv.getMany(['k']))[0]?.value)
sizeOf((await kv.put('k', input)).value)
sizeOf((await kv.put('k', ['a', 1])).value)
sizeOf((await kv.history('k')).versions[0]?.value)
sizeOf((await kv.conflicts('k')).conflicts[0]?.theirs?.value)
sizeOf(await kv.transact(async (tx) => (await tx.get('k'))?.value))
sizeOf(session.get('k'))
for await (const { value } of kv.scan()) sizeOf(value)
for await (const event of kv.watch()) if (event.type === 'put') sizeOf(event.value)

for (const { value } of batch) takesInput(value)
for (const operation of oneShot.then) if (operation.op === 'put') takesInput(operation.value)
if ('value' in compare) takesInput(compare.value)
await kv.batchPut(batch)
await kv.transactOnce(oneShot)

export const derived: Awaited<ReturnType<RingKvClient['get']>> = await kv.get('k')
sizeOf(derived?.value)
export const forward = (...args: Parameters<RingKvClient['put']>): void => takesInput(args[1])
export const NAMES: Record<ValueType, string> = { int: '', string: '', bytes: '', list: '' }

export const fake: Pick<RingKvClient, 'get' | 'put' | 'watch'> = {
  get: (): Promise<Entry | undefined> => Promise.resolve(undefined),
  put: (_key: unknown, value: ValueInput): Promise<WriteResult> => {
    takesInput(value)
    return Promise.resolve({ outcome: 'APPLIED', timestamp: 1, value: undefined })
  },
  watch: (): AsyncGenerator<WatchEvent, void, undefined> => kv.watch(),
}

export const wrapper: Pick<RingKvClient, 'get' | 'getMany' | 'put' | 'scan' | 'history' | 'watch'> =
  {
    get: (key, options) => kv.get(key, options),
    getMany: (keys, options) => kv.getMany(keys, options),
    put: (key, value, options) => kv.put(key, value, options),
    scan: (options) => kv.scan(options),
    history: (key, options) => kv.history(key, options),
    watch: (options) => kv.watch(options),
  }
export const stepWrapper: Pick<Transaction, 'get' | 'getMany' | 'scan' | 'put'> = {
  get: (key, options) => tx.get(key, options),
  getMany: (keys, options) => tx.getMany(keys, options),
  scan: (options) => tx.scan(options),
  put: (key, value, options) => tx.put(key, value, options),
}

await kv.put('k', input, { expiry: new Date() })
await kv.batchPut([{ key: 'k', value: input, expiry: new Date() }])
