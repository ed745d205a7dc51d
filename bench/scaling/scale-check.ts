/**
 * Checks on simulated time that more nodes serve more operations. Each node has a core, and the
 * busiest one limits its cluster by its steps and packets. These counts repeat exactly, so they
 * guard against regressions at sizes that `capacity` cannot run.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { parseFlags, refuse } from '../lib/flags.ts'
import { shown, table } from '../lib/report.ts'
import { WORKLOADS, type Workload } from '../lib/scaling-workloads.ts'
import { checkTargets, type Target } from '../lib/targets.ts'
import { conditions, shardsText } from '../publish/settings.ts'
import type { Layout, Result } from './scale-check/simulation.ts'
import { COUNTING_FLAGS } from './scale-check/step-counter.ts'

/** Every ratio is relative to three nodes with one shard. */
const BASE: Layout = { nodes: 3, shards: 'default' }

// Each simulation adds a handler that ends it at exit.
process.setMaxListeners(0)

const { nodes, callers } = parseFlags('scale-check', {
  nodes: [[3, 6, 12, 24, 49, 193], 'sizes, each with as many shards as nodes'],
  callers: [64, 'operations in flight for each node'],
})
if (!nodes.every((size) => Number.isInteger(size) && size >= BASE.nodes))
  refuse(`a cluster must have a whole number of nodes, and at least ${BASE.nodes}`)
if (!Number.isInteger(callers)) refuse('--callers must be a whole number')

async function simulate(layout: Layout): Promise<Result> {
  const args = [JSON.stringify({ layout, callers })]
  const execArgv = [...COUNTING_FLAGS, '--max-old-space-size=8000', '--max-semi-space-size=128']
  const child = fork('bench/scaling/scale-check/simulation.ts', args, { execArgv })
  process.once('exit', () => child.kill())
  let result: Result | undefined
  child.on('message', (message) => (result = message as Result))
  await once(child, 'close')
  if (result === undefined) throw new Error(`the simulation of ${layout.nodes} nodes has failed`)
  return result
}

function gainOf(result: Result, other: Result, workload: Workload): number {
  return other.figures[workload].micros / result.figures[workload].micros
}

/** Each size must serve more than the one before it. */
function risesOf(ascending: readonly Result[]): Target[] {
  return ascending.slice(1).flatMap((result, at) =>
    WORKLOADS.map((name): Target => {
      const smaller = ascending[at]!
      const title = `${name}, ${result.nodes} / ${smaller.nodes} nodes`
      return [title, gainOf(result, smaller, name), '≥', 1.05]
    }),
  )
}

function countsTable(results: readonly Result[]): string {
  const rows = results.map((result) => [
    ...[result.nodes, result.shards],
    ...WORKLOADS.map((name) => {
      const { steps, packets } = result.figures[name]
      const gain = gainOf(result, results[0]!, name)
      return `${gain.toFixed(2)} (${shown(Math.round(steps))}; ${packets.toPrecision(2)})`
    }),
  ])
  const legend = 'relative capacity (steps; packets of the busiest node for one operation)'
  return `${table(['nodes', 'shards', ...WORKLOADS], rows)}\n\nEach cell: ${legend}`
}

const sizes = [...new Set(nodes)].sort((a, b) => a - b)
const layouts = [BASE, ...sizes.map((size) => ({ nodes: size, shards: size }))]
const results: Result[] = []
const aims: Target[] = []
// The largest takes longer than all others together, so it runs beside them.
const largest = simulate(layouts.at(-1)!)
for (const layout of layouts) {
  const result = await (layout === layouts.at(-1) ? largest : simulate(layout))
  results.push(result)
  const name = `${layout.nodes} nodes with ${shardsText(result.shards)}`
  const counts = Object.values(result.figures)
  const shares = counts.map(({ busy, meanBusy }) => `${shown(busy)} (mean ${shown(meanBusy)})`)
  console.log(`${name}: the busiest node works ${shares.join(', ')} of the time`)
  const least = Math.min(...counts.map(({ busy }) => busy))
  aims.push([`${name}, saturation of the busiest`, least, '≥', 0.85])
}
const load = `one client with ${callers} callers for each node`
console.log(`\n${conditions(load, 'simulated time')}\n\n${countsTable(results)}`)
checkTargets({ requirements: risesOf(results.slice(1)), aims })
