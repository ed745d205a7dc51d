import assert from 'node:assert/strict'
import { TABLE } from '../../src/shard/rows/keys.ts'
import { targetOf } from '../../src/shard/rows/large-rows.ts'
import type { Row } from '../../src/storage/engine.ts'

/** Asserts that the pointers and large rows among the stored rows correspond one to one. */
export function assertPointersMatch(rows: readonly Row[]): void {
  const targets = rows.flatMap(({ key, value }) => targetOf(key, value) ?? [])
  const large = rows.filter(({ key }) => key[0] === TABLE.large)
  const names = (some: readonly { key: Buffer }[]): string[] =>
    some.map(({ key }) => key.toString('hex')).sort()
  assert.deepEqual(names(targets), names(large), 'pointers and large rows do not match')
}
