/** Parses the JSON body of a request. Stored values are only delimited, for a `NotationReader`. */
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { Sliced } from '../../../base/sliced.ts'
import { encodable, JsonReader, parseLeaf } from '../../../versions/json/reader.ts'
import { RawJson } from './json-writer.ts'

/** The members whose content is user data. */
const RAW_MEMBERS: ReadonlySet<string> = new Set(['value', 'elements', 'by', 'patch'])
/** Outside user data, no request is nested more deeply. */
const DEPTH_MAX = 6
/** Members of one object outside user data. The largest valid one has the 32 rules of a merge. */
const MEMBERS_MAX = 64
/** Enough for every member of an operation, or for all merge rules of a single write. */
const PARTS_PER_OPERATION = 16
const PARTS_SPARE = 256
/** Members and elements that are read in one slice, however short they are. */
const PARTS_PER_SLICE = 2048

/**
 * Parses the body of a request, with a `RawJson` in place of user data.
 * @param operationsMax the most operations in a transaction, which bounds all but user data
 * @param hasUserData false if the client chooses the names of members, so that `value` is any name
 * @throws RingKvError INVALID_ARGUMENT, TXN_TOO_LARGE
 */
export function* readEnvelope(
  text: string,
  operationsMax: number,
  hasUserData = true,
): Sliced<unknown> {
  const partsMax = PARTS_SPARE + PARTS_PER_OPERATION * operationsMax
  const reader = new JsonReader(text)
  let parts = 0
  function* read(depth: number, name = ''): Sliced<unknown> {
    if (++parts > partsMax) throw tooLarge(`${partsMax} members and elements`)
    if (parts % PARTS_PER_SLICE === 0) yield
    if (hasUserData && RAW_MEMBERS.has(name)) return new RawJson(yield* reader.raw())
    const first = reader.peek()
    if (first !== '{' && first !== '[') return encodable(parseLeaf(yield* reader.raw()))
    if (depth === DEPTH_MAX) throw invalid('the request is nested too deeply')
    if (first === '[') {
      const elements: unknown[] = []
      for (let more = reader.open(']'); more; more = reader.next(']')) {
        if (elements.length === operationsMax)
          throw tooLarge(`${operationsMax} elements in an array`)
        elements.push(yield* read(depth + 1))
      }
      return elements
    }
    const members: Record<string, unknown> = {}
    let count = 0
    for (let more = reader.open('}'); more; more = reader.next('}')) {
      if (++count > MEMBERS_MAX) throw invalid(`an object has more than ${MEMBERS_MAX} members`)
      const member = encodable(reader.name())
      if (member === '__proto__') throw invalid('the request has an unknown member "__proto__"')
      if (Object.hasOwn(members, member))
        throw invalid(`the member ${describeTyped(member)} occurs twice`)
      members[member] = yield* read(depth + 1, member)
    }
    return members
  }
  const envelope = yield* read(0)
  reader.end()
  return envelope
}

function tooLarge(limit: string): RingKvError {
  return new RingKvError('TXN_TOO_LARGE', `the request has more than ${limit}; split it`)
}
