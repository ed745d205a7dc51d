/** The contexts that a write returns vouch only for a value that the writer has sent or read. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { OFFLINE_FIELDS } from '../../../src/client/api/options/document-options.ts'
import { describeConflict, type WriteResult } from '../../../src/client/index.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { operationOf } from './offline-writes.ts'

type Result = WriteResult<unknown>

describe('the contexts of a write', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  const run = <Value>(promise: Promise<Value>) => cluster.waitFor(promise)

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 53 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  })
  afterEach(() => cluster.assertHealthy())

  /** The first result of a transaction that has these operations, and writes on every shard. */
  async function acrossShards(...own: object[]): Promise<Result> {
    const others = [...keysOfShards(cluster, 'beside').values()]
    const then = [...own, ...others.map((key) => ({ op: 'put', key, value: 'a' }))]
    return (await kv.transactOnce({ then } as never, { contexts: true })).results![0] as Result
  }

  const DOCUMENT = [{ body: '' }, { body: '', title: 'Minutes' }] as const
  const LIST = [['a'], ['a', 'theirs']] as const
  const mine = { body: 'We' }
  /** The writer's base and a colleague's next value, the write, and whether it gets a pair. */
  const WRITES: Record<
    string,
    [readonly unknown[], (key: string, context: Uint8Array) => Promise<Result>, boolean]
  > = {
    'a merged put': [DOCUMENT, (key, context) => kv.put(key, mine, { context }), true],
    'a merged put in a batch': [
      DOCUMENT,
      async (key, context) => (await kv.batchPut([{ key, value: mine, context }]))[0] as Result,
      true,
    ],
    'a merged put in a transaction': [
      DOCUMENT,
      (key, context) => acrossShards({ op: 'put', key, value: mine, context }),
      true,
    ],
    'a put that its transaction patches': [
      DOCUMENT,
      (key) =>
        acrossShards({ op: 'put', key, value: mine }, { op: 'mergePatch', key, patch: { a: 1 } }),
      false,
    ],
    'a patch': [DOCUMENT, (key) => kv.mergePatch(key, mine), true],
    'a patch without its value': [
      DOCUMENT,
      (key) => kv.mergePatch(key, mine, { omitValue: true }),
      false,
    ],
    'an append': [LIST, (key) => kv.listAppend(key, ['b']), true],
    'an increment': [[1n, 5n], (key) => kv.increment(key), true],
    'a put that has lost': [
      ['a', 'theirs'],
      async (key, context) => {
        const date = (await kv.get(key))!.timestamp - 1
        const { offline } = operationOf({ key, base: 'a', value: 'mine', date }).put!
        const edit = { context, onConflict: 'lww', [OFFLINE_FIELDS]: { offline } } as const
        const lost = await kv.put(key, 'mine', edit)
        assert.equal(lost.outcome, 'LOST')
        return lost
      },
      false,
    ],
  }
  for (const [key, [[base, theirs], write, isPaired]] of Object.entries(WRITES)) {
    it(`do not let the writer's own copy replace the result of ${key}`, async () => {
      const opened = await run(kv.put(key, base as never))
      await cluster.time.pass(5)
      await run(kv.put(key, theirs as never))
      const { context, stored } = await run(write(key, opened.context!))
      const read = (await run(kv.get<unknown>(key)))!
      assert.deepEqual(stored, isPaired ? { value: read.value, context: read.context } : undefined)
      assert(context !== undefined, 'a write without a context would overwrite')
      for (const next of [
        () => kv.put(key, base as never, { context }),
        () => kv.put(key, base as never, { context, onConflict: 'lww' }),
        () => kv.delete(key, { context }),
        () => kv.transact((tx) => (tx.put(key, base as never, { context }), tx.get(key))),
      ]) {
        const [conflict] = await sdk.conflictsOf(next())
        assert.deepEqual(conflict!.detail, { kind: 'unknown', cause: 'UNSEEN_VALUE' })
        assert.deepEqual(conflict!.newestContext, read.context)
        assert.match(describeConflict(conflict!), /"stored"/)
      }
      assert.deepEqual(await run(kv.get(key)), read)
    })
  }

  it('vouch for a merged value that equals the one that was sent', async () => {
    const { context } = await run(kv.put('same', { a: 'old' }))
    await run(kv.put('same', { a: 'new' }))
    const merged = await run(kv.put('same', { a: 'new' }, { context: context! }))
    const next = await run(kv.put('same', { a: 'newer' }, { context: merged.context! }))
    assert.deepEqual([merged.outcome, next.outcome], ['MERGED', 'APPLIED'])
  })

  it('keep every field of a colleague while an editor continues from the stored pair', async () => {
    const first = await run(kv.put('note', { body: '' }))
    let open = { value: { body: '' }, context: first.context! }
    for (const body of ['a', 'b', 'c', 'd']) {
      if (body !== 'c') await run(kv.mergePatch('note', { [body]: 'theirs' }))
      const value = { ...open.value, body }
      const saved = await run(kv.put('note', value, { context: open.context }))
      open = saved.stored ?? { value, context: saved.context! }
    }
    const expected = { body: 'd', a: 'theirs', b: 'theirs', d: 'theirs' }
    assert.deepEqual(await run(kv.getJson('note')), expected)
  })
})
