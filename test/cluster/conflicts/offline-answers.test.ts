/** Answers and redos after the TTL, the document or the process of an edit has ended. */
import assert from 'node:assert/strict'
import { OfflineSession } from '../../../src/client/api/client.ts'
import { cluster, fetched, key, office, run, stored, useCluster, van } from './office-and-van.ts'

describe('an offline conflict', () => {
  useCluster()
  const sleep = (ms) => new Promise((resolve) => cluster.time.after(ms, () => resolve(undefined)))

  async function codeAfter(answer) {
    const session = await fetched('base')
    session.put(key, 'code', { ttlMs: 10_000 })
    await run(office.put(key, 'theirs'))
    await run(session.commit(van, { resolve: () => sleep(15_000).then(() => answer) }))
    return (await run(office.get(key)))!
  }

  it('keeps their value if the TTL of a redone put passes during the question', async () => {
    const { value, expiry } = await codeAfter({ action: 'redo' })
    assert.deepEqual([value, expiry], ['theirs', 0])
  })

  it('starts a TTL that has passed again for the answer put', async () => {
    const { value, expiry, timestamp } = await codeAfter({ action: 'put', value: 'code' })
    assert.deepEqual([value, Math.round((expiry - timestamp) / 1e6)], ['code', 10])
  })

  it('is redone with the rules of the failed commit after an import', async () => {
    const options = { merge: { '/stock': 'counter' } } as const
    const before = await fetched({ stock: 10, note: 'a' })
    before.put(key, { stock: 8, note: 'b' })
    await run(office.put(key, { stock: 7, note: 'c' }))
    await assert.rejects(run(before.commit(van, options)), { code: 'CONFLICT' })
    const session = OfflineSession.import(before.export())
    assert.equal(session.export(), before.export())
    await run(session.redo(van, [key]))
    await run(session.commit(van, options))
    assert.deepEqual(await stored(), { stock: 5, note: 'b' })
  })

  it('is merged like an online put of a list under the rule position', async () => {
    const { context } = await run(office.put(key, [8, 4, 0, 6]))
    await run(office.put(key, [4, 0, 6, 5]))
    const put = (merge) => run(van.put(key, [8, 4, 3, 6], { context, merge }))
    await assert.rejects(put({ '': 'position' }), { code: 'CONFLICT' })
    await assert.rejects(put({ '': 'counter' }), { code: 'INVALID_ARGUMENT' })
  })

  for (const [theirs, mine, expected] of [
    [
      [8, 8, 0],
      [0, 8, 8],
      [0, 8, 0],
    ],
    [[8, 4, 8], [8, 4, 1], undefined],
    [[8, 4, 8], [8, 5, 8], undefined],
    [[8, 8], [0, 8, 8], undefined],
  ] as const) {
    it(`of a list follows the rule position: ${theirs.join()} and ${mine.join()}`, async () => {
      const session = await fetched([8, 8, 8])
      session.put(key, mine, { merge: { '': 'position' } })
      await run(office.put(key, theirs))
      const commit = run(session.commit(van))
      await (expected ? commit : assert.rejects(commit, { code: 'CONFLICT' }))
      assert.deepEqual(await stored(), (expected ?? theirs).map(BigInt))
    })
  }
})
