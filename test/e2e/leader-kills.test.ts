import { useCluster } from './harness/cluster.ts'
import { killLeadersUnderLoad } from './workloads/leader-kills.ts'

/** `npm run bench -- failover` kills more leaders, and the simulator kills thousands. */
const KILLS = 3

describe('killing leaders', function () {
  this.timeout(240_000)
  const cluster = useCluster({ spreadLeaders: true })

  it('loses no acknowledged write, duplicates none, and keeps transactions atomic', () =>
    killLeadersUnderLoad(cluster.current, KILLS))
})
