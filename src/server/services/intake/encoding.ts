/**
 * Spreads the encoding of large responses over turns of the event loop. The `responses` pool has
 * room for tens of megabytes of rows, and encoding them all in one turn would delay heartbeats.
 */
import type { Scheduler } from '../../../base/clock.ts'

/** The bytes of rows after which further large responses wait for the next turn. */
export const TURN_BYTES = 4 << 20

export class Encoding {
  private readonly scheduler: Pick<Scheduler, 'endOfTurn'>
  private readonly waiting: { readonly bytes: number; readonly encode: () => void }[] = []
  private turnBytes = 0

  constructor(scheduler: Encoding['scheduler']) {
    this.scheduler = scheduler
  }

  /** Calls `encode` now if this turn has room, and otherwise in order of arrival. */
  run(bytes: number, encode: () => void): void {
    this.waiting.push({ bytes, encode })
    this.drain()
  }

  private drain(): void {
    while (this.turnBytes < TURN_BYTES && this.waiting.length > 0) {
      const { bytes, encode } = this.waiting.shift()!
      if (this.turnBytes === 0) this.scheduler.endOfTurn(() => this.nextTurn())
      this.turnBytes += bytes
      encode()
    }
  }

  private nextTurn(): void {
    this.turnBytes = 0
    this.drain()
  }
}
