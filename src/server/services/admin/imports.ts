/**
 * The Admin RPCs for restoring: hidden keyspaces, their publication, and users. Rows are imported
 * by src/server/backup/.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyspaceId, TOKEN_END } from '../../../base/ids.ts'
import { isRecord } from '../../../base/is-record.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { formerHolders } from '../../../placement/map/name-history.ts'
import type { AccessChange } from '../../../placement/state/access.ts'
import type { Keyspace } from '../../../placement/state/keyspaces.ts'
import type { Node } from '../../node/node.ts'
import { changeRules, rulesOf } from './access-rules.ts'
import { pastTimestamp, proposeFor } from './backups.ts'
import { decodeDefinition } from './collections.ts'
import { callerOf } from './guard.ts'
import { requestedRules } from './keyspaces.ts'
import { completeNameChange } from './name-changes.ts'
import { PROPAGATION_TIMEOUT_MS } from './propose.ts'

type Info = wire.ImportInfo.$Properties

/** Number of parts of the ring in which an import can be finished in parallel. */
const RING_PARTS_MAX = 8

/** @throws RingKvError INVALID_ARGUMENT, ALREADY_EXISTS, CLOCK_AHEAD */
export async function beginImport(node: Node, request: wire.BeginImportRequest): Promise<Info> {
  const { label, note, lastSourceId } = request
  if (request.asOf === 0) throw invalid('an import must name the moment that it restores')
  const asOf = pastTimestamp(node, request.asOf)
  const collections = request.collections.map((each) => decodeDefinition(each))
  const { keyspace } = await proposeFor(node, 'keyspace', {
    kind: 'begin-import',
    at: node.clock.now(),
    label,
    note,
    asOf,
    lastSourceId,
    ...requestedRules(request),
    ...(collections.length > 0 && { collections }),
  })
  await awaitKeyspace(node, keyspace.id)
  return infoOf(keyspace)
}

/** @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN, CONFLICT */
export async function noteImport(node: Node, request: wire.NoteImportRequest): Promise<Info> {
  const id = keyspaceId(request.keyspace)
  const command = { kind: 'note-import', at: node.clock.now(), id, note: request.note } as const
  return infoOf((await proposeFor(node, 'keyspace', command)).keyspace)
}

/** @throws RingKvError KEYSPACE_UNKNOWN, CONFLICT */
export async function abortImport(node: Node, request: wire.AbortImportRequest): Promise<object> {
  const id = keyspaceId(request.keyspace)
  await proposeFor(node, 'done', { kind: 'abort-import', at: node.clock.now(), id })
  await node.membership.placement.waitForMap(
    () => node.cluster.view.isDropped(id),
    PROPAGATION_TIMEOUT_MS,
  )
  return {}
}

export async function listImports(node: Node): Promise<wire.ListImportsResponse.$Properties> {
  const reports = await node.membership.placement.reports()
  const { view, limits } = node.cluster
  const slots = view.shards.overlapping({ start: 0, end: TOKEN_END })
  const step = Math.ceil(slots.length / RING_PARTS_MAX)
  return {
    imports: view
      .allKeyspaces()
      .filter(({ hidden }) => hidden !== undefined)
      .map(infoOf),
    keyspaces: view.keyspaces().map(({ name }) => name),
    replicas: reports.replicasWanted,
    diskFreeBytes: reports.nodes.reduce((sum, { diskFreeBytes }) => sum + diskFreeBytes, 0),
    keyBytesMax: limits.keyBytes,
    valueBytesMax: limits.valueBytes,
    secure: node.requests.access.isSecure,
    now: node.clock.peek(),
    clusterVersion: view.clusterVersion.number,
    shardStarts: slots
      .filter((_, i) => i % step === 0)
      .map((slot) => view.shards.descriptorAt(slot).range.start),
  }
}

/** @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN, ALREADY_EXISTS, CONFLICT, NO_QUORUM */
export async function publishImports(
  node: Node,
  request: wire.PublishImportsRequest,
): Promise<object> {
  const keyspaces = request.keyspaces.map(({ keyspace, name, replacedName, finishedAt }) => {
    if (!finishedAt) throw invalid(`the import of keyspace ${keyspace} must be finished first`)
    // Reads are served from the publication's timestamp on, which must follow every import.
    pastTimestamp(node, finishedAt)
    return { id: keyspaceId(keyspace ?? 0), name: name ?? '', replacedName: replacedName ?? '' }
  })
  await proposeFor(node, 'done', { kind: 'publish-imports', at: node.clock.now(), keyspaces })
  const { view } = node.cluster
  const isInMap = (): boolean => keyspaces.every(({ id }) => view.keyspace(id)?.restored === true)
  const replaced = () =>
    keyspaces.flatMap(({ name }) => formerHolders(view).get(name)?.at(-1)?.id ?? [])
  if (await completeNameChange(node, isInMap, replaced)) return {}
  throw new RingKvError(
    'NO_QUORUM',
    'the restored keyspaces are visible, but some shards have not confirmed the swap: until they ' +
      'respond, a node that has missed it may still write to a replaced keyspace',
  )
}

/** @throws RingKvError INVALID_ARGUMENT, NOT_FOUND, CONFLICT, OVERLOADED */
export async function importAccess(node: Node, request: wire.ImportAccessRequest): Promise<object> {
  rulesOf(node)
  const { users, roles, dropped } = parseObject(request.accessJson)
  // `changeRules` validates the change.
  const change = { kind: 'import', users, roles, dropped } as AccessChange
  await changeRules(node, change, callerOf(request)?.user)
  return {}
}

/** Waits briefly for a keyspace that was just created through another node. */
export function awaitKeyspace({ cluster, membership }: Node, id: number): Promise<void> {
  const { view } = cluster
  const isKnown = (): boolean =>
    view.keyspace(keyspaceId(id)) !== undefined || view.isDropped(keyspaceId(id))
  return membership.placement.waitForMap(isKnown, PROPAGATION_TIMEOUT_MS)
}

function parseObject(json: string): Record<string, unknown> {
  try {
    const parsed: unknown = JSON.parse(json)
    if (isRecord(parsed)) return parsed
  } catch {
    // The parser's message could quote a password hash.
  }
  throw invalid('the users and roles are not a JSON object')
}

function infoOf({ id, createdAt, hidden }: Keyspace): Info {
  return { keyspace: id, createdAt, ...hidden }
}
