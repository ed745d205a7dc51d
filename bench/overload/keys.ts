/**
 * Compares a node that holds 1 million small keys with one that holds 10 million. Each is a real
 * kvd with `memory` at 512 MiB, and starts with one shard. The benchmark reports the bytes that the
 * node reads per cold get, the rates of cold gets and puts, and its peak memory. It fails if the
 * bytes per get grow by more than 2× or the memory exceeds the setting. Linux only.
 *
 * To save time, the keys are written straight into the engine of the stopped node, as copies of a
 * head row that the node wrote. They go in random order through ordinary flushes and compactions.
 * The node then builds its key index, as after an upgrade, and its peak memory includes that.
 * A key is *cold* because no operation has used it since the node started; its file may be in the
 * page cache.
 */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { keyOfText, segment } from '../../src/base/ids.ts'
import { tokenOf } from '../../src/model/token.ts'
import { partsOf } from '../../src/config/memory.ts'
import {
  decodeHeadKey,
  headKey,
  INDEX_STATE_KEY,
  SEGMENT_OFFSET,
  tableBounds,
} from '../../src/shard/rows/keys.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { Cluster } from '../../test/e2e/harness/real-cluster.ts'
import { metricsAt } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { cpuSeconds, peakMib } from '../lib/process-usage.ts'
import { median } from '../lib/statistics.ts'
import { checkTargets, type Target } from '../lib/targets.ts'

const {
  operations,
  rounds,
  against,
  keys: sizes,
} = parseFlags('keys', {
  keys: [[1_000_000, 10_000_000], 'keys of each node'],
  operations: [20_000, 'operations per round'],
  rounds: [5, 'rounds per workload'],
  against: ['', 'another built checkout of the same cluster version, to measure on the same files'],
})
const MIB = 2 ** 20
const MEMORY_MIB = 512
const VALUE = Buffer.alloc(32, 'v')
const IN_FLIGHT = 256
const BATCH_ROWS = 2_000
/** A prime, so that stepping by it visits every key once. */
const KEY_STEP = 7_919
const READ_GROWTH_MAX = 2
const SETTLE_MS_MAX = 600_000
const QUIET_BYTES = 64 * 1024
const KVD = join('dist', 'cli', 'kvd.js')

interface Subject {
  readonly keys: number
  readonly cluster: Cluster
  /** The number of keys that operations have used. */
  used: number
}

interface Cost {
  readonly perSecond: number
  readonly cpuMicros: number
  readonly readKib: number
}

const WORKLOADS = ['get', 'put'] as const
type Workload = (typeof WORKLOADS)[number]

const keyOf = (row: number): string => `user:${String(row).padStart(9, '0')}`

async function fill({ cluster, keys }: Subject): Promise<void> {
  const node = cluster.node(1)
  const kv = await cluster.connect()
  await kv.put(keyOf(0), VALUE)
  await kv.close()
  await node.stop()
  const engine = await openRocksEngine({
    path: join(node.data, 'kv'),
    createIfMissing: false,
    writeBufferBytes: partsOf(MEMORY_MIB * MIB).writeBuffer,
  })
  const [model] = await engine.iterate(tableBounds('heads'))
  if (model === undefined) throw new Error('the node stopped without writing its head row')
  const place = segment(model.key.readUInt32BE(SEGMENT_OFFSET))
  const { keyspace } = decodeHeadKey(model.key)
  for (let row = 1; row < keys;) {
    const batch = new WriteBatch()
    while (row < keys && batch.size < BATCH_ROWS) {
      const key = keyOfText(keyOf(row++))
      const token = tokenOf(keyspace, key, { kind: 'key' })
      batch.put(headKey(place, keyspace, token, key), model.value)
    }
    await engine.write(batch)
  }
  await engine.write(new WriteBatch().delete(INDEX_STATE_KEY))
  await engine.flush()
  const property = async (name: string) => Number(await engine.property(`rocksdb.${name}`))
  const isSettled = async () =>
    (await property('compaction-pending')) + (await property('num-running-compactions')) === 0
  await eventually('compactions have finished', isSettled, SETTLE_MS_MAX)
  const tables = ((await property('live-sst-files-size')) / MIB).toFixed(0)
  const indexes = ((await property('estimate-table-readers-mem')) / MIB).toFixed(1)
  console.log(`${keys} keys: ${tables} MiB of tables, ${indexes} MiB of indexes and filters`)
  await engine.close()
}

function bytesRead(pid: number): number {
  return Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1])
}

/** Waits for a second without background reads, such as those of a compaction. */
async function untilQuiet(pid: number): Promise<void> {
  const isQuiet = async (): Promise<boolean> => {
    const before = bytesRead(pid)
    await pause(1000)
    return bytesRead(pid) - before < QUIET_BYTES
  }
  await eventually('the node is quiet', isQuiet, SETTLE_MS_MAX)
}

async function measure(subject: Subject, workload: Workload): Promise<Cost> {
  const pid = subject.cluster.node(1).process!.pid
  const kv = await subject.cluster.connect({ timeoutMs: 120_000 })
  await untilQuiet(pid)
  const operation = async (): Promise<void> => {
    const key = keyOf((subject.used++ * KEY_STEP) % subject.keys)
    if (workload === 'put') await kv.put(key, VALUE)
    else if ((await kv.get(key)) === undefined) throw new Error(`${key} is missing`)
  }
  const [read, cpu] = [bytesRead(pid), cpuSeconds(pid)]
  const { rate } = await startLoad(operation, { inFlight: IN_FLIGHT, count: operations }).finished()
  const cost = {
    perSecond: rate,
    cpuMicros: ((cpuSeconds(pid) - cpu) * 1e6) / operations,
    readKib: (bytesRead(pid) - read) / 1024 / operations,
  }
  await kv.close()
  return cost
}

function medianOf(costs: readonly Cost[], field: keyof Cost): number {
  return median(costs.map((cost) => cost[field]))
}

/** Alternates between the nodes. The first round only warms up the code. */
async function alternate(subjects: readonly Subject[], workload: Workload): Promise<Cost[][]> {
  const costs = subjects.map((): Cost[] => [])
  for (let round = 0; round <= rounds; round++) {
    for (const [at, subject] of subjects.entries()) {
      const cost = await measure(subject, workload)
      if (round > 0) costs[at]!.push(cost)
    }
  }
  return costs
}

async function buildIndex(cluster: Cluster): Promise<void> {
  const { pid } = cluster.node(1).process!
  while ((await metricsAt(cluster.metricsPorts[0]!, 'ringkv_key_index_built_ratio'))[0] !== 1)
    await pause(1000)
  const cost = `${cpuSeconds(pid).toFixed(0)} s of CPU, peak memory ${peakMib(pid).toFixed(0)} MiB`
  console.log(`built the key index: ${cost}`)
}

/** Prints the results of one build, and returns its requirements. */
async function report(subjects: readonly Subject[], checkout: string): Promise<Target[]> {
  console.log(`\n${resolve(checkout)}`)
  for (const { cluster } of subjects) {
    const node = cluster.node(1)
    node.program = resolve(checkout, KVD)
    node.start()
    // Placement splits a large shard, so the number of shards is not known.
    await eventually(
      'every shard has a leader',
      async () => {
        const { shards, shardsWithLeader } = await node.admin.call('Status')
        return shards > 0 && shardsWithLeader === shards
      },
      SETTLE_MS_MAX,
    )
    await buildIndex(cluster)
  }
  const requirements: Target[] = []
  for (const workload of WORKLOADS) {
    const costs = await alternate(subjects, workload)
    for (const [at, own] of costs.entries()) {
      const ratio = (field: keyof Cost): number => medianOf(own, field) / medianOf(costs[0]!, field)
      const shown = (field: keyof Cost, unit: string): string =>
        `${medianOf(own, field).toFixed(1)} ${unit} (${ratio(field).toFixed(2)}×)`
      const figures = [shown('perSecond', '/s'), shown('cpuMicros', 'µs'), shown('readKib', 'KiB')]
      console.log(`cold ${workload}, ${subjects[at]!.keys} keys: ${figures.join(', ')} read`)
      if (workload !== 'get' || at === 0) continue
      const title = `growth of the bytes per get, ${subjects[at]!.keys} keys`
      requirements.push([title, ratio('readKib'), '≤', READ_GROWTH_MAX])
    }
  }
  for (const { cluster, keys } of subjects) {
    const peak = peakMib(cluster.node(1).process!.pid)
    console.log(`peak memory, ${keys} keys: ${peak.toFixed(0)} of ${MEMORY_MIB} MiB`)
    requirements.push([`peak memory, ${keys} keys, MiB`, peak, '≤', MEMORY_MIB])
    await cluster.node(1).stop()
  }
  return requirements
}

const subjects: Subject[] = []
try {
  for (const keys of sizes) {
    const flags = ['--memory', `${MEMORY_MIB}MiB`]
    const cluster = await Cluster.start({
      nodes: 1,
      shards: 1,
      metrics: true,
      flags,
      program: resolve(KVD),
    })
    subjects.push({ keys, cluster, used: 0 })
    await fill(subjects.at(-1)!)
  }
  checkTargets({ requirements: await report(subjects, '.') })
  if (against !== '') await report(subjects, against)
} finally {
  for (const { cluster } of subjects) await cluster.destroy()
}
