/** The Admin RPCs that read the definitions of collections, and the progress of their indexes. */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_NAME, unknownKeyspace } from '../../../net/wire/request-context.ts'
import { collectionNamed, unknownCollection } from '../../../placement/state/collections.ts'
import type { Keyspace } from '../../../placement/state/keyspaces.ts'
import type { Authorizer } from '../../gateway/access/authorizer.ts'
import type { Node } from '../../node/node.ts'
import { Inspector } from './diagnostics/inspector.ts'
import { callerOf } from './guard.ts'
import { PROPAGATION_TIMEOUT_MS } from './propose.ts'

type Info = wire.CollectionInfo.$Properties

interface Build {
  readonly node: number
  readonly progress: number
}

/** @throws RingKvError KEYSPACE_UNKNOWN */
export async function listCollections(
  node: Node,
  request: wire.ListCollectionsRequest,
  timeoutMs: number,
): Promise<wire.ListCollectionsResponse.$Properties> {
  const keyspaces = request.allKeyspaces
    ? node.cluster.view.keyspaces()
    : [keyspaceNamed(node, request.keyspace || DEFAULT_KEYSPACE_NAME)]
  const visible = keyspaces.map((keyspace) => visibleTo(node, request, keyspace))
  return {
    collections: await describeCollections(node, visible, timeoutMs, !request.withoutProgress),
  }
}

/** @throws RingKvError NOT_FOUND, KEYSPACE_UNKNOWN, NO_QUORUM */
export async function showCollection(
  node: Node,
  request: wire.ShowCollectionRequest,
  timeoutMs: number,
): Promise<Info> {
  const { view } = node.cluster
  const { name, mapVersion } = request
  const keyspaceName = request.keyspace || DEFAULT_KEYSPACE_NAME
  // The collection may just have been defined through another node.
  const isInMap = (): boolean =>
    view.version >= mapVersion &&
    collectionNamed(view.keyspaceNamed(keyspaceName) ?? {}, name) !== undefined
  const waitMs = Math.min(PROPAGATION_TIMEOUT_MS, timeoutMs / 2)
  await node.membership.placement.waitForMap(isInMap, waitMs)
  if (view.version < mapVersion) {
    throw new RingKvError('NO_QUORUM', 'this node has not received the current cluster map yet')
  }
  const keyspace = visibleTo(node, request, keyspaceNamed(node, keyspaceName))
  const collection = collectionNamed(keyspace, name)
  if (collection === undefined)
    throw new RingKvError('NOT_FOUND', unknownCollection(keyspace, name))
  const one = { ...keyspace, collections: [collection] }
  return (await describeCollections(node, [one], timeoutMs / 2, !request.withoutProgress))[0]!
}

/** Undefined in an insecure cluster. */
export function authorizerOf(
  { requests: { access } }: Node,
  request: object,
): Authorizer | undefined {
  return access.isSecure ? access.authorizerFor(callerOf(request)) : undefined
}

/** The keyspace with only the collections that the request's caller may know of. */
export function visibleTo(node: Node, request: object, keyspace: Keyspace): Keyspace {
  const authorizer = authorizerOf(node, request)
  const collections = (keyspace.collections ?? []).filter(
    ({ prefix }) => authorizer?.seesCollection(keyspace.name, prefix) ?? true,
  )
  return { ...keyspace, collections }
}

export async function describeCollections(
  node: Node,
  keyspaces: readonly Keyspace[],
  timeoutMs: number,
  withProgress = true,
): Promise<Info[]> {
  const all = keyspaces.flatMap(({ name: keyspace, collections = [], collectionsVersion = 0 }) => {
    // A keyspace in a reply of placement can be ahead of this node's map.
    const mapVersion = Math.max(node.cluster.view.version, collectionsVersion)
    return collections.map((collection) => ({ ...collection, keyspace, mapVersion }))
  })
  const ids = all.flatMap(({ indexes }) => indexes.map(({ id }) => id))
  const builds = await unfinishedBuilds(node, withProgress ? ids : [], timeoutMs)
  return all.map(({ keyspace, name, prefix, merge, indexes, mapVersion }) => ({
    mapVersion,
    keyspace,
    name,
    prefix: keyBytes(prefix),
    merge: [...merge],
    indexes: indexes.map(({ id, name: index, fields, types = [] }) => {
      const building = builds.get(id)?.sort((a, b) => a.node - b.node) ?? []
      const progress = withProgress ? Math.min(1, ...building.map((build) => build.progress)) : 0
      return {
        id,
        name: index,
        fields: [...fields],
        types: types.map((type) => type ?? ''),
        progress,
        building,
      }
    }),
  }))
}

/** By index id. A node that is down builds when it returns, and leads no shard until then. */
async function unfinishedBuilds(
  node: Node,
  ids: number[],
  timeoutMs: number,
): Promise<Map<number, Build[]>> {
  const builds = new Map(ids.map((id) => [id, [] as Build[]]))
  if (ids.length === 0) return builds
  const add = (from: number, reported: readonly number[]): void => {
    ids.forEach((id, at) => {
      const progress = reported[at] ?? 0
      if (progress < 1) builds.get(id)!.push({ node: from, progress })
    })
  }
  const inspector = new Inspector(node, {}, timeoutMs)
  const missing = await inspector.query(
    inspector.nodes(),
    'indexes',
    () => ({ ids }),
    ({ progress }, from) => add(from, progress ?? []),
  )
  for (const each of missing) if (each.reason !== 'unreachable') add(each.node, [])
  return builds
}

function keyspaceNamed({ cluster }: Node, name: string): Keyspace {
  const keyspace = cluster.view.keyspaceNamed(name)
  if (keyspace === undefined) throw unknownKeyspace(cluster, name)
  return keyspace
}
