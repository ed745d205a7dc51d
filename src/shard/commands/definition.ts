/**
 * The interface that every kind of command implements. Each file in this directory defines one
 * command, and index.ts holds the table of definitions. Code that handles all commands dispatches
 * through that table: the codec, the searches for needed rows, locks and keyspaces (entries/), and
 * apply (machine.ts).
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { KeyRef, KeyspaceId, OperationId } from '../../base/ids.ts'
import type { LockRange } from '../../txn/locks.ts'
import type { Steps } from '../evaluation/apply-limits.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import type { Command, RecordedCommand, TransactOperation } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'

export interface CommandDefinition<C extends Command = Command> {
  /** First byte of the encoded command. It is stored in Raft logs, so it must never change. */
  readonly number: number
  /** The lowest evaluation version of an entry that may contain the command. Defaults to 1. */
  since?(command: C): number
  /** Whether the outcome is recorded under the command's operation id, for deduplication. */
  readonly recorded: C extends RecordedCommand ? true : false
  /** Writes the fields that follow the command number. */
  encode(writer: ByteWriter, command: C): void
  /** @throws MalformedBytes if the bytes are not a valid encoding of this command */
  decode(reader: ByteReader): C
  /** Fields that only some commands of the kind have. They follow the others. */
  readonly extension?: {
    isIn(command: C): boolean
    encode(writer: ByteWriter, command: C): void
    /** Returns `command` with the fields. */
    decode(reader: ByteReader, command: C): C
  }
  /**
   * Reports to `visitor` everything that the command accesses, in the order in which apply accesses
   * it. Callers derive from this the keyspaces and rows that the command needs and the locks that
   * it waits for.
   */
  visit(command: C, visitor: CommandVisitor): void
  /** Applies the command to the state and returns the reply. Must be deterministic. */
  apply(context: EntryContext, command: C): CommandReply | Steps<CommandReply>
}

/** Receives the keys, ranges and other state that a command accesses. */
export interface CommandVisitor {
  /** The command refers to the keyspace as a whole, not to a key in it. */
  keyspace(keyspace: KeyspaceId): void
  /** The command reads the newest version of a key. */
  read(place: KeyRef): void
  /** Like `read`, for maintenance: the command waits for no lock, and counts as no load. */
  inspect?(place: KeyRef): void
  /** The command reads the newest versions of a range. */
  range(range: LockRange): void
  /**
   * The command may run the operation. Both branches of a transaction are reported, although only
   * one runs.
   */
  operation(operation: TransactOperation): void
  /** The command writes the intents of this prepared transaction. */
  prepared(id: OperationId): void
  /** The command reads the whole conflict log. */
  conflictLog(): void
}
