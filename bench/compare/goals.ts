/** Compares the results of `bench:compare` with the project's performance goals. */
import { p99Of } from '../event-loop-lag.ts'
import type { Block } from './measure.ts'
import { advantage, spreadOf, table, type WorkloadResults } from './report.ts'
import type { Workload } from './system.ts'

/** `floor` is the worst acceptable value. It is above the goal if lower is better. */
type Goal = readonly [title: string, value: number | undefined, goal: number, floor: number]

/**
 * Returns a Markdown table with a row for each measured goal.
 * @param coldRate RingKV's puts per second right after its start
 */
export function goalsTable(found: readonly WorkloadResults[], coldRate: number): string {
  const rows = goalsOf(found, coldRate).flatMap(([title, value, goal, floor]) => {
    if (value === undefined) return []
    const meets = (bound: number): boolean => (goal > floor ? value >= bound : value <= bound)
    const met = meets(goal) ? 'goal' : meets(floor) ? 'floor' : '**neither**'
    return [[title, met, value.toFixed(value < 10 ? 2 : 0), String(goal), String(floor)]]
  })
  return table(['metric', 'met', 'measured', 'goal', 'floor'], rows)
}

function goalsOf(found: readonly WorkloadResults[], coldRate: number): readonly Goal[] {
  const of = (workload: Workload, inFlight: number) =>
    found.find(({ measure }) => measure.workload === workload && measure.inFlight === inFlight)
  const own = (workload: Workload, inFlight: number) => of(workload, inFlight)?.blocks.get('RingKV')
  const toEtcd = (workload: Workload, inFlight: number, what: 'rate' | 'p50' | 'p99') => {
    const one = of(workload, inFlight)
    return one && advantage(one, 'etcd', what)?.median
  }
  const toPut = (workload: Workload, inFlight: number, figure: (block: Block) => number) => {
    const [blocks, puts] = [own(workload, inFlight), own('put', inFlight)]
    if (blocks === undefined || puts === undefined) return undefined
    return spreadOf(blocks.map((block, round) => figure(block) / figure(puts[round]!))).median
  }
  const rate = (block: Block): number => block.rate
  const p50 = (block: Block): number => block.latencies.getValueAtPercentile(50)
  const transfers = found.find(
    ({ measure: { workload, keys, lock } }) => workload === 'transfer' && keys === 10 && !lock,
  )
  const load = own('put', 256)
  const all = found.flatMap(({ blocks }) => blocks.get('RingKV') ?? [])
  return [
    ['put p50, 1 in flight: etcd / RingKV', toEtcd('put', 1, 'p50'), 1, 0.8],
    ['puts/s, 256 in flight: RingKV / etcd', toEtcd('put', 256, 'rate'), 2, 1.4],
    ['puts/s, 1024 in flight: RingKV / etcd', toEtcd('put', 1024, 'rate'), 2, 1.7],
    ['put p99, 256 in flight: etcd / RingKV', toEtcd('put', 256, 'p99'), 2, 1],
    ['gets/s, 256 in flight: RingKV / etcd', toEtcd('get', 256, 'rate'), 10, 7],
    ['rate, 256 in flight: txn / put', toPut('txn', 256, rate), 0.8, 0.6],
    ['rate, 256 in flight: txn2 / put', toPut('txn2', 256, rate), 0.4, 0.33],
    ['p50, 1 in flight: txn2 / put', toPut('txn2', 1, p50), 1.6, 2],
    [
      'transfers/s among 10 keys: RingKV / etcd',
      transfers && advantage(transfers, 'etcd', 'rate')?.median,
      15,
      5,
    ],
    ['puts/s: first 10 s / later', load && coldRate / spreadOf(load.map(rate)).median, 0.9, 0.8],
    ['peak memory per node, MiB', Math.max(...all.map((block) => block.peakMib)), 300, 400],
    ['event-loop lag p99, 256 puts, ms', load && p99Of(load.flatMap((b) => b.lateness)), 10, 15],
  ]
}
