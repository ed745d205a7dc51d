/** How late the event loops of nodes are with their ticks, by their metrics. */

/** By milliseconds, rising: how many ticks were late by so much at most. The last is Infinity. */
export type Lateness = ReadonlyMap<number, number>

const BUCKET = /^ringkv_event_loop_late_seconds_bucket\{le="(.+)"\} (\d+)$/gm

/** Of the node that serves its metrics at `port`, since its start. */
export async function latenessAt(port: number): Promise<Lateness> {
  const response = await fetch(`http://127.0.0.1:${port}/metrics`)
  const buckets = [...(await response.text()).matchAll(BUCKET)]
  if (buckets.length === 0) throw new Error(`the metrics at port ${port} tell no lateness`)
  return new Map(
    buckets.map(([, bound, count]) => [
      bound === '+Inf' ? Infinity : Number(bound) * 1000,
      Number(count),
    ]),
  )
}

export function since(before: Lateness | undefined, now: Lateness): Lateness {
  return new Map([...now].map(([ms, count]) => [ms, count - (before?.get(ms) ?? 0)]))
}

/** @param ms the bound of a bucket */
export function ticksLaterThan(ms: number, all: readonly Lateness[]): number {
  return all.reduce((sum, each) => sum + each.get(Infinity)! - each.get(ms)!, 0)
}

/** The least bound that 99 % of the ticks have kept, in milliseconds. */
export function p99Of(all: readonly Lateness[]): number {
  const ticks = all.reduce((sum, each) => sum + each.get(Infinity)!, 0)
  return [...all[0]!.keys()].find((ms) => ticksLaterThan(ms, all) <= ticks / 100)!
}
