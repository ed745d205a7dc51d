/** Sample rows and contexts from a shard that has applied every kind of operation. */
import { timestamp } from '../../../src/base/ids.ts'
import type { KeyBounds } from '../../../src/shard/rows/keys.ts'
import type { Row } from '../../../src/storage/engine.ts'
import type { Scalar } from '../../../src/versions/value.ts'
import {
  abort,
  commit,
  increment,
  operationId,
  prepare,
  put,
  remove,
  T0,
  TestShard,
  write,
} from '../../shard/replica.ts'

const KEYS = ['a', 'b', 'user:1', '\u0000x', 'ü']

let worked: TestShard | undefined

function workedShard(): TestShard {
  if (worked !== undefined) return worked
  const shard = new TestShard()
  let sequence = 0
  const next = () => operationId(++sequence)
  for (const key of KEYS) {
    shard.run(write(next(), put(key, 'first')))
    const { context } = shard.row(key)
    shard.run(write(next(), put(key, 'second'), 2), write(next(), increment(`n:${key}`)))
    shard.run(write(next(), put(key, 'third', { context })))
    shard.run(write(next(), put(key, 'fourth', { context, policy: 'lww' })))
    shard.run(write(next(), put(`${key}:short`, 'life', { expiry: timestamp(T0 * 2) })))
    shard.run(write(next(), remove(`n:${key}`)))
    shard.replica.flush()
  }
  const elements = Array<Scalar>(30).fill({ type: 'string', value: 'x'.repeat(100) })
  for (const value of [elements, elements.slice(1)]) {
    shard.run(write(next(), put('long', { type: 'list', value })))
  }
  const [first, second] = [next(), next()]
  shard.run(prepare(first, [put('p', 'one')]))
  shard.run(prepare(second, [put('q', 'two')]), abort(next()))
  shard.run(commit(first, T0 + 3_600_000_000))
  shard.replica.flush()
  worked = shard
  return shard
}

export function sampleRows(bounds: KeyBounds): readonly Row[] {
  return workedShard().replica.engine.read(bounds)
}

export function sampleContexts(): readonly Uint8Array[] {
  const shard = workedShard()
  return KEYS.map((key) => shard.row(key).context)
}
