/**
 * Checks that MVCC garbage collection returns disk space. Three real nodes overwrite a few keys in
 * a keyspace with a short retention, and then go idle. Every few seconds it prints each node's disk
 * usage (engine and log) and the usage that `kvctl keyspace show` reports.
 *
 * Exits with 1 if, at the end, the engine uses more than a quarter of its peak size, or the
 * keyspace still reports history.
 */
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { diskMib, kvctl, startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { runLoad } from '../lib/load.ts'
import { shown } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'

const { write, retention, watch, keys, valueBytes } = parseFlags('retention', {
  write: [20, 'seconds of writing'],
  retention: [60, 'retention of the keyspace, in seconds'],
  watch: [200, 'seconds of observation after the writes'],
  keys: [1000, 'distinct keys'],
  valueBytes: [8000, 'size of a value'],
})
const EVERY_SECONDS = 5
const KEYSPACE = 'overwritten'
const MIB = 2 ** 20

const cluster = await startCluster()
const { admin } = cluster.node(1)

async function observe(): Promise<void> {
  const sizes: number[] = []
  let historyMib = 0
  console.log('disk usage per node in MiB (engine+log); usage from `kvctl keyspace show`')
  while (sizes.length * EVERY_SECONDS < write + watch) {
    await pause(EVERY_SECONDS * 1000)
    const disks = cluster.nodes.map(({ data }) =>
      ['kv', 'raft'].map((it) => diskMib(join(data, it))),
    )
    sizes.push(Math.max(...disks.map(([engine]) => engine!)))
    const { keyspace } = await eventually('usage is known', () =>
      admin.call('ShowKeyspace', { name: KEYSPACE }),
    )
    historyMib = (keyspace?.historyBytes ?? 0) / MIB
    const disk = disks.map((parts) => parts.map(Math.round).join('+')).join('  ')
    const usage = `live ${shown((keyspace?.bytes ?? 0) / MIB)}, history ${shown(historyMib)}`
    console.log(`${sizes.length * EVERY_SECONDS} s: ${disk}; ${usage}`)
  }
  checkTargets({
    requirements: [
      ['engine size at the end / peak', sizes.at(-1)! / Math.max(...sizes), '≤', 0.25],
      ['history at the end, MiB', historyMib, '≤', 0],
    ],
  })
}

try {
  await kvctl(cluster, `keyspace create ${KEYSPACE} --retention ${retention}s`)
  const kv = await cluster.connect({ keyspace: KEYSPACE })
  const put = (i: number) =>
    kv.put(`key-${i % keys}`, String(i).padEnd(valueBytes, 'x').slice(0, valueBytes))
  await Promise.all([runLoad(put, { inFlight: 128 }, write), observe()])
} finally {
  await cluster.destroy()
}
