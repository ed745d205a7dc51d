/** The cost of writes against the number of shards and of nodes: a table and a plot. */
import type { Chart, Series } from '../../src/cli/kvbench/chart.ts'
import { runBlock, type Block } from '../comparison/compare/measure.ts'
import { startRingKv } from '../comparison/compare/ringkv.ts'
import { KEYS } from '../comparison/compare/system.ts'
import { shown, table } from '../lib/report.ts'
import { sum } from '../lib/statistics.ts'
import { failed } from '../lib/targets.ts'
import type { Pages } from './pages.ts'
import { conditions, type Settings } from './settings.ts'

const IN_FLIGHT = 256
const BASE_NODES = 3

interface Cost {
  readonly nodes: number
  readonly initialShards: number | 'default'
  /** The number of shards at the end, which is higher if some have split. */
  readonly shards: number
  readonly put: Block
  readonly txn2: Block | undefined
}

/** Writes the results after each cluster. */
export async function publishCost(settings: Settings, pages: Pages): Promise<void> {
  const shapes = [
    ...settings.nodes.map((nodes) => [nodes, 'default'] as const),
    ...settings.shards.map((shards) => [BASE_NODES, shards] as const),
  ]
  const costs: Cost[] = []
  for (const [nodes, shards] of shapes) {
    if (costs.some((cost) => cost.nodes === nodes && cost.initialShards === shards)) continue
    const cost = await costOf(nodes, shards, settings).catch(failed)
    if (cost === undefined) continue
    costs.push(cost)
    await write(costs, settings, pages)
  }
}

async function write(costs: readonly Cost[], settings: Settings, pages: Pages): Promise<void> {
  const cells = (block: Block | undefined) =>
    block === undefined ? ['', ''] : [block.rate, Math.round(block.serverMicros)]
  await pages.write(
    'cost',
    conditions(
      `${shown(KEYS)} keys`,
      `one client with ${IN_FLIGHT} in flight`,
      `${settings.seconds} s`,
    ),
    table(
      ['nodes', 'shards', 'puts/s', 'CPU µs/put', '`txn2`/s', 'CPU µs/`txn2`'],
      costs.map(({ nodes, shards, put, txn2 }) => [nodes, shards, ...cells(put), ...cells(txn2)]),
    ),
    pages.plot('cost', chartOf(costs)),
  )
}

async function costOf(
  nodes: number,
  initialShards: Cost['initialShards'],
  settings: Settings,
): Promise<Cost> {
  console.error(`${nodes} nodes, ${initialShards} shards`)
  const system = await startRingKv({ nodes, shards: initialShards })
  // More nodes share the same cores, so each needs longer to have its code optimized.
  const warmUpMs = (settings.warmUp * 1000 * nodes) / BASE_NODES
  const run = (workload: 'put' | 'txn2', uncountedMs: number): Promise<Block> =>
    runBlock(system, { workload, inFlight: IN_FLIGHT }, settings.seconds * 1000, uncountedMs)
  try {
    const put = await run('put', warmUpMs)
    const txn2 =
      initialShards !== 'default' ? await run('txn2', (warmUpMs * 2) / 3).catch(failed) : undefined
    return { nodes, initialShards, shards: sum(await system.leaders()), put, txn2 }
  } finally {
    await system.stop()
  }
}

function chartOf(all: readonly Cost[]): Chart {
  const byShards = all.filter(({ nodes }) => nodes === BASE_NODES)
  const byNodes = all.filter((cost) => cost.initialShards === 'default')
  const series = (name: string, costs: readonly Cost[], workload: 'put' | 'txn2'): Series => ({
    name,
    points: costs.map((cost) => cost[workload] && [cost.shards, cost[workload].serverMicros]),
  })
  const nodeCounts = byNodes.map(({ nodes }) => nodes).join(' / ')
  const counts = new Set(all.map(({ shards }) => shards))
  return {
    title: 'CPU time per operation, summed over all nodes',
    x: { title: 'shards', isLogarithmic: true, ticks: [...counts].sort((a, b) => a - b) },
    y: { title: 'µs' },
    series: [
      series(`put, ${BASE_NODES} nodes`, byShards, 'put'),
      series(`txn2, ${BASE_NODES} nodes`, byShards, 'txn2'),
      ...(byNodes.length > 1 ? [series(`put, ${nodeCounts} nodes`, byNodes, 'put')] : []),
    ],
  }
}
