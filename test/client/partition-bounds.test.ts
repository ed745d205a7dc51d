import assert from 'node:assert/strict'
import type { PartitionRule } from '../../src/model/token.ts'
import { checkPartition } from '../../src/client/api/reads/partition-bounds.ts'

const KEY: PartitionRule = { kind: 'key' }
const FIRST: PartitionRule = { kind: 'first', parts: 2, separator: ':' }

function check(options: Record<string, string>, rule: PartitionRule): void {
  const bounds = Object.entries(options).map(([name, key]) => [name, Buffer.from(key)] as const)
  checkPartition(Object.fromEntries(bounds), rule)
}

describe('the option partitionOf', () => {
  it('is refused if it leaves out keys of the range', () => {
    for (const [options, rule] of [
      [{ prefix: 'issue:', partitionOf: 'issue:1' }, KEY],
      [{ prefix: 'issue:', partitionOf: 'issue:' }, KEY],
      [{ start: 'issue:1', end: 'issue:9', partitionOf: 'issue:1' }, KEY],
      [{ prefix: 'issue:{a}', partitionOf: '{b}' }, KEY],
      [{ prefix: 'issue:{a}', partitionOf: 'issue:' }, KEY],
      [{ start: '{a}1', end: '{a}9', partitionOf: '{b}' }, KEY],
      [{ prefix: 'user:', partitionOf: 'user:17' }, FIRST],
      [{ prefix: 'user:', partitionOf: 'user:' }, FIRST],
    ] as const) {
      assert.throws(() => check(options, rule), { code: 'KEY_INVALID' }, JSON.stringify(options))
    }
  })

  it('is accepted if it agrees with the range', () => {
    for (const [options, rule] of [
      [{ prefix: 'order:', partitionOf: 'order:{ada}:1' }, KEY],
      [{ prefix: 'order:', partitionOf: 'ada' }, KEY],
      [{ prefix: 'order:{ada}', partitionOf: 'ada' }, KEY],
      [{ partitionOf: 'issue:1' }, KEY],
      [{ prefix: 'user:17', partitionOf: 'user:17' }, FIRST],
      [{ prefix: 'user:17:', partitionOf: 'user:17:name' }, FIRST],
      [{ prefix: 'user:17:a', partitionOf: 'user:17:a' }, FIRST],
      [{ prefix: '{a}', partitionOf: '{b}' }, { kind: 'all' }],
      [{ prefix: 'a', partitionOf: 'a' }, { kind: 'all' }],
    ] as const) {
      assert.doesNotThrow(() => check(options, rule), JSON.stringify(options))
    }
  })
})
