/**
 * Spreads the work on large bodies over event-loop turns. Many uploads can end in the same turn,
 * and parsing them all at once would delay Raft.
 */
import type { Scheduler } from '../../../base/clock.ts'

/** Bytes of input that are processed in one turn, unless a single step has more. */
const BYTES_PER_TURN = 1 << 19

export class Pacer {
  private readonly scheduler: Scheduler
  private readonly steps: { readonly bytes: number; readonly run: () => void }[] = []

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Resolves in a turn that has room for work on this many bytes. */
  turnFor(bytes: number): Promise<void> {
    return new Promise((run) => {
      if (this.steps.push({ bytes, run }) === 1) this.scheduler.endOfTurn(() => this.runTurn())
    })
  }

  private runTurn(): void {
    const { steps } = this
    for (let bytes = 0; bytes < BYTES_PER_TURN && steps.length > 0;) {
      const step = steps.shift()!
      bytes += step.bytes
      step.run()
    }
    if (steps.length > 0) this.scheduler.endOfTurn(() => this.runTurn())
  }
}
