/**
 * The layout of an invalid history as a diagram: one lane per process, violations in red, and
 * arrows for a cycle. Only the order of times is drawn, because only that matters.
 */
import { describeOperation } from './linearizability.ts'
import type { LinearizabilityResult } from './linearizability.ts'
import type { Anomaly } from './anomaly.ts'
import type { ListTransaction, Operation } from './history.ts'
import type { Model } from './model.ts'
import { shownList } from './transactions/observation.ts'

interface TimelineBar {
  readonly id: number
  readonly lane: string
  readonly start: number
  /** Infinity if the outcome is unknown. */
  readonly end: number
  /** Short text inside the bar. */
  readonly label: string
  /** Full text, shown as a tooltip. */
  readonly detail: string
  /** `wrong`: cannot be placed; `placed`: part of the order found; `open`: outcome unknown. */
  readonly role: 'wrong' | 'placed' | 'open'
}

interface TimelineArrow {
  readonly from: number
  readonly to: number
  readonly label: string
  readonly detail: string
}

export interface Timeline {
  readonly title: string
  readonly explanation: string
  readonly bars: readonly TimelineBar[]
  readonly arrows: readonly TimelineArrow[]
}

/** Maximum number of operations drawn before the refuted one. */
const PLACED_MAX = 24
const UNKNOWN_MAX = 12

/** The end of the order found, numbered by position, and the operations that cannot follow it. */
export function operationsTimeline<State, Call, Response>(
  title: string,
  model: Model<State, Call, Response>,
  result: Extract<LinearizabilityResult<State, Call, Response>, { verdict: 'invalid' }>,
): Timeline {
  const bar = (
    operation: Operation<Call, Response>,
    role: TimelineBar['role'],
    place: string,
  ): TimelineBar => ({
    id: operation.id,
    lane: `process ${operation.process}`,
    start: operation.start,
    end: operation.outcome.type === 'ok' ? operation.end : Infinity,
    label: `${place}${operation.outcome.type === 'fail' ? '' : model.describe(operation.call, operation.outcome)}`,
    detail: describeOperation(model, operation),
    role,
  })
  const { order } = result
  const skipped = Math.max(0, order.length - PLACED_MAX)
  return {
    title: `${title}, key ${result.key}`,
    explanation: result.explanation,
    bars: [
      ...order
        .slice(skipped)
        .map((operation, index) => bar(operation, 'placed', `${skipped + index + 1}. `)),
      ...result.unplaced.map((operation) => bar(operation, 'wrong', '')),
      ...result.unknown.slice(-UNKNOWN_MAX).map((operation) => bar(operation, 'open', '')),
    ],
    arrows: [],
  }
}

/** The transactions of an anomaly, with the arrows of its cycle. */
export function anomalyTimeline(title: string, anomaly: Anomaly): Timeline {
  return {
    title: `${title}: ${anomaly.name}`,
    explanation: anomaly.explanation,
    bars: anomaly.transactions.map((transaction) => ({
      id: transaction.id,
      lane: `process ${transaction.process}`,
      start: transaction.start,
      end: transaction.status === 'ok' ? transaction.end : Infinity,
      label: `T${transaction.id} ${transaction.status === 'ok' ? '' : `(${transaction.status}) `}`,
      detail: describeTransaction(transaction),
      role: 'wrong',
    })),
    arrows: anomaly.cycle.map(({ from, to, kind, reason }) => ({
      from,
      to,
      label: kind,
      detail: reason,
    })),
  }
}

function describeTransaction({ id, process, status, steps }: ListTransaction): string {
  const shown = steps.map((step) => {
    if (step.f === 'append') return `append ${JSON.stringify(step.element)} to ${step.key}`
    return `read ${step.elements === undefined ? '?' : shownList(step.elements)} from ${step.key}`
  })
  return `T${id} by process ${process} (${status}): ${shown.join('; ')}`
}
