/**
 * A bound selects only values of its own type: `{ lt: 10 }` finds neither a missing field nor
 * `false`. A field with a type sees to that itself. On any other, the open end of a range is closed
 * where the type of its bound ends, so `{ lt: 10 }` reads the range `{ gt: true, lt: 10 }`.
 */
import type { IndexQuery, ValueBound } from './types.ts'

type Ends = Pick<IndexQuery, 'lower' | 'upper'>

const from = (value: string): ValueBound => ({ value, inclusive: true })
const beyond = (value: string): ValueBound => ({ value, inclusive: false })

/** Objects sort by their text, so all of them follow `{`, which is no value itself. */
const ENDS = {
  null: { lower: from('null'), upper: from('null') },
  boolean: { lower: from('false'), upper: from('true') },
  number: { lower: beyond('true'), upper: beyond('""') },
  string: { lower: from('""'), upper: beyond('[]') },
  array: { lower: from('[]'), upper: beyond('{') },
  object: { lower: from('{'), upper: undefined },
} satisfies Record<string, Ends>

type JsonType = keyof typeof ENDS

const TYPE_BY_START: Readonly<Record<string, JsonType>> = {
  n: 'null',
  f: 'boolean',
  t: 'boolean',
  '"': 'string',
  '[': 'array',
  '{': 'object',
}

export function withinBoundType(query: IndexQuery): IndexQuery {
  const { types, equals, lower, upper } = query
  const bound = lower ?? upper
  if (bound === undefined || types?.[equals.length]) return query
  const ends = ENDS[typeOf(bound)]
  return { ...query, lower: lower ?? ends.lower, upper: upper ?? ends.upper }
}

/** Why no document could ever match. An empty result would hide the mistake. */
export function boundsProblem({ lower, upper }: Ends): string | undefined {
  if ([lower, upper].some((bound) => bound?.value === 'null' && !bound.inclusive))
    return 'a bound selects only its own type, so gt or lt null selects nothing: give a bound of the type that you want'
  if (lower === undefined || upper === undefined || typeOf(lower) === typeOf(upper))
    return undefined
  return `a bound selects only its own type, so both must have the same, not ${typeOf(lower)} and ${typeOf(upper)}`
}

function typeOf({ value }: ValueBound): JsonType {
  return TYPE_BY_START[value.charAt(0)] ?? 'number'
}
