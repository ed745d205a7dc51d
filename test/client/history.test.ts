import assert from 'node:assert/strict'
import type { ErrorCode } from '../../src/base/errors.ts'
import { FakeCluster } from './fake-cluster.ts'

/** Of a key with versions at 50, 40 … 10, two in an answer. Reads below 30 get `refusal`. */
async function historyOf(limit: number, refusal?: ErrorCode): Promise<[number[], boolean]> {
  const fake = new FakeCluster(['a:1'])
  fake.behaviour = ({ request, reply, refuse }) => {
    const { at, limit: most } = request.history!
    const left = [50, 40, 30, 20, 10].filter((timestamp) => at === 0 || timestamp <= at!)
    const rows = left.slice(0, Math.min(2, most!)).map((timestamp) => ({ timestamp }))
    if (refusal !== undefined && left[0]! < 30) refuse(refusal)
    else reply({ history: { rows, complete: rows.length === left.length } })
  }
  const kv = await fake.client()
  const [history] = await Promise.all([kv.history('k', { limit }), fake.time.pass(1_000)])
  return [history.versions.map(({ timestamp }) => timestamp), history.complete]
}

describe('client: a history that takes several answers', () => {
  it('goes up to its limit, or to its end', async () => {
    assert.deepEqual(await historyOf(3), [[50, 40, 30], false])
    assert.deepEqual(await historyOf(20), [[50, 40, 30, 20, 10], true])
  })

  it('ends where versions were collected', async () => {
    assert.deepEqual(await historyOf(20, 'SNAPSHOT_TOO_OLD'), [[50, 40, 30, 20], true])
  })

  it('is not cut short by another error', async () => {
    await assert.rejects(historyOf(20, 'PERMISSION_DENIED'), { code: 'PERMISSION_DENIED' })
  })
})
