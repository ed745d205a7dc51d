/**
 * Shares the node's event loop between writes and everything else.
 *
 * A write needs several turns of the event loop on each replica, and waits in each for all other
 * work of that turn. Raft, log writes and apply therefore never wait here, and every other class of
 * work has a budget for each turn. Work beyond it waits for a later turn. Turns follow each other
 * without a pause, so a budget bounds the length of a turn, and not the rate of its class.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import { WORK_CLASSES, type WorkClass } from '../../../flow/work-class.ts'
import type { Meters } from '../../../metrics/meters.ts'
import { FairQueue } from '../../../flow/fair-queue.ts'

export interface WorkSchedulerOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Pick<Scheduler, 'afterTurn'>
  readonly meters: Pick<Meters, 'schedulerWaits' | 'schedulerWaitSeconds' | 'apply' | 'limits'>
}

/**
 * The budgets of a turn, beside writes and without them. Long turns need less CPU time for the same
 * work: pages a third less. Larger batches of requests would not overlap with the client's work.
 */
const BUDGETS: Readonly<Record<WorkClass, { readonly short: number; readonly long: number }>> = {
  write: { short: 2048, long: 2048 },
  read: { short: 512, long: 2048 },
  page: { short: 512, long: 16_384 },
  large: { short: 512, long: 2048 },
  background: { short: 512, long: 2048 },
}
/** Turns stay short for this many milliseconds after a write. */
const WRITES_HOLD_MS = 5000
/**
 * Node.js sends a turn's output only in the next turn, after its events. Waiting work therefore
 * skips a turn that has output, but at most this many in a row.
 */
const SKIPPED_TURNS_MAX = 2
/**
 * None is skipped once a budget is this many milliseconds old. The turns are then long in any case,
 * as in a flood of calls, and waiting work would only lose its share.
 */
const SKIPPING_MS = 10

interface Waiter {
  readonly sinceMs: number
  readonly run: () => void
}

class Lane {
  readonly waiting = new FairQueue<Waiter>()
  /** The cost of what has run in this turn. */
  spent = 0
}

export class WorkScheduler {
  /** Whether the node has had a write recently, as of the last turn with any work. */
  hasWrites = false
  private readonly options: WorkSchedulerOptions
  private readonly lanes = Object.fromEntries(
    WORK_CLASSES.map((name) => [name, new Lane()]),
  ) as Readonly<Record<WorkClass, Lane>>
  /** The lane whose waiting work is running. */
  private serving: Lane | undefined
  private waiters = 0
  private isScheduled = false
  private hasOutput = false
  private skippedTurns = 0
  /** When the present budgets were first used. */
  private budgetSinceMs = 0
  private hasNewWrite = false
  private lastWriteMs = -Infinity
  /** The work of apply so far. It tells a follower that there are writes. */
  private appliedWork = 0

  constructor(options: WorkSchedulerOptions) {
    this.options = options
  }

  /** Whether work of this class may run now. It must then be charged. */
  hasRoom(workClass: WorkClass): boolean {
    const lane = this.lanes[workClass]
    const isNext = lane.waiting.size === 0 || lane === this.serving
    const { short, long } = BUDGETS[workClass]
    return isNext && lane.spent < (this.hasWrites ? short : long)
  }

  /** @param cost in the unit of work-costs.ts */
  charge(workClass: WorkClass, cost: number): void {
    this.lanes[workClass].spent += cost
    this.hasOutput = true
    this.schedule()
  }

  /** Calls `run` in a later turn, in which its class has room. */
  wait(workClass: WorkClass, connection: unknown, run: () => void): void {
    const sinceMs = this.options.clock.monotonicMs()
    this.lanes[workClass].waiting.add(connection, { sinceMs, run })
    this.waiters++
    this.options.meters.limits.scheduler.waits++
    this.schedule()
  }

  /** Charges and runs the work, now or in a later turn. */
  run(workClass: WorkClass, connection: unknown, cost: number, work: () => void): void {
    if (this.hasRoom(workClass)) {
      this.charge(workClass, cost)
      work()
    } else this.wait(workClass, connection, () => this.run(workClass, connection, cost, work))
  }

  /** A client's write has arrived, so turns must be short. */
  writeArrived(): void {
    this.hasWrites = this.hasNewWrite = true
    this.schedule()
  }

  /** Raft has run in this turn, so its messages and responses are about to be sent. */
  raftRan(): void {
    this.hasOutput = true
  }

  private schedule(): void {
    if (this.isScheduled) return
    this.isScheduled = true
    this.budgetSinceMs = this.options.clock.monotonicMs()
    this.options.scheduler.afterTurn(this.endTurn)
  }

  private readonly endTurn = (): void => {
    const { hasOutput } = this
    const nowMs = this.options.clock.monotonicMs()
    const maySkip =
      this.skippedTurns < SKIPPED_TURNS_MAX && nowMs - this.budgetSinceMs < SKIPPING_MS
    this.hasOutput = false
    if (hasOutput && this.waiters > 0 && maySkip) {
      this.skippedTurns++
      this.options.scheduler.afterTurn(this.endTurn)
      return
    }
    this.isScheduled = false
    this.skippedTurns = 0
    this.checkWrites(nowMs)
    for (const workClass of WORK_CLASSES) {
      const lane = this.lanes[workClass]
      lane.spent = 0
      if (lane.waiting.size > 0) this.serve(workClass, lane, nowMs)
    }
  }

  private checkWrites(nowMs: number): void {
    const { work } = this.options.meters.apply
    if (this.hasNewWrite || work !== this.appliedWork) this.lastWriteMs = nowMs
    this.hasNewWrite = false
    this.appliedWork = work
    this.hasWrites = nowMs - this.lastWriteMs < WRITES_HOLD_MS
  }

  private serve(workClass: WorkClass, lane: Lane, nowMs: number): void {
    const { schedulerWaits, schedulerWaitSeconds } = this.options.meters
    this.serving = lane
    for (let left = lane.waiting.size; left > 0 && this.hasRoom(workClass); left--) {
      const { sinceMs, run } = lane.waiting.shift()!
      this.waiters--
      schedulerWaits[workClass]++
      schedulerWaitSeconds[workClass] += (nowMs - sinceMs) / 1000
      run()
    }
    this.serving = undefined
    this.schedule()
  }
}
