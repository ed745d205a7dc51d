/** Reading the version history of a key through a gateway. */
import assert from 'node:assert/strict'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import type { RigClient } from '../../../cluster/rig/rig-client.ts'

interface Found {
  readonly values: (string | undefined)[]
  readonly times: number[]
  readonly complete: boolean
}

async function historyOf(client: RigClient, key: string, limit = 0, at = 0): Promise<Found> {
  const { history } = await client.ask({ history: { key: Buffer.from(key), limit, at } })
  const rows = history!.rows ?? []
  return {
    values: rows.map(({ value }) => value?.string ?? undefined),
    times: rows.map(({ timestamp }) => timestamp ?? 0),
    complete: history!.complete ?? false,
  }
}

describe('the history of a key', () => {
  it('has every version, newest first, from any node', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 1 })
    const client = cluster.client(1)
    const put = (value: string) => cluster.waitFor(client.put('key', value))
    const times = [await put('1'), await put('2')]
    const header = client.header()
    await cluster.waitFor(client.ask({ delete: { header, key: Buffer.from('key') } }))
    times.push(await put('3'))
    for (const { id } of cluster.running) {
      const found = await cluster.waitFor(historyOf(cluster.client(id), 'key'))
      assert.deepEqual(found.values, ['3', undefined, '2', '1'])
      assert.equal(found.complete, true)
      assert.deepEqual([found.times[3], found.times[2], found.times[0]], times)
    }
    const firstTwo = await cluster.waitFor(historyOf(client, 'key', 2))
    assert.deepEqual([firstTwo.values, firstTwo.complete], [['3', undefined], false])
    const early = await cluster.waitFor(historyOf(client, 'key', 0, times[1]))
    assert.deepEqual(early.values, ['2', '1'])
    const none = await cluster.waitFor(historyOf(client, 'nothing'))
    assert.deepEqual([none.values, none.complete], [[], true])
  })

  it('is limited in its number of versions', async () => {
    const cluster = await RigCluster.started({ nodes: 1, seed: 2 })
    const client = cluster.client(1)
    for (let i = 0; i < 130; i++) await cluster.waitFor(client.put('key', `${i}`))
    const most = await cluster.waitFor(historyOf(client, 'key', 1000))
    assert.equal(most.values.length, 100)
    assert.equal(most.complete, false)
    const next = await cluster.waitFor(historyOf(client, 'key', 100, most.times[99]! - 1))
    assert.deepEqual([next.values[0], next.values.length, next.complete], ['29', 30, true])
  })

  it('rejects future timestamps', async () => {
    const cluster = await RigCluster.started({ nodes: 1, seed: 3 })
    const client = cluster.client(1)
    const at = cluster.node(1).time.wallMicros() + 60_000_000
    const asked = cluster.waitFor(historyOf(client, 'key', 0, at))
    await assert.rejects(asked, { code: 'CLOCK_AHEAD' })
  })
})
