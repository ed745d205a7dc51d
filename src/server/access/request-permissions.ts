/**
 * The RBAC table for client requests: the permissions that each requires on every key and range
 * that it touches. A write also requires `read` if its response can reveal stored data: an
 * increment returns the sum, and a conflict returns other clients' values.
 */
import type { wire } from '../../net/wire/protobuf.ts'
import type { Authorizer } from './authorizer.ts'

type RequestBody = NonNullable<wire.Request['body']>

/** @throws RingKvError PERMISSION_DENIED */
type Check<Body> = (authorizer: Authorizer, body: Body) => void

type Overwrite = wire.PutRequest.$Properties & wire.DeleteRequest.$Properties
type Edit = Pick<wire.IncrementRequest.$Properties, 'keyspace' | 'key'>

export const REQUEST_PERMISSIONS: {
  readonly [Body in RequestBody]: Check<NonNullable<wire.Request[Body]>>
} = {
  get: checkRead,
  batchGet: (authorizer, { keyspace, keys }) => {
    for (const key of keys ?? []) authorizer.key('read', keyspace, key)
  },
  scan: (authorizer, range) => authorizer.range('read', range),
  watch: (authorizer, watch) => {
    if ((watch.key?.length ?? 0) > 0) authorizer.key('read', watch.keyspace, watch.key)
    else authorizer.range('read', watch)
  },
  conflicts: checkRead,
  history: checkRead,
  put: checkOverwrite,
  delete: checkOverwrite,
  increment: checkEdit,
  listAppend: checkEdit,
  listPrepend: checkEdit,
  listRemove: checkEdit,
  listPop: checkEdit,
  listLength: checkRead,
  listRange: checkRead,
  listWait: checkRead,
  // The response reveals the number of keys.
  deleteRange: (authorizer, range) => {
    authorizer.range('write', range)
    authorizer.range('read', range)
  },
  batchPut: (authorizer, { puts }) => {
    for (const put of puts ?? []) checkOverwrite(authorizer, put)
  },
  transact: (authorizer, { compare, then, otherwise }) => {
    for (const each of compare ?? []) checkRead(authorizer, each)
    for (const operation of then ?? []) checkOperation(authorizer, operation)
    for (const operation of otherwise ?? []) checkOperation(authorizer, operation)
  },
  // Returns only a timestamp, so no permission is required.
  begin: () => undefined,
  commit: (authorizer, { reads, ranges, writes }) => {
    for (const read of reads ?? []) checkRead(authorizer, read)
    for (const range of ranges ?? []) {
      authorizer.range('read', range)
      for (const row of range.rows ?? []) authorizer.key('read', range.keyspace, row.key)
    }
    for (const operation of writes ?? []) checkOperation(authorizer, operation)
  },
  resolve: (authorizer, body) => {
    checkOwnKeys(authorizer, body)
    if (body.pop) checkRead(authorizer, body.pop)
  },
  // The handler leaves out the optional keys that may not be written, and rows that may not be
  // read.
  reserve: (authorizer, { keys }) => {
    for (const { keyspace, key, optional } of keys ?? []) {
      if (optional === true) authorizer.readOrWrite(keyspace, key)
      else authorizer.key('write', keyspace, key)
    }
  },
  renew: checkOwnKeys,
  release: checkOwnKeys,
}

function checkRead(authorizer: Authorizer, { keyspace, key }: Edit): void {
  authorizer.key('read', keyspace, key)
}

/** The caller's own operation may have read some of its keys and written others. */
function checkOwnKeys(authorizer: Authorizer, { keys }: wire.ResolveRequest.$Properties): void {
  for (const { keyspace, key } of keys ?? []) authorizer.readOrWrite(keyspace, key)
}

function checkEdit(authorizer: Authorizer, { keyspace, key }: Edit): void {
  authorizer.key('write', keyspace, key)
  authorizer.key('read', keyspace, key)
}

function checkOverwrite(authorizer: Authorizer, write: Overwrite): void {
  const { keyspace, key, context, ownDots, ifAbsent } = write
  authorizer.key('write', keyspace, key)
  const isBlindWrite = !context?.length && !ownDots?.length && ifAbsent !== true
  if (!isBlindWrite) authorizer.key('read', keyspace, key)
}

/** A malformed operation may set several kinds at once, so each is checked. */
function checkOperation(authorizer: Authorizer, operation: wire.Operation.$Properties): void {
  const { put, get, increment, listAppend, listPrepend, listRemove } = operation
  if (put) checkOverwrite(authorizer, put)
  if (operation.delete) checkOverwrite(authorizer, operation.delete)
  if (get) checkRead(authorizer, get)
  if (operation.listLength) checkRead(authorizer, operation.listLength)
  if (operation.listRange) checkRead(authorizer, operation.listRange)
  if (operation.listPop) checkEdit(authorizer, operation.listPop)
  for (const each of [increment, listAppend, listPrepend, listRemove])
    if (each) checkEdit(authorizer, each)
}
