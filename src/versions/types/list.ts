/**
 * The `list` value type: a sequence of scalars, which may have different types. A merge preserves
 * concurrent insertions and deletions. A list of a few elements is an array, and any other is held
 * as encoded chunks (list-chunks.ts), which only a description decodes as a whole.
 *
 * The size-limit message is stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import { RETAINED_RATIO_MAX } from '../../base/gather-list.ts'
import { partitionPoint } from '../../base/binary-search.ts'
import { MalformedBytes, varintBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { describeSequenceChange } from '../describe-change.ts'
import type { ListEdit } from '../edit.ts'
import { numberElements } from '../packed-elements.ts'
import type { EncodedEdit } from '../encoded-edit.ts'
import { mergeLists, mergeSequences } from '../merge-list.ts'
import { mergePositions } from '../merge-positions.ts'
import { merged } from '../merge-result.ts'
import { NumberedSides } from '../numbered-sides.ts'
import { WORK_STEPS_MAX } from '../sequence-diff.ts'
import type { ListValue, Scalar } from '../value.ts'
import { readTagged } from './encoding.ts'
import { TAG_INT } from './int.ts'
import {
  ARRAY_ELEMENTS_MAX,
  Chunks,
  chunksOf,
  chunksOfRuns,
  encodeChunks,
  heldChunks,
  listOf,
  readChunks,
  SHORT_LIST_BYTES,
  packChunks,
  type Elements,
} from './list-chunks.ts'
import { without } from './list-removal.ts'
import { SCALARS_BY_TAG, scalarsEqual, typeOfScalar } from './scalars.ts'
import type { Type } from './type.ts'

const TAG = 4

export const LIST: Type<ListValue> = {
  noun: 'a list',

  tags: [TAG],
  write(writer, list) {
    writeElements(writer.u8(TAG), elementsOf(list))
  },
  read(reader) {
    return listOf(readElements(reader, reader.remaining > SHORT_LIST_BYTES))
  },
  encodedBytes(list) {
    return 1 + varintBytes(listLength(list)) + elementBytes(elementsOf(list))
  },
  isWellFormed({ value: elements }) {
    return elements.every((element) => typeOfScalar(element).isWellFormed(element))
  },
  /**
   * All elements share one buffer, because a buffer for each would cost more than their contents.
   */
  withOwnBytes(list) {
    if (heldChunks(list) !== undefined) return list
    if (list.value.length > ARRAY_ELEMENTS_MAX || isLongList(list)) return chunksOf(list).toList()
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

  isEqual(a, b) {
    if (listLength(a) !== listLength(b)) return false
    if (heldChunks(a) === undefined && heldChunks(b) === undefined) {
      return a.value.every((element, at) => scalarsEqual(element, b.value[at]!))
    }
    return chunksOf(a).text(0, Infinity) === chunksOf(b).text(0, Infinity)
  },
  order: undefined,

  edit(list, edit: EncodedEdit, valueByteLimit) {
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
  merge(base, theirs, mine, rules) {
    const { mineIsHigher, evaluation, relative, paths } = rules
    if (paths?.find(({ path }) => path.length === 0)?.kind === 'position')
      return mergePositions(base.value, theirs.value, mine.value, rules)
    const lists = [base, theirs, mine]
    if (lists.every((list) => listLength(list) <= ARRAY_ELEMENTS_MAX && !heldChunks(list))) {
      return mergeLists(base.value, theirs.value, mine.value, mineIsHigher, evaluation, relative)
    }
    // Equal scalars have equal encodings, which take far less memory than decoded elements.
    const elements = packChunks(lists.flatMap((list) => chunksOf(list).items))
    const sides = new NumberedSides(numberElements(elements), listLength(base), listLength(theirs))
    const budget = { steps: WORK_STEPS_MAX }
    const holdsNumbers = elements.bytes[elements.starts[0]!] === TAG_INT
    const runs = mergeSequences(sides, { mineIsHigher, evaluation, holdsNumbers, relative, budget })
    return 'kind' in runs ? runs : merged(chunksOfRuns(elements, runs).toList())
  },

  describe(list, maxBytes, isWhole) {
    const length = listLength(list)
    // Each element takes at least one byte of the text.
    const elements = sliceList(list, 0, Math.max(Math.ceil(maxBytes), 0)).value
    let text = '['
    for (let at = 0; at < length; at++) {
      const remainingBytes = maxBytes - Buffer.byteLength(text, 'utf8')
      if (remainingBytes <= 0) {
        return isWhole ? `${text}… ${length - at} more of ${length}]` : `${text}…]`
      }
      text += describeElement(elements[at]!, remainingBytes) + (at < length - 1 ? ', ' : '')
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
    describe(list, start, end, maxBytes) {
      return sliceList(list, start, end).value.map((element) => describeElement(element, maxBytes))
    },
  },
  /** Keeps as many leading elements as fit. */
  truncate(list, maxBytes) {
    let count = 0
    let room = maxBytes
    for (const chunk of chunksOf(list).items) {
      if (chunk.text.length > room) {
        const { starts } = packChunks([chunk])
        count += partitionPoint(chunk.count, (at) => starts[at + 1]! <= room)
        break
      }
      count += chunk.count
      room -= chunk.text.length
    }
    return sliceList(list, 0, count)
  },
}

/** The number of elements. */
export function listLength(list: ListValue): number {
  return heldChunks(list)?.count ?? list.value.length
}

/** The elements [start, end), where 0 ≤ start ≤ end. Chunks are not decoded. */
export function sliceList(list: ListValue, start: number, end: number): ListValue {
  const sliced = heldChunks(list)?.slice(start, end)
  return sliced?.toList() ?? { type: 'list', value: list.value.slice(start, end) }
}

export function reversedList(list: ListValue): ListValue {
  return listOf(heldChunks(list)?.reversed() ?? list.value.toReversed())
}

export function isLongList(list: ListValue): boolean {
  return elementBytes(elementsOf(list)) > SHORT_LIST_BYTES
}

function elementsOf(list: ListValue): Elements {
  return heldChunks(list) ?? list.value
}

/** The encoded size of the elements, without their count. */
export function elementBytes(elements: Elements): number {
  if (elements instanceof Chunks) return elements.bytes
  let total = 0
  for (const element of elements) total += typeOfScalar(element).encodedBytes(element)
  return total
}

/** Writes the count, and then the elements. */
export function writeElements(writer: ByteWriter, elements: Elements): void {
  if (elements instanceof Chunks) {
    writer.varint(elements.count)
    for (const { text } of elements.items) writer.rawLatin1(text)
    return
  }
  writer.varint(elements.length)
  for (const element of elements) typeOfScalar(element).write(writer, element)
}

/**
 * @param mayBeLong read even a few elements as chunks
 * @throws MalformedBytes
 */
export function readElements(reader: ByteReader, mayBeLong = false): Elements {
  const count = reader.varint()
  if (count > reader.remaining) {
    throw new MalformedBytes(
      `a list of ${count} elements does not fit in ${reader.remaining} bytes`,
    )
  }
  if (mayBeLong || count > ARRAY_ELEMENTS_MAX) return readChunks(reader, count)
  const elements: Scalar[] = []
  for (let i = 0; i < count; i++) elements.push(readTagged(SCALARS_BY_TAG, reader))
  return elements
}

function edited(list: ListValue, edit: EncodedEdit): ListValue | undefined {
  if (!('elements' in edit)) return undefined
  const { op, elements } = edit
  const isArray = heldChunks(list) === undefined && !(elements instanceof Chunks)
  // An edit of an array copies every element, and a removal compares every pair.
  if (isArray && list.value.length <= ARRAY_ELEMENTS_MAX)
    return listOf(editedArray(list.value, op, elements))
  const [chunks, given] = [chunksOf(list), encodeChunks(elements)]
  switch (op) {
    case 'append':
      return new Chunks().addAll(chunks).addAll(given).toList()
    case 'prepend':
      return new Chunks().addAll(given).addAll(chunks).toList()
    case 'remove':
      return without(chunks, given).toList()
  }
}

function editedArray(
  list: readonly Scalar[],
  op: ListEdit['op'],
  elements: readonly Scalar[],
): readonly Scalar[] {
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
