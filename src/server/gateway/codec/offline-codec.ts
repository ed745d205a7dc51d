/** Decodes what makes a put or delete the result of offline edits. */
import { MalformedBytes } from '../../../base/bytes.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { requireFeature } from '../../../base/features.ts'
import { keyText } from '../../../base/ids.ts'
import { WRITER_BYTES } from '../../../model/receipts.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOf, type RequestContext } from '../../../net/wire/request-context.ts'
import type { OperationOf, TransactOperation } from '../../../shard/messages/command.ts'
import { actorProblem } from '../../../versions/actor.ts'
import { parsePatch, type PatchStep } from '../../../versions/json/patch-steps.ts'
import { applySplice, DIGEST_BYTES, type OfflineBase } from '../../../versions/offline-base.ts'
import {
  OFFLINE_STARTS,
  type EditRange,
  type OfflineWrite,
} from '../../../versions/offline-write.ts'
import { listLength } from '../../../versions/types/list.ts'
import { isWellFormedValue } from '../../../versions/value-codec.ts'
import type { Value } from '../../../versions/value.ts'

/** The memory for the receipts of a request, and that of one besides its key, in bytes. */
const RECEIPT_BYTES_MAX = 64 << 20
const RECEIPT_BYTES = 512

/** @throws RingKvError INVALID_ARGUMENT */
export function withOffline<Write extends OperationOf<'put' | 'delete'>>(
  { limits, view }: RequestContext,
  write: Write,
  request: wire.OfflineWrite.$Properties,
): Write {
  const date = request.date ?? 0
  if (date === 0) throw invalid('an offline write needs a date')
  if (request.receiptsOnly === true) {
    if (write.op !== 'delete') throw invalid('only a delete can have receipts_only')
    requireFeature(view, 'receiptsOnlyWrites', 'receipts_only')
  }
  const start = OFFLINE_STARTS[request.start ?? 0]
  const value = write.op === 'put' ? write.value : undefined
  const base = decodeBase(request, value)
  const offline = {
    edits: decodeEdits(request.edits ?? []),
    date,
    since: request.since ?? 0,
    start,
    relative: request.relative === true,
    ownAt: request.ownAt ?? 0,
    createdBy: request.createdBy ?? 0,
    tests: request.tests ? decodeTests(request.tests, limits.transactionBytes) : [],
    ...base,
    ...decodeAdded(request, value),
    ...decodeRead(request),
    ...(request.receiptsOnly === true && { receiptsOnly: true as const }),
  }
  const decoded = { ...write, offline }
  checkOfflineWrites([decoded])
  return decoded
}

/**
 * Checks the operations of one branch of a transaction.
 * @throws RingKvError INVALID_ARGUMENT, TXN_TOO_LARGE
 */
export function checkOfflineWrites(operations: readonly TransactOperation[]): void {
  if (!operations.some((operation) => 'offline' in operation)) return
  /** For each key that is written, whether by an offline write. */
  const written = new Map<string, boolean>()
  let bytes = 0
  for (const operation of operations) {
    if (operation.op === 'get') continue
    const { keyspace, key } = operation
    const isOffline = 'offline' in operation
    const wasOffline = written.get(`${keyspace}/${key}`)
    if (wasOffline !== undefined && (wasOffline || isOffline))
      throw invalid(`key "${keyText(key)}": an offline write must be the only write of its key`)
    written.set(`${keyspace}/${key}`, isOffline)
    if (isOffline) bytes += operation.offline.edits.length * (RECEIPT_BYTES + key.length)
  }
  if (bytes <= RECEIPT_BYTES_MAX) return
  const message = `the receipts would take ${bytes} bytes, more than ${RECEIPT_BYTES_MAX}`
  throw new RingKvError('TXN_TOO_LARGE', `${message}: commit fewer keys at once`)
}

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeWriter(writer: Uint8Array | null | undefined): string {
  if (writer?.length !== WRITER_BYTES) throw invalid(`a writer must have ${WRITER_BYTES} bytes`)
  return Buffer.from(writer).toString('latin1')
}

function decodeEdits(ranges: readonly wire.EditRange.$Properties[]): EditRange[] {
  const edits = ranges.map(({ writer, first, last }) => {
    if (!first || !last || last < first) throw invalid('edits are numbered from 1, first to last')
    return { writer: decodeWriter(writer), first, last }
  })
  if (edits.length === 0 || new Set(edits.map(({ writer }) => writer)).size < edits.length)
    throw invalid('an offline write needs edits, in one range for each writer')
  return edits
}

/** Apply merges against the base without validating it. */
function decodeBase(
  { baseSplice: given, baseDigest }: wire.OfflineWrite.$Properties,
  value: Value | undefined,
): OfflineBase {
  if (baseDigest?.length && (!given || baseDigest.length !== DIGEST_BYTES))
    throw invalid(`the digest of a base has ${DIGEST_BYTES} bytes, and needs a splice`)
  if (!given) return {}
  const baseSplice = {
    header: bytesOf(given.header),
    keepStart: given.keepStart ?? 0,
    middle: bytesOf(given.middle),
    keepEnd: given.keepEnd ?? 0,
  }
  try {
    if (!isWellFormedValue(applySplice(baseSplice, value)))
      throw new MalformedBytes('it is not in canonical form')
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    throw invalid(`the base of an offline write is not a value: ${error.message}`)
  }
  return baseDigest?.length ? { baseSplice, baseDigest } : { baseSplice }
}

function decodeAdded(
  request: wire.OfflineWrite.$Properties,
  value: Value | undefined,
): Pick<OfflineWrite, 'added'> {
  const added = { prepended: request.prepended ?? 0, appended: request.appended ?? 0 }
  const count = added.prepended + added.appended
  if (count === 0) return {}
  if (value?.type === 'list' && count <= listLength(value)) return { added }
  throw invalid(`an offline write that adds ${count} elements must put a list that has them`)
}

function decodeRead(request: wire.OfflineWrite.$Properties): Pick<OfflineWrite, 'read'> {
  const read = { author: request.baseAuthor ?? '', expiry: request.baseExpiry ?? 0 }
  const problem = read.author === '' ? undefined : actorProblem(read.author)
  if (problem !== undefined) throw invalid(`the author of a base: ${problem}`)
  return read.author === '' && read.expiry === 0 ? {} : { read }
}

function decodeTests(text: string, bytesMax: number): PatchStep[] {
  const steps = parsePatch(text, bytesMax)
  if (steps.every(({ op }) => op === 'test')) return steps
  throw invalid('the tests of an offline write can only have the operation "test"')
}
