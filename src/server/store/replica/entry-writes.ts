/**
 * What a proposed entry may write, so that a read waits only for the entries that it could see.
 *
 * A prepare counts as a write of its keys. A commit does not: until it is applied, the locks of its
 * prepare block the read.
 */
import { unreachable } from '../../../base/assert.ts'
import type { Key, KeyspaceId } from '../../../base/ids.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { Read } from '../../../shard/messages/request.ts'
import { insideRange, type LockRange } from '../../../txn/locks.ts'
import { writtenKeys } from './command-keys.ts'

/** Ranges are compared without their tokens, which can only add a wait. */
type Range = Omit<LockRange, 'token'>

export class EntryWrites {
  private readonly keys = new Map<KeyspaceId, Set<Key>>()
  private readonly ranges: Range[] = []
  /** The entry changes which tokens or keyspaces the shard has. */
  private affectsAll = false

  constructor(commands: readonly Command[]) {
    for (const command of commands) this.add(command)
  }

  affects(read: Read): boolean {
    if (this.affectsAll) return true
    if (read.kind === 'get') return read.keys.some((key) => this.hasKey(read.keyspace, key))
    if (read.kind === 'scan' || read.kind === 'ordered') return this.overlaps(read)
    if (read.kind !== 'confirm') return true
    return (
      read.reads.some(({ keyspace, key }) => this.hasKey(keyspace, key)) ||
      read.ranges.some((range) => this.overlaps(range))
    )
  }

  private add(command: Command): void {
    switch (command.kind) {
      case 'write':
      case 'transact':
      case 'prepare':
        for (const { keyspace, key } of writtenKeys(command))
          this.keys.set(keyspace, (this.keys.get(keyspace) ?? new Set<Key>()).add(key))
        break
      case 'delete-range':
        this.ranges.push(command)
        break
      case 'split':
      case 'drop-keyspaces':
      case 'import':
      case 'finish-import':
        this.affectsAll = true
        break
      case 'commit':
      case 'abort':
      case 'resolve':
      case 'forget':
      case 'acknowledge':
      case 'keep':
      case 'raise-read-bound':
      case 'collect':
      case 'collect-conflicts':
      case 'settle':
      case 'fence-names':
        break
      default:
        unreachable(command)
    }
  }

  private hasKey(keyspace: KeyspaceId, key: Key): boolean {
    if (this.keys.get(keyspace)?.has(key) === true) return true
    return this.ranges.some((range) => range.keyspace === keyspace && insideRange(range, key))
  }

  private overlaps(read: Range): boolean {
    for (const key of this.keys.get(read.keyspace) ?? []) if (insideRange(read, key)) return true
    return this.ranges.some(
      (range) =>
        range.keyspace === read.keyspace &&
        (insideRange(range, read.start) || insideRange(read, range.start)),
    )
  }
}
