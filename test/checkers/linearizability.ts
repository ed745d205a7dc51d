/**
 * The linearizability checker (Herlihy and Wing, 1990): looks for a total order that explains every
 * response, with each operation taking effect at one instant between its start and end. Keys are
 * independent, so each has its own search. The searches run round-robin, because one key may be
 * intractable while another is refuted at once, and one refuted key refutes the history.
 */
import { groupBy } from './group-by.ts'
import { HistoryError, type Operation } from './history.ts'
import { KeySearch, type DeepestOrder } from './key-search.ts'
import type { Model } from './model.ts'

export interface LinearizabilityOptions {
  /**
   * Budget of model steps over all keys; when it runs out the verdict is `unknown`. Default 20
   * million, which takes well under a minute.
   */
  readonly stepsMax?: number
  /**
   * Budget of stored configurations over all keys, about 200 bytes each. The search of a key that
   * exceeds it is abandoned. Default 1 million.
   */
  readonly configurationsMax?: number
}

export type LinearizabilityResult<State = unknown, Call = unknown, Response = unknown> =
  | { readonly verdict: 'valid'; readonly explanation: string }
  | { readonly verdict: 'unknown'; readonly explanation: string; readonly keys: readonly string[] }
  | ({
      readonly verdict: 'invalid'
      readonly explanation: string
      readonly key: string
    } & DeepestOrder<State, Call, Response>)

const STEPS_MAX = 20_000_000
const CONFIGURATIONS_MAX = 1_000_000
/**
 * Steps in a key's first turn. Turns double in length, up to a cap that keeps one turn from
 * overshooting the memory budget by much.
 */
const FIRST_TURN_STEPS = 2_000
const TURN_STEPS_MAX = 64_000

/** Throws `HistoryError` for operations that break the rules of history.ts. */
export function checkLinearizable<State, Call, Response>(
  model: Model<State, Call, Response>,
  operations: readonly Operation<Call, Response>[],
  options: LinearizabilityOptions = {},
): LinearizabilityResult<State, Call, Response> {
  demandTimes(operations)
  const searches = new Map<string, KeySearch<State, Call, Response>>()
  for (const [key, ofKey] of groupBy(operations, (operation) => operation.key)) {
    searches.set(key, new KeySearch(model, ofKey))
  }
  const keyCount = searches.size
  const given: string[] = []
  let stepsLeft = options.stepsMax ?? STEPS_MAX
  let turn = FIRST_TURN_STEPS
  for (; searches.size > 0 && stepsLeft > 0; turn = Math.min(turn * 2, TURN_STEPS_MAX)) {
    for (const [key, search] of searches) {
      const steps = Math.min(turn, stepsLeft)
      const decided = search.run(steps)
      if (decided === 'invalid') return refuted(model, key, search.deepestOrder())
      if (decided === 'valid') searches.delete(key)
      else stepsLeft -= steps
      given.push(...giveUp(searches, options.configurationsMax ?? CONFIGURATIONS_MAX))
    }
  }
  const undecided = [...given, ...searches.keys()]
  if (undecided.length === 0) {
    const explanation = `${operations.length} operations on ${keyCount} keys have an order`
    return { verdict: 'valid', explanation }
  }
  const named = undecided.slice(0, 10).join(', ') + (undecided.length > 10 ? ', …' : '')
  const explanation = `the search was given up for ${undecided.length} of ${keyCount} keys (${named})`
  return { verdict: 'unknown', explanation, keys: undecided }
}

/**
 * Drops the largest searches until the rest hold at most `configurationsMax` configurations.
 * Returns the dropped keys.
 */
function giveUp<State, Call, Response>(
  searches: Map<string, KeySearch<State, Call, Response>>,
  configurationsMax: number,
): readonly string[] {
  const given: string[] = []
  const count = (key: string): number => searches.get(key)!.configurationCount
  let total = 0
  for (const key of searches.keys()) total += count(key)
  while (total > configurationsMax) {
    const greatest = [...searches.keys()].reduce((one, other) =>
      count(other) > count(one) ? other : one,
    )
    total -= count(greatest)
    searches.delete(greatest)
    given.push(greatest)
  }
  return given
}

function demandTimes(operations: readonly Operation<unknown, unknown>[]): void {
  for (const { id, outcome, start, end } of operations) {
    if (Number.isNaN(start)) throw new HistoryError(`operation ${id} has no start`)
    if (outcome.type === 'ok' && !(end >= start)) {
      throw new HistoryError(`operation ${id} ends (at ${end}) before it starts (at ${start})`)
    }
  }
}

// ---- explanation --------------------------------------------------------------------------------

/** Number of operations shown from the end of the order, where the problem is. */
const SHOWN_MAX = 6

function refuted<State, Call, Response>(
  model: Model<State, Call, Response>,
  key: string,
  deepest: DeepestOrder<State, Call, Response>,
): LinearizabilityResult<State, Call, Response> {
  const { order, state } = deepest
  const describe = (operation: Operation<Call, Response>): string =>
    describeOperation(model, operation)
  const last = order.slice(-SHOWN_MAX).map((operation) => `  ${describe(operation)}`)
  const unplaced = deepest.unplaced.map((operation) => `  ${describe(operation)}`)
  const skipped = order.length - last.length
  const lines = [
    `key ${key}: no order explains these responses.`,
    `The order that goes furthest places ${order.length} operations${last.length > 0 ? ', the last of them' : ''}`,
    ...(skipped > 0 ? [`  … ${skipped} before`] : []),
    ...last,
    `Then the key holds ${model.describeState(state)}, and there is no place for`,
    ...unplaced,
    ...(deepest.unknown.length > 0
      ? [`(nor would it help that any of these happened, whose outcome is unknown:`]
      : []),
    ...deepest.unknown.slice(0, SHOWN_MAX).map((operation) => `  ${describe(operation)}`),
    ...(deepest.unknown.length > SHOWN_MAX
      ? [`  … ${deepest.unknown.length - SHOWN_MAX} more`]
      : []),
  ]
  const explanation = `${lines.join('\n')}${deepest.unknown.length > 0 ? ')' : ''}`
  return { verdict: 'invalid', explanation, key, ...deepest }
}

/** Describes an operation on one line: id, process, call and times. */
export function describeOperation<State, Call, Response>(
  model: Model<State, Call, Response>,
  { id, process, call, outcome, start, end }: Operation<Call, Response>,
): string {
  const what = outcome.type === 'fail' ? 'failed' : model.describe(call, outcome)
  const when = outcome.type === 'ok' ? `${start} to ${end}` : `${start}, outcome unknown`
  return `#${id} by process ${process}: ${what} [${when}]`
}
