/** Loads of numbered rows into a store whose responses arrive in any order. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import { RingKvError } from '../../src/base/errors.ts'
import { openInput } from '../../src/load/input.ts'
import { Loader } from '../../src/load/loader.ts'
import { NumberedRows } from '../../src/load/numbered-rows.ts'
import { runs } from '../properties.ts'

const OPTIONS = { wholeRow: true, numberRows: true }
const ITEMS = fc.array(fc.constantFrom('tea', 'jam'), { minLength: 1, maxLength: 8 })
/** The turns of the event loop that each request takes, in a cycle. */
const DELAYS = fc.array(fc.nat(4), { minLength: 1 })

function storeWith(delays: readonly number[], refusals = 0) {
  const items = new Map<string, string>()
  const replaced: string[] = []
  let requests = 0
  const arrive = async () => {
    for (let left = delays[requests++ % delays.length]!; left > 0; left--) await setImmediate()
  }
  const kv = {
    scan: () => [...items.keys()],
    async get(key: string) {
      await arrive()
      if (refusals-- > 0) throw new RingKvError('OVERLOADED', 'busy')
      return items.has(key) ? { value: { item: items.get(key) }, author: '' } : undefined
    },
    async put(key: string, { item }: { item: string }, { ifAbsent = false }) {
      await arrive()
      if (items.has(key) && ifAbsent) throw new RingKvError('CONFLICT', 'it exists')
      if (items.has(key)) replaced.push(key)
      items.set(key, item)
    },
  }
  /** Resolves to the message of a stop. */
  async function load(input: readonly string[]): Promise<string | undefined> {
    const text = input.map((item) => `${JSON.stringify({ item })}\n`).join('')
    const { records } = await openInput(Readable.from([Buffer.from(text)]), OPTIONS)
    const target = await NumberedRows.open(kv as never, OPTIONS)
    const options = { inFlight: 6, errorsMax: 0, now: () => 0, onBadLine: () => assert.fail() }
    return new Loader(target, 0, options).run(records).then(() => undefined, String)
  }
  const rows = () => Array.from({ length: items.size }, (_, at) => items.get(`${at + 1}`))
  return { items, replaced, load, rows }
}

describe('kvctl load: numbered rows of several inputs', () => {
  it('stop at the first row that differs, and store none after it', async () => {
    const seen = new Set<boolean>()
    const law = fc.property(ITEMS, ITEMS, DELAYS, async (first, second, delays) => {
      const store = storeWith(delays)
      assert.equal(await store.load(first), undefined)
      const stop = await store.load(second)
      const line = second.findIndex((item, at) => item !== (first[at] ?? item)) + 1
      seen.add(line > 0)
      if (line > 0) assert.match(stop!, new RegExp(`line ${line}: the key "${line}" .*replace\n`))
      else assert.equal(stop, undefined)
      assert.deepEqual(store.rows(), line > 0 || first.length > second.length ? first : second)
    })
    await fc.assert(law, runs(100))
    assert.equal(seen.size, 2)
  })

  it('replace nothing if they are loaded at the same time', async () => {
    let stops = 0
    const law = fc.property(ITEMS, ITEMS, DELAYS, async (first, second, delays) => {
      const store = storeWith(delays)
      const results = await Promise.all([first, second].map(store.load))
      assert.deepEqual(store.replaced, [])
      for (const [at, input] of [first, second].entries()) {
        if (results[at] === undefined) assert.deepEqual(store.rows().slice(0, input.length), input)
        else stops++
      }
    })
    await fc.assert(law, runs(100))
    assert(stops > 10)
  })

  it('say how many rows a stopped stream has left under free numbers', async () => {
    const store = storeWith([0, 0, 0, 0, 9])
    store.items.set('3', 'jam')
    assert.match((await store.load(['tea', 'tea', 'tea']))!, /already stored 2 rows/)
  })

  it('are compared again if the read was refused as overloaded', async () => {
    const store = storeWith([0], 1)
    store.items.set('1', 'tea')
    assert.equal(await store.load(['tea', 'jam']), undefined)
    assert.deepEqual(store.rows(), ['tea', 'jam'])
  })
})
