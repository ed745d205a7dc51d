/**
 * Runs a large cluster of real nodes on simulated time, through the scenario of
 * test/cluster/scale/scenario.ts. Smaller clusters only count their costs, for comparison. All
 * counts and simulated times repeat exactly.
 */
import type { Chart } from '../../src/cli/kvbench/chart.ts'
import {
  BASE_NODES,
  costRequirements,
  faultRequirements,
} from '../../test/cluster/scale/requirements.ts'
import { Scenario, type Costs, type Phase } from '../../test/cluster/scale/scenario.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { shown, table } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'
import { Pages } from '../publish/pages.ts'
import { conditions } from '../publish/settings.ts'

/** The phases that only count the cost of an operation are shorter than this. */
const BRIEF_SECONDS = 0.25

function cpuMinutes(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 60e6
}

const { nodes, smaller, publish } = parseFlags('scale', {
  nodes: [1000, 'nodes of the cluster'],
  smaller: [[49, 193], `sizes besides ${BASE_NODES} nodes whose costs are counted`],
  defaultShards: [true, 'use the default number of shards, as every run does'],
  publish: [false, 'write the results into docs/performance.md'],
})
if (![nodes, ...smaller].every((size) => Number.isInteger(size) && size >= BASE_NODES))
  refuse(`a cluster must have a whole number of nodes, and at least ${BASE_NODES}`)
const pages = publish ? new Pages(process.cwd(), process.cwd()) : undefined

const costs: Costs[] = []
for (const size of [...new Set([BASE_NODES, ...smaller])].sort((a, b) => a - b)) {
  if (size < nodes) costs.push(await new Scenario(size).costs())
}
const scenario = new Scenario(nodes, ({ name }) => {
  console.error(`${name}: done after ${shown(cpuMinutes())} CPU minutes`)
})
costs.push(await scenario.costs())
const outcome = await scenario.faults()
const [minutes, gibibytes] = [cpuMinutes(), process.resourceUsage().maxRSS / 2 ** 20]

console.log(`${costTable(costs)}\n\n${phaseTable(scenario.phases)}\n`)
if (pages !== undefined) {
  const used = `${Math.ceil(minutes)} CPU minutes and ${gibibytes.toFixed(1)} GiB`
  const checked = `${shown(outcome.acknowledged)} checked puts and transfers`
  const plot = pages.plot('scale', chartOf(costs))
  const faults = phaseTable(scenario.phases.filter(({ seconds }) => seconds > BRIEF_SECONDS))
  await pages.write('scale', conditions(checked, used), costTable(costs), plot, faults)
}
checkTargets({
  requirements: [
    ...costRequirements(costs[0]!, costs.at(-1)!),
    ...faultRequirements(outcome),
    ['CPU minutes', minutes, '≤', 30],
    ['memory, GiB', gibibytes, '≤', 16],
  ],
})
process.exit()

function costTable(all: readonly Costs[]): string {
  const row = (title: string, valueOf: (costs: Costs) => number) => [title, ...all.map(valueOf)]
  return table(
    ['nodes', ...all.map((each) => shown(each.nodes))],
    [
      row('shards', ({ shards }) => shards),
      row('packets for a put', ({ put }) => put),
      row('packets for a get', ({ get }) => get),
      row('packets for a transfer', ({ transfer }) => transfer),
      row('heartbeats a second, idle node', ({ idle }) => Math.round(idle.heartbeats)),
      row('heartbeats a second, busiest coordinator', (each) => each.transferring.mostHeartbeats),
    ],
  )
}

function phaseTable(phases: readonly Phase[]): string {
  return table(
    [
      `${shown(nodes)} nodes`,
      'lasts, s',
      'outage, s',
      'packets/s: mean',
      'busiest node',
      'busiest placement member',
    ],
    phases.map(({ name, seconds, outageMs, mean, busiest, placement }) => [
      name,
      seconds.toFixed(1),
      outageMs === undefined ? '' : (outageMs / 1000).toFixed(2),
      ...[mean, busiest, placement].map(Math.round),
    ]),
  )
}

function chartOf(all: readonly Costs[]): Chart {
  const series = (name: string, valueOf: (costs: Costs) => number) => {
    return { name, points: all.map((each) => [each.nodes, valueOf(each)] as const) }
  }
  return {
    title: 'Packets between nodes for one operation, on simulated time',
    x: { title: 'nodes', isLogarithmic: true, ticks: all.map((each) => each.nodes) },
    y: { title: 'packets' },
    series: [
      series('put', ({ put }) => put),
      series('get', ({ get }) => get),
      series('transfer', ({ transfer }) => transfer),
    ],
  }
}
