/**
 * The rules by which a shard evaluates an offline write. Every case runs twice: at once, and after
 * the retention has removed the history since the device's read. Both must give the same result.
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { DEFAULT_KEYSPACE } from '../../../src/base/ids.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { commit, type Write } from './offline-writes.ts'

const SHORT = { ttlMs: 2_000 }
const LONG = { ttlMs: 3_600_000 }
const PAST = 'the expiry of the write has passed'

type Step = (home: Client, key: string) => Promise<unknown>
const put =
  (value: unknown, options = {}): Step =>
  (home, key) =>
    home.put(key, value as never, options)
const remove: Step = (home, key) => home.delete(key)

/** Which expiry: that of the device's read, of the last other write, a new one, or none. */
type Expiry = 'read' | 'theirs' | 'own' | 'none'

interface Case {
  readonly read?: Step
  /** What other clients do. The device's edit is dated after it, unless `isEarlier`. */
  readonly then?: readonly Step[]
  readonly isEarlier?: true
  /** Without `base`, the base is what was read. */
  readonly write: Partial<Omit<Write, 'expiry'>> & { readonly expiry?: Expiry | typeof PAST }
  readonly gives: readonly [result: string, value: unknown, expiry?: Expiry]
  /** The result if it differs once a deletion has been collected. */
  readonly late?: Case['gives']
}

const add = (value: bigint) => ({ value, relative: true, expiry: 'read' }) as const
const anew = { start: 'expired', base: undefined } as const
const lww = { policy: 'lww' } as const
const large = (fill: number) => Buffer.alloc(5_000, fill)
const open = { tests: [{ op: 'test', path: '/open', value: true }], relative: true }

// prettier-ignore
const CASES: Record<string, Case> = {
  // ---- TTLs ----
  'an increment keeps the TTL': { read: put(1n, LONG), write: add(2n), gives: ['APPLIED', 2n, 'read'] },
  'an increment keeps a TTL that was added': { read: put(1n), then: [put(5n, LONG)], write: add(2n), gives: ['MERGED', 6n, 'theirs'] },
  'an increment leaves out a TTL that was removed': { read: put(1n, LONG), then: [put(5n)], write: add(2n), gives: ['MERGED', 6n] },
  'an increment merges with a value renewed in time': { read: put(1n, SHORT), then: [put(5n, LONG)], write: add(2n), gives: ['MERGED', 6n, 'theirs'] },
  'an increment of an expired value conflicts': { read: put(1n, SHORT), write: add(2n), gives: ['INCOMPATIBLE', undefined] },
  'an increment of an expired value conflicts under lww': { read: put(1n, SHORT), write: { ...add(2n), ...lww }, gives: ['INCOMPATIBLE', undefined] },
  'an increment conflicts with a TTL that was added and has passed': { read: put(1n), then: [put(1n, SHORT)], write: add(2n), gives: ['INCOMPATIBLE', undefined] },
  'an increment under lww keeps the stored TTL': { read: put(1n), then: [put(5n, LONG)], write: { ...add(2n), ...lww }, gives: ['WON', 2n, 'theirs'] },
  'a put under lww keeps a TTL that it has not read': { read: put('a'), then: [put('b', LONG)], write: { value: 'c', keepExpiry: true, ...lww }, gives: ['WON', 'c', 'theirs'] },
  'a put keeps a TTL that it has not seen': { read: put({ a: 1 }), then: [put({ a: 1, b: 1 }, LONG)], write: { value: { a: 2 }, keepExpiry: true }, gives: ['MERGED', { a: 2, b: 1 }, 'theirs'] },
  'a merged put sets its own TTL': { read: put({ a: 1 }), then: [put({ a: 1, b: 1 }, LONG)], write: { value: { a: 2 }, expiry: 'own' }, gives: ['MERGED', { a: 2, b: 1 }, 'own'] },
  'a merged put removes the TTL that it has seen': { read: put({ a: 1 }, LONG), then: [(home, key) => home.mergePatch(key, { b: 1 })], write: { value: { a: 2 } }, gives: ['MERGED', { a: 2, b: 1 }] },
  'a put does not bring back an expired value': { read: put('a', SHORT), write: { value: 'b' }, gives: ['INCOMPATIBLE', undefined] },
  'a put whose TTL has passed deletes what it has seen': { read: put('a'), write: { value: 'b', expiry: PAST }, gives: ['APPLIED', undefined] },
  'a put whose TTL has passed spares a change': { read: put('a'), then: [put('c')], write: { value: 'b', expiry: PAST }, gives: ['INCOMPATIBLE', 'c'] },
  'a put whose TTL has passed spares a renewal': { read: put('a', LONG), then: [put('a', LONG)], write: { value: 'b', expiry: PAST }, gives: ['INCOMPATIBLE', 'a', 'theirs'] },
  'a put whose TTL has passed spares a change under lww': { read: put('a'), then: [put('c')], write: { value: 'b', expiry: PAST, ...lww }, gives: ['INCOMPATIBLE', 'c'] },
  'a put whose TTL has passed agrees with a delete': { read: put('a'), then: [remove], write: { value: 'b', expiry: PAST }, gives: ['APPLIED', undefined] },
  'a creation whose TTL has passed stores nothing': { write: { value: 'b', expiry: PAST }, gives: ['APPLIED', undefined] },
  'a creation whose TTL has passed spares another': { then: [put('c')], write: { value: 'b', expiry: PAST }, gives: ['INCOMPATIBLE', 'c'] },
  'an edit after the expiry starts a new value': { read: put(7n, SHORT), write: { value: 1n, relative: true, ...anew }, gives: ['APPLIED', 1n] },
  'an edit after the expiry applies after a delete': { read: put(7n, SHORT), then: [remove], write: { value: 1n, relative: true, ...anew }, gives: ['APPLIED', 1n] },
  'an edit after an assumed expiry conflicts with a renewal': { read: put(7n, SHORT), then: [put(7n, LONG)], write: { value: 1n, relative: true, ...anew }, gives: ['INCOMPATIBLE', 7n, 'theirs'] },
  'an edit after an invented expiry conflicts': { read: put(['a'], LONG), write: { value: ['b'], relative: true, ...anew }, gives: ['INCOMPATIBLE', ['a'], 'read'] },
  'an increment after an assumed expiry conflicts under lww': { read: put(7n, SHORT), then: [put(7n, LONG)], write: { value: 1n, relative: true, ...anew, ...lww }, gives: ['INCOMPATIBLE', 7n, 'theirs'] },
  'a put after an assumed expiry wins under lww': { read: put('a', SHORT), then: [put('c', LONG)], write: { value: 'b', ...anew, ...lww }, gives: ['WON', 'b'] },
  'a value after a delete does not inherit the TTL': { read: put(7n, LONG), write: { value: 1n, relative: true, start: 'deleted' }, gives: ['APPLIED', 1n] },
  'a delete of an expired value applies': { read: put('a', SHORT), write: {}, gives: ['APPLIED', undefined] },
  // ---- deletions ----
  'an edit of a deleted value conflicts': { read: put(['a']), then: [remove], write: { value: ['a', 'b'], relative: true }, gives: ['INCOMPATIBLE', undefined] },
  'an edit of a value that was created again conflicts': { read: put(1n), then: [remove, put(1n), put(2n)], write: add(2n), gives: ['INCOMPATIBLE', 2n] },
  'an edit conflicts with a transaction that created the value again': { read: put(1n), then: [(home, key) => home.transactOnce({ then: [{ op: 'delete', key }, { op: 'put', key, value: 1n }] })], write: add(2n), gives: ['INCOMPATIBLE', 1n] },
  'a delete spares an equal value that was created again': { read: put('a'), then: [remove, put('a')], write: {}, gives: ['INCOMPATIBLE', 'a'] },
  'a delete spares a change': { read: put('a'), then: [put('b')], write: {}, gives: ['INCOMPATIBLE', 'b'] },
  'a delete merges with a put of the same value': { read: put(large(1)), then: [put(large(1))], write: {}, gives: ['MERGED', undefined] },
  'a delete spares a change of a large value': { read: put(large(1)), then: [put(large(2))], write: {}, gives: ['INCOMPATIBLE', large(2)] },
  'a delete spares a creation': { then: [put('b')], write: {}, gives: ['INCOMPATIBLE', 'b'] },
  'a value after a delete is never merged': { read: put({ a: 1 }), then: [put({ a: 1, b: 1 })], write: { value: { c: 1 }, start: 'deleted' }, gives: ['INCOMPATIBLE', { a: 1, b: 1 }] },
  'a value after a delete follows another delete': { read: put('a'), then: [remove], write: { value: 'b', start: 'deleted' }, gives: ['APPLIED', 'b'] },
  'a creation follows a value that came and went': { then: [put('a'), remove], write: { value: 'b' }, gives: ['APPLIED', 'b'] },
  // ---- merges ----
  'increments add up': { read: put(10n), then: [put(12n), put(15n)], write: add(9n), gives: ['MERGED', 14n] },
  'increments of a missing key add up': { then: [put(3n)], write: add(1n), gives: ['MERGED', 4n] },
  'equal puts of an integer conflict': { read: put(10n), then: [put(9n)], write: { value: 9n }, gives: ['INCOMPATIBLE', 9n] },
  'lists merge': { read: put(['a']), then: [put(['z', 'a'])], write: { value: ['a', 'b'] }, gives: ['MERGED', ['z', 'a', 'b']] },
  'a list that was put without a read does not merge': { then: [put(['a'])], write: { value: ['a', 'b'], context: undefined }, gives: ['INCOMPATIBLE', ['a']] },
  'equal puts of large bytes agree': { read: put(large(1)), then: [put(large(2))], write: { value: large(2) }, gives: ['MERGED', large(2)] },
  'different puts of large bytes conflict': { read: put(large(1)), then: [put(large(2))], write: { value: large(3) }, gives: ['INCOMPATIBLE', large(2)] },
  'the policy abort refuses a merge': { read: put(1n), then: [put(5n)], write: { ...add(2n), policy: 'abort' }, gives: ['POLICY_ABORT', 5n] },
  'the policy abort refuses a value that was changed back': { read: put(1n), then: [put(5n), put(1n)], write: { ...add(2n), policy: 'abort' }, gives: ['POLICY_ABORT', 1n] },
  'a test that holds allows a merge': { read: put({ open: true }), then: [put({ open: true, n: 1 })], write: { value: { open: true, bid: 5 }, ...open }, gives: ['MERGED', { open: true, n: 1, bid: 5 }] },
  'a test that fails is a conflict': { read: put({ open: true }), then: [put({ open: false })], write: { value: { open: true, bid: 5 }, ...open }, gives: ['TEST_FAILED', { open: false }] },
  'a test that fails is a conflict under lww': { read: put({ open: true }), then: [put({ open: false })], write: { value: { open: true, bid: 5 }, ...open, ...lww }, gives: ['TEST_FAILED', { open: false }] },
  'a base with the context of another key is refused': { read: put(1n), write: { ...add(2n), context: Buffer.alloc(20) }, gives: ['UNKNOWN_CONTEXT', 1n] },
  'a creation ignores the context of another key': { write: { value: 1n, context: Buffer.alloc(20) }, gives: ['APPLIED', 1n] },
  // ---- lww ----
  'an earlier edit loses': { read: put('a'), then: [put('c', LONG)], isEarlier: true, write: { value: 'b', ...lww }, gives: ['LOST', 'c', 'theirs'] },
  'an earlier edit loses to a delete, or cannot be ordered': { read: put('a'), then: [remove], isEarlier: true, write: { value: 'b', ...lww }, gives: ['LOST', undefined], late: ['UNKNOWN_CONTEXT', undefined] },
  'a later edit wins over a delete, or cannot be ordered': { read: put('a'), then: [remove], write: { value: 'b', ...lww }, gives: ['WON', 'b'], late: ['UNKNOWN_CONTEXT', undefined] },
}

for (const isLate of [false, true]) {
  describe(`an offline write ${isLate ? 'beyond' : 'within'} the retention`, () => {
    let cluster: RigCluster
    let home: Client
    const prepared = new Map<string, { write: Write; expiries: Record<Expiry, number> }>()
    const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
    const now = (): number => cluster.node(1).node.clock.now()

    async function prepare(key: string, { read, then = [], isEarlier, write }: Case) {
      await run(read?.(home, key) ?? Promise.resolve())
      const get = { key: Buffer.from(key), contextIfMissing: true }
      const { context } = (await run(cluster.client(1).ask({ get }))).get!.row!
      const seen = await run(home.get(key))
      const readAt = now()
      for (const step of then) await run(step(home, key))
      const theirs = (await run(home.get(key)))?.expiry ?? 0
      const expiries = { read: seen?.expiry ?? 0, theirs, own: now() + 7_200_000_000, none: 0 }
      const expiry = write.expiry === PAST ? now() + 1_000_000 : expiries[write.expiry ?? 'none']
      const date = isEarlier ? readAt : now()
      const base = seen?.value
      prepared.set(key, {
        write: { key, context: context!, base, date, ...write, expiry },
        expiries,
      })
    }

    before(async () => {
      cluster = await RigCluster.started({ nodes: 1, seed: 5, settings: { initialShards: 1 } })
      home = await new RigSdk(cluster).connect('home')
      if (isLate) {
        const admin = new RigAdmin(cluster)
        const changes = { transactionLifetimeMs: 1_000 }
        await run(
          cluster.node(1).node.membership.placement.propose({ kind: 'set-settings', changes }),
        )
        await run(admin.call('AlterKeyspace', { name: 'default', retentionMs: 1_000 }))
      }
      for (const [title, each] of Object.entries(CASES)) await prepare(title, each)
      await cluster.time.pass(SHORT.ttlMs + 100)
      if (!isLate) return
      const expired = now()
      const { machine } = cluster.leader(cluster.shards[0]!).replica
      await run(home.put('garbage', 1n, { ttlMs: 1 }))
      await cluster.time.until(() => machine.gcPoint(DEFAULT_KEYSPACE) > expired, 'collection')
    })
    afterEach(() => cluster.assertHealthy())

    for (const [title, { gives, late = gives }] of Object.entries(CASES)) {
      it(title, async () => {
        const { write, expiries } = prepared.get(title)!
        const { result } = await run(commit(cluster.client(1), write))
        const stored = await run(home.get(title))
        const value =
          stored?.value instanceof Uint8Array ? Buffer.from(stored.value) : stored?.value
        const [outcome, expected, expiry = 'none'] = isLate ? late : gives
        assert.deepEqual(
          [result, value, stored?.expiry ?? 0],
          [outcome, expected, expiries[expiry]],
        )
      })
    }
  })
}
