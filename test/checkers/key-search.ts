/**
 * The linearizability search for one key (Wing and Gong, 1993), with two optimizations from Lowe
 * (2017): visited configurations are memoized, and operations are linearized ("placed") just in
 * time, when a response requires it.
 *
 * A configuration consists of the number of responses explained, the key's state, and the status of
 * the operations in flight. These rules prune configurations without losing a valid order:
 * - A read-only operation is placed as soon as its response fits, which only removes a constraint.
 * - Any write that is in flight when an overwrite is placed may have taken effect unobserved just
 *   before it. Such a write is *covered*: its response requires no further placement, and until
 *   then it may still be placed for its value.
 * - Writes, and operations that may never have taken effect, are therefore placed only for their
 *   value. If the next operation has the same response and resulting state without the placement
 *   (and covers it, if it must have taken effect), the placement is redundant ("idle") and is
 *   skipped.
 * - Identical calls with unknown outcomes are placed in the order in which they started.
 * - A configuration is dropped if a visited one differs only in having used fewer operations with
 *   unknown outcomes.
 *
 * The search is depth-first, and can be suspended after any number of steps and resumed.
 */
import { keyTimeline, type KeyTimeline, type Placeable } from './key-timeline.ts'
import type { Operation } from './history.ts'
import type { Model } from './model.ts'

/** A partial order as a linked list, last placement first. Orders share their tails. */
interface Placement {
  readonly number: number
  /** Writes that may have taken effect unobserved just before this operation. */
  readonly covers: readonly number[]
  readonly before: Placement | undefined
}

interface Configuration<State> {
  /** Number of completions explained so far. */
  readonly explained: number
  readonly state: State
  /** Operations with a known response that are placed but have not completed, ascending. */
  readonly placed: readonly number[]
  /** Operations with a known response that are covered but have not completed, ascending. */
  readonly covered: readonly number[]
  /** Placed operations with an unknown outcome, ascending. */
  readonly used: readonly number[]
  /**
   * The state before the last placement, if that is redundant unless the next one depends on it.
   */
  readonly beforeIdle: State | undefined
  readonly order: Placement | undefined
}

/** The order that explains the most responses, and the operations that cannot follow it. */
export interface DeepestOrder<State, Call, Response> {
  readonly order: readonly Operation<Call, Response>[]
  /** The state of the key after `order`. */
  readonly state: State
  /**
   * The operation whose response cannot be explained, also first in `unplaced`; `undefined` if all
   * responses are explained.
   */
  readonly refuted: Operation<Call, Response> | undefined
  /** Operations outside `order` with a known response that were in flight when `refuted` ended. */
  readonly unplaced: readonly Operation<Call, Response>[]
  /** Operations outside `order` with an unknown outcome that started before `refuted` ended. */
  readonly unknown: readonly Operation<Call, Response>[]
}

export class KeySearch<State, Call, Response> {
  private readonly model: Model<State, Call, Response>
  private readonly timeline: KeyTimeline<Call, Response>
  private readonly stack: Configuration<State>[] = []
  /** The `used` sets of visited configurations, keyed by the rest of the configuration. */
  private readonly visited = new Map<string, (readonly number[])[]>()
  private metCount = 0
  private stepCount = 0
  private readonly stateNumbers = new Map<string | number, number>()
  private deepest: Configuration<State>

  constructor(
    model: Model<State, Call, Response>,
    operations: readonly Operation<Call, Response>[],
  ) {
    this.model = model
    this.timeline = keyTimeline(model, operations)
    this.deepest = {
      explained: 0,
      state: model.initial,
      placed: [],
      covered: [],
      used: [],
      beforeIdle: undefined,
      order: undefined,
    }
    this.enter(this.deepest)
  }

  /** Number of stored configurations, a measure of memory use. */
  get configurationCount(): number {
    return this.metCount
  }

  /** Runs about `steps` more model steps. Returns `undefined` if still undecided. */
  run(steps: number): 'valid' | 'invalid' | undefined {
    const end = this.stepCount + steps
    while (this.stepCount < end) {
      if (this.deepest.explained === this.timeline.completions.length) return 'valid'
      const next = this.stack.pop()
      if (next === undefined) return 'invalid'
      this.expand(next)
    }
    return undefined
  }

  deepestOrder(): DeepestOrder<State, Call, Response> {
    const { explained, state, order } = this.deepest
    const explicit = new Set<number>()
    const placements: Placement[] = []
    for (let last = order; last !== undefined; last = last.before) {
      placements.push(last)
      explicit.add(last.number)
    }
    // Sets preserve insertion order.
    const placed = new Set<number>()
    for (const { number, covers } of placements.reverse()) {
      for (const covered of covers) if (!explicit.has(covered)) placed.add(covered)
      placed.add(number)
    }
    const completion = this.timeline.completions[explained]
    const operations = (numbers: Iterable<number>): Operation<Call, Response>[] =>
      [...numbers].map((number) => this.placeable(number).operation)
    const left = (numbers: readonly number[]) =>
      operations(numbers.filter((number) => !placed.has(number)))
    return {
      order: operations(placed),
      state,
      refuted: completion && this.placeable(completion.due).operation,
      unplaced: left(completion?.open ?? []),
      unknown: left(this.timeline.unknown.slice(0, completion?.unknownCount ?? 0)),
    }
  }

  private placeable(number: number): Placeable<Call, Response> {
    return this.timeline.placeables[number]!
  }

  private step(state: State, number: number): State | undefined {
    this.stepCount++
    const { operation, seen } = this.placeable(number)
    return this.model.step(state, operation.call, seen)
  }

  /** Pushes every configuration that is one placement away, the most promising one last. */
  private expand(from: Configuration<State>): void {
    this.stepCount++
    const candidates = this.candidates(from)
    for (const number of candidates) this.place(from, number, candidates)
    const { due } = this.timeline.completions[from.explained]!
    // A placement that is redundant so far can equally be made after this one.
    if (from.covered.includes(due) && from.beforeIdle === undefined) {
      const covered = withoutNumber(from.covered, due)
      this.enter({ ...from, explained: from.explained + 1, covered })
    }
  }

  /** Candidates for the next placement: unknown outcomes first, the operation that is due last. */
  private candidates({ explained, placed, used }: Configuration<State>): readonly number[] {
    const { unknown, unknownGroups, completions } = this.timeline
    const { open, unknownCount } = completions[explained]!
    const candidates: number[] = []
    for (const group of unknownCount === 0 ? [] : unknownGroups) {
      const next = group.find((number) => !used.includes(number))
      if (next !== undefined && next <= unknown[unknownCount - 1]!) candidates.push(next)
    }
    for (let i = open.length - 1; i >= 0; i--) {
      if (!placed.includes(open[i]!)) candidates.push(open[i]!)
    }
    return candidates
  }

  private place(from: Configuration<State>, number: number, candidates: readonly number[]): void {
    const { seen, isOverwrite } = this.placeable(number)
    const { model } = this
    const state = this.step(from.state, number)
    if (state === undefined) return
    const isKnown = seen.type === 'ok'
    if (!isKnown && model.fingerprint(state) === model.fingerprint(from.state)) return
    if (from.beforeIdle !== undefined) {
      // The last placement made no difference. A write with a known response must also be covered.
      const isCoverable = isOverwrite || this.placeable(from.order!.number).seen.type !== 'ok'
      if (isCoverable && !this.distinguishes(from.beforeIdle, from.state, number)) return
    }
    const { due, open } = this.timeline.completions[from.explained]!
    const mayBeIdle = number !== due && (isOverwrite || !isKnown)
    if (
      mayBeIdle &&
      !candidates.some((next) => this.givesMeaning(from.state, state, number, next))
    ) {
      return
    }
    const covers = isOverwrite ? this.coveredBy(from, number, open) : NONE
    this.enter({
      explained: from.explained,
      state,
      placed: isKnown ? withNumber(from.placed, number) : from.placed,
      covered: isOverwrite
        ? rising([
            ...from.covered.filter((other) => other !== number && !covers.includes(other)),
            ...covers,
          ])
        : from.covered,
      used: isKnown ? from.used : withNumber(from.used, number),
      beforeIdle: mayBeIdle ? from.state : undefined,
      order: { number, covers, before: from.order },
    })
  }

  /**
   * Whether placing `number`, which changes `before` to `state`, can matter if `next` follows. If
   * `next` equals `number`, it stands for another operation with the same call.
   */
  private givesMeaning(before: State, state: State, number: number, next: number): boolean {
    if (this.placeable(number).seen.type !== 'ok') return this.distinguishes(before, state, next)
    return !this.placeable(next).isOverwrite && this.step(state, next) !== undefined
  }

  /** Whether the response or resulting state of `next` distinguishes `state` from `other`. */
  private distinguishes(other: State, state: State, next: number): boolean {
    const after = this.step(state, next)
    if (after === undefined) return false
    const otherwise = this.step(other, next)
    return (
      otherwise === undefined || this.model.fingerprint(otherwise) !== this.model.fingerprint(after)
    )
  }

  /** In-flight writes that may have taken effect unobserved just before `number`. */
  private coveredBy(
    { placed }: Configuration<State>,
    number: number,
    open: readonly number[],
  ): readonly number[] {
    return open.filter(
      (other) => other !== number && this.placeable(other).isOverwrite && !placed.includes(other),
    )
  }

  /** Applies all forced steps, and pushes the resulting configuration unless it was visited. */
  private enter(entered: Configuration<State>): void {
    const { state, covered, used } = entered
    let { explained, placed, order, beforeIdle } = entered
    const fingerprint = this.model.fingerprint(state)
    const { completions } = this.timeline
    for (; explained < completions.length; explained++) {
      const { due, open } = completions[explained]!
      for (const number of open) {
        if (placed.includes(number) || !this.fitsWithoutEffect(state, number, fingerprint)) continue
        placed = withNumber(placed, number)
        order = { number, covers: NONE, before: order }
        beforeIdle = undefined
      }
      // A covered operation leaves a choice: this is the last chance to place it for its value.
      if (!placed.includes(due)) break
      placed = withoutNumber(placed, due)
    }
    const configuration = { explained, state, placed, covered, used, beforeIdle, order }
    if (this.isVisited(configuration, fingerprint)) return
    this.stack.push(configuration)
    if (this.isDeeper(configuration)) this.deepest = configuration
  }

  private fitsWithoutEffect(state: State, number: number, fingerprint: string | number): boolean {
    if (!this.placeable(number).isWithoutEffect) return false
    const after = this.step(state, number)
    return after !== undefined && this.model.fingerprint(after) === fingerprint
  }

  /** Whether this configuration, or one that used a subset, was visited. If not, records it. */
  private isVisited(configuration: Configuration<State>, fingerprint: string | number): boolean {
    const { explained, placed, covered, used, beforeIdle } = configuration
    const idle =
      beforeIdle === undefined ? '' : this.stateNumber(this.model.fingerprint(beforeIdle))
    const key = `${explained} ${this.stateNumber(fingerprint)} ${placed.join()} ${covered.join()} ${idle}`
    const metWith = this.visited.get(key)
    if (metWith?.some((less) => isSubset(less, used)) === true) return true
    if (metWith === undefined) this.visited.set(key, [used])
    else metWith.push(used)
    this.metCount++
    return false
  }

  /**
   * Ranks by more responses explained, then more in-flight operations placed, then fewer unknown
   * outcomes used.
   */
  private isDeeper({ explained, placed, covered, used }: Configuration<State>): boolean {
    const { deepest } = this
    if (explained !== deepest.explained) return explained > deepest.explained
    const more = placed.length + covered.length - deepest.placed.length - deepest.covered.length
    return more !== 0 ? more > 0 : used.length < deepest.used.length
  }

  private stateNumber(fingerprint: string | number): number {
    const known = this.stateNumbers.get(fingerprint)
    if (known !== undefined) return known
    const number = this.stateNumbers.size
    this.stateNumbers.set(fingerprint, number)
    return number
  }
}

const NONE: readonly number[] = []

function withNumber(numbers: readonly number[], number: number): readonly number[] {
  return rising([...numbers, number])
}

function withoutNumber(numbers: readonly number[], number: number): readonly number[] {
  return numbers.filter((other) => other !== number)
}

function rising(numbers: number[]): readonly number[] {
  return numbers.length < 2 ? numbers : numbers.sort((one, other) => one - other)
}

/** Both arrays must be ascending. */
function isSubset(less: readonly number[], more: readonly number[]): boolean {
  if (less.length > more.length) return false
  let at = 0
  for (const number of less) {
    while (at < more.length && more[at]! < number) at++
    if (more[at] !== number) return false
  }
  return true
}
