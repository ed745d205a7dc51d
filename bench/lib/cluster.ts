/** Clusters of real nodes for benchmarks, and what benchmarks commonly ask of them. */
import type { RingKvClient } from '../../src/client/index.ts'
import { defaultInitialShards } from '../../src/config/initial-shards.ts'
import { Cluster, type ClusterOptions } from '../../test/e2e/harness/real-cluster.ts'

const VALUE = 'x'.repeat(256)

/** Starts three nodes that serve metrics, with the default number of shards. */
export function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const shards = defaultInitialShards(options.nodes ?? 3)
  return Cluster.start({ shards, metrics: true, ...options })
}

/** The process ids of the running nodes. */
export function pidsOf({ nodes }: Cluster): number[] {
  return nodes.filter(({ running }) => running).map((node) => node.process!.pid)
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

/** A workload that alternates between puts of 256 bytes and gets. */
export function putsAndGets(kv: RingKvClient, keys: number): (index: number) => Promise<unknown> {
  return (index) => {
    const key = `key${(index * 7919) % keys}`
    return index % 2 === 0 ? kv.put(key, VALUE) : kv.get(key)
  }
}
