/** Multi-key reads and writes. */
import assert from 'node:assert/strict'
import type { RingKvError } from '../../../../src/base/errors.ts'
import { isBatchFailed, type WriteResult } from '../../../../src/client/index.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { FakeCluster, outcomeOf } from '../../fake-cluster.ts'

const APPLIED = { written: { outcome: wire.WriteOutcome.WRITE_OUTCOME_APPLIED, timestamp: 1 } }
const { CONSISTENCY_SNAPSHOT, CONSISTENCY_STALE } = wire.Consistency

const entries = ['a1', 'b1', 'a2', 'a3'].map((value) => ({ key: value[0]!, value }))

describe('client: a batch with several puts of one key', () => {
  it('sends each put after the previous one, even if that is rejected and retried', async () => {
    const cluster = new FakeCluster(['a:1', 'b:2'])
    const arrived: string[] = []
    cluster.behaviour = ({ request, reply, reject }) => {
      const value = request.put!.value!.string!
      arrived.push(value)
      if (value === 'a1' && arrived.filter((one) => one === 'a1').length < 3) reject('OVERLOADED')
      else reply(APPLIED)
    }
    const { result } = await outcomeOf(
      cluster.time,
      (await cluster.client()).batchPut(entries),
      5_000,
    )
    assert.equal(result!.length, 4)
    assert.deepEqual(
      arrived.filter((value) => value !== 'b1'),
      ['a1', 'a1', 'a1', 'a2', 'a3'],
    )
  })

  it('continues after a put that fails permanently', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ request, reply, reject }) => {
      if (request.put!.value!.string === 'a1') reject('QUOTA_EXCEEDED')
      else reply(APPLIED)
    }
    const { result } = await outcomeOf(
      cluster.time,
      (await cluster.client()).batchPut(entries, { settled: true }),
      1_000,
    )
    assert.equal((result![0] as RingKvError).code, 'QUOTA_EXCEEDED')
    assert.equal((result![3] as WriteResult).outcome, 'APPLIED')
  })

  it('sends no further put after one with an unknown outcome', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ request, reply }) => {
      if (request.put!.value!.string !== 'a1') reply(APPLIED)
    }
    const kv = await cluster.client()
    const { result } = await outcomeOf(
      cluster.time,
      kv.batchPut(entries, { timeoutMs: 1_000, settled: true }),
      10_000,
    )
    const codes = result!.map((one) => (one as RingKvError).code)
    assert.deepEqual(codes, ['OUTCOME_UNKNOWN', undefined, 'DEADLINE', 'DEADLINE'])
    assert.match((result![2] as RingKvError).message, /was not sent/)
  })
})

describe('client: a batch in which puts fail', () => {
  const rows = ['a', 'b', 'c'].map((key) => ({ key, value: key }))

  for (const code of ['QUOTA_EXCEEDED', 'CONFLICT', 'OUTCOME_UNKNOWN'] as const) {
    it(`throws with the outcome of each put (${code})`, async () => {
      for (const failing of ['a', 'c', 'bc', 'abc']) {
        const cluster = new FakeCluster(['a:1'])
        cluster.behaviour = ({ request, reply, reject }) => {
          if (!failing.includes(request.put!.value!.string!)) reply(APPLIED)
          else if (code !== 'OUTCOME_UNKNOWN') reject(code)
        }
        const batch = (await cluster.client()).batchPut(rows, { timeoutMs: 500 })
        const { error } = await outcomeOf(cluster.time, batch, 5_000)
        assert(isBatchFailed(error))
        const { results } = error.details
        assert.deepEqual(
          results.map((result) => ('code' in result ? result.code : result.outcome)),
          rows.map(({ key }) => (failing.includes(key) ? code : 'APPLIED')),
        )
        assert.match(
          error.message,
          new RegExp(`^${failing.length} of 3 .*"${failing[0]}" is ${code}`),
        )
        assert.equal(error.cause, results['abc'.indexOf(failing[0]!)])
      }
    })
  }

  it('names a malformed entry, and sends nothing', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    for (const bad of [{ key: '' }, { value: 1.5 }, { value: undefined }, { ttlMs: -1 }, { tl: 1 }])
      for (const settled of [true, false])
        await assert.rejects(kv.batchPut([...rows, { ...rows[0], ...bad } as never], { settled }), {
          code: 'key' in bad ? 'KEY_INVALID' : 'INVALID_ARGUMENT',
          message: /^entry 3 of batchPut/,
          details: { index: 3 },
        })
    assert.deepEqual(cluster.arrivals, [])
  })

  it('shows only the start of a long key', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ reject }) => reject('KEY_INVALID')
    const batch = (await cluster.client()).batchPut([{ key: 'k'.repeat(5_000), value: 1 }])
    const { error } = await outcomeOf(cluster.time, batch, 1_000)
    assert.match(error!.message, /entry 0 with the key "k{80}…" is KEY_INVALID/)
  })
})

describe('client: a non-strict getMany', () => {
  for (const consistency of ['snapshot', 'stale'] as const) {
    it(`reads one snapshot, at the timestamp of the first response (${consistency})`, async () => {
      const cluster = new FakeCluster(['a:1'])
      cluster.behaviour = ({ request, reply }) => {
        const { keys, at } = request.batchGet!
        const readAt = at === 0 ? 1000 + cluster.arrivals.length : at!
        reply({ batchGet: { rows: keys!.map((key) => ({ key })), readAt } })
      }
      const keys = Array.from({ length: 600 }, (_, i) => `key-${i}`)
      const kv = await cluster.client()
      await outcomeOf(cluster.time, kv.getMany(keys, { consistency }), 100)
      const asked = cluster.arrivals.map(({ request }) => request.batchGet!)
      assert.deepEqual(
        asked.map(({ at }) => at),
        [0, 1001, 1001],
      )
      assert.deepEqual(
        asked.map((one) => one.consistency),
        [
          consistency === 'stale' ? CONSISTENCY_STALE : CONSISTENCY_SNAPSHOT,
          CONSISTENCY_SNAPSHOT,
          CONSISTENCY_SNAPSHOT,
        ],
      )
    })
  }
})
