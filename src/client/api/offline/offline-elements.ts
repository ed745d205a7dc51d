/**
 * Combines two changes of a list, or of the lines of a text, that do not merge. All removals and
 * insertions of both sides apply, except that mine wins an element that both have replaced or
 * moved. From [a, b], their [a, t, u] and my [a, m] give [a, m, u].
 */
import { diffSequences, Interner, WORK_STEPS_MAX } from '../../../versions/sequence-diff.ts'
import type { Scalar, Value } from '../../../versions/value.ts'

/** What one side did at an index of the base. */
interface Change {
  /** The elements that it inserted before that index. */
  readonly inserted: number[]
  isRemoved: boolean
  replacement?: number
}

/**
 * Undefined if the values are not sequences of one type, or differ too much to be compared.
 * @param text whether strings are sequences of lines
 */
export function withMyElements(
  base: Value | undefined,
  theirs: Value,
  mine: Value,
  text: boolean,
): Value | undefined {
  const isLines = text && mine.type === 'string'
  if (base?.type !== mine.type || theirs.type !== mine.type) return undefined
  if (!isLines && mine.type !== 'list') return undefined
  const interner = new Interner()
  const elements: Scalar[] = []
  const numbersOf = (value: Value): number[] =>
    elementsOf(value).map((element) => {
      const number = interner.scalar(element)
      elements[number] = element
      return number
    })
  const was = numbersOf(base)
  const [their, my] = [theirs, mine].map((side) => changesOf(was, numbersOf(side)))
  if (their === undefined || my === undefined) return undefined
  const value = combined(was, their, my, isLines).map((number) => elements[number]!)
  if (!isLines) return { type: 'list', value }
  return { type: 'string', value: value.map((line) => line.value as string).join('\n') }
}

function combined(
  base: readonly number[],
  theirs: readonly Change[],
  mine: readonly Change[],
  isLines: boolean,
): number[] {
  const known = new Set(base)
  // If the other side has inserted one of these elsewhere, it has moved it.
  const removedByBoth = base.filter((_, at) => theirs[at]!.isRemoved && mine[at]!.isRemoved)
  const isUnmoved = (element: number): boolean => {
    const at = known.has(element) ? removedByBoth.indexOf(element) : -1
    if (at >= 0) removedByBoth.splice(at, 1)
    return at < 0
  }
  return mine.flatMap((my, at) => {
    const their = theirs[at]!
    // Equal lines are one change, but equal elements may be two.
    const inserted = their.inserted.filter((each) => !isLines || !my.inserted.includes(each))
    // In a list, a removal and an insertion at one place need not be a change of one element.
    const isMine = isLines
      ? my.isRemoved
      : my.replacement !== undefined && !known.has(my.replacement)
    const replacement = isMine || their.replacement === undefined ? [] : [their.replacement]
    const own = my.isRemoved || their.isRemoved ? my.replacement : base[at]
    return [
      ...my.inserted,
      ...inserted.filter(isUnmoved),
      ...(own === undefined ? [] : [own]),
      ...replacement.filter(isUnmoved),
    ]
  })
}

/** One change for each index of the base, and one for its end. */
function changesOf(base: readonly number[], side: readonly number[]): Change[] | undefined {
  const hunks = diffSequences(base, side, { steps: WORK_STEPS_MAX })
  if (hunks === undefined) return undefined
  const changes = [...base, 0].map((): Change => ({ inserted: [], isRemoved: false }))
  for (const { start, end, from, to } of hunks) {
    for (let at = start; at < end; at++) changes[at]!.isRemoved = true
    side.slice(from, to).forEach((element, offset) => {
      if (start + offset < end) changes[start + offset]!.replacement = element
      else changes[end]!.inserted.push(element)
    })
  }
  return changes
}

function elementsOf(value: Value): readonly Scalar[] {
  if (value.type === 'list') return value.value
  return (value.value as string).split('\n').map((line) => ({ type: 'string', value: line }))
}
