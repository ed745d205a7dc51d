/** How far the copies of replicas are, and how far they were up to a minute ago. */
import type { Timestamp } from '../../base/ids.ts'
import { isCopying, SNAPSHOT_NOTE, type Operator } from '../state/operator.ts'
import type { Settings } from '../state/settings.ts'

/** The period over which the rate of a task is measured, in microseconds. */
export const RECENT_US = 60_000_000

export interface CopySample {
  readonly at: Timestamp
  /** The `copiedFraction` of each running operator, by id. */
  readonly fractions: ReadonlyMap<number, number>
}

/** The fraction of its data that the operator's new replica has; 0 if the copy was abandoned. */
export function copiedFraction(operator: Operator): number {
  const { action, state, note, progress } = operator
  if (action.kind !== 'replace' || action.add === 0) return 0
  if (!isCopying(operator)) return Number(state === 'running' || state === 'done')
  // After the snapshot, the progress counts log entries.
  if (note !== SNAPSHOT_NOTE) return Number(progress.done > 0)
  return progress.done / Math.max(1, progress.total)
}

/** Soft state of the placement leader. */
export class CopyHistory {
  private samples: CopySample[] = []
  private pace = ''

  get oldest(): CopySample | undefined {
    return this.samples[0]
  }

  /** Call once a second. A pause or a new rate makes the earlier samples meaningless. */
  record(running: readonly Operator[], settings: Settings, now: Timestamp): void {
    const pace = `${settings.rebalancePaused} ${settings.snapshotRate}`
    this.samples = pace === this.pace ? this.samples.filter(({ at }) => at > now - RECENT_US) : []
    this.pace = pace
    const fractions = new Map(running.map((operator) => [operator.id, copiedFraction(operator)]))
    this.samples.push({ at: now, fractions })
  }
}
