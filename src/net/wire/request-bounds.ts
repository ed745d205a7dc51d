/**
 * Counts the elements of a request before it is decoded, because two bytes on the wire can become a
 * large object. The count decides what the request is charged. A request with far more than any
 * valid one is refused; the handlers enforce the exact limits.
 */
import { invalid, RingKvError } from '../../base/errors.ts'
import { messageOf } from '../../base/message-of.ts'
import { RESERVED_KEYS_MAX } from '../../base/reservation-limits.ts'
import { MESSAGES } from '../../gen/schema.js'
import { ARRAY_ELEMENTS_MAX } from '../../versions/types/list-chunks.ts'
import { wireReader, type WireReader } from './protobuf.ts'

/** A client's request of up to this many bytes is too small to need counting. */
export const UNCOUNTED_REQUEST_BYTES = 512
/** The same for a message of another node, which is only checked and never charged. */
const UNCOUNTED_PEER_BYTES = 128 << 10
/** Largest request of a method that needs no credentials, in bytes. */
export const ANONYMOUS_REQUEST_BYTES_MAX = 64 << 10
/** The most keys or puts in one batch. */
export const BATCH_MAX = 10_000

/** The largest `transactionOperations`, and room for the fields beside them. */
const FIELDS_MAX = 65_536 + 1024
/** The fewest bytes on the wire of a valid list element. */
const WIRE_SCALAR_BYTES = 4
/** The fewest bytes on the wire of a scanned row or merge rule, which can also be numerous. */
const WIRE_ELEMENT_BYTES = 8
/** By how many bytes the elements of a request may fall short of those sizes together. */
const SPARE_BYTES = 2 << 20
/** The fewest bytes of a message that has a key. */
const KEYED_BYTES = 3
/** Up to this many elements without a key or value are left to the handler and its better error. */
const EMPTY_MAX = 64
/** This many repeated numbers take the memory of one element. */
const NUMBERS_PER_ELEMENT = 32

const LENGTH_DELIMITED = 2
const TRANSACTION = /^(Transact|Commit|Resolve|Reserve|Reservation)Request$/
/** The requests in which elements of repeated fields may have many elements of their own. */
const NESTING = /^(Transact|Commit|BatchPut|Heartbeat)Request$/

/** The requests whose own elements each need a key, and the limit on those. */
function keysMaxOf(request: string, operationsMax: number): number | undefined {
  switch (request) {
    case 'TransactRequest':
    case 'CommitRequest':
    case 'ResolveRequest':
      return operationsMax
    case 'ReserveRequest':
    case 'ReservationRequest':
      return RESERVED_KEYS_MAX
    case 'BatchGetRequest':
    case 'ReceiptsRequest':
    case 'BatchPutRequest':
      return BATCH_MAX
    case 'BeginRequest':
      return Infinity
    default:
      return undefined
  }
}

interface Field {
  /** Undefined unless the field is a message. */
  readonly type: string | undefined
  readonly isRepeated: boolean
  readonly isPacked: boolean
}

/**
 * The counts of a request, or of one element of a repeated field. They include its singular
 * messages, because protobuf merges all occurrences of those.
 */
interface Counts {
  fields: number
  scalars: number
}

/**
 * The number of elements that decoding builds, or why the request must not be decoded. A list
 * counts only with its first elements, because the others do not become objects (scalar-run.ts).
 * @param operationsMax the cluster's limit on the operations of a transaction
 */
export function countElements(
  type: string,
  bytes: Uint8Array,
  operationsMax = Infinity,
): number | RingKvError {
  if (bytes.length <= UNCOUNTED_REQUEST_BYTES) return 0
  try {
    const counter = new FieldCounter(bytes, operationsMax)
    counter.count(type, type, bytes.length, { fields: 0, scalars: 0 })
    return Math.ceil(counter.elements + counter.parts)
  } catch (error) {
    if (error instanceof RingKvError) return error
    return invalid(`the request cannot be decoded: ${messageOf(error)}`)
  }
}

/** Why a message of another node must not be decoded; undefined if it may be. */
export function boundsProblem(type: string, bytes: Uint8Array): RingKvError | undefined {
  const counted = bytes.length <= UNCOUNTED_PEER_BYTES ? 0 : countElements(type, bytes)
  return typeof counted === 'number' ? undefined : counted
}

class FieldCounter {
  /** The elements of all repeated fields so far, except those of lists, and numbers. */
  elements = 0
  /** What those lists and numbers count for, in elements. */
  parts = 0
  private readonly reader: WireReader
  private readonly operationsMax: number
  /** The size that the elements so far would have at least, if they were valid. */
  private elementBytes = 0
  /** The request's own elements so far, and those too short to have a key or value. */
  private keys = 0
  private empty = 0

  constructor(bytes: Uint8Array, operationsMax: number) {
    this.reader = wireReader(bytes)
    this.operationsMax = operationsMax
  }

  /** @param request the type of the whole request, or in a session that of its body */
  count(request: string, type: string, end: number, counts: Counts): void {
    const { reader } = this
    const fields = fieldsOf(type)
    while (reader.pos < end) {
      const tag = reader.tag()
      const field = fields[tag >>> 3]
      if (field?.type === 'Scalar') this.addScalar(request, counts)
      else if (field?.isPacked === true) this.addNumbers(request, counts, 1)
      else this.addField(request, counts, field?.isRepeated === true)
      if (field === undefined || (tag & 7) !== LENGTH_DELIMITED) {
        reader.skipType(tag & 7, 0, tag >>> 3)
        continue
      }
      const size = reader.size()
      const fieldEnd = size + reader.pos
      if (fieldEnd > end) throw new RangeError('a field extends beyond its message')
      if (field.type === 'Scalar' && size === 0) this.addEmpty(request)
      else if (field.isRepeated && type === request) {
        this.addKey(request, size >= (field.type === undefined ? 1 : KEYED_BYTES))
      }
      if (field.isPacked) this.addNumbers(request, counts, this.varintsUntil(fieldEnd))
      else if (field.type !== undefined && field.type !== 'Scalar') {
        const own = field.isRepeated ? { fields: 0, scalars: 0 } : counts
        this.count(type === 'Request' ? field.type : request, field.type, fieldEnd, own)
      }
      reader.pos = fieldEnd
      if (field.type === 'Scalar') this.skipScalars(tag, end, counts)
    }
  }

  /** Counts the short list elements that follow, while none can be a reason to refuse. */
  private skipScalars(tag: number, end: number, counts: Counts): void {
    if (tag >= 0x80 || counts.scalars < ARRAY_ELEMENTS_MAX) return
    const { buf } = this.reader
    let { pos } = this.reader
    let count = 0
    for (; buf[pos] === tag; count++) {
      const bytes = 2 + buf[pos + 1]!
      if (!(bytes >= WIRE_SCALAR_BYTES && bytes < 0x80 && pos + bytes <= end)) break
      pos += bytes
    }
    this.reader.pos = pos
    counts.scalars += count
    this.elementBytes += count * WIRE_SCALAR_BYTES
  }

  private addField(request: string, counts: Counts, isElement: boolean): void {
    if (++counts.fields > FIELDS_MAX) throw tooManyElements(request)
    if (!isElement) return
    this.addElement(request, WIRE_ELEMENT_BYTES)
    if (++this.elements > FIELDS_MAX && !NESTING.test(request)) throw tooManyElements(request)
  }

  private addNumbers(request: string, counts: Counts, added: number): void {
    if ((counts.fields += added) > FIELDS_MAX) throw tooManyElements(request)
    this.parts += added / NUMBERS_PER_ELEMENT
  }

  private addScalar(request: string, counts: Counts): void {
    if (++counts.scalars <= ARRAY_ELEMENTS_MAX) this.parts++
    this.addElement(request, WIRE_SCALAR_BYTES)
  }

  private addKey(request: string, mayHaveKey: boolean): void {
    const limit = keysMaxOf(request, this.operationsMax)
    if (limit === undefined) return
    // The handler states the exact number of a request that is only somewhat too large.
    if (++this.keys > 2 * limit + EMPTY_MAX) throw tooManyElements(request, limit)
    if (!mayHaveKey) this.addEmpty(request)
  }

  private addEmpty(request: string): void {
    // A put of a batch fails by itself, and the others must still be stored.
    if (request !== 'BatchPutRequest' && ++this.empty > EMPTY_MAX) {
      throw invalid('the request has too many elements without a key or value')
    }
  }

  private addElement(request: string, leastBytes: number): void {
    this.elementBytes += leastBytes
    if (this.elementBytes > this.reader.pos + SPARE_BYTES) throw tooManyElements(request)
  }

  private varintsUntil(end: number): number {
    const { buf, pos } = this.reader
    let count = 0
    for (let at = pos; at < end; at++) if (buf[at]! < 0x80) count++
    return count
  }
}

function tooManyElements(request: string, limit?: number): RingKvError {
  const code = TRANSACTION.test(request) ? 'TXN_TOO_LARGE' : 'INVALID_ARGUMENT'
  const excess = limit === undefined ? '' : `, more than the limit of ${limit}`
  return new RingKvError(code, `the request has too many elements${excess}; send fewer at once`)
}

const fieldTables = new Map<string, readonly (Field | undefined)[]>()

/** The fields of a message type, by number. */
function fieldsOf(type: string): readonly (Field | undefined)[] {
  const known = fieldTables.get(type)
  if (known !== undefined) return known
  const fields: Field[] = []
  for (const [number, , , kind, isRepeated = false] of MESSAGES[type] ?? []) {
    const [sort, name] = kind.split(' ')
    const isPacked = isRepeated && !['message', 'string', 'bytes'].includes(sort!)
    fields[number] = { type: sort === 'message' ? name : undefined, isRepeated, isPacked }
  }
  fieldTables.set(type, fields)
  return fields
}
