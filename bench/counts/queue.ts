/**
 * Counts the engine rows that a work queue reads per job, behind a long backlog and behind many
 * finished jobs. The nodes run on simulated time, so every run counts the same. Each measurement
 * uses a new worker, for its first job and then for a thousand.
 */
import { QueueCost } from '../../test/cluster/rig/queue-cost.ts'
import { RigCluster } from '../../test/cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../test/cluster/rig/rig-sdk.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { shown, table } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'

const MEASURED_JOBS = 1_000
const DRAIN_CONCURRENCY = 64

const { nodes, small, large } = parseFlags('queue', {
  nodes: [1, 'nodes, each with a replica of the queue'],
  small: [10_000, 'jobs in the backlog to compare with'],
  large: [100_000, 'jobs in the long backlog, and finished jobs'],
})
if (small <= MEASURED_JOBS || large < small)
  refuse('--small must be above 1000, and at most --large')

const settings = { initialShards: 3, replicas: nodes, logFileSize: 2 ** 24, logMax: 2 ** 28 }
const cluster = await RigCluster.started({ nodes, spreadLeaders: true, settings })
const cost = new QueueCost(cluster, await new RigSdk(cluster).connect('bench'))
let [added, finished] = [0, 0]

async function measure(backlog: number): Promise<readonly [string, number, number]> {
  await cost.fill(finished + backlog - added)
  added = finished + backlog
  const title = `${shown(backlog)} waiting, ${shown(finished)} finished`
  const first = await cost.rowsPerJob(1)
  const each = await cost.rowsPerJob(MEASURED_JOBS)
  finished += 1 + MEASURED_JOBS
  return [title, first, each]
}

const base = await measure(small)
const backlog = await measure(large)
await cost.finish(added - finished, DRAIN_CONCURRENCY)
finished = added
const behind = await measure(small)

console.log(table(['jobs', 'rows for the first job', 'rows per job'], [base, backlog, behind]))
checkTargets({
  requirements: [
    ['rows per job with the long backlog, relative', backlog[2] / base[2], '≤', 2],
    ['rows per job behind the finished jobs, relative', behind[2] / base[2], '≤', 2],
  ],
})
