/**
 * Applies a JSON Patch to a document. Only the objects and arrays on the patch's paths are opened;
 * everything else stays text. Size and depth are checked after each step, because a `copy` can
 * double the document.
 *
 * The rejection messages are stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import type { EditRejection, EditResult } from '../edit.ts'
import { Container, type Draft } from './container.ts'
import { JsonNode } from './node.ts'
import type { PatchStep } from './patch-steps.ts'
import {
  DEPTH_MAX,
  describePath,
  fitsInt64,
  integerOf,
  mayHaveEquivalent,
  withoutExponents,
} from './text.ts'

/**
 * The work that a patch may do, in bytes visited: this much, plus twice the document and the
 * patch's values. Only a patch that visits large parts again and again reaches it.
 */
const SPARE_WORK_BYTES = 4 << 20
/** Shifting this many array elements costs as much as visiting one byte. */
const SHIFTS_PER_BYTE = 16
const EMPTY_ARRAY = new JsonNode('[]')

/** Ends a patch early. It never leaves this file. */
class Failure extends Error {
  readonly code: EditRejection['code']

  constructor(code: EditRejection['code'], message: string) {
    super(message)
    this.code = code
  }
}

/**
 * @param bytesMax the size to which the text may grow
 * @param comparesNumbers see `EvaluationRules`
 */
export function applyPatch(
  text: string,
  steps: readonly PatchStep[],
  bytesMax: number,
  comparesNumbers = true,
): EditResult {
  const given = steps.reduce((bytes, { value }) => bytes + value.length, text.length)
  const editor = new Editor(text, SPARE_WORK_BYTES + 2 * given, comparesNumbers)
  // The document may already exceed a limit that was lowered, and must still be able to shrink.
  const limit = Math.max(bytesMax, text.length)
  for (const [index, step] of steps.entries()) {
    try {
      editor.apply(step)
      if (editor.bytes > limit) {
        const problem = `the document would have ${editor.bytes} bytes, the limit is ${bytesMax}`
        throw new Failure('VALUE_TOO_LARGE', problem)
      }
    } catch (error) {
      if (!(error instanceof Failure)) throw error
      const message = `operation ${index} (${step.op} at ${describePath(step.path)}): ${error.message}`
      const parsedBytes = Math.max(text.length, editor.work)
      return { kind: 'rejected', code: error.code, message, parsedBytes }
    }
  }
  const value = { type: 'json', value: editor.text() } as const
  return { kind: 'edited', value, parsedBytes: Math.max(text.length, editor.bytes, editor.work) }
}

/** A member or element, which need not exist. */
interface Place {
  readonly parent: Container
  readonly name: string
}

class Editor {
  /** The size of the document's text. */
  bytes: number
  /** Bytes visited so far. */
  work = 0
  private readonly workMax: number
  private readonly comparesNumbers: boolean
  /** Holds the document as its only member, so that the root is a place like any other. */
  private readonly holder = new Container(new JsonNode('{}'))

  constructor(text: string, workMax: number, comparesNumbers: boolean) {
    this.bytes = text.length
    this.workMax = workMax
    this.comparesNumbers = comparesNumbers
    this.holder.insert('', new JsonNode(text))
  }

  text(): string {
    return this.holder.get('')!.text
  }

  apply({ op, path, from, value }: PatchStep): void {
    if (op === 'move' || op === 'copy') {
      const source = this.locate(from, `the source ${describePath(from)}`)
      const node = this.existing(source, `the source ${describePath(from)}`)
      if (op === 'move' && from.length > 0) this.remove(source)
      this.add(this.locate(path), checkDepth(node, path.length))
      return
    }
    const place = this.locate(path)
    if (op === 'add') this.add(place, checkDepth(new JsonNode(value), path.length))
    else if (op === 'remove') this.remove(place)
    else if (op === 'replace') this.replace(place, checkDepth(new JsonNode(value), path.length))
    else if (op === 'increment') this.increment(place, BigInt(value))
    else if (op === 'include') this.include(place, checkDepth(new JsonNode(value), path.length + 1))
    else if (op === 'exclude') this.exclude(place, value)
    else if (!this.equalTo(value)(this.existing(place).text)) {
      throw failed('the document has another value')
    }
  }

  private equalTo(value: string): (text: string) => boolean {
    if (!this.comparesNumbers || !mayHaveEquivalent(value)) return (text) => text === value
    const wanted = withoutExponents(value)
    return (text) => {
      this.charge(text.length)
      return withoutExponents(text) === wanted
    }
  }

  private locate(path: readonly string[], what = 'the path'): Place {
    let place: Place = { parent: this.holder, name: '' }
    for (const name of path) {
      const parent = this.open(place)
      if (parent === undefined) throw failed(`${what} does not exist`)
      place = { parent, name }
    }
    return place
  }

  /** Opens the object or array at a place; undefined if there is none. */
  private open(place: Place): Container | undefined {
    const draft = draftAt(place)
    if (!(draft instanceof JsonNode)) return draft
    if (!draft.isObject && !draft.isArray) return undefined
    const opened = new Container(draft)
    this.charge(opened.ownBytes)
    setDraft(place, opened)
    return opened
  }

  /** The value at a place, as text that later steps cannot change. */
  private existing(place: Place, what = 'the path'): JsonNode {
    const draft = draftAt(place)
    if (draft === undefined) throw failed(`${what} does not exist`)
    if (draft instanceof JsonNode) return draft
    const node = new JsonNode(draft.text)
    this.charge(node.text.length)
    setDraft(place, node)
    return node
  }

  private add(place: Place, node: JsonNode): void {
    const { parent, name } = place
    if (parent.isObject && !isMissingMember(place)) {
      this.replace(place, node)
      return
    }
    const index = parent.indexOf(name)
    if (!(index <= parent.size)) throw failed('the array has no such position')
    this.bytes += node.text.length + framingBytes(place, parent.size)
    this.chargeShift(parent, index)
    parent.insert(name, node)
  }

  private replace(place: Place, node: JsonNode): void {
    this.bytes += node.text.length - this.existing(place).text.length
    setDraft(place, node)
  }

  private remove(place: Place): void {
    const { parent, name } = place
    this.bytes -= this.existing(place).text.length + framingBytes(place, parent.size - 1)
    this.chargeShift(parent, parent.indexOf(name))
    parent.delete(name)
  }

  private increment(place: Place, by: bigint): void {
    if (isMissingMember(place)) this.add(place, new JsonNode('0'))
    const before = integerOf(this.existing(place).text)
    if (before === undefined) throw new Failure('TYPE_MISMATCH', 'the value is not an integer')
    if (!fitsInt64(before + by)) {
      throw new Failure('OVERFLOW', 'the sum does not fit a signed 64-bit integer')
    }
    this.replace(place, new JsonNode((before + by).toString()))
  }

  private include(place: Place, node: JsonNode): void {
    if (isMissingMember(place)) this.add(place, EMPTY_ARRAY)
    const parent = this.closedElements(place)
    if (!parent.hasElement(this.equalTo(node.text))) this.add({ parent, name: '-' }, node)
  }

  private exclude(place: Place, value: string): void {
    if (isMissingMember(place)) return
    const parent = this.closedElements(place)
    const before = parent.size
    const bytes = parent.deleteElements(this.equalTo(value))
    const removed = before - parent.size
    const commas = parent.size === 0 ? Math.max(0, removed - 1) : removed
    this.bytes -= bytes + commas
  }

  /** The opened array at a place, with every element as text. */
  private closedElements(place: Place): Container {
    if (draftAt(place) === undefined) throw failed('the path does not exist')
    const parent = this.open(place)
    if (parent?.isObject !== false) throw new Failure('TYPE_MISMATCH', 'the value is not an array')
    this.charge(parent.size)
    for (const index of parent.opened()) this.existing({ parent, name: String(index) })
    return parent
  }

  /** Objects are exempt: they have few enough members for 256 shifts to be cheap. */
  private chargeShift({ isObject, size }: Container, index: number): void {
    if (!isObject) this.charge(Math.floor((size - index) / SHIFTS_PER_BYTE))
  }

  private charge(bytes: number): void {
    this.work += bytes
    if (this.work > this.workMax) throw failed('the patch exceeds the work limit; split it')
  }
}

function draftAt({ parent, name }: Place): Draft | undefined {
  return parent.get(name)
}

function setDraft({ parent, name }: Place, draft: Draft): void {
  parent.set(name, draft)
}

function isMissingMember({ parent, name }: Place): boolean {
  return parent.isObject && parent.get(name) === undefined
}

/** The bytes of a child's name, colon and comma. */
function framingBytes({ parent, name }: Place, siblings: number): number {
  return (parent.isObject ? JSON.stringify(name).length + 1 : 0) + (siblings > 0 ? 1 : 0)
}

function checkDepth(node: JsonNode, depth: number): JsonNode {
  if (depth + node.height <= DEPTH_MAX) return node
  const problem = `the document would be nested more than ${DEPTH_MAX} levels deep`
  throw new Failure('INVALID_ARGUMENT', problem)
}

function failed(problem: string): Failure {
  return new Failure('PATCH_FAILED', problem)
}
