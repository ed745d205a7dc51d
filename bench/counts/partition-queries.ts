/**
 * Counts the packets of a query of one owner's documents in clusters of two sizes, on simulated
 * time. The index does not begin with the owner, and other owners grow with the cluster.
 */
import { PLACEMENT_SHARD } from '../../src/base/ids.ts'
import { RigCluster } from '../../test/cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../test/cluster/rig/rig-sdk.ts'
import { parseFlags } from '../lib/flags.ts'
import { table } from '../lib/report.ts'
import { sum } from '../lib/statistics.ts'
import { checkTargets } from '../lib/targets.ts'

const { nodes } = parseFlags('partition-queries', { nodes: [192, 'nodes of the larger cluster'] })
const DOCUMENTS = 20
const OWNERS_MIN = 30
const QUERIES = 5
/** Longer than the read-timestamp bound lasts, so that each query must raise it. */
const PAUSE_MS = 150

interface Cost {
  readonly packets: number
  readonly rows: number
}

/** For one query of a partition, and for one of the whole collection. */
async function costsOn(size: number): Promise<[Cost, Cost]> {
  const cluster = new RigCluster({ nodes: size, settings: { initialShards: size } })
  const { time, network } = cluster
  await cluster.waitFor(Promise.all(cluster.all.map((node) => node.start())), 120_000)
  await cluster.ready(120_000)
  const kv = await new RigSdk(cluster).connect('bench')
  const definition = { prefix: 'order:', indexes: { byDate: ['/date'] } }
  const orders = await cluster.waitFor(kv.defineCollection('orders', definition))
  const writes = Array.from({ length: Math.max(size, OWNERS_MIN) }, (_, owner) => {
    const then = Array.from({ length: DOCUMENTS }, (__, date) => {
      return { op: 'put', key: `order:{${owner}}${date}`, value: { date } } as const
    })
    return kv.transactOnce({ then })
  })
  await cluster.waitFor(Promise.all(writes))
  await time.pass(6_000)
  const rowsRead = () => sum(cluster.running.map(({ node }) => node.stats.meters.scanRowsRead))
  const costOf = async (scope: { partition?: string }): Promise<Cost> => {
    let [packets, rows] = [0, 0]
    for (let query = -1; query < QUERIES; query++) {
      // The first query opens the connection and wakes the shards.
      if (query === 0) [packets, rows] = [0, rowsRead()]
      // Heartbeats and reports are sent anyway. All else is for a query.
      network.tap = ({ kind, envelopes }) => {
        if (kind === 'forward' || envelopes.some(({ shard }) => shard !== PLACEMENT_SHARD))
          packets++
        return 'pass'
      }
      await cluster.waitFor(orders.query('byDate', { ...scope, limit: 10 }))
      await time.pass(PAUSE_MS)
    }
    return { packets: packets / QUERIES, rows: (rowsRead() - rows) / QUERIES }
  }
  return [await costOf({ partition: '0' }), await costOf({})]
}

const [small, large] = [await costsOn(3), await costsOn(nodes)]
const columns = ['nodes', 'packets', 'rows read', 'packets without partition', 'rows read']
const lineOf = (size: number, costs: Cost[]) => [
  size,
  ...costs.flatMap(({ packets, rows }) => [packets, rows]),
]
console.log(table(columns, [lineOf(3, small), lineOf(nodes, large)]))
checkTargets({
  requirements: [
    ['more packets in the larger cluster', large[0].packets - small[0].packets, '≤', 0],
    ['rows read per document of the partition', large[0].rows / DOCUMENTS, '≤', 4],
  ],
})
process.exit()
