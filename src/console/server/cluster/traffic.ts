/** The charts of the Overview page. */
import type { Traffic } from '../../api/cluster.ts'
import type { AdminReader } from '../source.ts'
import { HistoryReader } from './history.ts'

const NAMES = ['requests', 'reads', 'writes', 'failures', 'conflicts', 'p50Ms', 'p99Ms'] as const

export class TrafficHistory {
  private readonly history: HistoryReader<(typeof NAMES)[number]>

  constructor(admin: Pick<AdminReader, 'call'>) {
    this.history = new HistoryReader(admin, NAMES)
  }

  async read(): Promise<Traffic> {
    const { series, ...rest } = await this.history.read()
    const { failures: errors, p50Ms: p50, p99Ms: p99, ...rates } = series
    return { ...rest, ...rates, errors, p50, p99 }
  }
}
