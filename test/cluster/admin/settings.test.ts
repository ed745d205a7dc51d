/** Cluster settings, as administrators read and change them. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { changeSettings, listSettings } from '../../../src/server/services/admin/settings.ts'
import { createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

describe('the settings of a cluster', () => {
  const change = (values: Readonly<Record<string, number>>, plan = false) => {
    const settings = Object.entries(values).map(([name, value]) => ({ name, value }))
    return { settings, plan } as never
  }

  it('change atomically on every node, and not at all with a plan', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    await cluster.time.pass(2_000)
    const valueOn = (id: number, wanted: string) =>
      listSettings(cluster.node(id).node).find(({ name }) => name === wanted)?.value
    const wanted = { clockActors: 128, keyBytes: 4096, valueBytes: 2048 }
    const changes = [
      { name: 'valueBytes', from: 1_048_576, to: 2048 },
      { name: 'clockActors', from: 64, to: 128 },
    ]
    const planned = await cluster.waitFor(
      changeSettings(cluster.node(2).node, change(wanted, true)),
    )
    assert.deepEqual(planned, { changes })
    await cluster.time.pass(2_000)
    assert.equal(valueOn(2, 'clockActors'), 64)

    const changed = await cluster.waitFor(changeSettings(cluster.node(2).node, change(wanted)))
    assert.deepEqual(changed, { changes })
    assert.equal(valueOn(2, 'clockActors'), 128)
    await cluster.time.pass(2_000)
    assert.deepEqual([valueOn(1, 'valueBytes'), valueOn(3, 'valueBytes')], [2048, 2048])
    // Retry, as after a lost response.
    const again = await cluster.waitFor(changeSettings(cluster.node(3).node, change(wanted)))
    assert.deepEqual(again, { changes: [] })
    cluster.assertHealthy()
  })

  it('are unchanged if one value is invalid, and the error names it with its bounds', async () => {
    const cluster = await RigCluster.started({ nodes: 1 })
    await cluster.time.pass(2_000)
    const { node } = cluster.node(1)
    const short = { name: 'short', retentionMs: 70_000, quotaBytes: 0 } as never
    await cluster.waitFor(createKeyspace(node, short))
    const before = listSettings(node)
    const rejections: [Readonly<Record<string, number>>, RegExp][] = [
      [{ clockActors: 128, keyBytes: 0 }, /^keyBytes must be an integer from 1 to 65536, not 0$/],
      [{ clockActors: 1.5 }, /^clockActors must be an integer from 1 to 4096, not 1.5$/],
      [{ nonsense: 1 }, /^there is no setting nonsense$/],
      [{ clockShiftMs: 0 }, /kvctl clock adopt/],
      [{ transactionLifetimeMs: 80_000 }, /exceeds the retention of keyspace short, 70000 ms/],
      [{}, /specify at least one setting/],
    ]
    for (const [values, message] of rejections) {
      await assert.rejects(cluster.waitFor(changeSettings(node, change(values))), (error) => {
        assert.ok(error instanceof RingKvError)
        assert.equal(error.code, 'INVALID_ARGUMENT')
        assert.match(error.message, message)
        return true
      })
    }
    assert.deepEqual(listSettings(node), before)
  })
})
