/**
 * Finds the keyspaces that a command refers to, so that the leader can write their rules into the
 * entry's header.
 */
import type { KeyspaceId } from '../../base/ids.ts'
import type { CommandVisitor } from '../commands/definition.ts'
import { definitionOf } from '../commands/index.ts'
import type { Command } from '../messages/command.ts'

interface Named {
  readonly keyspace: KeyspaceId
}

class NamedKeyspaces implements CommandVisitor {
  into = new Set<KeyspaceId>()

  keyspace(keyspace: KeyspaceId): void {
    this.into.add(keyspace)
  }

  read({ keyspace }: Named): void {
    this.into.add(keyspace)
  }

  range({ keyspace }: Named): void {
    this.into.add(keyspace)
  }

  operation({ keyspace }: Named): void {
    this.into.add(keyspace)
  }

  prepared(): void {
    // A commit needs no rules, because its writes were evaluated at prepare.
  }

  conflictLog(): void {
    // The conflict log belongs to the shard, not to a keyspace.
  }
}

/** Reused across calls, because the leader visits every command. */
const visitor = new NamedKeyspaces()

/** Adds the keyspaces that `command` uses to the set `into`. */
export function collectKeyspaces(command: Command, into: Set<KeyspaceId>): void {
  visitor.into = into
  definitionOf(command).visit(command, visitor)
}
