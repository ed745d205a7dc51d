/** Clusters of real nodes for benchmarks, and what benchmarks commonly ask of them. */
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { RingKvClient } from '../../src/client/index.ts'
import { severalShardsEach } from '../../src/config/initial-shards.ts'
import { Cluster, type ClusterOptions } from '../../test/e2e/harness/real-cluster.ts'
import { startLoad } from './load.ts'
import { sum } from './statistics.ts'

const VALUE = 'x'.repeat(256)
const FILL_IN_FLIGHT = 256

const temporaryDirectories: string[] = []
// An interrupted benchmark does not destroy its clusters, whose data can take gigabytes.
process.on('exit', () => {
  for (const path of temporaryDirectories)
    rmSync(path, { recursive: true, force: true, maxRetries: 5 })
})

/** Starts three nodes that serve metrics, with four shards per node unless `shards` is given. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const shards = severalShardsEach(options.nodes ?? 3)
  const cluster = await Cluster.start({ shards, metrics: true, ...options })
  if (options.directory === undefined) temporaryDirectories.push(cluster.directory)
  return cluster
}

/** The process ids of the running nodes. */
export function pidsOf({ nodes }: Cluster): number[] {
  return nodes.filter(({ running }) => running).map((node) => node.process!.pid)
}

/** The disk space of the files in a directory. Files deleted meanwhile count as 0. */
export function diskMib(directory: string): number {
  const blocksOf = (name: string): number =>
    statSync(join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0
  return (sum(readdirSync(directory).map(blocksOf)) * 512) / 2 ** 20
}

export async function kvctl(cluster: Cluster, line: string): Promise<void> {
  const { exit, stderr } = await cluster.kvctl(line.split(' '))
  if (exit.code !== 0) throw new Error(`kvctl ${line}: ${stderr}`)
}

/** Reads metrics without labels from a node. */
export async function metricsAt(port: number, ...names: string[]): Promise<number[]> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  return names.map((name) => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)![1]))
}

/** Writes every key, and returns a workload that alternates between puts of 256 bytes and gets. */
export async function putsAndGets(
  kv: Pick<RingKvClient, 'put' | 'get'>,
  keys: number,
): Promise<(index: number) => Promise<unknown>> {
  const fill = { inFlight: FILL_IN_FLIGHT, count: keys }
  await startLoad((index) => kv.put(`key${index}`, VALUE), fill).finished()
  // Puts and gets each visit all keys, half a cycle apart so that a get does not follow its put.
  const keyAt = (step: number): string => `key${(step * 7919) % keys}`
  return (index) => {
    const step = index >> 1
    return index % 2 === 0 ? kv.put(keyAt(step), VALUE) : kv.get(keyAt(step + (keys >> 1)))
  }
}

/** The sum of a counter over all nodes, and over the labels that match a regular expression. */
export async function totalOf(
  { metricsPorts }: Pick<Cluster, 'metricsPorts'>,
  name: string,
  labels = '.*',
): Promise<number> {
  const pages = metricsPorts.map(async (port) =>
    (await fetch(`http://127.0.0.1:${port}/metrics`)).text(),
  )
  const sample = new RegExp(`^${name}(?:\\{${labels}\\})? (\\S+)$`, 'gm')
  const samples = [...(await Promise.all(pages)).join('\n').matchAll(sample)]
  return sum(samples.map(([, value]) => Number(value)))
}

/** Elections won so far, without the transfers of leadership that balance the load. */
export function electionsOf(cluster: Pick<Cluster, 'metricsPorts'>): Promise<number> {
  return totalOf(cluster, 'ringkv_elections_total', 'cause="(?!transfer).*"')
}
