/**
 * The `list` value type: a sequence of scalars, which may have different types. A merge preserves
 * concurrent insertions and deletions. A short list is an array of elements, and a long one is held
 * as encoded chunks (list-chunks.ts).
 *
 * The size-limit message is stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import { MalformedBytes, varintBytes } from '../../base/bytes.ts'
import { describeSequenceChange } from '../describe-change.ts'
import type { Edit, ListEdit } from '../edit.ts'
import { mergeLists } from '../merge-list.ts'
import type { ListValue, Scalar } from '../value.ts'
import { RETAINED_RATIO_MAX } from './bytes.ts'
import { readTagged } from './encoding.ts'
import {
  Chunks,
  chunksOf,
  encodeChunks,
  heldChunks,
  readChunks,
  SHORT_LIST_BYTES,
} from './list-chunks.ts'
import { SCALARS_BY_TAG, scalarsEqual, typeOfScalar } from './scalars.ts'
import type { Type } from './type.ts'

const TAG = 4

export const LIST: Type<ListValue> = {
  noun: 'a list',

  tags: [TAG],
  write(writer, list) {
    writer.u8(TAG).varint(listLength(list))
    const chunks = heldChunks(list)
    if (chunks !== undefined) for (const { text } of chunks.items) writer.rawLatin1(text)
    else for (const element of list.value) typeOfScalar(element).write(writer, element)
  },
  read(reader) {
    const count = reader.varint()
    // Every element takes at least two bytes, so a larger count means corruption. Without this
    // check it could allocate a huge array.
    if (count > reader.remaining) {
      throw new MalformedBytes(
        `a list of ${count} elements does not fit in ${reader.remaining} bytes`,
      )
    }
    if (reader.remaining > SHORT_LIST_BYTES) return readChunks(reader, count).toList()
    const elements: Scalar[] = []
    for (let i = 0; i < count; i++) elements.push(readTagged(SCALARS_BY_TAG, reader))
    return { type: 'list', value: elements }
  },
  encodedBytes(list) {
    return 1 + varintBytes(listLength(list)) + elementBytes(list)
  },
  isWellFormed({ value: elements }) {
    return elements.every((element) => typeOfScalar(element).isWellFormed(element))
  },
  /**
   * All elements share one buffer, because a buffer for each would cost more than their contents.
   */
  withOwnBytes(list) {
    if (isLongList(list)) return heldChunks(list) ? list : chunksOf(list).toList()
    const buffers = new Set<ArrayBufferLike>()
    let bytes = 0
    for (const { type, value } of list.value) {
      if (type !== 'bytes') continue
      buffers.add(value.buffer)
      bytes += value.length
    }
    let retained = 0
    for (const { byteLength } of buffers) retained += byteLength
    if (retained <= RETAINED_RATIO_MAX * bytes) return list
    const own = Buffer.allocUnsafeSlow(bytes)
    let end = 0
    const elements = list.value.map((element): Scalar => {
      if (element.type !== 'bytes') return element
      own.set(element.value, end)
      end += element.value.length
      return { type: 'bytes', value: own.subarray(end - element.value.length, end) }
    })
    return { type: 'list', value: elements }
  },

  isEqual({ value: elements }, { value: others }) {
    if (elements.length !== others.length) return false
    return elements.every((element, at) => scalarsEqual(element, others[at]!))
  },
  order: undefined,

  edit(list, edit, valueByteLimit) {
    const value = edited(list, edit)
    if (value === undefined) return undefined
    const size = LIST.encodedBytes(value)
    // The list may already exceed a limit that was lowered, and removing elements must still work.
    if (edit.op !== 'remove' && size > valueByteLimit) {
      const message = `the list would take ${size} bytes, the limit is ${valueByteLimit}`
      return { kind: 'rejected', code: 'VALUE_TOO_LARGE', message }
    }
    return { kind: 'edited', value }
  },
  agreesWhenEqual: false,
  emptyBase() {
    return { type: 'list', value: [] }
  },
  merge(base, theirs, mine, { mineIsHigher, checksMoves }) {
    return mergeLists(base.value, theirs.value, mine.value, mineIsHigher, checksMoves)
  },

  describe({ value: elements }, maxBytes, isWhole) {
    let text = '['
    for (let at = 0; at < elements.length; at++) {
      const remainingBytes = maxBytes - Buffer.byteLength(text, 'utf8')
      if (remainingBytes <= 0) {
        return isWhole
          ? `${text}… ${elements.length - at} more of ${elements.length}]`
          : `${text}…]`
      }
      text +=
        describeElement(elements[at]!, remainingBytes) + (at < elements.length - 1 ? ', ' : '')
    }
    return isWhole ? `${text}]` : `${text}, …]`
  },
  describeChange(base, side) {
    return describeSequenceChange(
      base.value,
      side.value,
      (interner, element) => interner.scalar(element),
      describeElement,
    )
  },
  parts: {
    noun: 'element',
    describe({ value: elements }, start, end, maxBytes) {
      return elements.slice(start, end).map((element) => describeElement(element, maxBytes))
    },
  },
  /** Keeps as many leading elements as fit. */
  truncate({ value: elements }, maxBytes) {
    const kept: Scalar[] = []
    let size = 0
    for (const element of elements) {
      size += typeOfScalar(element).encodedBytes(element)
      if (size > maxBytes) break
      kept.push(element)
    }
    return { type: 'list', value: kept }
  },
}

/** The number of elements. */
export function listLength(list: ListValue): number {
  return heldChunks(list)?.count ?? list.value.length
}

/** The elements [start, end), where 0 ≤ start ≤ end. A long list is not decoded. */
export function sliceList(list: ListValue, start: number, end: number): ListValue {
  const sliced = heldChunks(list)?.slice(start, end)
  return sliced?.toList() ?? { type: 'list', value: list.value.slice(start, end) }
}

export function isLongList(list: ListValue): boolean {
  return elementBytes(list) > SHORT_LIST_BYTES
}

function elementBytes(list: ListValue): number {
  const chunks = heldChunks(list)
  if (chunks !== undefined) return chunks.bytes
  let total = 0
  for (const element of list.value) total += typeOfScalar(element).encodedBytes(element)
  return total
}

function edited(list: ListValue, edit: Edit): ListValue | undefined {
  if (!('elements' in edit)) return undefined
  const chunks = heldChunks(list)
  if (chunks === undefined) return { type: 'list', value: editedArray(list.value, edit) }
  switch (edit.op) {
    case 'append':
      return new Chunks().addAll(chunks).addAll(encodeChunks(edit.elements)).toList()
    case 'prepend':
      return new Chunks().addAll(encodeChunks(edit.elements)).addAll(chunks).toList()
    case 'remove':
      return chunks.without(edit.elements).toList()
  }
}

function editedArray(list: readonly Scalar[], { op, elements }: ListEdit): readonly Scalar[] {
  switch (op) {
    case 'append':
      return list.concat(elements)
    case 'prepend':
      return elements.concat(list)
    case 'remove':
      return list.filter((element) => !elements.some((gone) => scalarsEqual(gone, element)))
  }
}

function describeElement(element: Scalar, maxBytes: number): string {
  return typeOfScalar(element).describe(element, maxBytes, true)
}
