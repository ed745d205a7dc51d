/** Release 0.15: vector clocks. */
import { clockOf, compareClocks } from 'ringkv-client'
import type * as sdk from 'ringkv-client'

declare const kv: sdk.RingKvClient
declare const conflict: sdk.LoggedConflict
declare const untyped: any

const read: sdk.VectorClock = clockOf((await kv.read('k')).context)
const order: sdk.ClockOrder = compareClocks(read, clockOf(conflict.mine))
read.counters['ada']?.toFixed()
read.dropped.toFixed()
compareClocks(untyped, clockOf(untyped))
compareClocks({ counters: { ada: 1 }, dropped: 0 }, read)
;[conflict.base, conflict.theirs].filter((side) => side !== undefined).map(clockOf)

export const words: Record<typeof order, string> = {
  before: '<',
  after: '>',
  equal: '=',
  concurrent: '||',
  unknown: '?',
}

// @ts-expect-error -- a context is not a clock
compareClocks(conflict.newestContext, read)
// @ts-expect-error -- an older node reports no clock
compareClocks((await kv.history('k')).versions[0]!.clock, read)

export function versionsSince<V>({ versions }: sdk.KeyHistory<V>, seen: sdk.VectorClock) {
  return versions.filter(({ clock }) => clock && compareClocks(seen, clock) === 'before')
}
versionsSince(await kv.history<string>('k'), read)[0]?.value?.toUpperCase()

export const logged = (...args: Parameters<typeof compareClocks>) => compareClocks(...args)
export const countersOf = (source: Parameters<typeof clockOf>[0]) => clockOf(source).counters

// Fakes, with and without a clock.
const version = { timestamp: 1, value: 'a', author: '', expiry: 0 }
export const fake: sdk.KeyHistory<string> = {
  versions: [version, { ...version, clock: read }],
  complete: true,
}
