/** The keys that a transaction has written, in order, so that a scan need not visit them all. */
import { partitionPoint } from '../../../base/binary-search.ts'
import type { Key } from '../../../base/ids.ts'
import type { KeyRange } from '../../../base/range-index.ts'
import type { KeyName } from './wanted-keys.ts'

export class WrittenKeys {
  private readonly byKeyspace = new Map<string, Key[]>()
  /** Only a scan sorts these in, so other transactions do not pay for the order. */
  private readonly added: KeyName[] = []

  /** Call it once for each key. */
  add(name: KeyName): void {
    this.added.push(name)
  }

  /** In ascending order. */
  inside(keyspace: string, { start, end }: KeyRange): Key[] {
    for (const name of this.added.splice(0)) {
      const keys = this.keysOf(name.keyspace)
      keys.splice(countBelow(keys, name.key), 0, name.key)
    }
    const keys = this.keysOf(keyspace)
    return keys.slice(countBelow(keys, start), end === '' ? undefined : countBelow(keys, end))
  }

  private keysOf(keyspace: string): Key[] {
    return this.byKeyspace.getOrInsertComputed(keyspace, () => [])
  }
}

function countBelow(keys: readonly Key[], bound: string): number {
  return partitionPoint(keys.length, (at) => keys[at]! < bound)
}
