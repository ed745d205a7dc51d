/** Offline edits that are committed after the key's clock was pruned, or its expiry changed. */
import assert from 'node:assert/strict'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { OFFLINE_FIELDS } from '../../../src/client/api/options/document-options.ts'
import type { Value } from '../../../src/client/wire/values.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import { int, put as loggedPut } from '../../shard/replica.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { operationOf } from './offline-writes.ts'
import { forward } from './older-gateway.ts'

type Edit = (session: OfflineSession) => void

let cluster: RigCluster
let sdk: RigSdk
let home: Client
let till: Client
let key: string
let serial = 0

const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
const wallMicros = (): number => cluster.time.nowMs * 1000
const restarted = (saved: string): OfflineSession => OfflineSession.import(saved, { wallMicros })
const stored = async (): Promise<Value | undefined> => (await run(home.get(key)))?.value
const expiryNow = async (): Promise<number> => (await run(home.get(key)))!.expiry
const add: Edit = (session) => session.increment(key, 100n)

const EDITS: [name: string, initial: Value, edit: Edit][] = [
  ['an increment', 0n, add],
  ['an append', ['a'], (session) => session.listAppend(key, ['b'])],
  ['a prepend', ['a'], (session) => session.listPrepend(key, ['b'])],
  ['a removal', ['a'], (session) => session.listRemove(key, ['a'])],
]
const OVERWRITES: typeof EDITS = [
  ['a put of a string', 'old', (session) => session.put(key, 'new')],
  ['a put of bytes', 'old', (session) => session.put(key, Uint8Array.of(1))],
  ['a delete', 'old', (session) => session.delete(key)],
]

async function start(): Promise<void> {
  cluster = await RigCluster.started({ nodes: 1, seed: 9 })
  sdk = new RigSdk(cluster)
  home = await sdk.connect('home')
  till = await sdk.connect('till')
}

async function place(command: PlacementCommand): Promise<void> {
  const reply = await run(cluster.node(1).node.membership.placement.propose(command))
  assert.notEqual(reply.kind, 'error')
  await cluster.time.pass(1_000)
}

/** Creates a new key, and returns the till's session with a pending edit of it. */
async function editing(initial: Value, edit: Edit, options = {}): Promise<OfflineSession> {
  key = `key-${++serial}`
  await run(home.put(key, initial, options))
  const session = new OfflineSession({ actor: 'till', wallMicros })
  await run(session.fetch(till, [key]))
  edit(session)
  await cluster.time.pass(50)
  return session
}

async function othersEdit(
  count: number,
  edit: Edit = (other) => other.increment(key),
): Promise<void> {
  for (let i = 0; i < count; i++) {
    const actor = `other-${++serial}`
    const kv = await sdk.connect(actor)
    const session = new OfflineSession({ actor, wallMicros })
    await run(session.fetch(kv, [key]))
    edit(session)
    await run(session.commit(kv))
    await run(kv.close())
  }
}

/** Commits, and returns the session as a restart finds it after a crash during the commit. */
async function commitAndCrash(session: OfflineSession): Promise<OfflineSession> {
  const saved = session.export()
  await run(session.commit(till))
  return restarted(saved)
}

async function redoAfterConflict(session: OfflineSession): Promise<void> {
  assert.equal((await sdk.errorOf(session.commit(till))).code, 'CONFLICT')
  await run(session.redo(till, [key]))
  await run(session.commit(till))
}

describe('an offline edit whose clock entry has been pruned, beyond the retention', () => {
  before(async () => {
    await start()
    await place({ kind: 'set-settings', changes: { clockActors: 3, transactionLifetimeMs: 1_000 } })
    const unchanged = { name: 'default', id: 0, policy: undefined, quotaBytes: undefined }
    await place({ kind: 'alter-keyspace', ...unchanged, retentionMs: 10_000 })
  })
  afterEach(() => cluster.assertHealthy())

  async function commitLate(session: OfflineSession): Promise<void> {
    await cluster.time.pass(30_000)
    await run(session.commit(till))
    assert.deepEqual(session.pending, [])
  }

  for (const [name, initial, edit] of [...EDITS, ...OVERWRITES]) {
    it(`does not repeat ${name} that was stored before a restart`, async () => {
      const session = await commitAndCrash(await editing(initial, edit))
      await othersEdit(3, (other) => other.put(key, initial))
      await commitLate(session)
      assert.deepEqual(await stored(), initial)
    })
  }

  it('merges only the operations after the stored one', async () => {
    const session = await commitAndCrash(await editing(0n, add))
    session.increment(key, 1000n)
    await othersEdit(3)
    await commitLate(session)
    assert.equal(await stored(), 1103n)
  })

  it('is merged if it was saved but never sent', async () => {
    const session = restarted((await editing(0n, add)).export())
    await othersEdit(4)
    await commitLate(session)
    assert.equal(await stored(), 104n)
  })

  it('is not repeated if its first commit arrived after a redo', async () => {
    const delayed = await editing(0n, add)
    const session = restarted(delayed.export())
    await othersEdit(1)
    await run(session.redo(till, [key]))
    await run(delayed.commit(till))
    await othersEdit(3)
    await commitLate(session)
    assert.equal(await stored(), 104n)
  })

  it('does not bring back a key that was deleted and collected after the commit', async () => {
    const session = await commitAndCrash(await editing(0n, add))
    const redone = restarted(session.export())
    await run(home.delete(key))
    await commitLate(session)
    await run(redone.redo(till, [key]))
    assert.deepEqual([(await run(home.read(key))).timestamp, redone.pending], [0, []])
  })

  it('deletes a key that was deleted and collected', async () => {
    const session = restarted((await editing(0n, (edits) => edits.delete(key))).export())
    await run(home.delete(key))
    await commitLate(session)
    assert.equal(await stored(), undefined)
  })

  it('does not merge into the next value of a key whose deletion was collected', async () => {
    const session = await editing(0n, add)
    await run(home.delete(key))
    await cluster.time.pass(30_000)
    await run(home.put(key, 0n))
    const [conflict] = await sdk.conflictsOf(session.commit(till))
    assert.ok(conflict!.recreatedAt)
  })

  it('is applied once with the least value of clockActors', async () => {
    await place({ kind: 'set-settings', changes: { clockActors: 1 } })
    const session = await commitAndCrash(await editing(0n, add))
    await othersEdit(1)
    await commitLate(session)
    assert.equal(await stored(), 101n)
  })
})

describe('the expiry after an offline edit', () => {
  const [never, soon, late] = [{}, { ttlMs: 60_000 }, { ttlMs: 600_000 }]
  before(() => start())

  for (const [name, initial, edit] of EDITS) {
    it(`is that of the stored value after ${name} that was merged or won`, async () => {
      for (const onConflict of ['auto', 'lww'] as const) {
        for (const [from, to] of [
          [soon, never],
          [soon, late],
          [never, soon],
        ]) {
          const session = await editing(initial, () => undefined, from)
          await run(home.put(key, initial, to))
          const expected = await expiryNow()
          await cluster.time.pass(50)
          edit(session)
          const [result] = await run(restarted(session.export()).commit(till, { onConflict }))
          assert.equal(result!.outcome, onConflict === 'auto' ? 'MERGED' : 'WON')
          assert.equal(await expiryNow(), expected)
        }
      }
    })
  }

  it('is that of the stored value after an increment with own dots that has won', async () => {
    key = `key-${++serial}`
    const { context } = await run(home.put(key, 0n))
    const { timestamp } = await run(home.put(key, 0n, late))
    const expected = await expiryNow()
    const edit = { context, ownDots: [timestamp + 1], keepExpiry: true, policy: 'lww' }
    const { result } = await run(forward(cluster, 1, 'till', loggedPut(key, int(1), edit)))
    assert.equal(result.outcome, 'WON')
    assert.equal(await expiryNow(), expected)
  })

  it('is that of another writer after a put without one', async () => {
    for (const fetched of [never, late]) {
      for (const redoes of [false, true]) {
        const session = await editing(['a'], (edits) => edits.put(key, ['a', 'b']), fetched)
        await run(home.put(key, ['c', 'a'], soon))
        const expected = await expiryNow()
        if (redoes) await run(session.redo(till, [key]))
        await run(session.commit(till))
        assert.deepEqual([await stored(), await expiryNow()], [['c', 'a', 'b'], expected])
      }
    }
  })

  it('causes a conflict if it has passed, and a redo starts from no value', async () => {
    const session = await editing(7n, add, { ttlMs: 500 })
    await cluster.time.pass(1_000)
    await redoAfterConflict(session)
    assert.deepEqual([await stored(), await expiryNow()], [100n, 0])
  })
})

describe('an offline edit that loses in a cross-shard transaction', () => {
  it('leaves the stored value and expiry for a later get', async () => {
    await start()
    const [lost, other] = [...keysOfShards(cluster).values()] as [string, string]
    await run(home.put(lost, 'base'))
    const { context, timestamp } = (await run(home.get(lost)))!
    await run(home.put(lost, 'theirs', { ttlMs: 60_000 }))
    const { offline } = operationOf({
      key: lost,
      base: 'base',
      value: 'mine',
      date: timestamp,
    }).put!
    const edit = { context, onConflict: 'lww', [OFFLINE_FIELDS]: { offline } } as const
    const then = [
      { op: 'put', key: lost, value: 'mine', ...edit },
      { op: 'put', key: other, value: 'v' },
      { op: 'get', key: lost },
    ] as const
    const [written, , read] = (await run(till.transactOnce({ then }))).results!
    assert(written?.kind === 'written' && read?.kind === 'read')
    assert.deepEqual(
      [written.outcome, read.entry?.value, read.entry?.expiry],
      ['LOST', 'theirs', (await run(home.get(lost)))!.expiry],
    )
  })
})
