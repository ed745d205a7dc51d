/** Transactions on hundreds of shards. */
import assert from 'node:assert/strict'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const SHARDS = 192
/** The first bytes of three commands. */
const [PREPARE, COMMIT, RESOLVE] = [2, 3, 5]

describe('a transaction on many shards', () => {
  let cluster: RigCluster
  let keys: string[]

  async function start(nodes: number, settings = {}): Promise<void> {
    // The participants of a transaction must be on different nodes.
    cluster = await RigCluster.started({
      spreadLeaders: true,
      nodes,
      settings: { initialShards: SHARDS, ...settings },
    })
    keys = [...keysOfShards(cluster).values()]
  }

  /** Increments every key, as a new client. */
  async function incrementAll(gateway = 1): Promise<void> {
    const client = cluster.client(gateway)
    const header = { id: { sequence: 1, expiry: cluster.node(gateway).node.clock.peek() + 60e6 } }
    const then = keys.map((key) => ({ increment: { key: Buffer.from(key), by: 1n } }))
    await client.ask({ transact: { header, then } })
  }

  async function distinctValues(): Promise<string[]> {
    const kv = await new RigSdk(cluster).connect('reader')
    const entries = await cluster.waitFor(Promise.all(keys.map((key) => kv.get(key))))
    return [...new Set(entries.map((entry) => String(entry?.value)))]
  }

  it('commits by default, and does not fill the outcome tables with its lists', async () => {
    await start(1, { outcomesMax: SHARDS * 12_000 })
    for (let i = 0; i < 4; i++) {
      await cluster.waitFor(incrementAll())
      await cluster.time.pass(50)
    }
    assert.deepEqual(await distinctValues(), ['4'])
  })

  it('commits beside others that read and write the same keys', async () => {
    await start(3)
    const kv = await new RigSdk(cluster).connect('writer')
    const add = () =>
      kv.transact(async (tx) => {
        const entries = await Promise.all(keys.map((key) => tx.get(key)))
        keys.forEach((key, at) => tx.put(key, ((entries[at]?.value ?? 0n) as bigint) + 1n))
      })
    await cluster.waitFor(Promise.all([add(), add(), add()]))
    assert.deepEqual(await distinctValues(), ['3'])
  })

  for (const [lost, expected] of [
    ['the commits', '1'],
    ['half of the prepares', 'undefined'],
  ]) {
    it(`is recovered by few nodes if ${lost} die with its gateway`, async () => {
      await start(9)
      let [prepares, resolves] = [0, 0]
      cluster.network.tap = ({ from, request }) => {
        const kind = request?.command?.[0]
        if (kind === RESOLVE) resolves++
        const isLost = expected === '1' ? kind === COMMIT : kind === PREPARE && prepares++ % 2 === 0
        return from === 9 && isLost ? 'drop' : 'pass'
      }
      incrementAll(9).catch(() => undefined)
      await cluster.time.pass(500)
      cluster.crash(9)
      const recordsOn = ({ node }: (typeof cluster.running)[number]) =>
        cluster.shards.flatMap((shard) => [
          ...(node.store.replica(shard)?.machine.preparedRecords() ?? []),
        ])
      const records = recordsOn(cluster.node(1))
      assert.ok(records.length > 10)
      assert.equal(new Set(records.map(({ participants }) => participants)).size, 1)
      await cluster.time.pass(8000)
      assert.equal(cluster.running.flatMap(recordsOn).length, 0)
      assert.ok(resolves <= 2 * SHARDS, `${resolves} resolves`)
      await cluster.start(9)
      assert.deepEqual(await distinctValues(), [expected])
      cluster.assertHealthy()
    })
  }
})
