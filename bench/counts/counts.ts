/**
 * Counts the work per operation of three nodes and a client on simulated time: log entries, Raft
 * messages, frames, log writes and allocated bytes. All counts but the last are the same on every
 * machine.
 *
 * Simulated nodes compute in no time, so they put less into each frame and log write than a
 * saturated real node does. Packets are passed as objects, so their encoding allocates nothing.
 */
import { SDK_WORKLOADS, WORKLOADS } from '../../src/cli/kvbench/plan.ts'
import { allocationsOf } from '../lib/allocations.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { table } from '../lib/report.ts'
import { startSimulatedLoad } from '../lib/simulated-load.ts'
import { sum } from '../lib/statistics.ts'
import { Traffic } from '../lib/traffic.ts'

const flags = parseFlags('counts', {
  workloads: [['put', 'txn2', 'transfer'], 'kvbench workloads'],
  shards: [[12, 384], 'shard counts'],
  inFlight: [16, 'concurrent operations'],
  keys: [2_000, 'keys or accounts'],
  seconds: [2, 'simulated duration, after a warm-up of the same length'],
  top: [0, 'also list this many functions that allocate the most'],
})
const KNOWN = [...WORKLOADS, ...SDK_WORKLOADS]
const workloads = flags.workloads.map((name) => {
  const workload = KNOWN.find((known) => known === name)
  return workload ?? refuse(`--workloads must be of: ${KNOWN.join(', ')}`)
})
const COUNTS = {
  entries: 'entries',
  bookkeepingEntries: 'without a request',
  messages: 'messages',
  emptyAppends: 'empty appends',
  heartbeats: 'heartbeats',
  frames: 'frames',
  forwards: 'forwards',
  logWrites: 'log writes',
} as const

const rows: (string | number)[][] = []
for (const workload of workloads) {
  for (const shards of flags.shards) {
    const { cluster, pass } = await startSimulatedLoad(workload, flags.inFlight, flags.keys, {
      shards,
    })
    await pass(flags.seconds * 1000)
    const traffic = new Traffic(cluster)
    let done = 0
    const bytes = await allocationsOf(async () => ({ done } = await pass(flags.seconds * 1000)))
    const counts = (Object.keys(COUNTS) as (keyof typeof COUNTS)[]).map((name) => traffic[name])
    const perOperation = [...counts, sum([...bytes.values()])].map((count) => count / done)
    rows.push([workload, shards, done / flags.seconds, ...perOperation])
    if (flags.top === 0) continue
    const top = [...bytes].sort(([, a], [, b]) => b - a).slice(0, flags.top)
    const cells = top.map(([name, size]) => [name, Math.round(size / done)])
    console.log(`${table([`${workload}, ${shards} shards`, 'bytes/op'], cells)}\n`)
  }
}
console.log(table(['per operation', 'shards', 'ops/s', ...Object.values(COUNTS), 'bytes'], rows))
process.exit()
