import assert from 'node:assert/strict'
import { timestamp } from '../../../../../src/base/ids.ts'
import { createLimits } from '../../../../../src/flow/limits.ts'
import { Pool } from '../../../../../src/server/flow/memory/pool.ts'
import {
  IntentMemory,
  type Prepare,
} from '../../../../../src/server/store/replica/limits/intent-memory.ts'
import { FakeTime } from '../../../../client/fake-time.ts'
import { operationId } from '../../../../shard/replica.ts'

describe('the memory of intents', () => {
  let time: FakeTime
  let pool: Pool
  let memory: IntentMemory
  /** The ages of the prepares that were admitted, and of those that were rejected. */
  let admitted: number[]
  let rejected: number[]

  beforeEach(() => {
    time = new FakeTime()
    pool = new Pool(100)
    memory = new IntentMemory(pool, createLimits().intents, time, time)
    admitted = []
    rejected = []
  })

  /** A prepare of the transaction with this age. */
  function ask(age: number, bytes: number): Prepare {
    const prepare = { id: operationId(age), age: timestamp(age) }
    const reject = (): void => void rejected.push(age)
    const resume = (): void => {
      if (memory.admits(prepare, bytes, { owner: memory, resume, reject })) admitted.push(age)
    }
    resume()
    return prepare
  }

  it('admits what fits beside one transaction of any size, and the others oldest first', async () => {
    const large = ask(1, 5000)
    const small = ask(2, 100)
    for (const age of [5, 3, 4]) ask(age, 60)
    assert.deepEqual(admitted, [1, 2])
    memory.release(small)
    await time.pass(1)
    assert.deepEqual(admitted, [1, 2, 3])
    memory.release(large)
    await time.pass(1)
    assert.deepEqual(admitted, [1, 2, 3, 4])
    assert.equal(pool.usedBytes, 120)
  })

  it('lets no younger transaction overtake one that waits', () => {
    for (const [age, bytes] of [
      [1, 500],
      [2, 500],
      [3, 1],
    ] as const)
      ask(age, bytes)
    assert.deepEqual(admitted, [1])
  })

  it('admits the further prepares of the oldest holder, and of no other', () => {
    for (const [age, bytes] of [
      [1, 50],
      [2, 50],
      [3, 500],
      [2, 50],
      [1, 50],
    ] as const)
      ask(age, bytes)
    assert.deepEqual(admitted, [1, 2, 3, 1])
  })

  it('breaks a cycle by rejecting the younger side, and the older after the vote timeout', async () => {
    for (const age of [2, 1, 3]) ask(age, 500)
    await time.pass(900)
    assert.deepEqual(rejected, [])
    await time.pass(300)
    assert.deepEqual(rejected, [3])
    await time.pass(1000)
    assert.deepEqual([admitted, rejected, memory.hasWaiters], [[2], [3, 1], false])
  })
})
