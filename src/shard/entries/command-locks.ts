/**
 * Checks a command's read and write sets against a lock table without evaluating the command. Both
 * branches of a transaction count, because the branch is chosen at apply. The check only avoids
 * useless proposals: apply repeats it exactly.
 */
import { type KeyRef } from '../../base/ids.ts'
import { tokenOf } from '../../model/token.ts'
import { LockTable, type LockBlock, type LockRange } from '../../txn/locks.ts'
import type { CommandVisitor } from '../commands/definition.ts'
import { definitionOf } from '../commands/index.ts'
import type { Command, TransactOperation } from '../messages/command.ts'
import type { RulesLookup } from '../reads/reads.ts'

/** Finds the first lock that would block a command. */
class LockSearch implements CommandVisitor {
  found: LockBlock | undefined
  table = new LockTable()
  rules: RulesLookup = new Map()

  read({ keyspace, key }: KeyRef): void {
    this.found ??= this.table.readBlocker(keyspace, key, Infinity)
  }

  range(range: LockRange): void {
    this.found ??= this.table.rangeBlocker(range, Infinity)
  }

  operation(operation: TransactOperation): void {
    if (this.found !== undefined) return
    if (operation.op === 'get') {
      this.read(operation)
      return
    }
    const { keyspace, key } = operation
    const partition = this.rules.get(keyspace)?.partition
    if (partition === undefined) return
    const token = this.table.hasRanges ? tokenOf(keyspace, key, partition) : undefined
    this.found = this.table.writeBlocker(keyspace, key, token)
  }

  keyspace(): void {
    // Only keys and ranges can be locked.
  }

  prepared(): void {
    // A transaction does not wait for itself.
  }

  conflictLog(): void {
    // The conflict log cannot be locked.
  }
}

/** Reused across calls, because the leader checks every command. */
const search = new LockSearch()

/** The first lock in `table` that would block `command`, or undefined if there is none. */
export function commandBlocker(
  table: LockTable,
  command: Command,
  rules: RulesLookup,
): LockBlock | undefined {
  if (table.isEmpty) return undefined
  search.found = undefined
  search.table = table
  search.rules = rules
  definitionOf(command).visit(command, search)
  return search.found
}
