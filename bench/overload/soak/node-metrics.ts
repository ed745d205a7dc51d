/** What the metrics of the nodes say about an interval, to explain a high latency in it. */
import type { Cluster } from '../../../test/e2e/harness/real-cluster.ts'
import { shown, table } from '../../lib/report.ts'
import { sum } from '../../lib/statistics.ts'

/** The samples of one node, by name with labels. */
export type Scrape = ReadonlyMap<string, number>

const TIMEOUT_MS = 5000
const COUNTERS =
  /^ringkv_(elections|limit_waits|limit_refusals|lock_waits|request_failures|scheduler_wait_seconds|engine_stall_seconds)_total/
const HISTOGRAMS = ['ringkv_event_loop_late_seconds', 'ringkv_log_sync_seconds']

/** A node that does not answer has no samples. */
export function scrape({ metricsPorts }: Pick<Cluster, 'metricsPorts'>): Promise<Scrape[]> {
  const textAt = async (port: number): Promise<string> => {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    return (await fetch(`http://127.0.0.1:${port}/metrics`, { signal })).text()
  }
  return Promise.all(metricsPorts.map((port) => textAt(port).then(samplesOf, () => new Map())))
}

export function samplesOf(text: string): Scrape {
  const samples = [...text.matchAll(/^(ringkv_.+) (\S+)$/gm)]
  return new Map(samples.map(([, name, value]) => [name!, Number(value)]))
}

/** A table of the counters that have risen, and of the longest times that the histograms saw. */
export function changesTable(before: readonly Scrape[], after: readonly Scrape[]): string {
  const rises = after.map((now, at): Scrape => {
    const earlier = before[at]!
    const known = earlier.size === 0 ? [] : [...now]
    return new Map(known.map(([name, value]) => [name, value - (earlier.get(name) ?? 0)]))
  })
  const row = (title: string, cell: (rise: Scrape) => string | number) => [
    title,
    ...rises.map((rise) => (rise.size === 0 ? 'no answer' : cell(rise))),
  ]
  const counter = (name: string) => row(name, (rise) => rise.get(name) ?? 0)
  const risen = [...new Set(rises.flatMap((rise) => [...rise.keys()]))].filter(
    (name) => COUNTERS.test(name) && sum(rises.map((rise) => rise.get(name) ?? 0)) > 0,
  )
  const histograms = HISTOGRAMS.flatMap((name) => [
    row(`${name}, longest`, (rise) => longest(name, rise)),
    counter(`${name}_sum`),
  ])
  const titles = ['metric', ...after.map((_, at) => `node ${at + 1}`)]
  return table(titles, [...histograms, ...risen.map(counter)])
}

/** The bound of the highest bucket that has grown. */
function longest(histogram: string, rise: Scrape): string {
  const count = rise.get(`${histogram}_count`)
  if (!count) return ''
  const prefix = `${histogram}_bucket{le="`
  const bounds = [...rise]
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, within]) => [parseFloat(name.slice(prefix.length)), within] as const)
    .filter(([seconds]) => Number.isFinite(seconds))
  const covering = bounds.find(([, within]) => within === count)
  return `${covering ? '≤' : '>'} ${shown((covering ?? bounds.at(-1)!)[0] * 1000)} ms`
}
