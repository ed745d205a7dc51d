/** Runs offline-ledger.ts. `PROPERTY_SEED` sets the first seed, and `LEDGER_SEEDS` their number. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { Ledger } from './offline-ledger.ts'

const FIRST_SEED = Number(process.env['PROPERTY_SEED'] ?? 1)
const SEEDS = Number(process.env['LEDGER_SEEDS'] ?? 4)
const STEPS = 200
const RETENTION_MS = 1_000
/** Long enough for a deleted key to be collected. */
const ABSENCE_MS = 12_000

describe('offline edits under crashes, forks and lost messages, on three nodes that fail', () => {
  it('each count once, also if every export is committed in the end', async () => {
    const settings = { initialShards: 3 }
    const cluster = await RigCluster.started({ nodes: 3, seed: FIRST_SEED, settings })
    const { placement } = cluster.node(1).node.membership
    const changes = { transactionLifetimeMs: 1_000, clockActors: 2 }
    await cluster.waitFor(placement.propose({ kind: 'set-settings', changes }))
    const keyspace = { kind: 'alter-keyspace', name: 'default', id: 0, retentionMs: RETENTION_MS }
    await cluster.waitFor(placement.propose(keyspace))
    const sdk = new RigSdk(cluster)
    const office = await sdk.connect('office')
    const environment = {
      office,
      devices: [await sdk.connect('van'), await sdk.connect('till')],
      nowMicros: () => Math.floor(cluster.time.nowMs * 1000),
      wait: (random) => office.core.pause(random.float() < 0.2 ? ABSENCE_MS : 50, undefined),
    }
    const ledgers = Array.from(
      { length: SEEDS },
      (_, at) => new Ledger(environment, FIRST_SEED + at),
    )
    let isOver = false
    const runs = Promise.all(ledgers.map((ledger) => ledger.run(STEPS)))
    runs.finally(() => (isOver = true)).catch(() => undefined)
    const random = new SeededRandom(FIRST_SEED)
    let kills = 0
    for (; !isOver; kills++) {
      await cluster.time.pass(random.integer(500, 4_000))
      const id = random.integer(1, 3)
      cluster.crash(id)
      await cluster.time.pass(random.integer(100, 3_000))
      await cluster.start(id)
    }
    await runs
    cluster.assertHealthy()
    assert.ok(kills > 3)
    const events = [
      'MERGED',
      'conflict',
      'stored after a lost request',
      'refused with ALREADY_STORED',
    ]
    for (const event of events)
      assert.ok(
        ledgers.some(({ counts }) => event in counts),
        event,
      )
  })
})
