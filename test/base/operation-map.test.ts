import assert from 'node:assert/strict'
import { timestamp, type OperationId } from '../../src/base/ids.ts'
import { OperationMap } from '../../src/base/operation-map.ts'
import { SeededRandom } from '../../src/base/random.ts'

const id = (client: string, sequence: number, expiry = 9): OperationId => ({
  client,
  sequence,
  expiry: timestamp(expiry),
})

describe('OperationMap', () => {
  it('distinguishes clients and sequences, and ignores the expiry', () => {
    const map = new OperationMap<string>()
    map.set(id('a', 1), 'a1')
    map.set(id('a', 2), 'a2')
    map.set(id('b', 1), 'b1')
    assert.equal(map.get(id('a', 1, 5)), 'a1')
    assert.equal(map.get(id('b', 1)), 'b1')
    assert.equal(map.get(id('b', 2)), undefined)
    assert.equal(map.get(id('c', 1)), undefined)
    assert.deepEqual(
      [map.has(id('a', 2)), map.has(id('b', 2)), map.has(id('c', 1))],
      [true, false, false],
    )
    assert.deepEqual([...map.values()], ['a1', 'a2', 'b1'])
  })

  it('agrees with nested maps as clients go between no, one and several entries', () => {
    const random = new SeededRandom(1)
    const map = new OperationMap<number>()
    const model = new Map<string, Map<number, number>>()
    for (let step = 0; step < 3000; step++) {
      const [client, sequence] = [`c${random.integer(0, 2)}`, random.integer(0, 2)]
      const own = model.get(client) ?? new Map<number, number>()
      assert.equal(map.get(id(client, sequence)), own.get(sequence))
      assert.equal(map.has(id(client, sequence)), own.has(sequence))
      if (random.float() < 0.6) assert.equal(map.delete(id(client, sequence)), own.delete(sequence))
      else {
        map.set(id(client, sequence), step)
        model.set(client, own.set(sequence, step))
      }
      if (own.size === 0) model.delete(client)
      const values = [...model.values()].flatMap((each) => [...each.values()])
      assert.deepEqual([[...map.values()], map.size], [values, values.length])
    }
  })

  it('counts', () => {
    const map = new OperationMap<string>()
    map.set(id('a', 1), 'old')
    map.set(id('a', 1), 'new')
    map.set(id('b', 1), 'other')
    assert.equal(map.size, 2)
    assert.equal(map.get(id('a', 1)), 'new')
    assert.equal(map.delete(id('a', 2)), false)
    assert.equal(map.delete(id('c', 1)), false)
    assert.equal(map.delete(id('a', 1)), true)
    assert.equal(map.delete(id('a', 1)), false)
    assert.equal(map.size, 1)
    assert.deepEqual([...map.values()], ['other'])
  })
})
