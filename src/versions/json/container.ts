/**
 * An object or array that a patch is editing. Children that it has not touched stay in the original
 * text, and are copied from there in runs.
 */
import { partitionPoint } from '../../base/binary-search.ts'
import type { Children, JsonNode } from './node.ts'
import { arrayText, memberText, objectText } from './text.ts'

/** A value while it is being edited: unchanged text, or an opened object or array. */
export type Draft = JsonNode | Container

/** A child: its index among the original children, or its new content. */
type Slot = number | { readonly name: string; readonly draft: Draft }

const INDEX = /^(?:0|[1-9]\d{0,8})$/

export class Container {
  readonly isObject: boolean
  /** The bytes that were visited to open it. */
  readonly ownBytes: number
  private readonly original: Children
  /** The members sorted by name, or the elements. */
  private slots: Slot[] = []

  constructor(node: JsonNode) {
    this.isObject = node.isObject
    this.original = node.children()
    this.ownBytes = this.original.ownBytes
    for (let i = 0; i < this.original.count; i++) this.slots.push(i)
  }

  get size(): number {
    return this.slots.length
  }

  /** The index that a child has, or would have if it were added; NaN if there can be none. */
  indexOf(name: string): number {
    if (!this.isObject) return name === '-' ? this.size : INDEX.test(name) ? Number(name) : NaN
    return partitionPoint(this.size, (at) => this.nameOf(this.slots[at]!) < name)
  }

  get(name: string): Draft | undefined {
    const slot = this.slots[this.indexOf(name)]
    if (slot === undefined || (this.isObject && this.nameOf(slot) !== name)) return undefined
    return typeof slot === 'number' ? this.original.node(slot) : slot.draft
  }

  /** Replaces a child that exists. */
  set(name: string, draft: Draft): void {
    this.slots[this.indexOf(name)] = { name, draft }
  }

  /** Adds a member that does not exist, or inserts an element. */
  insert(name: string, draft: Draft): void {
    this.slots.splice(this.indexOf(name), 0, { name, draft })
  }

  /** Removes a child that exists. */
  delete(name: string): void {
    this.slots.splice(this.indexOf(name), 1)
  }

  /** The indexes of the children that have been opened. */
  opened(): number[] {
    const indexes: number[] = []
    this.slots.forEach((slot, index) => {
      if (typeof slot !== 'number' && slot.draft instanceof Container) indexes.push(index)
    })
    return indexes
  }

  hasElement(matches: (text: string) => boolean): boolean {
    return this.slots.some((slot) => matches(this.textOf(slot)))
  }

  /** Returns the bytes of the deleted elements. */
  deleteElements(matches: (text: string) => boolean): number {
    let bytes = 0
    this.slots = this.slots.filter((slot) => {
      const text = this.textOf(slot)
      const isKept = !matches(text)
      if (!isKept) bytes += text.length
      return isKept
    })
    return bytes
  }

  get text(): string {
    const { slots } = this
    const parts: string[] = []
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i]!
      if (typeof slot === 'number') {
        let end = slot + 1
        for (; slots[i + 1] === end; i++) end++
        parts.push(this.original.text(slot, end))
      } else parts.push(this.textOf(slot))
    }
    return this.isObject ? objectText(parts) : arrayText(parts)
  }

  private nameOf(slot: Slot): string {
    return typeof slot === 'number' ? this.original.name(slot) : slot.name
  }

  private textOf(slot: Slot): string {
    if (typeof slot === 'number') return this.original.text(slot)
    return this.isObject ? memberText(slot.name, slot.draft.text) : slot.draft.text
  }
}
