/** Applies the commands that define and drop collections and their indexes. */
import type { Collection } from '../../base/collections.ts'
import {
  collectionNamed,
  defined,
  unknownCollection,
  unknownIndex,
  withCollection,
} from '../state/collections.ts'
import type { Keyspace } from '../state/keyspaces.ts'
import { reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import { COUNTER_GAP, recoveryEpochOf } from '../state/recovery-epoch.ts'
import { findKeyspace } from './apply-keyspaces.ts'
import type { PlacementCommand } from './command.ts'

type Command<Kind extends PlacementCommand['kind']> = Extract<PlacementCommand, { kind: Kind }>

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
  const firstId = nextIndexId(state)
  const collection = defined(known, definition, firstId)
  if ('error' in collection) return reject(collection.error, collection.message)
  if (collection === stored) return { reply: { kind: 'keyspace', keyspace: known, existed: true } }
  state.next.index = firstId + collection.indexes.length - (stored?.indexes.length ?? 0)
  return changed(state, known, collection.name, collection)
}

export function dropCollection(
  state: PlacementState,
  { keyspace, name, index }: Command<'drop-collection'>,
): Outcome {
  const known = findKeyspace(state, { name: keyspace, id: 0 })
  if ('reply' in known) return known
  const collection = collectionNamed(known, name)
  if (collection === undefined) return reject('NOT_FOUND', unknownCollection(known, name))
  if (index === undefined) return changed(state, known, name, undefined)
  const indexes = collection.indexes.filter((each) => each.name !== index)
  return indexes.length === collection.indexes.length
    ? reject('NOT_FOUND', unknownIndex(collection, index))
    : changed(state, known, name, { ...collection, indexes })
}

/**
 * The counter is absent until its first use. The members that a recovery gave up may have used it,
 * so it then starts where the jumps of the recoveries would have taken it.
 */
function nextIndexId({ next, view }: PlacementState): number {
  return next.index ?? recoveryEpochOf(view.placement) * COUNTER_GAP + 1
}

function changed(
  { view }: PlacementState,
  known: Keyspace,
  name: string,
  collection: Collection | undefined,
): Outcome {
  const keyspace = withCollection(known, name, collection, view.version + 1)
  return {
    reply: { kind: 'keyspace', keyspace, existed: false },
    changes: { keyspaces: [keyspace] },
  }
}
