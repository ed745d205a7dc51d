/** The tables and the plot of `capacity`. The first cluster is the base of the ratios. */
import type { Chart } from '../../../src/cli/kvbench/chart.ts'
import { shown, shownSpread, table } from '../../lib/report.ts'
import type { Workload } from '../../lib/scaling-workloads.ts'
import { mean, median, ratios } from '../../lib/statistics.ts'
import type { Round } from './limited-cluster.ts'
import { isSettled, ROUND_SECONDS, warmAfterSeconds, type Periods } from './steady-state.ts'

/** One cluster under one workload. */
export interface Measured extends Periods {
  readonly workload: Workload
  readonly nodes: number
}

/** The rate of each round, relative to that of the base. */
export function gainsOf({ rounds }: Measured, [base]: readonly Measured[]): number[] {
  return ratios(rounds, base!.rounds, ({ rate }) => rate)
}

function percentages(uses: readonly number[]): string {
  return uses.map((use) => Math.round(100 * use)).join(' ')
}

export function progressLine(seconds: number, round: Round): string {
  const { rate, cpuMicros, uses, leaders, verdicts } = round
  return [
    `${seconds} s, ${uses.length} nodes: ${shown(rate)}/s, ${shown(cpuMicros)} µs`,
    `use ${percentages(uses)}`,
    `leaders ${leaders.join(' ')}`,
    ...new Set(verdicts.map((verdict) => verdict.replace(/^.*?; | \(.*/g, ''))),
  ].join('; ')
}

export function ratesTable(all: readonly Measured[]): string {
  const rows = all.map((measured) => {
    const { nodes, rounds } = measured
    const typical = (name: 'rate' | 'p50Ms' | 'p99Ms'): number =>
      Math.round(median(rounds.map((round) => round[name])))
    const uses = rounds[0]!.uses.map((_, at) => mean(rounds.map((round) => round.uses[at]!)))
    return [
      ...[nodes, rounds.at(-1)!.leaders.length, typical('rate')],
      measured === all[0] ? '' : shownSpread(gainsOf(measured, all)),
      ...[typical('p50Ms'), typical('p99Ms'), percentages(uses.sort((a, b) => b - a))],
    ]
  })
  const titles = ['nodes', 'shards', 'ops/s', 'ratio', 'p50 ms', 'p99 ms']
  return table([...titles, "each node's use of its share, %"], rows)
}

/** Names the workload, and says how long the clusters ran before the rounds that count. */
export function warmUpText(all: readonly Measured[]): string {
  const { workload, settling } = all[0]!
  const warm = all.map((measured) => warmAfterSeconds(measured.settling) ?? Infinity)
  const seconds = settling.length * ROUND_SECONDS
  const changing = all.filter((measured) => !isSettled(measured)).map(({ nodes }) => `${nodes}`)
  return [
    `**${workload[0]!.toUpperCase()}${workload.slice(1)}**, after ${seconds} s.`,
    warm.includes(Infinity)
      ? 'The CPU time of an operation was still falling.'
      : `The CPU time of an operation had stopped falling after ${Math.max(...warm)} s.`,
    changing.length > 0
      ? `Not yet steady: ${new Intl.ListFormat('en').format(changing)} nodes.`
      : '',
  ]
    .join(' ')
    .trim()
}

export function chartOf(byWorkload: readonly (readonly Measured[])[]): Chart {
  const sizes = byWorkload[0]!.map(({ nodes }) => nodes)
  const proportional = sizes.map((nodes) => [nodes, nodes / sizes[0]!] as const)
  return {
    title: `Rate relative to ${sizes[0]!} nodes`,
    x: { title: 'nodes', ticks: sizes },
    y: { title: 'relative rate' },
    series: [
      ...byWorkload.map((all) => ({
        name: all[0]!.workload,
        points: all.map((measured) => [measured.nodes, median(gainsOf(measured, all))] as const),
      })),
      { name: 'in proportion', points: proportional, isReference: true },
    ],
  }
}
