/** The keys that a command may write, by the names under which they are reserved. */
import { keyspaceId, type Key, type KeyRef } from '../../../base/ids.ts'
import type { CommandVisitor } from '../../../shard/commands/definition.ts'
import { definitionOf } from '../../../shard/commands/index.ts'
import type { Command, TransactOperation } from '../../../shard/messages/command.ts'
import type { LockRange } from '../../../txn/locks.ts'
import { tokenOf } from '../../../model/token.ts'
import type { RulesLookup } from '../../../shard/reads/reads.ts'

class WrittenKeys implements CommandVisitor {
  readonly found: KeyRef[] = []

  operation(operation: TransactOperation): void {
    if (operation.op !== 'get') this.found.push(operation)
  }

  read(): void {
    // Writes nothing.
  }

  range(): void {
    // A range deletion has no list of keys.
  }

  keyspace(): void {
    // Refers to no key.
  }

  prepared(): void {
    // The transaction's locks cover these writes.
  }

  conflictLog(): void {
    // Refers to no key.
  }
}

/**
 * The names of the keys that any branch of the command writes. For a range deletion, they are those
 * of `candidates` that are in its range.
 */
export function writtenNames(
  command: Command,
  candidates: Iterable<string>,
  rules: RulesLookup,
): string[] {
  if (command.kind === 'delete-range') {
    return [...candidates].filter((name) => isInRange(command, keyOfName(name), rules))
  }
  return writtenKeys(command).map(nameOf)
}

/** The keys that the operations of any branch of the command write. */
export function writtenKeys(command: Command): readonly KeyRef[] {
  const visitor = new WrittenKeys()
  definitionOf(command).visit(command, visitor)
  return visitor.found
}

/** What the command may write, with each key as a range of its own. */
export function writtenRanges(command: Command, rules: RulesLookup): readonly LockRange[] {
  if (command.kind === 'delete-range') return [command]
  return writtenKeys(command).flatMap(({ keyspace, key }) => {
    const partition = rules.get(keyspace)?.partition
    if (partition === undefined) return []
    const token = tokenOf(keyspace, key, partition)
    return { keyspace, token, start: key, end: `${key}\0` as Key }
  })
}

export function nameOf({ keyspace, key }: KeyRef): string {
  return `${keyspace}/${key}`
}

export function keyOfName(name: string): KeyRef {
  const slash = name.indexOf('/')
  return { keyspace: keyspaceId(Number(name.slice(0, slash))), key: name.slice(slash + 1) as Key }
}

function isInRange(range: LockRange, { keyspace, key }: KeyRef, rules: RulesLookup): boolean {
  const partition = rules.get(keyspace)?.partition
  return (
    range.keyspace === keyspace &&
    key >= range.start &&
    (range.end === '' || key < range.end) &&
    partition !== undefined &&
    tokenOf(keyspace, key, partition) === range.token
  )
}
