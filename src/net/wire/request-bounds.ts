/**
 * Bounds what decoding a request allocates. Two bytes on the wire can become a large object,
 * so the fields of a large request are counted before it is decoded. The bounds are above every
 * valid request; the handlers enforce the exact limits.
 */
import { invalid, RingKvError } from '../../base/errors.ts'
import { messageOf } from '../../base/message-of.ts'
import { MESSAGES } from '../../gen/schema.js'
import { wireReader, type WireReader } from './protobuf.ts'

/** A request of up to this many bytes is too small to need counting. */
export const UNCOUNTED_REQUEST_BYTES = 128 << 10
/** Largest request of a method that needs no credentials, in bytes. */
export const ANONYMOUS_REQUEST_BYTES_MAX = 64 << 10

/** The largest `transactionOperations`, and room for the fields beside them. */
const FIELDS_MAX = 65_536 + 1024
/** The fewest bytes of a valid list element in a stored value, and on the wire. */
const STORED_SCALAR_BYTES = 2
const WIRE_SCALAR_BYTES = 4
/** The fewest bytes on the wire of a scanned row or merge rule, which can also be numerous. */
const WIRE_ELEMENT_BYTES = 8
/** By how many bytes the elements of a request may fall short of those sizes together. */
const SPARE_BYTES = 2 << 20

const LENGTH_DELIMITED = 2
const TRANSACTION = /^(Transact|Commit|Resolve|Reserve|Reservation)Request$/
/** The requests in which elements of repeated fields may have many elements of their own. */
const NESTING = /^(Transact|Commit|BatchPut|Heartbeat)Request$/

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
 * Why the request must not be decoded; undefined if it may be.
 * @param valueBytes the cluster's limit on the size of a value
 */
export function boundsProblem(
  type: string,
  bytes: Uint8Array,
  valueBytes = Infinity,
): RingKvError | undefined {
  if (bytes.length <= UNCOUNTED_REQUEST_BYTES) return undefined
  try {
    new FieldCounter(bytes, valueBytes).count(type, type, bytes.length, { fields: 0, scalars: 0 })
    return undefined
  } catch (error) {
    if (error instanceof RingKvError) return error
    return invalid(`the request cannot be decoded: ${messageOf(error)}`)
  }
}

class FieldCounter {
  private readonly reader: WireReader
  private readonly valueBytes: number
  /** The size that the elements so far would have at least, if they were valid. */
  private elementBytes = 0
  /** The elements of all repeated fields so far, except those of lists. */
  private elements = 0

  constructor(bytes: Uint8Array, valueBytes: number) {
    this.reader = wireReader(bytes)
    this.valueBytes = valueBytes
  }

  /** @param request the type of the whole request, or in a session that of its body */
  count(request: string, type: string, end: number, counts: Counts): void {
    const { reader } = this
    const fields = fieldsOf(type)
    while (reader.pos < end) {
      const tag = reader.tag()
      const field = fields[tag >>> 3]
      if (field?.type === 'Scalar') this.addScalar(request, counts)
      else this.addFields(request, counts, 1, field?.isRepeated === true && !field.isPacked)
      if (field === undefined || (tag & 7) !== LENGTH_DELIMITED) {
        reader.skipType(tag & 7, 0, tag >>> 3)
        continue
      }
      const fieldEnd = reader.size() + reader.pos
      if (fieldEnd > end) throw new RangeError('a field extends beyond its message')
      if (field.isPacked) this.addFields(request, counts, this.varintsUntil(fieldEnd), false)
      else if (field.type !== undefined && field.type !== 'Scalar') {
        const own = field.isRepeated ? { fields: 0, scalars: 0 } : counts
        this.count(type === 'Request' ? field.type : request, field.type, fieldEnd, own)
      }
      reader.pos = fieldEnd
    }
  }

  private addFields(request: string, counts: Counts, added: number, isElement: boolean): void {
    if ((counts.fields += added) > FIELDS_MAX) throw tooManyElements(request)
    if (!isElement) return
    this.addElement(request, WIRE_ELEMENT_BYTES)
    if (++this.elements > FIELDS_MAX && !NESTING.test(request)) throw tooManyElements(request)
  }

  private addScalar(request: string, counts: Counts): void {
    // A put of a batch fails by itself, and the others must still be stored.
    if (++counts.scalars * STORED_SCALAR_BYTES > this.valueBytes && request !== 'BatchPutRequest') {
      const message = `a list has more elements than fit the limit of ${this.valueBytes} bytes of a value`
      throw new RingKvError('VALUE_TOO_LARGE', message)
    }
    this.addElement(request, WIRE_SCALAR_BYTES)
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

function tooManyElements(request: string): RingKvError {
  const code = TRANSACTION.test(request) ? 'TXN_TOO_LARGE' : 'INVALID_ARGUMENT'
  return new RingKvError(code, 'the request has too many elements; send fewer at once')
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
