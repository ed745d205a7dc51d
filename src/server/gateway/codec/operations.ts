/**
 * The decoding table of single-key operations, alone or inside a transaction. Every kind of
 * `wire.Operation` must be in `WRITES` or in `READS`.
 */
import type { RequestContext } from '../../../net/wire/request-context.ts'
import type { WriteOperation } from '../../../shard/messages/command.ts'
import type { ListBounds } from '../../../versions/list-access.ts'
import { decodePatch } from './document-codec.ts'
import { decodeBounds, decodePop, LENGTH_ONLY } from './list-codec.ts'
import { type ReadKind, type WriteKind } from '../../../net/wire/operation-table.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { decodeDelete, decodeIncrement, decodeListEdit, decodePut } from './write-codec.ts'

type Body<Kind extends ReadKind | WriteKind> = NonNullable<wire.Operation[Kind]>
type DecodeWrite<Request> = (context: RequestContext, request: Request) => WriteOperation

export const WRITES = {
  put: decodePut,
  delete: decodeDelete,
  increment: decodeIncrement,
  listAppend: (context, body) => decodeListEdit(context, 'append', body),
  listPrepend: (context, body) => decodeListEdit(context, 'prepend', body),
  listRemove: (context, body) => decodeListEdit(context, 'remove', body),
  listPop: decodePop,
  patch: decodePatch,
} satisfies { readonly [Kind in WriteKind]: DecodeWrite<Body<Kind>> }

/** A shard executes each read as a get. The part of a list to return; undefined = the row. */
export const READS: { readonly [Kind in ReadKind]: (body: Body<Kind>) => ListBounds | undefined } =
  {
    get: () => undefined,
    listLength: () => LENGTH_ONLY,
    listRange: decodeBounds,
  }
