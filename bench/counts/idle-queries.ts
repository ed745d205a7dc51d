/**
 * Counts what repeated queries of an unchanged collection cost an otherwise idle cluster, on
 * simulated time.
 */
import { RigCluster } from '../../test/cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../test/cluster/rig/rig-sdk.ts'
import { parseFlags } from '../lib/flags.ts'
import { table } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'
import { Traffic } from '../lib/traffic.ts'

const { shards, rate, seconds } = parseFlags('idle-queries', {
  shards: [384, 'number of shards'],
  rate: [10, 'queries per second'],
  seconds: [8, 'simulated duration'],
})
const DOCUMENTS = 200
const SETTLE_MS = 3_000
const WARM_UP_QUERIES = 3
const COUNTS = ['entries', 'messages', 'heartbeats', 'logWrites'] as const

async function measure(): Promise<Traffic> {
  const settings = { initialShards: shards, logFileSize: 2 ** 24, logMax: 2 ** 28 }
  const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, settings })
  const kv = await new RigSdk(cluster).connect('bench')
  const definition = { prefix: 'doc:', indexes: { byN: ['/n'] } }
  const docs = await cluster.waitFor(kv.defineCollection('docs', definition))
  const puts = Array.from({ length: DOCUMENTS }, (_, n) => docs.put(`${n}`, { n }))
  await cluster.waitFor(Promise.all(puts))
  await cluster.time.pass(SETTLE_MS)
  const query = async (count: number): Promise<void> => {
    const pages: Promise<unknown>[] = []
    while (pages.length < count) {
      pages.push(docs.query('byN', { limit: 20 }))
      await cluster.time.pass(1000 / rate)
    }
    await cluster.waitFor(Promise.all(pages))
  }
  await query(WARM_UP_QUERIES)
  const traffic = new Traffic(cluster)
  await query(rate * seconds)
  return traffic
}

const traffic = await measure()
const row = ['queries', ...COUNTS.map((name) => traffic[name] / seconds)]
console.log(table(['per second', 'entries', 'messages', 'heartbeats', 'log writes'], [row]))
const perShard = traffic.entries / shards / seconds
checkTargets({ requirements: [['log entries per shard and second', perShard, '≤', 0.7]] })
process.exit()
