/**
 * What is stored after `redo`, and after the answers of `resolve`. Each side makes several edits,
 * some of which cancel out, and may delete the record and create another. The oracle knows a value
 * only as facts, such as "the quantity of tea is 2", and which of them each side has changed.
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
    merge: { '/items': 'position' },
  },
}
const record = (kind, title) => ({ title, paid: false, items: kind.start() })

/** One edit of a value, with its result and as a patch. */
function edited(kind, before, title) {
  const value = structuredClone(before)
  const field = pick(['title', 'paid', 'items', 'items'])
  if (field !== 'items') {
    value[field] = field === 'title' ? title : !value.paid
    return { value, steps: [{ op: 'add', path: `/${field}`, value: value[field] }] }
  }
  const step = kind.edit(value.items)
  const [, , at, member] = step.path.split('/')
  if (step.op === 'add' || step.op === 'include') value.items.push(structuredClone(step.value))
  else if (step.op === 'remove') value.items.splice(Number(at), 1)
  else if (member === undefined) value.items[at] = step.value
  else value.items[at][member] = step.value
  return { value, steps: [step] }
}

/** The edits of one side. One without `value` deletes, and one without `steps` puts. */
function series(kind, base, title, mayDelete = true) {
  const edits = []
  let [value, before] = [base, base]
  for (let left = random.integer(1, 5); left > 0; left--) {
    const chance = random.float()
    if (value === undefined) edits.push({ value: record(kind, title) })
    else if (chance < 0.08 && mayDelete) edits.push({ value: undefined })
    else if (chance < 0.35 && before !== undefined) edits.push({ value: before })
    else edits.push(edited(kind, value, title))
    ;[value, before] = [edits.at(-1).value, value]
  }
  return { edits, value, hasEnded: base !== undefined && edits.some((it) => !it.value) }
}

function factsOf(kind, value) {
  if (value === undefined) return new Map()
  const pairs = [['title', value.title], ['paid', value.paid], ...kind.facts(value.items)]
  const facts = new Map(pairs)
  assert.equal(facts.size, pairs.length, 'an element is there twice')
  return facts
}

/** What is wrong with `result`. Only a fact of the base that both sides changed may be either's. */
function faults(kind, base, theirs, mine, result) {
  const [was, their, my, now] = [base, theirs.value, mine.value, result].map((it) =>
    factsOf(kind, it),
  )
  const names = [...new Set([was, their, my, now].flatMap((facts) => [...facts.keys()]))]
  const equal = (one, other) => names.every((name) => one.get(name) === other.get(name))
  if (!mine.hasEnded && equal(was, my)) return equal(now, their) ? [] : ['no edit changed a value']
  // A new record is stored whole, and only in place of nothing or of what its writer saw.
  const mayReplace = theirs.value === undefined || (!theirs.hasEnded && equal(was, their))
  if (mine.hasEnded) return mayReplace && equal(now, my) ? [] : ['a new record was mixed']
  if (theirs.hasEnded) return ['an edit reached another record']
  return names.filter((name) => {
    const changes = [their.get(name), my.get(name)].filter((each) => each !== was.get(name))
    if (!was.has(name) && changes.length === 2 && changes[0] !== changes[1]) return true
    return !(changes.length > 0 ? changes : [was.get(name)]).includes(now.get(name))
  })
}

function apply(session, { value, steps }, options) {
  if (value === undefined) return session.delete(key, options)
  const way = steps === undefined ? 0 : random.integer(0, 2)
  if (way === 0) return session.put(key, value, options)
  return way === 1 ? session.mergePatch(key, value, options) : session.patch(key, steps, options)
}

const redoIfPossible = ({ canRedo }) => ({ action: canRedo ? 'redo' : 'later' }) as const
const SYNCS = {
  redo: (session) => session.redo(van, [key]).then(() => restarted(session).commit(van)),
  'the answer redo': (session) => session.commit(van, { resolve: redoIfPossible }),
}
/** Returns whether the edits were stored. */
const sync = (how, session): Promise<boolean> =>
  run(SYNCS[how](session)).then(
    () => true,
    (error: unknown) => (assert(isConflict(error) && !isRedoFailed(error), error as Error), false),
  )

describe('every change of either side', () => {
  useCluster(1)

  for (const [name, kind] of Object.entries(KINDS)) {
    for (const how of Object.keys(SYNCS)) {
      it(`is stored, was chosen against, or is pending: in ${name}, after ${how}`, async () => {
        const seen = new Set<string>()
        for (let trial = 0; trial < TRIALS; trial++) {
          const base = trial % 9 === 0 ? undefined : record(kind, 'old')
          const session = await fetched(base)
          const [theirs, mine] = ['theirs', 'mine'].map((title) => series(kind, base, title))
          const options = { merge: kind.merge, onConflict: pick(['auto', 'text', 'abort']) }
          for (const edit of mine.edits) apply(session, edit, options)
          for (const { value } of theirs.edits)
            await run(value ? office.put(key, value) : office.delete(key))
          const isStored = await sync(how, session)
          const result = await stored()
          const text = JSON.stringify({ trial, base, theirs, mine, result })
          if (isStored) assert.deepEqual(faults(kind, base, theirs, mine, result), [], text)
          else
            assert.deepEqual([result, session.pending[0].value], [theirs.value, mine.value], text)
          seen.add(isStored ? 'stored' : 'pending')
          if (theirs.hasEnded || mine.hasEnded) seen.add('ended')
        }
        assert.deepEqual([...seen].sort(), ['ended', 'pending', 'stored'])
      })
    }

    it(`is the same for any two series of puts with the same last value, in ${name}`, async () => {
      const outcomes = new Set<boolean>()
      for (let trial = 0; trial < TRIALS / 2; trial++) {
        const base = record(kind, 'old')
        const [theirs, mine, other] = ['t', 'm', 'x'].map((it) => series(kind, base, it, false))
        const results = []
        for (const edits of [[mine], mine.edits, [...other.edits, theirs, mine]]) {
          const session = await fetched(base)
          for (const { value } of edits) session.put(key, value, { merge: kind.merge })
          await run(office.put(key, theirs.value))
          results.push([await sync('redo', session), await stored()])
        }
        assert.deepEqual(results.slice(1), [results[0], results[0]])
        outcomes.add(results[0][0])
      }
      assert(outcomes.has(true))
    })
  }
})

describe('a conflict beside a writer that keeps changing another field', () => {
  useCluster(1)

  for (const [action, title] of Object.entries({ put: 'both', redo: 'mine', theirs: 'theirs' })) {
    it(`asks once for the answer ${action}`, async () => {
      const session = await fetched({ title: 'old', views: 0 })
      session.mergePatch(key, { title: 'mine' })
      await run(office.mergePatch(key, { title: 'theirs' }))
      const count = [{ op: 'increment', path: '/views', value: 1 }] as const
      let [isBusy, views, asked] = [true, 0, 0]
      const writer = async () => {
        for (; isBusy; views++) await office.patch(key, count)
      }
      const resolve = async ({ theirs }) => {
        asked++
        await office.core.pause(100)
        assert(views > theirs.views)
        return action === 'put' ? { action, value: { ...theirs, title } } : { action }
      }
      await run(
        Promise.all([writer(), session.commit(van, { resolve }).finally(() => (isBusy = false))]),
      )
      assert.deepEqual([asked, await stored(), session.pending], [1, { title, views }, []])
    })
  }
})
