/** Properties of merges, for two sides that make random edits to one base. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual as isEqual } from 'node:util'
import * as fc from 'fast-check'
import { isCanonical } from '../../../src/versions/json/canonicalize.ts'
import { holds } from '../../properties.ts'
import { aName, dataIn, doc, merge, someData } from './support.ts'

// oxlint-disable-next-line typescript/no-explicit-any
type Data = any
const isObject = (data: Data) => typeof data === 'object' && data !== null && !Array.isArray(data)
const memberOf = (data: Data, name: string) =>
  isObject(data) && Object.hasOwn(data, name) ? data[name] : undefined

const anItem = fc.record({ id: fc.nat(7), qty: fc.nat(2) }, { noNullPrototype: true })
const aTag = fc.constantFrom('p', 'q', 'r', 's', 't', 'u', 'v')
const aBase = fc.record({
  items: fc.uniqueArray(anItem, { selector: ({ id }) => id, maxLength: 5 }),
  tags: fc.uniqueArray(aTag, { maxLength: 5 }),
  a: someData,
  b: someData,
})
const anEdit = fc.record({
  op: fc.constantFrom('set', 'set', 'remove', 'move'),
  container: fc.nat(),
  at: fc.nat(),
  to: fc.nat(),
  name: aName,
  value: someData,
  item: anItem,
  tag: aTag,
})
const someEdits = fc.array(anEdit, { minLength: 1, maxLength: 4 })

function containersOf(data: Data): Data[] {
  if (typeof data !== 'object' || data === null) return []
  return [data, ...Object.values(data).flatMap(containersOf)]
}

function edited(base: Data, edits: Data[]): Data {
  const root = dataIn(doc(base))
  for (const { op, container, at, to, name, value, item, tag } of edits) {
    const all = containersOf(root)
    const target = all[container % all.length]
    const fresh = dataIn(doc(target === root.items ? item : target === root.tags ? tag : value))
    if (Array.isArray(target)) {
      const taken = op === 'set' ? [fresh] : target.splice(at % (target.length || 1), 1)
      if (op !== 'remove') target.splice(to % (target.length + 1), 0, ...taken)
    } else {
      const names = [...Object.keys(target), name]
      const chosen = names[at % names.length]
      if (op === 'remove') Reflect.deleteProperty(target, chosen)
      else
        Object.defineProperty(target, chosen, {
          value: fresh,
          enumerable: true,
          configurable: true,
        })
    }
  }
  return root
}

const someSides = fc
  .tuple(aBase, someEdits, someEdits)
  .map(
    ([base, theirs, mine]) => [edited(base, []), edited(base, theirs), edited(base, mine)] as const,
  )

/** Asserts that `result` has every change that only one side made, and nothing that neither has. */
function assertKept(base: Data, theirs: Data, mine: Data, result: Data): void {
  if (isEqual(theirs, base)) assert.deepEqual(result, mine)
  else if (isEqual(mine, base) || isEqual(theirs, mine)) assert.deepEqual(result, theirs)
  else if (isObject(result)) {
    assert(isObject(theirs) && isObject(mine))
    const sides = [base, theirs, mine, result]
    for (const name of new Set(sides.flatMap((side) => Object.keys(side ?? {})))) {
      assertKept(...(sides.map((side) => memberOf(side, name)) as [Data, Data, Data, Data]))
    }
  } else assertElementsKept([base ?? [], theirs, mine, result])
}

function assertElementsKept(arrays: Data[][]): void {
  assert(arrays.every(Array.isArray))
  const identities = (of: (element: Data) => Data) =>
    arrays.map((array) => array.map((element) => doc(of(element)).value))
  const byId = identities((element) => {
    const id = memberOf(element, 'id') ?? null
    return id === null ? { element } : { id }
  })
  const areDistinct = byId.slice(0, 3).every((ids) => new Set(ids).size === ids.length)
  const orders = areDistinct ? byId : identities((element) => element)
  assert.equal(new Set(orders[3]).size, orders[3]!.length)
  for (const id of new Set(orders.flat())) {
    assertKept(
      ...(arrays.map((array, side) => array[orders[side]!.indexOf(id)]) as [
        Data,
        Data,
        Data,
        Data,
      ]),
    )
  }
  // If only one side reordered the elements that all have, the result has its order.
  const [base, theirs, mine, result] = orders.map((order) =>
    order.filter((id) => orders.every((each) => each.includes(id))),
  )
  if (isEqual(theirs, base)) assert.deepEqual(result, mine)
  if (isEqual(mine, base)) assert.deepEqual(result, theirs)
}

describe('a merge of randomly edited documents', () => {
  it('never drops a change that only one side made', async () => {
    const counts = { merged: 0, rejected: 0 }
    await holds(
      fc.property(someSides, fc.boolean(), (sides, mineIsHigher) => {
        const result = merge(...sides, { mineIsHigher })
        counts[result.kind === 'merged' ? 'merged' : 'rejected']++
        if (result.kind !== 'merged') return
        assert(isCanonical(result.value!.value as string))
        assertKept(...sides, dataIn(result.value))
      }),
      1200,
    )
    assert(counts.merged > counts.rejected && counts.rejected > 50, JSON.stringify(counts))
  })

  it('has the same result if the sides and their dots are swapped, under any rules', async () => {
    const rules = fc.dictionary(
      fc.constantFrom('/items', '/tags', '/*', '/*/*', '/items/*/qty', '/items/1'),
      fc.constantFrom('counter', 'max', 'lww', 'atomic', 'set', 'list', 'key:qty'),
      { maxKeys: 2 },
    )
    await holds(
      fc.property(someSides, rules, ([base, theirs, mine], rules) => {
        const swapped: Data = merge(base, mine, theirs, { rules, mineIsHigher: false })
        for (const field of swapped.detail?.fields ?? []) {
          ;[field.theirs, field.mine] = [field.mine, field.theirs]
        }
        assert.deepEqual(swapped, merge(base, theirs, mine, { rules }))
      }),
      600,
    )
  })
})
