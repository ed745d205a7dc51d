import assert from 'node:assert/strict'
import type { ErrorCode } from '../../../../src/base/errors.ts'
import { FakeCluster } from '../../fake-cluster.ts'

/**
 * Reads a key with versions at 50, 40 … 10, two per response. Reads below 30 fail with `rejection`.
 */
async function historyOf(limit: number, rejection?: ErrorCode): Promise<[number[], boolean]> {
  const fake = new FakeCluster(['a:1'])
  fake.behaviour = ({ request, reply, reject }) => {
    const { at, limit: most } = request.history!
    const left = [50, 40, 30, 20, 10].filter((timestamp) => at === 0 || timestamp <= at!)
    const rows = left.slice(0, Math.min(2, most!)).map((timestamp) => ({ timestamp }))
    if (rejection !== undefined && left[0]! < 30) reject(rejection)
    else reply({ history: { rows, complete: rows.length === left.length } })
  }
  const kv = await fake.client()
  const [history] = await Promise.all([kv.history('k', { limit }), fake.time.pass(1_000)])
  // Like a node of release 0.14, the fake reports no clocks.
  assert.ok(history.versions.every((version) => !('clock' in version)))
  return [history.versions.map(({ timestamp }) => timestamp), history.complete]
}

describe('client: a history that spans several responses', () => {
  it('reads up to the limit, or to the end', async () => {
    assert.deepEqual(await historyOf(3), [[50, 40, 30], false])
    assert.deepEqual(await historyOf(20), [[50, 40, 30, 20, 10], true])
  })

  it('ends where versions were garbage-collected', async () => {
    assert.deepEqual(await historyOf(20, 'SNAPSHOT_TOO_OLD'), [[50, 40, 30, 20], true])
  })

  it('throws any other error instead of truncating the history', async () => {
    await assert.rejects(historyOf(20, 'PERMISSION_DENIED'), { code: 'PERMISSION_DENIED' })
  })
})
