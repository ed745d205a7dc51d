/** Release 0.13: unions of handles, which also compiled with 0.11. */
import type * as sdk from 'ringkv-client'

interface Issue {
  state: 'open' | 'closed'
  votes: number
}
type Closed = Issue & { closedAt?: string }
const indexes = { byState: ['/state', '/votes'] } as const

declare const issue: Issue
declare const context: Uint8Array
declare const tx: sdk.Transaction
declare const optional: sdk.Transaction | undefined
declare const shared: sdk.PutOptions
declare const untyped: any
declare const open: sdk.Collection<Issue, typeof indexes>
declare const closed: sdk.Collection<Closed>
declare const plain: sdk.Collection<Issue>
declare const sameIndexes: sdk.Collection<Closed, typeof indexes>

for (const either of [open, closed] as const) {
  ;(await either.put('1', issue)).timestamp
  ;(await either.put('1', issue, { context, ttlMs: 1 })).context
  ;(await either.put('1', issue, { merge: { '/votes': 'counter' } })).outcome
  ;(await either.put('1', issue, shared)).timestamp
  await either.put('1', issue, untyped)
  await either.put('1', issue, { tx })
  await either.put('1', issue, { tx: optional, context })
  // @ts-expect-error -- the document lacks its votes
  await either.put('1', { state: 'open' })
  ;(await either.get('1'))?.value.votes
  ;(await either.get('1', { tx, forUpdate: true }))?.value.votes
  ;(await either.read('1', { tx })).context
  ;(await either.delete('1', { context })).timestamp
  await either.delete('1', { tx })
  ;(await either.list({ limit: 1 })).rows[0]?.value.votes
  ;(await either.count()).toFixed()
  either.watch({ initial: true })
  either.key('1')
}

export const save = (target: typeof plain | typeof open) => target.put('1', issue, { tx })
export const saveIfAny = (target?: typeof open | typeof sameIndexes) => target?.put('1', issue)
export function saveGeneric<T extends Issue>(
  target: sdk.Collection<T> | sdk.Collection<T, {}>,
  document: T,
) {
  return target.put('1', document, { context })
}
export const find = (target: typeof open | typeof sameIndexes) =>
  target.query('byState', { equals: ['open'] })
export const follow = (target: typeof plain | typeof closed) => target.watchQuery('byState')

// Options that may have a transaction.
declare const perhaps: { tx?: sdk.Transaction; ttlMs?: number }
declare const perhapsUndefined: { tx?: sdk.Transaction | undefined; ttlMs?: number }
declare const mixed: { tx: sdk.Transaction; ttlMs: number } | { ttlMs: number }
;(await open.put('1', issue, perhaps)).context
;(await open.put('1', issue, perhapsUndefined)).context
;(await open.put('1', issue, mixed)).context
// @ts-expect-error -- a put in a transaction has no result
;(await open.put('1', issue, { ...perhaps, tx })).context
