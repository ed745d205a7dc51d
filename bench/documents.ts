/**
 * Measures JSON documents against their targets. The history that a patch adds, and how merges and
 * patches grow with the document, are measured in this process. Rates are measured on three nodes;
 * the rate of patches beside etcd's STM on one integer, if etcd is installed.
 */
import { SeededRandom } from '../src/base/random.ts'
import { cartOf, patchShared } from '../src/cli/kvbench/document-workloads.ts'
import type { RingKvClient } from '../src/client/index.ts'
import { installedEtcd } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { runBlock } from './compare/measure.ts'
import { costsOf, historyBytesPerPatch } from './documents/core.ts'
import { LARGEST_BYTES, OPERATIONS, SMALL_BYTES } from './documents/operations.ts'
import { startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { runLoad } from './lib/load.ts'
import { table } from './lib/report.ts'
import { median } from './lib/statistics.ts'
import { checkTargets, type Target } from './lib/targets.ts'

const { rounds, seconds, coreOnly } = parseFlags('documents', {
  rounds: [3, 'runs per workload'],
  seconds: [3, 'duration of each run'],
  coreOnly: [false, 'start no cluster'],
})
if (!coreOnly && installedEtcd() === undefined) console.error('etcd is not installed: skipped')

const KIB = 1024
const CALLERS = 64
const KEYS = 1000
/** Linear growth would be a factor of 10.24. The rest allows for CPU caches. */
const GROWTH_MAX = 15

const random = new SeededRandom(1)

async function rateOf(operation: (index: number) => Promise<unknown>): Promise<number> {
  return (await runLoad(operation, { inFlight: CALLERS }, seconds)).rate
}

/** The median rate of each operation. They take turns, and the first round is not counted. */
async function ratesOf(...operations: ((index: number) => Promise<unknown>)[]): Promise<number[]> {
  const rates = operations.map((): number[] => [])
  for (let round = 0; round <= rounds; round++) {
    for (const [i, operation] of operations.entries()) rates[i]!.push(await rateOf(operation))
  }
  return rates.map((each) => median(each.slice(1)))
}

async function aimsOf(kv: RingKvClient): Promise<Target[]> {
  const cart = cartOf(KIB)
  const text = JSON.stringify(cart)
  const [putText, putCart, getText, getCart, patch] = await ratesOf(
    (index) => kv.put(`text:${index % KEYS}`, text),
    (index) => kv.put(`cart:${index % KEYS}`, cart),
    (index) => kv.get(`text:${index % KEYS}`),
    (index) => kv.get(`cart:${index % KEYS}`),
    await patchShared(kv, { valueBytes: KIB }, random),
  )
  const rows = [
    ['put', putText!, putCart!],
    ['get', getText!, getCart!],
    ['patch of one key', '', patch!],
  ]
  console.log(`\n${table(['per second, 1 KiB', 'string', 'document'], rows)}`)
  const aims: Target[] = [
    ['put rate, document / string', putCart! / putText!, '≥', 0.8],
    ['get rate, document / string', getCart! / getText!, '≥', 0.8],
  ]
  const etcd = await startEtcd()
  if (etcd === undefined) return aims
  const measure = { workload: 'rmw', inFlight: CALLERS } as const
  const stm = await runBlock(etcd, measure, seconds * 1000, 1000).finally(() => etcd.stop())
  return [...aims, [`${CALLERS} callers: patches / etcd's STM`, patch! / stm.rate, '≥', 10]]
}

const costs = OPERATIONS.map((name) => {
  const [small, large] = costsOf(name, [SMALL_BYTES, LARGEST_BYTES])
  return [name, small!, large!] as const
})
console.log(table(['CPU time, ms', '100 KiB', '1 MiB'], costs))
const requirements: Target[] = [
  ['history per patch of 100 KiB, bytes', await historyBytesPerPatch(SMALL_BYTES), '≤', 2 * KIB],
  ...costs.map(([name, small, large]): Target => {
    return [`${name}, 1 MiB / 100 KiB`, large / small, '≤', GROWTH_MAX]
  }),
]
const aims: Target[] = []
if (!coreOnly) {
  const cluster = await startCluster()
  try {
    const kv = await cluster.connect({ timeoutMs: 120_000 })
    aims.push(...(await aimsOf(kv)))
  } finally {
    await cluster.destroy()
  }
}
checkTargets({ requirements, aims })
