/**
 * The table of client requests: the metric label of each, its first key, and the RBAC permissions
 * that it requires on every key and range that it touches, alone or inside a transaction. A write
 * also requires `read` if its response can reveal stored data: an increment returns the sum, and a
 * conflict returns other clients' values.
 */
import { keyBytes } from '../../../base/ids.ts'
import type { RequestKind } from '../../../metrics/request-meters.ts'
import { OPERATION_KINDS, OPERATIONS, READ_KINDS } from '../../../net/wire/operation-table.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_NAME, type RequestContext } from '../../../net/wire/request-context.ts'
import { collectionNamed } from '../../../placement/state/collections.ts'
import { scanBounds } from './scan-bounds.ts'
import type { Authorizer } from './authorizer.ts'

type RequestBody = NonNullable<wire.Request['body']>

/** Finds the prefix of a collection. */
type Names = Pick<RequestContext, 'keyspace'>

interface RequestSpec<Body> {
  readonly metric: RequestKind
  /** For the slow-request log. */
  readonly firstKey: (body: Body) => KeyRef | null | undefined
  /** @throws RingKvError PERMISSION_DENIED */
  readonly authorize: (authorizer: Authorizer, body: Body, names: Names) => void
}

type Overwrite = wire.PutRequest.$Properties & wire.DeleteRequest.$Properties
type KeyRef = Pick<wire.IncrementRequest.$Properties, 'keyspace' | 'key'>

const ownKey = (body: KeyRef) => body
const firstOfKeys = ({ keys }: { keys?: KeyRef[] | null }) => keys?.[0]

/** Single-key operations. A write is taken to reveal stored data, unless it is listed below. */
const SINGLE_KEY = Object.fromEntries(
  Object.values(OPERATIONS).map(({ request, metric }): [string, RequestSpec<KeyRef>] => [
    request,
    {
      metric,
      firstKey: ownKey,
      authorize: READ_KINDS.some((kind) => kind === request) ? checkRead : checkEdit,
    },
  ]),
) as Record<(typeof OPERATIONS)[keyof typeof OPERATIONS]['request'], RequestSpec<KeyRef>>

const QUERY = { metric: 'query', firstKey: ownKey, authorize: checkQuery } as const
const COUNT: RequestSpec<wire.CountRequest.$Properties> = {
  metric: 'count',
  firstKey: ownKey,
  authorize: (authorizer, count, names) => {
    if (count.collection) checkQuery(authorizer, count, names)
    else authorizer.range('read', count)
  },
}

export const REQUESTS: {
  readonly [Body in RequestBody]: RequestSpec<NonNullable<wire.Request[Body]>>
} = {
  ...SINGLE_KEY,
  put: { ...SINGLE_KEY.put, authorize: checkOverwrite },
  delete: { ...SINGLE_KEY.delete, authorize: checkOverwrite },
  batchGet: {
    metric: 'batch_get',
    firstKey: ({ keyspace, keys }) => ({ keyspace: keyspace ?? '', key: keys?.[0] ?? null }),
    authorize: (authorizer, { keyspace, keys }) => {
      for (const key of keys ?? []) authorizer.key('read', keyspace, key)
    },
  },
  scan: {
    metric: 'scan',
    firstKey: ownKey,
    authorize: checkScan,
  },
  query: QUERY,
  count: COUNT,
  queryPartition: QUERY,
  countPartition: COUNT,
  watch: {
    metric: 'watch',
    firstKey: ownKey,
    authorize: (authorizer, watch) => {
      if ((watch.key?.length ?? 0) > 0) authorizer.key('read', watch.keyspace, watch.key)
      else authorizer.range('read', watch)
    },
  },
  conflicts: { metric: 'conflicts', firstKey: ownKey, authorize: checkRead },
  history: { metric: 'history', firstKey: ownKey, authorize: checkRead },
  receipts: {
    metric: 'batch_get',
    firstKey: ({ keyspace, ids }) => ({ keyspace: keyspace ?? '', key: ids?.[0]?.key ?? null }),
    authorize: (authorizer, { keyspace, ids }) => {
      for (const { key } of ids ?? []) authorizer.readOrWrite(keyspace, key)
    },
  },
  listWait: { metric: 'list_wait', firstKey: ownKey, authorize: checkRead },
  // The response reveals the number of keys.
  deleteRange: {
    metric: 'delete_range',
    firstKey: ownKey,
    authorize: (authorizer, range) => {
      authorizer.range('write', range)
      authorizer.range('read', range)
    },
  },
  batchPut: {
    metric: 'batch_put',
    firstKey: ({ puts }) => puts?.[0],
    authorize: (authorizer, { puts }) => {
      for (const put of puts ?? []) checkOverwrite(authorizer, put)
    },
  },
  transact: {
    metric: 'transact',
    firstKey: ({ then, compare }) => keyOfOperation(then?.[0]) ?? compare?.[0],
    authorize: (authorizer, { compare, then, otherwise }, names) => {
      for (const each of compare ?? []) checkRead(authorizer, each)
      for (const operation of then ?? []) checkOperation(authorizer, operation, names)
      for (const operation of otherwise ?? []) checkOperation(authorizer, operation, names)
    },
  },
  // Returns only a timestamp, so no permission is required.
  begin: {
    metric: 'begin',
    firstKey: () => undefined,
    authorize: (authorizer, { rulesOf }) => {
      for (const { keyspace, key } of rulesOf ?? []) authorizer.readOrWrite(keyspace, key)
    },
  },
  commit: {
    metric: 'commit',
    firstKey: ({ writes, reads }) => keyOfOperation(writes?.[0]) ?? reads?.[0],
    authorize: (authorizer, { reads, ranges, writes }, names) => {
      for (const read of reads ?? []) checkRead(authorizer, read)
      for (const range of ranges ?? []) {
        authorizer.range('read', range)
        for (const row of range.rows ?? []) authorizer.key('read', range.keyspace, row.key)
      }
      for (const operation of writes ?? []) checkOperation(authorizer, operation, names)
    },
  },
  resolve: {
    metric: 'resolve',
    firstKey: firstOfKeys,
    authorize: (authorizer, body) => {
      checkOwnKeys(authorizer, body)
      if (body.pop) checkRead(authorizer, body.pop)
    },
  },
  // It affects only the caller's own operation ids.
  acknowledge: {
    metric: 'acknowledge',
    firstKey: () => undefined,
    authorize: (authorizer, { keep }) => checkOwnKeys(authorizer, keep ?? {}),
  },
  // The handler leaves out the optional keys that may not be written, and rows that may not be
  // read.
  reserve: {
    metric: 'reserve',
    firstKey: firstOfKeys,
    authorize: (authorizer, { keys }) => {
      for (const { keyspace, key, optional, range } of keys ?? []) {
        if (range)
          authorizer.range(optional === true ? 'read' : 'write', {
            keyspace,
            start: range.start,
            end: range.end,
          })
        else if (optional === true) authorizer.readOrWrite(keyspace, key)
        else authorizer.key('write', keyspace, key)
      }
    },
  },
  renew: { metric: 'reserve', firstKey: firstOfKeys, authorize: checkOwnKeys },
  release: { metric: 'reserve', firstKey: firstOfKeys, authorize: checkOwnKeys },
}

/** The entry for a kind that is known only at run time. Pass it the body of that kind. */
export function specOf(kind: RequestBody): RequestSpec<unknown> {
  return REQUESTS[kind] as RequestSpec<unknown>
}

function keyOfOperation(operation: wire.Operation.$Properties = {}): KeyRef | null | undefined {
  const kind = OPERATION_KINDS.find((each) => operation[each])
  return kind && operation[kind]
}

function checkRead(authorizer: Authorizer, { keyspace, key }: KeyRef): void {
  authorizer.key('read', keyspace, key)
}

/** A prefix with further bounds needs the permission only on the keys that satisfy all of them. */
function checkScan(authorizer: Authorizer, scan: wire.ScanRequest.$Properties): void {
  const { keyspace = '', prefix = null } = scan
  const { start, end } = scanBounds(scan)
  const isEmpty = end !== '' && end <= start
  const isNarrowed = Boolean(scan.start?.length || scan.end?.length || scan.after?.length)
  if (prefix?.length && (isEmpty || !isNarrowed)) authorizer.range('read', { keyspace, prefix })
  else authorizer.range('read', { keyspace, start: keyBytes(start), end: keyBytes(end) })
}

/**
 * A query needs the permission on the collection's whole prefix. A user who may read nothing in the
 * keyspace does not learn which collections it has. For any other, the handler rejects an unknown
 * one, and the request is authorized again if the collection appears while it waits.
 */
function checkQuery(
  authorizer: Authorizer,
  { keyspace = '', collection }: wire.QueryRequest.$Properties,
  names: Names,
): void {
  authorizer.someKey('read', keyspace)
  const known = collectionNamed(
    names.keyspace(keyspace || DEFAULT_KEYSPACE_NAME) ?? {},
    collection ?? '',
  )
  if (known === undefined) return
  // The second denial quotes the prefix, which is only for those who may see the definition.
  authorizer.collection(keyspace || DEFAULT_KEYSPACE_NAME, known)
  authorizer.range('read', { keyspace, prefix: keyBytes(known.prefix) })
}

/** The caller's own operation may have read some of its keys and written others. */
function checkOwnKeys(authorizer: Authorizer, { keys }: wire.ReservationRequest.$Properties): void {
  for (const { keyspace, key, range } of keys ?? [])
    authorizer.readOrWrite(keyspace, range ? range.start : key)
}

function checkEdit(authorizer: Authorizer, { keyspace, key }: KeyRef): void {
  authorizer.key('write', keyspace, key)
  authorizer.key('read', keyspace, key)
}

function checkOverwrite(authorizer: Authorizer, write: Overwrite): void {
  const { keyspace, key, context, ifAbsent, offline } = write
  authorizer.key('write', keyspace, key)
  const isBlindWrite = !context?.length && ifAbsent !== true && !offline
  if (!isBlindWrite) authorizer.key('read', keyspace, key)
}

/** A malformed operation may set several kinds at once, so each is checked. */
function checkOperation(
  authorizer: Authorizer,
  operation: wire.Operation.$Properties,
  names: Names,
): void {
  for (const kind of OPERATION_KINDS)
    if (operation[kind]) specOf(kind).authorize(authorizer, operation[kind], names)
}
