import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { LazyMap, LazySet } from '../../src/base/lazy-map.ts'

const anyChanges = fc.array(
  fc.record({
    kind: fc.constantFrom('set', 'delete', 'clear'),
    key: fc.nat(5),
    value: fc.nat(),
  }),
)

describe('LazyMap and LazySet', () => {
  it('behave like Map and Set', async () => {
    await fc.assert(
      fc.property(anyChanges, (changes) => {
        const maps = [new Map<number, number>(), new LazyMap<number, number>()] as const
        const sets = [new Set<number>(), new LazySet<number>()] as const
        for (const { kind, key, value } of changes) {
          for (const map of maps) {
            if (kind === 'set') map.set(key, value)
            else if (kind === 'delete') map.delete(key)
            else map.clear()
          }
          for (const set of sets) {
            if (kind === 'set') set.add(key)
            else if (kind === 'delete') set.delete(key)
            else set.clear()
          }
          assert.deepEqual(contents(maps[1]), contents(maps[0]))
          assert.deepEqual([...sets[1]], [...sets[0]])
          assert.deepEqual([sets[1].size, sets[1].has(key)], [sets[0].size, sets[0].has(key)])
        }
      }),
    )
  })
})

function contents(map: LazyMap<number, number> | Map<number, number>) {
  const keys = [...map.keys()]
  const found = keys.map((key) => [map.has(key), map.get(key)])
  return [map.size, [...map], keys, [...map.values()], found]
}
