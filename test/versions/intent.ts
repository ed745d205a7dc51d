/**
 * What two writers meant by their edits of a list, and what applying both gives. An intent knows
 * which element it touches; a merge sees only values. This file imports nothing.
 */
export type Element = string | number

export const REMOVE = Symbol('remove')

/** The net effect of a sequence of operations on the elements of a base. */
export interface Intent {
  /** For each element: its new value, `REMOVE`, or undefined if it is untouched. */
  readonly changes: readonly (Element | typeof REMOVE | undefined)[]
  /** What is inserted before each element, and at last what is appended. */
  readonly inserted: readonly (readonly Element[])[]
  readonly assignments: number
  readonly operations: number
  readonly value: readonly Element[]
}

/** All sequences of so many elements. */
export function listsOf(alphabet: readonly Element[], length: number): Element[][] {
  if (length === 0) return [[]]
  return listsOf(alphabet, length - 1).flatMap((list) => alphabet.map((last) => [...list, last]))
}

/** Every intent of at most `operationsMax` assignments, insertions, removals and appends. */
export function intentsOf(
  base: readonly Element[],
  alphabet: readonly Element[],
  operationsMax: number,
): Intent[] {
  let partial = [{ changes: [], inserted: [], assignments: 0, operations: 0, value: [] } as Intent]
  for (let at = 0; at <= base.length; at++) {
    partial = partial.flatMap((intent) =>
      Array.from({ length: operationsMax - intent.operations + 1 }, (_, count) =>
        listsOf(alphabet, count).map((added) => ({
          ...intent,
          inserted: [...intent.inserted, added],
          operations: intent.operations + count,
          value: [...intent.value, ...added],
        })),
      ).flat(),
    )
    if (at === base.length) break
    const others = alphabet.filter((element) => element !== base[at])
    partial = partial.flatMap((intent) => {
      const changes = intent.operations < operationsMax ? ([REMOVE, ...others] as const) : []
      return [undefined, ...changes].map((change) => changed(intent, base[at]!, change))
    })
  }
  return partial
}

/** The intent that assigns each position in which `value` differs from the base. */
export function assigning(base: readonly Element[], value: readonly Element[]): Intent {
  const changes = value.map((element, at) => (element === base[at] ? undefined : element))
  const assignments = changes.filter((change) => change !== undefined).length
  const inserted = Array.from({ length: base.length + 1 }, () => [])
  return { changes, inserted, assignments, operations: assignments, value }
}

function changed(intent: Intent, element: Element, change: Intent['changes'][number]): Intent {
  return {
    ...intent,
    changes: [...intent.changes, change],
    assignments: intent.assignments + Number(change !== undefined && change !== REMOVE),
    operations: intent.operations + Number(change !== undefined),
    value: change === REMOVE ? intent.value : [...intent.value, change ?? element],
  }
}

/**
 * The lists that carry out both intents, as text. There is none if one assigns an element that the
 * other assigns or removes. Insertions between the same remaining elements may come in any order.
 */
export function outcomesOf(base: readonly Element[], one: Intent, other: Intent): string[] {
  let lists: Element[][] = [[]]
  let pending: [Element[], Element[]] = [[], []]
  for (let at = 0; at <= base.length; at++) {
    pending[0].push(...one.inserted[at]!)
    pending[1].push(...other.inserted[at]!)
    const changes = [one.changes[at], other.changes[at]].filter((each) => each !== undefined)
    if (changes.length === 2 && changes.some((change) => change !== REMOVE)) return []
    const [change] = changes
    if (change === REMOVE) continue
    const last = at < base.length ? [change ?? base[at]!] : []
    const orders = interleavings(...pending)
    lists = lists.flatMap((list) => orders.map((order) => [...list, ...order, ...last]))
    pending = [[], []]
  }
  return lists.map((list) => list.join())
}

function interleavings(a: readonly Element[], b: readonly Element[]): Element[][] {
  if (a.length === 0 || b.length === 0) return [[...a, ...b]]
  return [
    ...interleavings(a.slice(1), b).map((rest) => [a[0]!, ...rest]),
    ...interleavings(a, b.slice(1)).map((rest) => [b[0]!, ...rest]),
  ]
}

/**
 * The intents that their values reveal: no intent reaches the same value with fewer operations.
 * Nobody can tell a removal and an equal insertion from no edit at all.
 */
export function simplest(intents: readonly Intent[]): Intent[] {
  const least = new Map<string, number>()
  for (const { value, operations } of intents) {
    least.set(value.join(), Math.min(operations, least.get(value.join()) ?? Infinity))
  }
  return intents.filter(({ value, operations }) => operations === least.get(value.join()))
}

/** A line of a cart, and the quantity that a writer gives it; 0 removes it. */
export interface Line {
  readonly sku: string
  readonly qty: number
}

/**
 * The lines that carry out both changes, as sorted text; undefined if both sides change one
 * product, unless both remove it.
 */
export function cartAfter(
  base: readonly Line[],
  one: readonly Line[],
  other: readonly Line[],
): string | undefined {
  const clashes = one.some((a) => other.some((b) => a.sku === b.sku && a.qty + b.qty > 0))
  const quantities = new Map([...base, ...one, ...other].map(({ sku, qty }) => [sku, qty]))
  const lines = [...quantities].map(([sku, qty]) => ({ sku, qty })).filter(({ qty }) => qty > 0)
  return clashes ? undefined : cartText(lines)
}

export function cartText(lines: readonly Line[]): string {
  return lines
    .map(({ sku, qty }) => `${qty} ${sku}`)
    .sort()
    .join()
}

/** The intent that assigns like `assigning`, and appends what `value` has beyond the base. */
export function correcting(base: readonly Element[], value: readonly Element[]): Intent {
  const intent = assigning(base, value.slice(0, base.length))
  const added = value.slice(base.length)
  const operations = intent.operations + added.length
  return { ...intent, inserted: intent.inserted.with(base.length, added), operations, value }
}

/** The intent that removes elements from the front, and appends others. */
export function queuing(
  base: readonly Element[],
  taken: number,
  added: readonly Element[],
): Intent {
  const { changes, inserted } = assigning(base, base)
  return {
    changes: changes.map((_, at) => (at < taken ? REMOVE : undefined)),
    inserted: inserted.with(base.length, added),
    assignments: 0,
    operations: taken + added.length,
    value: [...base.slice(taken), ...added],
  }
}
