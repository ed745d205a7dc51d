import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import { decodeHeadKey, isHeadKey, metaKey, TABLE } from '../../../src/shard/rows/keys.ts'
import { hasOutline } from '../../../src/shard/rows/large-rows.ts'
import type { WriteOperation } from '../../../src/shard/messages/command.ts'
import { assertPointersMatch } from '../pointers.ts'
import {
  bare,
  LIMITS,
  outlined,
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

  /** How the head of a key is stored. */
  function formOf(name: string): string {
    const { value } = shard.replica.engine
      .stored()
      .find(({ key }) => isHeadKey(key) && decodeHeadKey(key).key === name)!
    return value.length > LARGE ? 'inline' : hasOutline(value) ? 'outline' : 'pointer'
  }

  it('keeps the form of its time when the rule changes, and is superseded and collected in it', () => {
    shard.batchFields = { limits: { ...LIMITS, valueBytes: 3 * LARGE } }
    const metaFormat = (): number => shard.replica.engine.get(metaKey(SHARD))![0]!
    const values = { inline: large('a'), pointer: large('b').repeat(2), medium: large('c') }
    const times = [apply(put('inline', values.inline.repeat(2)))]
    shard.machine.storeLargeAs(bare(2 * LARGE))
    times.push(apply(put('pointer', values.pointer)), apply(put('medium', values.medium)))
    apply(put('expiring', values.pointer, { expiry: timestamp(shard.now + SECOND) }))
    flush()
    assert.equal(metaFormat(), 7)
    shard.machine.storeLargeAs(outlined(LARGE))
    shard.machine.storeLargeAs(bare(4))
    shard.machine.storeLargeAs(outlined(4))
    times.push(apply(put('outline', large('d'))))
    apply(put('small', 'of more than 4 bytes'))
    shard.restart()
    const names = ['inline', 'pointer', 'medium', 'outline']
    assert.deepEqual(names.map(formOf), ['inline', 'pointer', 'inline', 'outline'])
    assert.deepEqual([metaFormat(), largeRows()], [8, 3])
    for (const name of names) apply(put(name, large('e')))
    shard.restart()
    assert.deepEqual(names.map(formOf), ['outline', 'outline', 'outline', 'outline'])
    assertPointersMatch(shard.replica.engine.stored())
    assert.deepEqual(
      names.map((name, i) => plain(shard.rowAt(name, times[i]!).value)),
      [values.inline.repeat(2), values.pointer, values.medium, large('d')],
    )
    shard.pass(20 * SECOND)
    shard.collect()
    shard.replica.sweep()
    assert.equal(largeRows(), 4)
  })

  for (const format of [bare(LARGE), outlined(LARGE)])
    describe(format.hasOutlines ? 'with its outline' : 'with a bare pointer', () => {
      beforeEach(() => shard.machine.storeLargeAs(format))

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
