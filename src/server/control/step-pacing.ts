/**
 * Decides when the placement leader sends an operator's step, and when it logs the step's progress.
 * A request is sent as soon as it differs from the last one, and otherwise repeated once a second.
 * This is soft state: a new placement leader sends every step anew.
 */
import type { Clock } from '../../base/clock.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import type { Operator, OperatorReport } from '../../placement/state/operator.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

/** The interval of repeated requests, and the least between progress reports, in milliseconds. */
const REPEAT_MS = 1_000
/**
 * A poll pauses for this fraction of the time that it has taken so far, up to `REPEAT_MS`. A short
 * wait thus ends promptly, and a long one costs few messages.
 */
const POLL_FRACTION = 1 / 8

/** The times are monotonic, in milliseconds. */
interface Attempt {
  readonly request: string
  readonly firstMs: number
  sentMs: number
  reportedMs: number
}

type Report = Pick<OperatorReport, 'result' | 'note'> & Partial<OperatorReport>

export class StepPacing {
  private readonly clock: HybridClock
  private readonly monotonic: Pick<Clock, 'monotonicMs'>
  /** By operator id. */
  private readonly attempts = new Map<number, Attempt>()
  private readonly reporting = new Set<number>()

  constructor(clock: HybridClock, monotonic: StepPacing['monotonic']) {
    this.clock = clock
    this.monotonic = monotonic
  }

  /** Forgets all other operators. */
  retain(running: readonly Operator[]): void {
    const ids = new Set(running.map(({ id }) => id))
    for (const id of this.attempts.keys()) if (!ids.has(id)) this.attempts.delete(id)
  }

  /**
   * Whether the request is due. If so, it counts as sent.
   * @param request identifies what is sent, and to which node
   * @param isPoll whether only a response can tell that the step is complete
   */
  take({ id }: Operator, request: string, isPoll = false): boolean {
    const nowMs = this.monotonic.monotonicMs()
    const last = this.attempts.get(id)
    if (last?.request !== request) {
      this.attempts.set(id, { request, firstMs: nowMs, sentMs: nowMs, reportedMs: nowMs })
      return true
    }
    const pauseMs = isPoll ? (last.sentMs - last.firstMs) * POLL_FRACTION : Infinity
    if (nowMs < last.sentMs + Math.min(pauseMs, REPEAT_MS)) return false
    last.sentMs = nowMs
    return true
  }

  /** Whether the end of a step is proposed, but not applied yet. */
  isEnding({ id }: Operator): boolean {
    return this.reporting.has(id)
  }

  /** Logs the end of a step, or its progress if that is due. */
  report(replica: PlacementReplica, { id, step }: Operator, report: Report): void {
    const last = this.attempts.get(id)
    const isEnd = report.result !== 'working'
    if (isEnd) this.reporting.add(id)
    else {
      const nowMs = this.monotonic.monotonicMs()
      if (last === undefined || nowMs < last.reportedMs + REPEAT_MS) return
      last.reportedMs = last.sentMs
    }
    const outcome = replica.propose({
      kind: 'operator-advance',
      at: this.clock.now(),
      operator: id,
      report: { step, progress: { done: 0, total: 0 }, ...report },
    })
    if (isEnd) void outcome.then(() => this.reporting.delete(id))
  }
}
