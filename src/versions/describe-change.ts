/** Renders the difference between two sequences as diff lines: `- "milk"`, `+ "oat milk"`. */
import { diffSequences, Interner } from './sequence-diff.ts'

/** Maximum number of changed elements or lines shown. */
const SHOWN_MAX = 12
const PART_BYTES_MAX = 100
/**
 * Step budget of the diff. It is far below that of a merge, because the result is only displayed.
 */
const STEPS_MAX = 200_000

/**
 * Returns one line per changed part.
 * @param number maps equal parts to the same number
 */
export function describeSequenceChange<Part>(
  base: readonly Part[],
  side: readonly Part[],
  number: (interner: Interner, part: Part) => number,
  describe: (part: Part, maxBytes: number) => string,
): readonly string[] {
  const interner = new Interner()
  const numbers = (parts: readonly Part[]): number[] => parts.map((one) => number(interner, one))
  const hunks = diffSequences(numbers(base), numbers(side), { steps: STEPS_MAX })
  if (hunks === undefined) return ['(too many changes to show)']
  if (hunks.length === 0) return ['(unchanged from the base)']
  const shown = (sign: string, parts: readonly Part[]): string[] =>
    parts.map((part) => `${sign} ${describe(part, PART_BYTES_MAX)}`)
  const lines = hunks.flatMap(({ start, end, from, to }) => [
    ...shown('-', base.slice(start, end)),
    ...shown('+', side.slice(from, to)),
  ])
  const more = lines.length - SHOWN_MAX
  return more > 0 ? [...lines.slice(0, SHOWN_MAX), `… ${more} more`] : lines
}
