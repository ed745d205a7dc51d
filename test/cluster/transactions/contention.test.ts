import { contend } from '../../e2e/workloads/contention.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

/** Simulated time for all transfers together, so also for the one that waits longest. */
const WITHIN_MS = 10_000

describe('contention on the simulated clock', () => {
  it('starves no transaction', async () => {
    // The participants of a transaction must be on different nodes.
    const cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      settings: { initialShards: 8 },
    })
    const kv = await new RigSdk(cluster).connect('teller')
    await cluster.waitFor(contend(kv, cluster.time), WITHIN_MS)
    cluster.assertHealthy()
  })
})
