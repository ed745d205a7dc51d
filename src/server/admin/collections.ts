/** The Admin RPCs for collections. */
import type { Collection } from '../../base/collections.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import { requireFeature } from '../../base/features.ts'
import { keyBytes, keyOfBytes } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_NAME, unknownKeyspace } from '../../net/wire/request-context.ts'
import type { PlacementCommand } from '../../placement/commands/command.ts'
import {
  collectionNamed,
  definitionProblem,
  type Definition,
} from '../../placement/state/collections.ts'
import type { Keyspace } from '../../placement/state/keyspaces.ts'
import type { Node } from '../node/node.ts'
import { PROPAGATION_TIMEOUT_MS } from './backups.ts'
import { proposeWithRetry } from './propose.ts'

type Info = wire.CollectionInfo.$Properties

/** @throws RingKvError INVALID_ARGUMENT, ALREADY_EXISTS, KEYSPACE_UNKNOWN, UNIMPLEMENTED */
export async function defineCollection(
  node: Node,
  request: wire.DefineCollectionRequest,
): Promise<wire.DefineCollectionResponse.$Properties> {
  const definition = decodeDefinition(request)
  const { keyspace, existed } = await change(node, {
    kind: 'define-collection',
    at: node.clock.now(),
    keyspace: request.keyspace || DEFAULT_KEYSPACE_NAME,
    definition,
  })
  const collection = collectionInfo(keyspace, collectionNamed(keyspace, definition.name)!)
  return { collection, changed: !existed }
}

/** @throws RingKvError NOT_FOUND, KEYSPACE_UNKNOWN, UNIMPLEMENTED */
export async function dropCollection(
  node: Node,
  { keyspace, name }: wire.DropCollectionRequest,
  index?: string,
): Promise<object> {
  const at = node.clock.now()
  keyspace ||= DEFAULT_KEYSPACE_NAME
  await change(node, { kind: 'drop-collection', at, keyspace, name, index })
  return {}
}

/** @throws RingKvError KEYSPACE_UNKNOWN */
export function listCollections(
  node: Node,
  request: wire.ListCollectionsRequest,
): wire.ListCollectionsResponse.$Properties {
  const name = request.keyspace || DEFAULT_KEYSPACE_NAME
  const keyspace = node.cluster.view.keyspaceNamed(name)
  if (keyspace === undefined) throw unknownKeyspace(node.cluster, name)
  return { collections: keyspace.collections?.map((each) => collectionInfo(keyspace, each)) ?? [] }
}

async function change(
  node: Node,
  command: PlacementCommand,
): Promise<{ readonly keyspace: Keyspace; readonly existed: boolean }> {
  const { view } = node.cluster
  requireFeature(view, 'collections', 'a collection')
  const reply = await proposeWithRetry(node, command)
  if (reply.kind !== 'keyspace') {
    throw new RingKvError('INTERNAL', `unexpected placement reply ${reply.kind}`)
  }
  const { id, collectionsRevision = 0 } = reply.keyspace
  const isInMap = (): boolean =>
    (view.keyspace(id)?.collectionsRevision ?? 0) >= collectionsRevision
  await node.membership.placement.waitForMap(isInMap, PROPAGATION_TIMEOUT_MS)
  return reply
}

/** @throws RingKvError INVALID_ARGUMENT */
function decodeDefinition(request: wire.DefineCollectionRequest): Definition {
  const { name, prefix, merge, indexes } = request
  const definition = {
    name,
    prefix: prefix ? keyOfBytes(prefix) : undefined,
    merge: merge?.rules?.map(({ path, rule }) => ({ path: path ?? '', rule: rule ?? '' })),
    indexes: indexes.map((index) => ({ name: index.name ?? '', fields: index.fields ?? [] })),
  }
  const problem = definitionProblem(definition)
  if (problem !== undefined) throw invalid(problem)
  return definition
}

function collectionInfo(keyspace: Keyspace, { name, prefix, merge, indexes }: Collection): Info {
  return {
    keyspace: keyspace.name,
    name,
    prefix: keyBytes(prefix),
    merge: [...merge],
    indexes: indexes.map((index) => ({ ...index, fields: [...index.fields] })),
  }
}
