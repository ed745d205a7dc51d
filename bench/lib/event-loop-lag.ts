/** Reads the event-loop lag of nodes from their metrics. */

/**
 * Cumulative tick counts by upper bound of lag in milliseconds, ascending. The last bound is
 * Infinity.
 */
export type LagHistogram = ReadonlyMap<number, number>

const BUCKET = /^ringkv_event_loop_late_seconds_bucket\{le="(.+)"\} (\d+)$/gm

/** The lag histogram, since its start, of the node that serves metrics on `port`. */
export async function lagHistogramAt(port: number): Promise<LagHistogram> {
  const response = await fetch(`http://127.0.0.1:${port}/metrics`)
  const buckets = [...(await response.text()).matchAll(BUCKET)]
  if (buckets.length === 0) throw new Error(`no event-loop lag metric on port ${port}`)
  return new Map(
    buckets.map(([, bound, count]) => [
      bound === '+Inf' ? Infinity : Number(bound) * 1000,
      Number(count),
    ]),
  )
}

export function since(before: LagHistogram | undefined, now: LagHistogram): LagHistogram {
  return new Map([...now].map(([ms, count]) => [ms, count - (before?.get(ms) ?? 0)]))
}

/** Counts the ticks that lagged by more than `ms`, which must be a bucket bound. */
function ticksLaterThan(ms: number, all: readonly LagHistogram[]): number {
  return all.reduce((sum, each) => sum + each.get(Infinity)! - each.get(ms)!, 0)
}

/** The lowest bucket bound that covers 99% of the ticks, in milliseconds. */
export function p99Of(all: readonly LagHistogram[]): number {
  const ticks = all.reduce((sum, each) => sum + each.get(Infinity)!, 0)
  return [...all[0]!.keys()].find((ms) => ticksLaterThan(ms, all) <= ticks / 100)!
}
