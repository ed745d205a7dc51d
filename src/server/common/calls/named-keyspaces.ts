/** The keyspaces that a client has reached by name with a request, for the check of name fences. */
import type { KeyspaceId } from '../../../base/ids.ts'
import { ownerOf } from '../../../model/receipts.ts'
import { isRecorded } from '../../../shard/commands/index.ts'
import { collectKeyspaces } from '../../../shard/entries/named-keyspaces.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { Read } from '../../../shard/messages/request.ts'

/** None for the steps that finish a transaction, which no rename may hold up. */
export function keyspacesOfCommand(command: Command): KeyspaceId[] {
  const keyspaces = new Set<KeyspaceId>()
  if (isRecorded(command)) collectKeyspaces(command, keyspaces)
  return [...keyspaces]
}

/** None for an export, which names its keyspace by id. */
export function keyspacesOfRead(read: Read): KeyspaceId[] {
  if (read.kind === 'unused-ids') return []
  if (read.kind === 'confirm') return [...read.reads, ...read.ranges].map((it) => it.keyspace)
  if (read.kind === 'reserve') return read.keys.map(({ keyspace }) => keyspace)
  return 'keyspace' in read && read.kind !== 'export' ? [ownerOf(read.keyspace)] : []
}
