/**
 * prom-client's `nodejs_eventloop_lag_*` gauges, computed from the delay of the node's own ticks.
 * The library's monitor would wake an idle node every 10 ms. As there, each scrape reports the
 * samples since the previous one.
 */
import { createHistogram, type RecordableHistogram } from 'node:perf_hooks'
import { Gauge, type Registry } from 'prom-client'

const NANOS_PER_MS = 1e6

const STATISTICS: Readonly<Record<string, (samples: RecordableHistogram) => number>> = {
  min: ({ min }) => min,
  max: ({ max }) => max,
  mean: ({ mean }) => mean,
  stddev: ({ stddev }) => stddev,
  p50: (samples) => samples.percentile(50),
  p90: (samples) => samples.percentile(90),
  p99: (samples) => samples.percentile(99),
}

export class EventLoopLag {
  private readonly samples = createHistogram()
  private readonly latest: Gauge
  private readonly statistics: readonly (readonly [Gauge, (typeof STATISTICS)[string]])[]

  constructor(registry: Registry) {
    const gauge = (name: string, help: string): Gauge => {
      registry.removeSingleMetric(name)
      return new Gauge({ name, help, registers: [registry] })
    }
    this.latest = gauge('nodejs_eventloop_lag_seconds', 'Delay of the latest tick.')
    this.statistics = Object.entries(STATISTICS).map(([name, of]) => {
      const help = `Delay of the ticks since the previous scrape: ${name}.`
      return [gauge(`nodejs_eventloop_lag_${name}_seconds`, help), of]
    })
  }

  record(lateMs: number): void {
    this.latest.set(lateMs / 1000)
    // The histogram takes positive integers only.
    this.samples.record(Math.max(1, Math.round(lateMs * NANOS_PER_MS)))
  }

  /** Sets the gauges for a scrape, and begins the next interval. */
  publish(): void {
    if (this.samples.count === 0) return
    for (const [gauge, of] of this.statistics) gauge.set(of(this.samples) / NANOS_PER_MS / 1000)
    this.samples.reset()
  }
}
