/**
 * Request validation beyond protobuf's. Protobuf would treat an unknown enum number as the default,
 * and fails on an inexact integer or invalid UTF-8 without naming the field. The checks use tables
 * generated from the proto files, so they cover new fields and enums automatically.
 */
import { isUtf8 } from 'node:buffer'
import { messageOf } from '../../base/message-of.ts'
import { ENUMS, MESSAGES, REQUESTS } from '../../gen/schema.js'
import { invalid, RingKvError } from '../../base/errors.ts'
import { readUint64, wireReader, type wire, type WireReader } from './protobuf.ts'
import { requestReader } from './scalar-run.ts'

const VARINT = 0
const LENGTH_DELIMITED = 2
const UINT64_MAX = BigInt(Number.MAX_SAFE_INTEGER)
const SINT64_BITS = 64n
const VARINT_BYTES_MAX = 10
/** The fields among which `summaryOf` looks. A request has only a few. */
const SUMMARY_FIELDS_MAX = 1024

type Fields = Readonly<Record<string, unknown>>
/** Returns the problem, prefixed with the field path; undefined = valid. */
type Check = (message: Fields) => string | undefined

/** Replaces the message of a unary request that could not be decoded. */
export class UndecodableRequest {
  readonly error: RingKvError

  constructor(error: RingKvError) {
    this.error = error
  }
}

/**
 * Decodes the request of the method at `path`, and checks it. Never throws: it returns an
 * `UndecodableRequest` instead.
 */
export function decodeChecked<Message>(
  path: string,
  decode: (reader: WireReader) => Message,
  bytes: Uint8Array,
  bytesMax: number,
): Message | UndecodableRequest {
  if (bytes.length > bytesMax) return new UndecodableRequest(tooLarge(bytes.length, bytesMax))
  const type = REQUESTS[path]!
  try {
    const message = decode(requestReader(bytes))
    sizes.set(message as object, bytes.length)
    const problem = unknownEnum(type, message as Fields)
    return problem === undefined ? message : new UndecodableRequest(problem)
  } catch (error) {
    return new UndecodableRequest(undecodable(type, bytes, error))
  }
}

const sizes = new WeakMap<object, number>()

/** Encoded bytes of a request that `decodeChecked` returned. */
export function sizeOfRequest(message: unknown): number {
  return sizes.get(message as object) ?? 0
}

export function tooLarge(size: number, bytesMax: number): RingKvError {
  return invalid(
    `a request of ${size} bytes, more than the limit of ${bytesMax}; send less at once`,
  )
}

/**
 * The error for a message that could not be decoded. It names the field if an integer or a string
 * is invalid.
 */
export function undecodable(type: string, bytes: Uint8Array, error: unknown): RingKvError {
  const reason = messageOf(error)
  return invalid(scalarProblem(type, bytes) ?? `the request cannot be decoded: ${reason}`)
}

/** The id (0 = none), timeout and kind of a session's request, which may otherwise be malformed. */
export function summaryOf(request: Uint8Array): {
  id: number
  timeoutMs: number
  body: wire.Request['body']
} {
  const reader = wireReader(request)
  let id = 0
  let timeoutMs = 0
  let body: wire.Request['body']
  try {
    for (let left = SUMMARY_FIELDS_MAX; left > 0 && reader.pos < reader.len; left--) {
      const tag = reader.tag()
      const [, , property, kind] =
        MESSAGES['Request']!.find(([number]) => number === tag >>> 3) ?? []
      if (kind?.startsWith('message ')) body = property as typeof body
      if (id === 0 && property === 'id' && (tag & 7) === VARINT) id = readUint64(reader)
      else if (property === 'timeoutMs' && (tag & 7) === VARINT) timeoutMs = reader.uint32()
      else reader.skipType(tag & 7, 0, tag >>> 3)
    }
  } catch {
    // What was read before the damage still counts.
  }
  return { id, timeoutMs, body }
}

/** The first enum field with a number that this version does not know. */
function unknownEnum(type: string, message: Fields): RingKvError | undefined {
  const problem = checkOf(type)?.(message)
  return problem === undefined ? undefined : invalid(problem)
}

/** As `unknownEnum`, for a session's request, in which one body is set. */
export function unknownEnumInBody(request: Fields & { body?: string }): RingKvError | undefined {
  const { body } = request
  bodyChecks ??= checksOfBodies()
  const check = body === undefined ? undefined : bodyChecks.get(body)
  const problem = check?.(request[body!] as Fields)
  return problem === undefined ? undefined : invalid(`${body}.${problem}`)
}

// ---- enums --------------------------------------------------------------------------------------

const checks = new Map<string, Check | undefined>()

/** The check for a message type; undefined if the type contains no enum at any depth. */
function checkOf(type: string): Check | undefined {
  if (checks.has(type)) return checks.get(type)
  checks.set(type, undefined)
  const parts: Check[] = []
  for (const [, name, property, kind] of MESSAGES[type] ?? []) {
    const [sort, of] = kind.split(' ')
    const one =
      sort === 'enum' ? enumCheck(of!) : sort === 'message' ? messageCheck(of!) : undefined
    if (one === undefined) continue
    parts.push((message) => withPath(name, each(message[property], one)))
  }
  const check: Check | undefined =
    parts.length === 0
      ? undefined
      : (message) => {
          for (const part of parts) {
            const problem = part(message)
            if (problem !== undefined) return problem
          }
          return undefined
        }
  checks.set(type, check)
  return check
}

/** Built at first use, because clients import this file but check nothing. */
let bodyChecks: ReadonlyMap<string, Check> | undefined

function checksOfBodies(): ReadonlyMap<string, Check> {
  const found = new Map<string, Check>()
  for (const [, , property, kind] of MESSAGES['Request']!) {
    const [sort, of] = kind.split(' ')
    const check = sort === 'message' ? checkOf(of!) : undefined
    if (check !== undefined) found.set(property, check)
  }
  return found
}

type ValueCheck = (value: unknown) => string | undefined

/** Prepends a path step. Paths are built only for invalid requests. */
function withPath(step: string, problem: string | undefined): string | undefined {
  return problem === undefined ? undefined : step + problem
}

function each(value: unknown, check: ValueCheck): string | undefined {
  if (!Array.isArray(value)) return check(value)
  for (let i = 0; i < value.length; i++) {
    const problem = check(value[i])
    if (problem !== undefined) return `[${i}]${problem}`
  }
  return undefined
}

function messageCheck(type: string): ValueCheck | undefined {
  const check = checkOf(type)
  if (check === undefined) return undefined
  return (value) =>
    value === null || value === undefined ? undefined : withPath('.', check(value as Fields))
}

function enumCheck(name: string): ValueCheck {
  const numbers = new Set<unknown>(Object.values(ENUMS[name]!))
  const known = Object.entries(ENUMS[name]!).map(([label, number]) => `${number} ${label}`)
  return (value) =>
    value === null || value === undefined || numbers.has(value)
      ? undefined
      : ` has the number ${Number(value)}, which ${name} does not define; ` +
        `valid values: ${known.join(', ')}`
}

// ---- integers and texts -------------------------------------------------------------------------

/** Called only after decoding has failed. Returns undefined if no integer or string is invalid. */
function scalarProblem(type: string, bytes: Uint8Array): string | undefined {
  try {
    return scalarsOf(type, wireReader(bytes), bytes.length, '')
  } catch {
    return undefined
  }
}

function scalarsOf(
  type: string,
  reader: WireReader,
  end: number,
  path: string,
): string | undefined {
  const fields = MESSAGES[type] ?? []
  while (reader.pos < end) {
    const tag = reader.uint32()
    const wireType = tag & 7
    const field = fields.find(([number]) => number === tag >>> 3)
    const [, name, , kind] = field ?? [0, '', '', '']
    const isInteger = kind === 'uint64' || kind === 'sint64'
    let problem: string | undefined
    if (isInteger && wireType === VARINT) problem = integer(reader, kind, path + name)
    else if (wireType === LENGTH_DELIMITED && kind === 'string') {
      if (!isUtf8(reader.bytes())) problem = `${path + name} is not UTF-8 text`
    } else if (wireType === LENGTH_DELIMITED && (isInteger || kind.startsWith('message '))) {
      const size = reader.uint32()
      const inner = reader.pos + size
      if (isInteger) {
        while (problem === undefined && reader.pos < inner) {
          problem = integer(reader, kind, path + name)
        }
      } else problem = scalarsOf(kind.slice('message '.length), reader, inner, `${path + name}.`)
    } else reader.skipType(wireType, 0, tag >>> 3)
    if (problem !== undefined) return problem
  }
  return undefined
}

function integer(reader: WireReader, kind: 'uint64' | 'sint64', path: string): string | undefined {
  let value = 0n
  for (let i = 0; ; i++) {
    if (i === VARINT_BYTES_MAX) throw new RangeError('a varint without an end')
    const byte = reader.buf[reader.pos++]!
    value |= BigInt(byte & 0x7f) << BigInt(7 * i)
    if (byte < 0x80) break
  }
  if (kind === 'uint64' && value > UINT64_MAX) {
    return `${path} is ${value}, more than ${UINT64_MAX} (2^53 - 1), the largest that RingKV accepts`
  }
  return value >> SINT64_BITS > 0n ? `${path} does not fit 64 bits` : undefined
}
