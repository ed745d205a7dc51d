/** Two offline sessions of one actor: the cases that the enumeration of one key does not reach. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { describeConflict } from '../../../src/client/wire/conflicts.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const HOUR_MICROS = 3.6e9

describe('two offline sessions of one actor', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client
  let key: string
  let serial = 0
  /** The reading of the device's clock, which stands still during a test. */
  let wall: number
  const wallMicros = (): number => wall
  const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
  const stored = async (name = key): Promise<unknown> => (await run(kv.get(name)))?.value
  const open = (): OfflineSession => kv.offlineSession({ wallMicros })
  const imported = (text: string): OfflineSession => OfflineSession.import(text, { wallMicros })

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 2 } })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('tablet')
  })
  beforeEach(() => {
    key = `key-${++serial}`
    wall = cluster.node(1).time.wallMicros()
  })
  afterEach(() => cluster.assertHealthy())

  /** Two sessions that have fetched the key, and date their next edits alike. */
  async function twins(initial: Parameters<Client['put']>[1]): Promise<OfflineSession[]> {
    await run(kv.put(key, initial))
    const first = open()
    await run(first.fetch(kv, [key]))
    return [first, imported(first.export())]
  }

  async function redoAfterConflict(session: OfflineSession): Promise<void> {
    await sdk.conflictsOf(session.commit(kv))
    await run(session.redo(kv, [key]))
    await run(session.commit(kv))
  }

  it('count equal edits with one timestamp twice', async () => {
    const [first, second] = await twins(0n)
    for (const session of [first!, second!]) session.increment(key)
    await run(first!.commit(kv))
    await redoAfterConflict(second!)
    assert.equal(await stored(), 2n)
  })

  for (const layout of ['one shard', 'two shards']) {
    const twoKeys = (): string[] =>
      layout === 'one shard' ? [`{${key}}a`, `{${key}}b`] : [...keysOfShards(cluster, key).values()]

    it(`write no key on ${layout} if one edit has the timestamp of the other session's`, async () => {
      const [tied, other] = twoKeys() as [string, string]
      const [first, second] = [open(), open()]
      first.put(tied, 'first')
      for (const name of [tied, other]) second.put(name, 'second')
      await run(first.commit(kv))
      const conflicts = await sdk.conflictsOf(second.commit(kv))
      assert.deepEqual(
        conflicts.map((it) => [it.key, it.theirs?.value, it.theirs?.author, it.mine.value]),
        [[tied, 'first', 'tablet', 'second']],
      )
      assert.equal(await stored(other), undefined)
      await run(second.redo(kv, [tied]))
      await run(second.commit(kv))
      assert.deepEqual([await stored(tied), await stored(other)], ['second', 'second'])
    })

    it(`keep such an edit pending if both commit on ${layout} at once`, async () => {
      const [tied, other] = twoKeys() as [string, string]
      const [first, second] = [open(), open()]
      first.put(tied, 'first')
      for (const name of [tied, other]) second.put(name, 'second')
      const invoke = async (...args: Parameters<Client['core']['invoke']>): Promise<unknown> => {
        if (args[0].kind === 'transaction') await first.commit(kv)
        return kv.core.invoke(...args)
      }
      const overtaken = { core: Object.create(kv.core, { invoke: { value: invoke } }) }
      await sdk.conflictsOf(second.commit(overtaken as never))
      assert.deepEqual(
        second.pending.map((it) => [it.key, it.inDoubt]),
        [[tied, false]],
      )
      await run(second.redo(kv, [tied]))
      await run(second.commit(kv))
      assert.deepEqual([await stored(tied), await stored(other)], ['second', 'second'])
    })
  }

  /** A client whose reads fail with the code. */
  function unableToRead(code: RingKvError['code']): Client {
    const invoke = (...args: Parameters<Client['core']['invoke']>): Promise<unknown> =>
      args[0].kind === 'read'
        ? Promise.reject(new RingKvError(code, code))
        : kv.core.invoke(...args)
    return { core: Object.create(kv.core, { invoke: { value: invoke } }) } as never
  }

  for (const code of ['NO_QUORUM', 'DEADLINE'] as const) {
    it(`are told to commit again if the search for a tie ends with ${code}`, async () => {
      const [several, one] = [open(), open()]
      for (const name of [`${key}a`, `${key}b`]) several.put(name, 'new')
      one.put(key, 'new')
      const repeated = imported(one.export())
      await run(one.commit(kv))
      for (const session of [several, repeated]) {
        assert.equal((await sdk.errorOf(session.commit(unableToRead(code)))).code, 'RETRY')
        assert.equal((await run(session.commit(kv)))[0]!.value, 'new')
      }
    })
  }

  it('commit several keys although a stored value is too large to read', async () => {
    const session = open()
    for (const name of [key, `${key}b`]) session.put(name, 'new')
    await run(session.commit(unableToRead('ANSWER_TOO_LARGE')))
    assert.equal(await stored(), 'new')
  })

  for (const count of [1, 2]) {
    it(`fail on an equal put that another writer has replaced, in a commit of size ${count}`, async () => {
      const start = (): OfflineSession => {
        const session = open()
        for (const name of [key, `${key}b`].slice(0, count)) session.put(name, 'running')
        session.export()
        return session
      }
      await run(start().commit(kv))
      await run(kv.put(key, 'stopped'))
      const restarted = start()
      await sdk.conflictsOf(restarted.commit(kv))
      // An import of its export may have made the first commit.
      assert.equal((await sdk.errorOf(restarted.redo(kv, [key]))).code, 'CONFLICT')
      assert.deepEqual([await stored(), restarted.pending.length], ['stopped', count])
    })
  }

  it('recognize a redone edit that is stored, although the next one was dated ahead', async () => {
    const [first] = await twins(0n)
    first!.increment(key, 1n)
    await cluster.time.pass(10)
    await run(first!.redo(kv, [key]))
    const restored = imported(first!.export())
    await run(first!.commit(kv))
    await run(kv.increment(key, 10n))
    wall += HOUR_MICROS
    restored.increment(key, 100n)
    const again = imported(restored.export())
    assert.equal((await sdk.errorOf(again.commit(kv))).code, 'CLOCK_AHEAD')
    await redoAfterConflict(again)
    assert.equal(await stored(), 111n)
  })

  it('tell two puts with one timestamp apart by their TTLs', async () => {
    const [first, second] = [open(), open()]
    first.put(key, 'on', { ttlMs: 60_000 })
    second.put(key, 'on')
    second.export()
    await run(first.commit(kv))
    await redoAfterConflict(second)
    assert.equal((await run(kv.get(key)))!.expiry, 0)
  })

  for (const [type, initial, change] of [
    ['an integer', 0n, (to, tag) => to.increment(key, 10 ** tag)],
    ['a list', ['a'], (to, tag) => to.listAppend(key, [tag])],
    ['a document', { a: {} }, (to, tag) => to.mergePatch(key, { a: { [tag]: 'é' } })],
  ] as const) {
    it(`tell a repeated merge of ${type} from another edit with its timestamp`, async () => {
      const [first, second] = await twins(initial)
      change(first, 1)
      change(second, 2)
      const [repeated, other] = [imported(first!.export()), imported(second!.export())]
      await run(change(kv, 3))
      assert.equal((await run(first!.commit(kv)))[0]!.outcome, 'MERGED')
      await run(change(kv, 4))
      const before = await run(kv.get(key))
      await run(repeated.commit(kv))
      await sdk.conflictsOf(other.commit(kv))
      assert.deepEqual(await run(kv.get(key)), before)
    })
  }

  it('do not count an edit twice that an import has committed with a later one', async () => {
    const [first] = await twins(0n)
    first!.increment(key, 1n)
    const copy = imported(first!.export())
    copy.increment(key, 10n)
    await run(copy.commit(kv))
    const error = await sdk.errorOf(first!.redo(kv, [key]))
    assert.deepEqual([error.code, isConflict(error), first!.pending.length], ['CONFLICT', false, 1])
    assert.match(error.message, /takeTheirs/)
  })

  it('do not count an edit twice that was committed after its date was moved back', async () => {
    const [first] = await twins(0n)
    wall += HOUR_MICROS
    first!.increment(key)
    const saved = first!.export()
    assert.equal((await sdk.errorOf(first!.commit(kv))).code, 'CLOCK_AHEAD')
    await run(first!.commit(kv))
    await cluster.time.pass(1_000)
    assert.equal((await sdk.errorOf(imported(saved).redo(kv, [key]))).code, 'CONFLICT')
    const again = imported(saved)
    assert.equal((await sdk.errorOf(again.commit(kv))).code, 'CLOCK_AHEAD')
    assert.equal((await sdk.errorOf(imported(again.export()).redo(kv, [key]))).code, 'CONFLICT')
  })

  it('replay an exported put behind a later edit', async () => {
    const [first, second] = [open(), open()]
    first.put(key, 'first')
    await run(first.commit(kv))
    wall -= HOUR_MICROS
    second.put(key, 'second')
    second.export()
    const [conflict] = await sdk.conflictsOf(second.commit(kv))
    assert.deepEqual(conflict!.detail, { kind: 'unknown', cause: 'OWN_DOT_OLD' })
    assert.match(describeConflict(conflict!), /call redo/)
    await redoAfterConflict(second)
    assert.equal(await stored(), 'second')
  })
})
