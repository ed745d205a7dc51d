/** The charts of the Overview page, from the history that the nodes keep. */
import type { Series, Traffic } from '../../api/cluster.ts'
import type { AdminReader } from '../source.ts'

const NAMES = {
  requests: 'requests',
  reads: 'reads',
  writes: 'writes',
  errors: 'failures',
  conflicts: 'conflicts',
  p50: 'p50Ms',
  p99: 'p99Ms',
} as const

export async function readTraffic(admin: AdminReader): Promise<Traffic> {
  const { start, stepMs, series, missing } = await admin.showHistory({
    names: Object.values(NAMES),
  })
  const length = Math.max(0, ...series.map(({ values }) => values?.length ?? 0))
  const times = Array.from({ length }, (_, at) => start / 1e6 + (at * stepMs) / 1000)
  const samples = (name: string): Series => {
    const values = series.find((each) => each.name === name)?.values ?? []
    return times.map((_, at) => (Number.isFinite(values[at]) ? values[at]! : null))
  }
  return {
    times,
    requests: samples(NAMES.requests),
    reads: samples(NAMES.reads),
    writes: samples(NAMES.writes),
    errors: samples(NAMES.errors),
    conflicts: samples(NAMES.conflicts),
    p50: samples(NAMES.p50),
    p99: samples(NAMES.p99),
    missing: missing.map(({ node }) => node ?? 0),
  }
}
