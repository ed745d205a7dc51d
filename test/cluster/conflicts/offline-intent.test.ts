/**
 * What is stored after `redo`, and after the device of the guide has synced. The oracle knows a
 * value only as facts, such as "the quantity of tea is 2", and which of them each side has changed.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { isConflict, isRedoFailed } from '../../../src/client/index.ts'
import { fetched, key, office, restarted, run, stored, useCluster, van } from './office-and-van.ts'

const TRIALS = 45
const NAMES = ['tea', 'jam', 'oats', 'salt', 'rice']
const random = new SeededRandom(11)
const pick = (items) => items[random.integer(0, items.length - 1)]

/** One edit of an array whose elements have names, as a step of a patch. */
const namedEdit = (nameOf, make, fields: string[]) => (items) => {
  const at = random.integer(0, Math.max(0, items.length - 1))
  const absent = NAMES.filter((name) => !items.some((item) => nameOf(item) === name))
  const kind = items.length === 0 ? 0 : random.integer(absent.length > 0 ? 0 : 1, 1 + fields.length)
  if (kind === 0 && fields.length === 0)
    return { op: 'include', path: '/items', value: pick(absent) }
  if (kind === 0) return { op: 'add', path: '/items/-', value: make(pick(absent)) }
  if (kind === 1) return { op: 'remove', path: `/items/${at}` }
  return { op: 'replace', path: `/items/${at}/${fields[kind - 2]}`, value: random.integer(2, 99) }
}
const lines = (id) => {
  // Without ids, two new lines for one article are two orders.
  const make = (name: string) => ({
    [id]: id === 'id' ? name : `${name}${random.integer(0, 1e6)}`,
    qty: random.integer(1, 3),
    price: 5,
  })
  return {
    start: () => NAMES.slice(0, 3).map(make),
    edit: namedEdit((line) => line[id], make, ['qty', 'price']),
    facts: (items) => items.flatMap((it) => ['qty', 'price'].map((f) => [`${it[id]} ${f}`, it[f]])),
  }
}
const KINDS = {
  carts: lines('id'),
  'order lines': lines('sku'),
  tags: {
    start: () => NAMES.slice(0, 2),
    edit: namedEdit(String, String, []),
    facts: (items) => items.map((tag) => [tag, true]),
  },
  'time sheets': {
    start: () => [8, 8, 8, 8, 8],
    edit: () => ({
      op: 'replace',
      path: `/items/${pick([0, 1, 2, 3, 4])}`,
      value: pick([0, 6, 7]),
    }),
    facts: (items) => items.map((hours, day) => [`day ${day}`, hours]),
  },
}

/** Up to two edits of the items, and often one of the title, so that the commit conflicts. */
function changed(kind, base, title) {
  const value = structuredClone(base)
  const steps = Array.from({ length: random.integer(1, 2) }, () => {
    const step = kind.edit(value.items)
    const [, , at, field] = step.path.split('/')
    if (step.op === 'add' || step.op === 'include') value.items.push(structuredClone(step.value))
    else if (step.op === 'remove') value.items.splice(Number(at), 1)
    else if (field === undefined) value.items[at] = step.value
    else value.items[at][field] = step.value
    return step
  })
  if (random.float() < 0.2) return { value, steps }
  return {
    value: { ...value, title },
    steps: [...steps, { op: 'add', path: '/title', value: title }],
  }
}

/** The facts that are wrong in `result`. A fact that both sides changed may be that of either. */
function wrongFacts(kind, ...values) {
  const pairs = values.map(({ title, items }) => [['title', title], ...kind.facts(items)])
  const [base, theirs, mine, result] = pairs.map((each) => new Map(each))
  if (result.size < pairs[3].length) return ['an element is there twice']
  return [...new Set(pairs.flat().map(([name]) => name))].filter((name) => {
    const was = base.get(name)
    const changes = [theirs.get(name), mine.get(name)].filter((each) => each !== was)
    return !(changes.length > 0 ? changes : [was]).includes(result.get(name))
  })
}

const EDITS = [
  (session, { value }) => session.put(key, value),
  (session, { value }) => session.mergePatch(key, value),
  (session, { steps }) => session.patch(key, steps),
]
const SYNCS = {
  redo: (session) => session.redo(van, [key]).then(() => restarted(session).commit(van)),
  "the guide's device": (session) =>
    session.commit(van, { resolve: ({ canRedo }) => ({ action: canRedo ? 'redo' : 'later' }) }),
}

describe('every change of either side', () => {
  useCluster(1)

  for (const [name, kind] of Object.entries(KINDS)) {
    for (const [how, sync] of Object.entries(SYNCS)) {
      it(`is stored, was chosen against, or is pending: in ${name}, after ${how}`, async () => {
        let pending = 0
        for (let trial = 0; trial < TRIALS; trial++) {
          const base = { title: 'old', items: kind.start() }
          const session = await fetched(base)
          const [theirs, mine] = ['theirs', 'mine'].map((title) => changed(kind, base, title))
          EDITS[trial % EDITS.length](session, mine)
          await run(office.put(key, theirs.value))
          const error = await run(sync(session)).then(
            () => undefined,
            (thrown: unknown) => thrown,
          )
          const result = await stored()
          const text = JSON.stringify({ trial, base, theirs, mine, result, error })
          if (error === undefined)
            assert.deepEqual(wrongFacts(kind, base, theirs.value, mine.value, result), [], text)
          else {
            pending++
            assert(isConflict(error) && !isRedoFailed(error), text)
            assert.deepEqual([result, session.pending[0].value], [theirs.value, mine.value], text)
          }
        }
        assert(pending > 0 && pending < TRIALS, `${pending} edits are pending`)
      })
    }
  }
})
