/**
 * The RBAC table for client requests: the permissions that each requires on every key and range
 * that it touches. A write also requires `read` if its response can reveal stored data: an
 * increment returns the sum, and a conflict returns other clients' values.
 */
import type { wire } from '../../net/wire/protobuf.ts'
import type { Demand } from './demand.ts'

type RequestBody = NonNullable<wire.Request['body']>

/** @throws RingKvError PERMISSION_DENIED */
type Check<Body> = (may: Demand, body: Body) => void

type Overwrite = wire.PutRequest.$Properties & wire.DeleteRequest.$Properties
type Edit = Pick<wire.IncrementRequest.$Properties, 'keyspace' | 'key'>

export const REQUEST_RIGHTS: {
  readonly [Body in RequestBody]: Check<NonNullable<wire.Request[Body]>>
} = {
  get: readKey,
  batchGet: (may, { keyspace, keys }) => {
    for (const key of keys ?? []) may.key('read', keyspace, key)
  },
  scan: (may, range) => may.range('read', range),
  watch: (may, watch) => {
    if ((watch.key?.length ?? 0) > 0) may.key('read', watch.keyspace, watch.key)
    else may.range('read', watch)
  },
  conflicts: readKey,
  history: readKey,
  put: overwrite,
  delete: overwrite,
  increment: edit,
  listAppend: edit,
  listPrepend: edit,
  listRemove: edit,
  // The response reveals the number of keys.
  deleteRange: (may, range) => {
    may.range('write', range)
    may.range('read', range)
  },
  batchPut: (may, { puts }) => {
    for (const put of puts ?? []) overwrite(may, put)
  },
  transact: (may, { compare, then, otherwise }) => {
    for (const each of compare ?? []) readKey(may, each)
    for (const operation of then ?? []) operate(may, operation)
    for (const operation of otherwise ?? []) operate(may, operation)
  },
  // Returns only a timestamp, so no permission is required.
  begin: () => undefined,
  commit: (may, { reads, ranges, writes }) => {
    for (const read of reads ?? []) readKey(may, read)
    for (const range of ranges ?? []) {
      may.range('read', range)
      for (const row of range.rows ?? []) may.key('read', range.keyspace, row.key)
    }
    for (const operation of writes ?? []) operate(may, operation)
  },
  // The operation being resolved may have read some of its keys and written others.
  resolve: (may, { keys }) => {
    for (const { keyspace, key } of keys ?? []) may.readOrWrite(keyspace, key)
  },
}

function readKey(may: Demand, { keyspace, key }: Edit): void {
  may.key('read', keyspace, key)
}

function edit(may: Demand, { keyspace, key }: Edit): void {
  may.key('write', keyspace, key)
  may.key('read', keyspace, key)
}

function overwrite(may: Demand, write: Overwrite): void {
  const { keyspace, key, context, ownDots, ifAbsent } = write
  may.key('write', keyspace, key)
  const isPlain = !context?.length && !ownDots?.length && ifAbsent !== true
  if (!isPlain) may.key('read', keyspace, key)
}

/** A malformed operation may set several kinds at once, so each is checked. */
function operate(may: Demand, operation: wire.Operation.$Properties): void {
  const { put, get, increment, listAppend, listPrepend, listRemove } = operation
  if (put) overwrite(may, put)
  if (operation.delete) overwrite(may, operation.delete)
  if (get) readKey(may, get)
  for (const each of [increment, listAppend, listPrepend, listRemove]) if (each) edit(may, each)
}
