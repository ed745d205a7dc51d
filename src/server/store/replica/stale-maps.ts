/**
 * Rejects the requests of a gateway that has missed a rename, by the shard's name fences. They are
 * replicated, so the check holds on a node whose own cluster map is just as old.
 */
import type { KeyspaceId } from '../../../base/ids.ts'
import { hasFenceAfter, isFenced, type NameFences } from '../../../shard/state/name-fences.ts'
import { rejected, type CommandCall, type ReadCall } from '../../common/calls/calls.ts'
import { keyspacesOfCommand, keyspacesOfRead } from '../../common/calls/named-keyspaces.ts'

export const MAP_IS_STALE = rejected(
  'STALE_EPOCH',
  "a keyspace has lost its name, and this node's cluster map does not show that yet",
)

export function isStaleCommand(fences: NameFences, { command, mapVersion }: CommandCall): boolean {
  if (mapVersion === undefined || !hasFenceAfter(fences, mapVersion)) return false
  // A lookup by keys names no keyspace, and would miss the shards of a name's new keyspace.
  if (command.kind === 'resolve') return command.participants.length === 0
  return isAnyFenced(fences, keyspacesOfCommand(command), mapVersion)
}

export function isStaleRead(fences: NameFences, { read, mapVersion }: ReadCall): boolean {
  if (mapVersion === undefined || !hasFenceAfter(fences, mapVersion)) return false
  return isAnyFenced(fences, keyspacesOfRead(read), mapVersion)
}

function isAnyFenced(fences: NameFences, keyspaces: KeyspaceId[], mapVersion: number): boolean {
  return keyspaces.some((keyspace) => isFenced(fences, keyspace, mapVersion))
}
