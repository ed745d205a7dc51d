/** Queries at a timestamp after which documents have expired, and a query has passed them. */
import assert from 'node:assert/strict'
import { ByteWriter } from '../../../../src/base/bytes.ts'
import { RELEASE } from '../../../../src/base/release.ts'
import { INDEX_EXPIRED_KEY } from '../../../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { FIELD_ROWS, IndexedData, type Issue } from '../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../cluster/rig/ordered-data.ts'

const EXPIRED_ROWS = { gte: Buffer.from([0x32]), lt: Buffer.from([0x33]) }
const DOCUMENTS = 600
const PAGE_ROWS = 20
const LONG = 'x'.repeat(3000)

/** The documents alternate in runs: permanent, expired before `at`, and expired after it. */
async function expiredSince(issueOf: (rank: number) => Issue, length = DOCUMENTS) {
  const rig = await IndexedData.started({ nodes: 1, settings: { initialShards: 2 } })
  const { cluster, data } = rig
  await rig.built('byState', 'byLabel')
  const ranks = Array.from({ length }, (_, rank) => rank)
  const keys = keysFrom('issue:', length)
  const kindOf = (rank: number): number => Math.floor(Math.sqrt(rank * 3)) % 3
  for (const [kind, ttlMs] of [undefined, 1000, 12_000].entries()) {
    const some = ranks.filter((rank) => kindOf(rank) === kind)
    await rig.put(
      some.map((rank) => keys[rank]!),
      (at) => issueOf(some[at]!),
      ttlMs,
    )
  }
  await cluster.time.pass(4000)
  const at = rig.now()
  await cluster.time.pass(15_000)
  const engine = () => cluster.node(1).directory.engine
  return {
    rig,
    at,
    keys,
    live: keys.filter((_, rank) => kindOf(rank) !== 1),
    rowsIn: (bounds: typeof FIELD_ROWS) => data.run(engine().iterate(bounds)),
    write: (batch: WriteBatch) => data.run(engine().write(batch)),
    pass: async (index: 'byState' | 'byLabel', value: string) => {
      await rig.find(index, value, { limit: 1000 })
      await rig.written()
    },
    restart: async () => {
      await data.run(engine().flush())
      await cluster.install(1, RELEASE)
      await cluster.ready()
    },
  }
}

const plain = (rank: number): Issue => ({ state: 'open', rank, labels: ['a'] })

describe('the index rows of expired documents', () => {
  it('serve all pages of an earlier timestamp at a linear cost, also after a restart', async () => {
    const { rig, at, live, pass, restart, rowsIn } = await expiredSince(plain)
    await pass('byState', 'open')
    assert((await rowsIn(EXPIRED_ROWS)).length > DOCUMENTS / 2)
    for (const _ of ['before', 'after']) {
      for (const reverse of [false, true]) {
        for (const [index, value] of [
          ['byState', 'open'],
          ['byLabel', 'a'],
        ] as const) {
          const options = { at, reverse, mayWalk: true, limit: PAGE_ROWS }
          const cost = await rig.data.rowsRead(async () =>
            assert.deepEqual(await rig.find(index, value, options), live),
          )
          // Reading every document for each page would take 20 times their number.
          assert(cost >= live.length && cost < 8 * DOCUMENTS, `${index} read ${cost} rows`)
        }
      }
      await restart()
    }
  })

  it('do not make another index refuse a timestamp', async () => {
    const { rig, at, live, pass } = await expiredSince(plain)
    await pass('byState', 'open')
    assert.deepEqual(await rig.find('byLabel', 'a', { at }), live)
  })

  for (const [kind, index, value, issueOf] of [
    ['truncated', 'byLabel', LONG, (rank: number) => ({ ...plain(rank), labels: [LONG] })],
    [
      'overflow',
      'byLabel',
      'a',
      (rank: number) => ({ ...plain(rank), labels: ['a', ...keysFrom('', 1001)] }),
    ],
  ] as const) {
    it(`are found at an earlier timestamp if they are ${kind} rows`, async () => {
      const { rig, at, live, pass, rowsIn } = await expiredSince(issueOf, 120)
      await pass(index, value)
      assert.notEqual((await rowsIn(EXPIRED_ROWS)).length, 0)
      for (const reverse of [false, true])
        assert.deepEqual(
          await rig.find(index, value, { at, reverse, mayWalk: true, limit: 30 }),
          live,
        )
    })
  }

  it('are found once after their keys were written again, or their index was rebuilt', async () => {
    const { rig, at, keys, live, pass } = await expiredSince(plain)
    await pass('byState', 'open')
    await rig.put(keys.slice(100, 200), (rank) => plain(-rank))
    await rig.written()
    const options = { at, mayWalk: true, limit: 50 }
    assert.deepEqual(await rig.find('byState', 'open', options), live)
    rig.indexOn(rig.cluster.node(1), 'byState')!.rebuild()
    await rig.built('byState', 'byLabel')
    assert.deepEqual(await rig.find('byState', 'open', options), live)
  })

  it('are replaced by a walk if an older release has deleted them', async () => {
    const { rig, at, live, pass, restart, write } = await expiredSince(plain)
    await pass('byState', 'open')
    const mark = new ByteWriter().varint(rig.now()).finish()
    await write(
      new WriteBatch().deleteRange(EXPIRED_ROWS.gte, EXPIRED_ROWS.lt).put(INDEX_EXPIRED_KEY, mark),
    )
    await restart()
    // This writes the mark again.
    await pass('byLabel', 'a')
    await restart()
    assert.deepEqual(await rig.find('byState', 'open', { at, mayWalk: true }), live)
  })

  for (const end of ['their heads', 'their index', 'a sweep, if no head needs them']) {
    it(`go with ${end}`, async () => {
      const { rig, keys, pass, restart, rowsIn, write } = await expiredSince(plain)
      await pass('byState', 'open')
      await restart()
      const moved = await rowsIn(EXPIRED_ROWS)
      assert.notEqual(moved.length, 0)
      if (end === 'their index') await rig.drop()
      else if (end === 'their heads') await rig.data.retain(5000)
      else {
        await rig.put(keys, plain)
        await rig.written()
        await write(new WriteBatch().put(moved[0]!.key, moved[0]!.value))
        rig.cluster
          .node(1)
          .node.maintenance.index.verifier(rig.indexOn(rig.cluster.node(1), 'byState')!.keyspace)
      }
      await rig.cluster.time.pass(120_000)
      assert.deepEqual(await rowsIn(EXPIRED_ROWS), [])
    })
  }
})
