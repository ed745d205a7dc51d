/** Release 0.3 added no types. This program builds and reads the results of a client. */
import type * as sdk from 'ringkv-client'

declare const kv: sdk.RingKvClient
type Result<Name extends 'get' | 'put' | 'history' | 'transactOnce'> = Awaited<
  ReturnType<sdk.RingKvClient[Name]>
>

const written: Result<'put'> = { outcome: 'APPLIED', timestamp: 1, value: undefined }
const valueOf = (entry: Result<'get'>): sdk.Value | undefined => entry?.value
const versionsOf = (history: Result<'history'>): readonly sdk.KeyVersion[] => history.versions
const once = (then: sdk.Operation[]): Promise<Result<'transactOnce'>> => kv.transactOnce({ then })
const LEVELS: Record<sdk.Consistency, number> = { strict: 0, snapshot: 1, stale: 2 }
for (const result of await kv.batchPut([])) if (!(result instanceof Error)) result.timestamp
