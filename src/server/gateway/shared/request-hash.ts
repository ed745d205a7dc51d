/**
 * Tells a retry from another request that reuses its operation id. Shards record the hash of a
 * request with its outcome, and the gateway refuses a request whose id has another hash.
 *
 * The hash covers the decoded operations, so it is the same for every protocol and encoding. It
 * leaves out what may differ between attempts: the header, the actor, the priority, a
 * collection's merge rules, and the id of the keyspace that a name refers to. Hashes are stored, so
 * the function must never change.
 */
import { xxh64, Xxh64 } from '@node-rs/xxhash'
import { ByteWriter } from '../../../base/bytes.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { GatherList } from '../../../base/gather-list.ts'
import type { Key, KeyRef, KeyspaceId } from '../../../base/ids.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { writeOperation } from '../../../shard/evaluation/operations.ts'
import type { Compare, TransactOperation, CommandOf } from '../../../shard/messages/command.ts'
import { writeCompare } from '../../../shard/messages/operation-codec.ts'
import type { RequestFacts } from '../../../txn/types.ts'
import { withoutStoredRules } from '../../common/cluster/stored-rules.ts'

/** What a write request asks for. */
export type RequestContent =
  | { readonly kind: 'write'; readonly write: TransactOperation }
  | (KeyRef & { readonly kind: 'delete-range'; readonly start: Key; readonly end: Key })
  | Pick<CommandOf<'transact'>, 'kind' | 'reads' | 'ranges' | 'compares' | 'then' | 'otherwise'>

type View = Pick<ClusterView, 'keyspace'>

const ANY_KEYSPACE = 0 as KeyspaceId
const KINDS = ['write', 'delete-range', 'transact'] as const

/** Up to this size, the writer's memory is reused. Finishing frees that of a larger request. */
const SCRATCH_BYTES = 4096
const writer = new ByteWriter(SCRATCH_BYTES)
/** A long text passes through this, because the hasher would encode a string as UTF-8. */
const textBytes = Buffer.allocUnsafeSlow(16 * SCRATCH_BYTES)

/** The low 48 bits of XXH64. */
export function requestHashOf(view: View, content: RequestContent): number {
  writer.reset().u8(KINDS.indexOf(content.kind))
  if (content.kind === 'write') addOperation(view, content.write)
  else if (content.kind === 'delete-range') {
    addName(view, content).latin1(content.key).latin1(content.start).latin1(content.end)
  } else addTransaction(view, content)
  const bytes = writer.size <= SCRATCH_BYTES ? writer.view() : writer.finishInParts()
  const hash = bytes instanceof GatherList ? hashOfParts(bytes) : xxh64(bytes)
  return Number(BigInt.asUintN(48, hash))
}

function hashOfParts({ parts }: GatherList): bigint {
  const hasher = new Xxh64()
  for (const part of parts) {
    if (typeof part !== 'string') hasher.update(part)
    else {
      for (let at = 0; at < part.length; at += textBytes.length) {
        const size = textBytes.write(part.slice(at, at + textBytes.length), 'latin1')
        hasher.update(textBytes.subarray(0, size))
      }
    }
  }
  return hasher.digest()
}

/** Whether the record belongs to another request. Without both hashes, it counts as a retry. */
export function isOtherRequest(own: RequestFacts, recorded: RequestFacts): boolean {
  if (own.requestHash === undefined || recorded.requestHash === undefined) return false
  return own.requestHash !== recorded.requestHash
}

export function idReused(): RingKvError {
  return invalid(
    'the operation id was already used for a different request: each write needs an id of its own',
  )
}

function addTransaction(
  view: View,
  { reads, ranges, compares, then, otherwise }: Extract<RequestContent, { kind: 'transact' }>,
): void {
  writer.varint(reads.length).varint(ranges.length).varint(then.length).varint(otherwise.length)
  for (const read of reads) addName(view, read).latin1(read.key).varint(read.timestamp)
  for (const range of ranges) {
    // The row that only names a partition is not part of the request.
    const rows = range.rows.filter((row) => row.timestamp !== 0)
    addName(view, range).varint(rows.length)
    for (const row of rows) writer.latin1(row.key).varint(row.timestamp)
  }
  for (const operation of then) addOperation(view, operation)
  for (const operation of otherwise) addOperation(view, operation)
  for (const compare of compares) {
    if (!contradicts(compare, compares[0]!)) {
      writeCompare(addName(view, compare), { ...compare, keyspace: ANY_KEYSPACE })
    }
  }
}

/**
 * The HTTP API adds such a condition to a write whose tag is not from the current keyspace, which
 * can change between two attempts.
 */
function contradicts(compare: Compare, first: Compare): boolean {
  const isSameKey = compare.keyspace === first.keyspace && compare.key === first.key
  return isSameKey && first.kind === 'exists' && compare.kind === 'absent'
}

function addOperation(view: View, operation: TransactOperation): void {
  const sent = 'storedRuleCount' in operation ? withoutStoredRules(operation) : operation
  writeOperation(addName(view, operation), sent, ANY_KEYSPACE)
}

function addName(view: View, { keyspace }: { readonly keyspace: KeyspaceId }): ByteWriter {
  return writer.utf8(view.keyspace(keyspace)?.name ?? '')
}
