/**
 * Measures the rates of clusters of several sizes, with the default settings. Every node gets the
 * same share of a core, as a stand-in for a machine of its own, and all clocks are slowed in
 * proportion. That requires root and the `cpu` controller of cgroups v1 or v2.
 *
 * The clusters run side by side, so a change in the machine's speed affects all of them at once.
 * In turns, their load would not be steady, and the load policy reacts only to one that is.
 */
import { nodeShare } from '../lib/cgroup.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { shown } from '../lib/report.ts'
import type { Workload } from '../lib/scaling-workloads.ts'
import { slowClocks } from '../lib/slow-clocks.ts'
import { checkTargets, type Target } from '../lib/targets.ts'
import type { Measured } from './capacity/report.ts'

type Gains = Readonly<Partial<Record<number, number>>>

/**
 * The least rates relative to three nodes, by the number of nodes. The workloads run in this order:
 * the later ones split shards, which would slow the random transfers of three nodes for good.
 */
const REQUIRED: Readonly<Record<Workload, Gains>> = {
  'random transfers': { 4: 0.85, 6: 1.2, 12: 1.6 },
  'transfers in one tag': { 4: 1.3, 6: 1.7, 12: 3 },
  puts: { 4: 1.3, 6: 1.7, 12: 3 },
}
const AIMS: Readonly<Partial<Record<Workload, Gains>>> = {
  'random transfers': { 4: 1.1, 6: 1.6, 12: 3 },
}
const ALL = Object.keys(REQUIRED) as Workload[]

const { only, publish, ...flags } = parseFlags('capacity', {
  nodes: [[4, 6, 12], 'the sizes that are compared with three nodes'],
  only: [[''], `prefixes of workloads: ${ALL.join(', ')}`],
  rounds: [7, 'rounds that count, for each workload'],
  settleMax: [240, 'seconds of the slowed clocks after which rounds count, steady or not'],
  publish: [false, 'write the results into docs/performance.md'],
})
const workloads = ALL.filter((name) => only.some((prefix) => name.startsWith(prefix)))
if (workloads.length === 0) refuse(`--only matches none of: ${ALL.join(', ')}`)
if (![...flags.nodes, flags.rounds].every(Number.isInteger))
  refuse('--nodes and --rounds must be whole numbers')

// Each node's cgroup adds a handler that removes it at exit.
process.setMaxListeners(0)
const nodes = [...new Set([3, ...flags.nodes])]
const time = { speed: nodeShare(nodes.reduce((a, b) => a + b)), originMs: Date.now() }
console.error(
  `clusters of ${nodes.join(', ')} nodes, with ${shown(time.speed)} cores for each node;`,
  `one second below lasts ${shown(1 / time.speed)} real seconds`,
)
slowClocks(time)
// These load the SDK, which must find the slow clocks.
const { measure } = await import('./capacity/measure.ts')
const { chartOf, gainsOf, ratesTable, warmUpText } = await import('./capacity/report.ts')
const { ROUND_SECONDS } = await import('./capacity/steady-state.ts')
const { median } = await import('../lib/statistics.ts')
const { Pages } = await import('../publish/pages.ts')
const { conditions } = await import('../publish/settings.ts')

const pages = publish ? new Pages('.', '.') : undefined
const results: Measured[][] = []
const paragraphs: string[] = []
for await (const all of measure({ ...flags, nodes, workloads }, time)) {
  results.push(all)
  paragraphs.push(`${warmUpText(all)}\n\n${ratesTable(all)}`)
  console.log(`${paragraphs.at(-1)!}\n`)
}
const about = conditions(
  `${shown(time.speed)} cores per node`,
  'one client per cluster',
  `${flags.rounds} × ${ROUND_SECONDS} s`,
)
await pages?.write('capacity', about, ...paragraphs, pages.plot('capacity', chartOf(results)))
checkTargets({ requirements: targetsOf(REQUIRED), aims: targetsOf(AIMS) })

function targetsOf(bounds: typeof AIMS): Target[] {
  return results.flatMap((all) =>
    all.flatMap((measured): Target[] => {
      const bound = bounds[measured.workload]?.[measured.nodes]
      const title = `${measured.workload}, ${measured.nodes} nodes / 3`
      return bound === undefined ? [] : [[title, median(gainsOf(measured, all)), '≥', bound]]
    }),
  )
}
