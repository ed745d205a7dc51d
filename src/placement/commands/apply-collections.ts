/** Applies the commands that define and drop collections and their indexes. */
import {
  collectionNamed,
  defined,
  unknownCollection,
  unknownIndex,
  withCollection,
  type Definition,
} from '../state/collections.ts'
import type { Keyspace } from '../state/keyspaces.ts'
import { reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import { COUNTER_GAP, recoveryEpochOf } from '../state/recovery-epoch.ts'
import { changed, findKeyspace } from './apply-keyspaces.ts'
import type { Command } from './command.ts'

/** The reply has `existed` if the definition changes nothing. */
export function defineCollection(
  state: PlacementState,
  { keyspace: name, definition }: Command<'define-collection'>,
): Outcome {
  const known = findKeyspace(state, { name, id: 0 })
  if ('reply' in known) return known
  const { keyBytes } = state.view.settings
  const stored = collectionNamed(known, definition.name)
  if (stored === undefined && (definition.prefix?.length ?? 0) > keyBytes) {
    return reject('INVALID_ARGUMENT', `a prefix has at most ${keyBytes} bytes, like a key`)
  }
  const keyspace = withDefinitions(state, known, [definition])
  if ('reply' in keyspace) return keyspace
  return keyspace === known
    ? { reply: { kind: 'keyspace', keyspace, existed: true } }
    : changed(keyspace)
}

/** Applies all definitions or none, and allocates ids. Returns `known` if they change nothing. */
export function withDefinitions(
  state: PlacementState,
  known: Keyspace,
  definitions: readonly Definition[],
): Keyspace | ReturnType<typeof reject> {
  let keyspace = known
  let nextId = nextIndexId(state)
  for (const definition of definitions) {
    const stored = collectionNamed(keyspace, definition.name)
    const collection = defined(keyspace, definition, nextId)
    if ('error' in collection) return reject(collection.error, collection.message)
    if (collection === stored) continue
    nextId += collection.indexes.length - (stored?.indexes.length ?? 0)
    keyspace = withCollection(keyspace, collection.name, collection, state.view.version + 1)
  }
  if (keyspace !== known) state.next.index = nextId
  return keyspace
}

export function dropCollection(
  state: PlacementState,
  { keyspace, name, index }: Command<'drop-collection'>,
): Outcome {
  const known = findKeyspace(state, { name: keyspace, id: 0 })
  if ('reply' in known) return known
  const collection = collectionNamed(known, name)
  if (collection === undefined) return reject('NOT_FOUND', unknownCollection(known, name))
  const version = state.view.version + 1
  if (index === undefined) return changed(withCollection(known, name, undefined, version))
  const indexes = collection.indexes.filter((each) => each.name !== index)
  return indexes.length === collection.indexes.length
    ? reject('NOT_FOUND', unknownIndex(collection, index))
    : changed(withCollection(known, name, { ...collection, indexes }, version))
}

/**
 * The counter is absent until its first use. The members that a recovery gave up may have used it,
 * so it then starts where the jumps of the recoveries would have taken it.
 */
function nextIndexId({ next, view }: PlacementState): number {
  return next.index ?? recoveryEpochOf(view.placement) * COUNTER_GAP + 1
}
