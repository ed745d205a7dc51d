/** Formats the results of alternating rounds as Markdown tables. */
import { isContended, titleOf, type Block, type WorkloadResults } from './measure.ts'
import { shownSpread, table } from '../../lib/report.ts'
import { latenciesOf, median, percentileMs, ratios, sum } from '../../lib/statistics.ts'

/** A row for each workload and system. */
export function ratesTable(found: readonly WorkloadResults[]): string {
  const rows = found.flatMap(({ measure, blocks }) =>
    [...blocks].map(([name, all]) => {
      const latencies = latenciesOf(all)
      const middle = (of: 'rate' | 'serverMicros' | 'waitedMicros' | 'clientMicros'): number =>
        Math.round(median(all.map((block) => block[of])))
      return [
        ...[titleOf(measure), name, middle('rate'), latencies.mean / 1000],
        ...[50, 99, 99.9].map((percentile) => percentileMs(latencies, percentile)),
        isContended(measure) ? attemptsPerCommit(all).toFixed(2) : '',
        ...[middle('serverMicros'), middle('waitedMicros'), middle('clientMicros')],
      ]
    }),
  )
  const times = ['mean ms', 'p50 ms', 'p99 ms', 'p99.9 ms']
  const costs = ['servers µs/op', 'waited µs/op', 'client µs/op']
  return table(['workload', 'store', 'ops/s', ...times, 'attempts', ...costs], rows)
}

/** A row for each workload and pair of a RingKV cluster and another system. */
export function ratiosTable(found: readonly WorkloadResults[]): string {
  const rows: string[][] = []
  for (const { measure, blocks } of found) {
    for (const [ownName, own] of blocks) {
      for (const [name, other] of blocks) {
        if (!ownName.startsWith('RingKV') || name.startsWith('RingKV')) continue
        const at = (percentile: number) =>
          ratios(other, own, ({ latencies }) => percentileMs(latencies, percentile))
        const cpu = ratios(other, own, ({ serverMicros }) => serverMicros)
        const figures = [ratios(own, other, ({ rate }) => rate), at(50), at(99), cpu]
        rows.push([titleOf(measure), `${ownName} / ${name}`, ...figures.map(shownSpread)])
      }
    }
  }
  return table(['workload', 'stores', 'rate', 'p50', 'p99', 'server CPU'], rows)
}

export function attemptsPerCommit(blocks: readonly Block[]): number {
  return sum(blocks.map(({ attempts }) => attempts)) / latenciesOf(blocks).totalCount
}
