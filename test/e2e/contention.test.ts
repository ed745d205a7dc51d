/**
 * Contention on real processes, without faults. How long a transaction may wait is asserted on the
 * simulated clock, in test/cluster/transactions/contention.test.ts.
 */
import { useCluster } from './harness/cluster.ts'
import { NO_TIMEOUT } from './harness/real-cluster.ts'
import { contend } from './workloads/contention.ts'

describe('contention', () => {
  const cluster = useCluster()

  it('eventually commits every transaction, without any errors', async () => {
    await contend(await cluster.current.connect(NO_TIMEOUT))
  }).timeout(NO_TIMEOUT.timeoutMs)
})
