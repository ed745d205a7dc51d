/** A node's scheduler on an event loop whose turns the test runs. */
import { EndOfTurnQueue, systemScheduler } from '../../../../src/base/clock.ts'
import { Meters } from '../../../../src/metrics/meters.ts'
import {
  WorkScheduler,
  type WorkSchedulerOptions,
} from '../../../../src/server/flow/scheduling/work-scheduler.ts'
import { promisesSettle } from '../../promises.ts'

/** On the real event loop, with a clock that stands still. */
export function testWork(overrides: Partial<WorkSchedulerOptions> = {}): WorkScheduler {
  return new WorkScheduler({
    clock: { monotonicMs: () => 0 },
    scheduler: systemScheduler,
    meters: new Meters(),
    ...overrides,
  })
}

export class ManualLoop {
  /** Each turn takes a millisecond. */
  turns = 0
  readonly meters = new Meters()
  private readonly due: (() => void)[] = []
  private readonly queue = new EndOfTurnQueue((run) => this.due.push(run))
  readonly work = testWork({
    clock: { monotonicMs: () => this.turns },
    scheduler: { afterTurn: (run) => this.queue.addFlush(run) },
    meters: this.meters,
  })

  get isIdle(): boolean {
    return this.due.length === 0
  }

  async turn(count = 1): Promise<void> {
    for (let i = 0; i < count; i++) {
      await promisesSettle()
      this.turns++
      for (const step of this.due.splice(0)) step()
      await promisesSettle()
    }
  }
}
