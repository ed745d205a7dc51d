/** The timestamp of a page, over all the times that it starts to read. */
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { QueryTimestamps } from './query-timestamps.ts'

/** Time for this node's clock to pass a shard's oldest readable timestamp, in milliseconds. */
const TOO_OLD_PAUSE_MS = 25

export interface PageTimestamp {
  /** Set while the page reads at an earlier timestamp, expecting no change up to this one. */
  readonly currentAt: Timestamp | undefined
  /** Call each time the page starts to read. */
  choose(page: ScanPage): Timestamp
  /**
   * Gives up the chosen timestamp. Returns the pause in milliseconds after which the page starts
   * again with a later one, or undefined if it cannot.
   */
  abandon(isLate: boolean): number | undefined
  succeeded(): void
}

/** The page has its timestamp, or leaves the choice to its only shard. */
export const GIVEN_TIMESTAMP: PageTimestamp = {
  currentAt: undefined,
  choose: ({ at }) => at,
  abandon: () => undefined,
  succeeded: () => undefined,
}

/** The time at which the page starts to read. Only its first start may get an earlier one. */
export class OwnTimestamp implements PageTimestamp {
  currentAt: Timestamp | undefined
  private readonly timestamps: QueryTimestamps
  private readonly arrivedAt: Timestamp
  private readonly floor: Timestamp
  private hasStarted = false

  /** @param floor the least timestamp that the client accepts; not above `arrivedAt` */
  constructor(timestamps: QueryTimestamps, arrivedAt: Timestamp, floor: Timestamp) {
    this.timestamps = timestamps
    this.arrivedAt = arrivedAt
    this.floor = floor
  }

  choose(page: ScanPage): Timestamp {
    const at = this.now()
    const { timestamps } = this
    const earlier = this.hasStarted ? undefined : timestamps.earlier({ ...page, at }, this.floor)
    this.hasStarted = true
    this.currentAt = earlier && at
    return earlier ?? at
  }

  abandon(isLate: boolean): number | undefined {
    if (this.currentAt === undefined) return isLate ? undefined : TOO_OLD_PAUSE_MS
    this.timestamps.mispredicted(this.now())
    this.currentAt = undefined
    return 0
  }

  succeeded(): void {
    if (this.currentAt !== undefined) this.timestamps.predicted()
  }

  private now(): Timestamp {
    return timestamp(Math.max(this.timestamps.context.options.clock.now(), this.arrivedAt))
  }
}
