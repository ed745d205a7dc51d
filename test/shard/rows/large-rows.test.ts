import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import { metaKey, TABLE } from '../../../src/shard/rows/keys.ts'
import type { WriteOperation } from '../../../src/shard/messages/command.ts'
import { assertPointersMatch } from '../pointers.ts'
import {
  operationId,
  plain,
  put,
  remove,
  SECOND,
  SHARD,
  split,
  TestShard,
  write,
} from '../replica.ts'

const LARGE = 3000
const large = (letter: string): string => letter.repeat(LARGE)

describe('a large value', () => {
  let shard: TestShard
  let sequence: number

  beforeEach(() => {
    shard = new TestShard()
    sequence = 0
  })
  afterEach(() => assertPointersMatch(shard.replica.engine.stored()))

  /** Returns the timestamp. */
  function apply(operation: WriteOperation): number {
    shard.one(write(operationId(++sequence), operation))
    return shard.machine.lastTimestamp
  }

  /** Writes the next batch and returns the number of large values in it. */
  function flush(): number {
    const batch = shard.replica.stage()
    shard.replica.written(batch)
    return Math.floor(batch.byteSize / LARGE)
  }

  const largeRows = (): number =>
    shard.replica.engine.stored().filter(({ key }) => key[0] === TABLE.large).length

  it('stays inline if it is older than the rule, which never changes', () => {
    const at = apply(put('k', large('a')))
    flush()
    assert.deepEqual([largeRows(), shard.replica.engine.get(metaKey(SHARD))![0]], [0, 5])
    shard.machine.storeLargeFrom(LARGE)
    apply(put('k', large('b')))
    assert.equal(flush(), 2)
    shard.machine.storeLargeFrom(2 * LARGE)
    apply(put('k', large('c')))
    assert.equal(flush(), 1)
    assert.equal(plain(shard.rowAt('k', at).value), large('a'))
  })

  describe('under a rule', () => {
    beforeEach(() => shard.machine.storeLargeFrom(LARGE))

    it('is written once, also across restarts and if it is superseded before a batch', () => {
      const times = ['a', 'bc', 'd'].flatMap((letters) => {
        const some = letters.split('').map((letter) => apply(put('k', large(letter))))
        assert.equal(flush(), letters.length)
        shard.restart()
        return some
      })
      apply(remove('k'))
      assert.equal(flush(), 0)
      assert.deepEqual(
        times.map((at) => plain(shard.rowAt('k', at).value)),
        ['a', 'b', 'c', 'd'].map(large),
      )
    })

    it('is deleted once it is superseded and collected', () => {
      apply(put('k', large('a')))
      flush()
      apply(put('k', large('b')))
      shard.collect()
      shard.replica.sweep()
      shard.restart()
      assert.deepEqual([largeRows(), shard.value('k')], [1, large('b')])
    })

    for (const puts of [0, 1, 2]) {
      it(`is deleted once it has expired and is collected, with ${puts} puts before the sweep`, () => {
        apply(put('k', large('a'), { expiry: timestamp(shard.now + SECOND) }))
        flush()
        assert.equal(largeRows(), 1)
        shard.restart()
        shard.pass(5 * SECOND)
        shard.collect()
        for (let i = 0; i < puts; i++) apply(put('k', 'small'))
        shard.replica.sweep()
        assert.equal(largeRows(), 0)
      })
    }

    it('moves to the history of the half that owns its key after a split', () => {
      const at = apply(put('k', large('a')))
      flush()
      apply(put('k', large('b')))
      shard.one(split(shard.machine, 1))
      shard.replica = shard.replica.childReplica()
      assert.deepEqual([largeRows(), plain(shard.rowAt('k', at).value)], [2, large('a')])
    })

    it('is not confused with a small value whose last bytes look like a pointer', () => {
      const lookalike = `\x10${'\0'.repeat(12)}`
      const at = apply(put('k', lookalike))
      apply(put('k', lookalike))
      shard.restart()
      assert.deepEqual(
        [shard.value('k'), plain(shard.rowAt('k', at).value)],
        [lookalike, lookalike],
      )
    })
  })
})
