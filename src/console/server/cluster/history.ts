/** Series for charts, from the history that the nodes keep. */
import { systemClock } from '../../../base/clock.ts'
import type { History } from '../../api/node.ts'
import type { AdminReader } from '../source.ts'

const HISTORY_SECONDS = 3600
/** The newest samples are read again, because a node may have been late with its share. */
const OVERLAP_SECONDS = 30

/** Reads the whole hour once, and afterwards only what is new. */
export class HistoryReader<Name extends string> {
  private readonly admin: Pick<AdminReader, 'call'>
  private readonly names: readonly Name[]
  private readonly nodes: readonly number[]
  /** Values by series name, by time in seconds. */
  private readonly samples = new Map<number, Map<string, number>>()
  private readAtMs = -Infinity

  /** @param nodes the nodes whose series are merged; empty = all */
  constructor(
    admin: Pick<AdminReader, 'call'>,
    names: readonly Name[],
    nodes: readonly number[] = [],
  ) {
    this.admin = admin
    this.names = names
    this.nodes = nodes
  }

  async read(): Promise<History<Name>> {
    const nowMs = systemClock.wallMicros() / 1000
    const elapsed = Math.ceil(Math.max(0, nowMs - this.readAtMs) / 1000)
    const seconds = Math.min(HISTORY_SECONDS, elapsed + OVERLAP_SECONDS)
    const { start, stepMs, series, missing } = await this.admin.call('ShowHistory', {
      names: [...this.names],
      nodes: [...this.nodes],
      seconds,
    })
    // A node that is missing now may later have samples from this period.
    if (!missing.some(({ node }) => this.nodes.includes(node ?? 0))) this.readAtMs = nowMs
    for (const { name, values } of series) {
      for (const [at, value] of (values ?? []).entries()) {
        const time = start / 1e6 + (at * stepMs) / 1000
        const sample = this.samples.get(time) ?? new Map<string, number>()
        // A node that has died since must not take its share out of the earlier samples.
        const isKept = missing.length > 0 && sample.has(name ?? '')
        if (Number.isFinite(value) && !isKept) sample.set(name ?? '', value)
        // The history starts with the first sample, and later gaps stay gaps.
        if (sample.size > 0 || time > Math.min(...this.samples.keys()))
          this.samples.set(time, sample)
      }
    }
    const newest = Math.max(...this.samples.keys())
    for (const time of this.samples.keys()) {
      if (time <= newest - HISTORY_SECONDS) this.samples.delete(time)
    }
    return { ...this.series(), missing: missing.map(({ node }) => node ?? 0) }
  }

  private series(): Omit<History<Name>, 'missing'> {
    const times = [...this.samples.keys()].sort((a, b) => a - b)
    const entries = this.names.map((name) => {
      return [name, times.map((time) => this.samples.get(time)!.get(name) ?? null)]
    })
    return { times, series: Object.fromEntries(entries) as History<Name>['series'] }
  }
}
