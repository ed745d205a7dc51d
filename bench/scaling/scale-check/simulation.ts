/**
 * The process that runs one cluster on simulated time, and sends its counts to its parent. It needs
 * `COUNTING_FLAGS`.
 */
import { ScaleCluster } from '../../../test/cluster/scale/scale-cluster.ts'
import { ClientFactory } from '../../../test/sim/world.ts'
import { operationsOf, WORKLOADS, type Workload } from '../../lib/scaling-workloads.ts'
import { mean } from '../../lib/statistics.ts'
import { addCores, microsOf, type Work } from './simulated-cores.ts'

export interface Layout {
  readonly nodes: number
  /** A number of shards has its leaders spread. The default has them gathered. */
  readonly shards: number | 'default'
}

export interface Result {
  readonly nodes: number
  readonly shards: number
  readonly figures: Readonly<Record<Workload, Counts>>
}

/** The work of the busiest node, for one operation of the cluster. */
interface Counts extends Work {
  /** What that work takes, in microseconds. */
  readonly micros: number
  /** The share of the time in which that node works. */
  readonly busy: number
  /** The same for the average node. */
  readonly meanBusy: number
}

/**
 * Each lasts for several operations of every caller. The counted one has whole intervals of the
 * timers that batch work: 50 ms for a follower's apply, and 100 ms for `forget` commands.
 */
const PERIODS_MS: Readonly<Record<Workload, readonly [warmUp: number, counted: number]>> = {
  puts: [60, 100],
  'random transfers': [150, 200],
  'transfers in one tag': [60, 100],
}
/**
 * The callers of few shards share log entries and so finish together. The count of a short period
 * would depend on where it ends, so a smaller cluster has periods that are up to `factorMax` times
 * as long. They still end before the first delayed engine write.
 */
const LONGER = { belowNodes: 60, factorMax: 5 }
/** One way, as within a data center. With more, the callers would not saturate the nodes. */
const HOP_MS = [0.2, 0.3, 0.4]
/** Longer than the delay of engine writes, so that none falls into the next sample. */
const QUIET_MS = 2_200

const { layout, callers } = JSON.parse(process.argv[2]!) as { layout: Layout; callers: number }
const cluster = new ScaleCluster(layout.nodes, layout.shards)
const { rig, random } = cluster
await cluster.start(rig.all)
await cluster.until(() => cluster.isWhole, 'the bootstrap')
if (layout.shards !== 'default') await rig.spreadLeaders()
const { client } = await cluster.wait(new ClientFactory(rig, random).create())
// The client dials a leader when it first has a request for it.
await cluster.wait(Promise.all(cluster.keysOn(rig.all).map((key) => client.put(key, ''))))
const operations = operationsOf(client, layout.nodes, random)
rig.network.latencyMs = () => HOP_MS[random.integer(0, HOP_MS.length - 1)]!
const workSoFar = addCores(rig)

async function count(workload: Workload): Promise<Counts> {
  const factor = Math.min(Math.floor(LONGER.belowNodes / layout.nodes), LONGER.factorMax) || 1
  const [warmUpMs, countedMs] = [PERIODS_MS[workload][0] * factor, PERIODS_MS[workload][1] * factor]
  await rig.time.pass(QUIET_MS)
  let [done, isRunning] = [0, true]
  const caller = async (): Promise<void> => {
    for (; isRunning; done++) await operations[workload]()
  }
  const all = Promise.all(Array.from({ length: callers * layout.nodes }, caller))
  await rig.time.pass(warmUpMs)
  const before = workSoFar()
  done = 0
  await rig.time.pass(countedMs)
  const works = workSoFar().map(({ steps, packets }, at) => ({
    steps: (steps - before[at]!.steps) / done,
    packets: (packets - before[at]!.packets) / done,
  }))
  const busyOf = (work: Work): number => (microsOf(work) * done) / (countedMs * 1000)
  const busiest = works.reduce((most, work) => (microsOf(work) > microsOf(most) ? work : most))
  const counts = {
    ...busiest,
    micros: microsOf(busiest),
    busy: busyOf(busiest),
    meanBusy: mean(works.map(busyOf)),
  }
  isRunning = false
  await cluster.wait(all)
  return counts
}

const figures = {} as Record<Workload, Counts>
for (const workload of WORKLOADS) figures[workload] = await count(workload)
rig.assertHealthy()
const result: Result = { nodes: layout.nodes, shards: cluster.view.shards.size, figures }
process.send!(result, () => process.exit())
