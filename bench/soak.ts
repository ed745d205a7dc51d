/**
 * Soak test: checks that a node's memory levels off. Three real nodes run under a steady load of
 * puts over many keys, with some reads and deletes. Every minute it prints each process's total
 * memory, JavaScript heap and off-heap buffers.
 *
 * Exits with 1 if a node exceeds its memory limit, if its memory grows by more than 10% in the last
 * third of the run, or if a request fails.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../src/base/random.ts'
import { metricsAt, pidsOf, startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { runLoad } from './lib/load.ts'
import { peakMib } from './lib/process-usage.ts'
import { checkTargets } from './lib/targets.ts'

const { minutes, rate, keys, valueBytes, memory } = parseFlags('soak', {
  minutes: [20, 'duration of the load, rounded up'],
  rate: [300, 'requests per second'],
  keys: [100_000, 'distinct keys'],
  valueBytes: [256, 'size of a value'],
  memory: [512, 'the memory setting of each node, in MiB'],
})
const VALUE = 'x'.repeat(valueBytes)
const METRICS = [
  'process_resident_memory_bytes',
  'nodejs_heap_size_total_bytes',
  'nodejs_external_memory_bytes',
]

const random = new SeededRandom(1)
const cluster = await startCluster({ flags: ['--memory', `${memory}MiB`] })
/** The memory of the largest node in MiB, at the start and after each minute. */
const sizes: number[] = []

async function observe(): Promise<void> {
  console.log('total/heap/off-heap memory of each node, in MiB')
  for (let minute = 0; minute <= Math.ceil(minutes); minute++) {
    if (minute > 0) await pause(60_000)
    const bytes = await Promise.all(cluster.metricsPorts.map((port) => metricsAt(port, ...METRICS)))
    const mibs = bytes.map((parts) => parts.map((part) => Math.round(part / 2 ** 20)))
    sizes.push(Math.max(...mibs.map(([total]) => total!)))
    console.log(`${minute} min  ${mibs.map((parts) => parts.join('/')).join('  ')}`)
  }
}

try {
  const kv = await cluster.connect()
  const operation = (index: number): Promise<unknown> => {
    const key = `key-${random.integer(0, keys - 1)}`
    if (index % 8 === 7) return kv.delete(key)
    return index % 8 === 6 ? kv.get(key) : kv.put(key, VALUE)
  }
  const { errors } = await runLoad(operation, { rate }, observe())
  checkTargets({
    requirements: [
      ['peak memory, MiB', Math.max(...pidsOf(cluster).map(peakMib)), '≤', memory],
      ['growth in the last third', sizes.at(-1)! / sizes[Math.floor((minutes * 2) / 3)]!, '≤', 1.1],
      ['failed requests', errors.length, '≤', 0],
    ],
  })
} finally {
  await cluster.destroy()
}
