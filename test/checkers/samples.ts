/** Builders for the checkers' tests: explicit histories and random ones. */
import * as fc from 'fast-check'
import type { Element, ListStep, ListTransaction, Operation, Process } from './history.ts'
import type { Model } from './model.ts'

export { holds } from '../properties.ts'

// ---- explicit transactions ----------------------------------------------------------------------

export function append(key: string, element: Element): ListStep {
  return { f: 'append', key, element }
}

export function read(key: string, ...elements: readonly Element[]): ListStep {
  return { f: 'read', key, elements }
}

/**
 * A committed transaction. `during` is its start and end; by default all transactions are
 * concurrent, each in its own process.
 */
export function transaction(
  id: number,
  steps: readonly ListStep[],
  { during = [0, 100], process = id, status = 'ok' }: TransactionOptions = {},
): ListTransaction {
  const [start, end] = during
  return { id, process, status, steps, start, end }
}

interface TransactionOptions {
  readonly during?: readonly [number, number]
  readonly process?: Process
  readonly status?: ListTransaction['status']
}

// ---- random transactions -----------------------------------------------------------------------

interface StepPlan {
  readonly isAppend: boolean
  readonly key: string
  /** How the result of a read is falsified. */
  readonly untruth: 'none' | 'older' | 'reversed' | 'garbage'
}

interface TransactionPlan {
  readonly rank: number
  readonly process: number
  readonly before: number
  readonly after: number
  readonly status: ListTransaction['status']
  readonly isHidden: boolean
  /** Age of the snapshot that it reads from, in commits. */
  readonly lag: number
  readonly steps: readonly StepPlan[]
}

/**
 * Overlapping transactions that commit serially, ten time units apart; `before` and `after` set the
 * overlap. With `lies`, they read from stale snapshots, have wrong times, and sometimes read values
 * that never existed.
 */
export function arbitraryTransactions(
  countMax: number,
  lies: boolean,
): fc.Arbitrary<readonly ListTransaction[]> {
  const step = fc.record<StepPlan>({
    isAppend: fc.boolean(),
    key: fc.constantFrom('x', 'x', 'y', 'y', 'z'),
    untruth: lies
      ? fc.oneof(
          { weight: 24, arbitrary: fc.constant('none' as const) },
          { weight: 3, arbitrary: fc.constant('older' as const) },
          { weight: 1, arbitrary: fc.constantFrom('reversed' as const, 'garbage' as const) },
        )
      : fc.constant('none'),
  })
  const plan = fc.record<TransactionPlan>({
    rank: fc.nat(1_000),
    process: fc.integer({ min: 1, max: 3 }),
    before: lies ? fc.integer({ min: -30, max: 40 }) : fc.integer({ min: 0, max: 40 }),
    after: fc.integer({ min: 0, max: 40 }),
    status: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'info', 'fail'),
    isHidden: fc.boolean(),
    lag: lies ? fc.nat(3) : fc.constant(0),
    steps: fc.array(step, { minLength: 1, maxLength: 3 }),
  })
  return fc.array(plan, { minLength: 2, maxLength: countMax }).map(enact)
}

type Lists = ReadonlyMap<string, readonly Element[]>

function enact(plans: readonly TransactionPlan[]): readonly ListTransaction[] {
  const states: Lists[] = [new Map()]
  let lastElement = 0
  return [...plans]
    .sort((one, other) => one.rank - other.rank)
    .map((plan, index) => {
      const { status } = plan
      const view = new Map(states[Math.max(0, states.length - 1 - plan.lag)])
      const after = new Map(states.at(-1))
      const steps = plan.steps.map((step): ListStep => {
        const list = view.get(step.key) ?? []
        if (!step.isAppend) {
          const elements = status === 'ok' ? shown(list, step.untruth) : undefined
          return { f: 'read', key: step.key, elements }
        }
        const element = ++lastElement
        view.set(step.key, [...list, element])
        after.set(step.key, [...(after.get(step.key) ?? []), element])
        return append(step.key, element)
      })
      if (status === 'ok' || (status === 'info' && !plan.isHidden)) states.push(after)
      const start = index * 10 - plan.before
      const end = Math.max(start, index * 10 + plan.after)
      return { id: index, process: plan.process, status, steps, start, end }
    })
}

function shown(list: readonly Element[], untruth: StepPlan['untruth']): readonly Element[] {
  switch (untruth) {
    case 'none':
      return list
    case 'older':
      return list.slice(0, -1)
    case 'reversed':
      return [...list].reverse()
    case 'garbage':
      return [...list, 1]
  }
}

// ---- operations ---------------------------------------------------------------------------------

/** A completed operation on key `k`. */
export function operation<Call, Response>(
  id: number,
  [start, end]: readonly [number, number],
  call: Call,
  response: Response,
  key = 'k',
): Operation<Call, Response> {
  return { id, process: id, key, call, outcome: { type: 'ok', response }, start, end }
}

/** An operation on key `k` with an unknown outcome. */
export function indeterminate<Call>(id: number, start: number, call: Call): Operation<Call, never> {
  return { id, process: id, key: 'k', call, outcome: { type: 'info' }, start, end: Infinity }
}

interface OperationPlan<Call> {
  readonly call: Call
  readonly before: number
  readonly after: number
  readonly fate: 'answered' | 'unknown' | 'unknown and never happened' | 'failed'
}

/**
 * Overlapping calls on one key that take effect serially, ten time units apart, with correct
 * responses.
 */
export function arbitraryOperations<State, Call, Response>(
  model: Model<State, Call, Response>,
  responseOf: (state: State, call: Call) => Response,
  calls: fc.Arbitrary<Call>,
  countMax: number,
): fc.Arbitrary<readonly Operation<Call, Response>[]> {
  const plan = fc.record<OperationPlan<Call>>({
    call: calls,
    before: fc.nat(40),
    after: fc.nat(40),
    fate: fc.constantFrom(
      ...(['answered', 'answered', 'answered', 'answered'] as const),
      ...(['unknown', 'unknown and never happened', 'failed'] as const),
    ),
  })
  return fc.array(plan, { maxLength: countMax }).map((plans) => {
    let state = model.initial
    return plans.map(({ call, before, after, fate }, id): Operation<Call, Response> => {
      const response = responseOf(state, call)
      if (fate === 'answered' || fate === 'unknown') {
        state = model.step(state, call, { type: 'ok', response }) ?? state
      }
      const outcome =
        fate === 'answered'
          ? { type: 'ok' as const, response }
          : { type: fate === 'failed' ? ('fail' as const) : ('info' as const) }
      const [start, end] = [id * 10 - before, id * 10 + after]
      return { id, process: id, key: 'k', call, outcome, start, end }
    })
  })
}
