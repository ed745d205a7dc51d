/** Exports in format 1, whose edits the SDK of an earlier release may have committed. */
import assert from 'node:assert/strict'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { typedValue } from '../../../src/client/wire/values.ts'
import { put as loggedPut } from '../../shard/replica.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { forward } from './older-gateway.ts'

describe('an export of a release before 0.16.0', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let office: Client
  let till: Client
  let key: string
  let read: { context: Uint8Array; timestamp: number }
  let serial = 0
  const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
  const stored = async () => (await run(office.getList(key)))?.toSorted().join('')
  const list = (letters: string) => ({ list: Array.from(letters, (string) => ({ string })) })
  /** The edit that adds the letter `b` is made 2 microseconds after the fetch. */
  const dateOf = (letter: string): number => read.timestamp + letter.charCodeAt(0) - 96
  const append = (letter: string) => ({
    op: 'append',
    elements: list(letter).list,
    date: dateOf(letter),
  })
  const put = (letters: string) => ({
    op: 'put',
    value: list(letters),
    expiry: 0,
    date: dateOf(letters.at(-1)!),
  })

  function imported(local: string, operations: object[], sent: number[] = [], options = {}) {
    const context = Buffer.from(read.context).toString('base64')
    const state = {
      keyspace: 'default',
      key: Buffer.from(key).toString('base64'),
      read: { timestamp: read.timestamp, value: list('_'), context, expiry: 0 },
      value: list(local),
      expiry: 0,
      edit: operations.length > 0 ? { operations, onConflict: null } : null,
      sent,
    }
    const clock = { reading: read.timestamp, wall: 0, last: dateOf('k') }
    const text = JSON.stringify({
      format: 1,
      actor: 'till',
      keyspace: 'default',
      clock,
      keys: [state],
    })
    return OfflineSession.import(text, { wallMicros: () => 0, ...options })
  }

  /** Commits as the older SDK did. */
  async function commitOlder(local: string): Promise<void> {
    const edit = { context: read.context, ownDots: [dateOf(local.at(-1)!)] }
    const write = loggedPut(key, typedValue(Array.from(local)), edit)
    assert.equal((await forward(cluster, 1, 'till', write)).kind, 'written')
  }

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 2 } })
    const { placement } = cluster.node(1).node.membership
    await run(placement.propose({ kind: 'set-settings', changes: { clockActors: 2 } }))
    sdk = new RigSdk(cluster)
    office = await sdk.connect('office')
    till = await sdk.connect('till')
  })
  beforeEach(async () => {
    key = `key-${++serial}`
    await run(office.put(key, ['_']))
    read = (await run(office.get(key)))!
    await cluster.time.pass(10)
  })
  afterEach(() => cluster.assertHealthy())

  /** Another device's edit, which prunes the till's counter from the clock. */
  async function prune(): Promise<void> {
    const session = office.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
    await run(session.fetch(office, [key]))
    session.listAppend(key, ['z'])
    await run(session.commit(office))
  }

  for (const committed of ['', 'a', 'ab']) {
    for (const isPruned of [false, true]) {
      it(`counts each edit once after a commit of [${committed}]${isPruned ? ', in a pruned clock' : ''}`, async () => {
        if (committed !== '') await run(commitOlder(`_${committed}`))
        if (isPruned) await prune().then(prune)
        await run(office.listAppend(key, ['o']))
        const session = imported('_ab', [append('a'), append('b')])
        session.listAppend(key, ['c'])
        const saved = session.export()
        for (const each of [session, OfflineSession.import(saved)]) await run(each.commit(till))
        if (committed !== 'a') await run(imported('_ab', [append('a'), append('b')]).commit(till))
        assert.equal(await stored(), isPruned ? '_abcozz' : '_abco')
      })
    }
  }

  it('agrees with a later export on its edits, also after a redo', async () => {
    const first = imported('_a', [append('a')])
    first.listAppend(key, ['c'])
    await run(first.commit(till))
    const redone = { ...append('a'), date: dateOf('d'), firstDate: dateOf('a') }
    await run(imported('_ae', [redone, append('e')]).commit(till))
    assert.equal(await stored(), '_ace')
  })

  for (const [name, committed, local, operation, result] of [
    ['a put has dropped an edit that is stored', '_a', '_ab', () => put('_ab'), '_aab'],
    ['the actor has stored a later edit', '_c', '_b', () => append('b'), '_bc'],
  ] as const) {
    it(`fails if ${name}, until a redo is forced`, async () => {
      await run(commitOlder(committed))
      const session = imported(local, [operation()])
      for (const call of [() => session.commit(till), () => session.redo(till, [key])])
        assert.equal((await sdk.errorOf(call())).code, 'RECEIPT_EXPIRED')
      await run(session.redo(till, [key], { force: true }).then(() => session.commit(till)))
      assert.equal(await stored(), result)
    })
  }

  it('keeps its local value and its edits if the read after its last commit had failed', async () => {
    await run(commitOlder('_a'))
    const removal = { op: 'remove', elements: list('a').list, date: dateOf('b') }
    const session = OfflineSession.import(
      imported('_c', [removal, append('c')], [dateOf('a')]).export(),
    )
    assert.deepEqual(session.get(key), ['_', 'c'])
    await run(session.redo(till, [key]).then(() => session.commit(till)))
    assert.equal(await stored(), '_c')
    assert.deepEqual(imported('_a', [], [dateOf('a')]).get(key), ['_', 'a'])
    assert.deepEqual(imported('_ab', [append('b')], [dateOf('a')]).get(key), ['_', 'a', 'b'])
  })

  it('moves to the keyspace that the import names, and is rejected if its edits do not fit', () => {
    assert.equal(
      imported('_a', [append('a')], [], { keyspace: 'shop' }).pending[0]!.keyspace,
      'shop',
    )
    assert.throws(() => imported('_b', [append('a')]), { code: 'INVALID_ARGUMENT' })
  })
})
