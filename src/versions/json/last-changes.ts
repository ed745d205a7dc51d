/** Finds when fields last changed, by comparing the states of a document from the newest back. */
import type { Location, LocationStep, TimeSpan } from './field-order.ts'
import { idOf } from './merge-arrays.ts'
import { JsonNode } from './node.ts'

export class LastChanges<Field extends { readonly location: Location }> {
  /** When each field that has changed got its newest value. */
  readonly spans = new Map<Field, TimeSpan>()
  /** The fields whose last change has not been found yet, with their newest values. */
  readonly unchanged = new Map<Field, string | undefined>()

  /** A state is the canonical text of a document, or empty if there was none. */
  constructor(fields: readonly Field[], newest: string) {
    const state = new State(newest)
    for (const field of fields) this.unchanged.set(field, state.textAt(field.location))
  }

  /** Steps back to the state `text`, which an edit during `span` replaced. */
  before(span: TimeSpan, text: string): void {
    const state = new State(text)
    for (const [field, newest] of this.unchanged) {
      if (state.textAt(field.location) === newest) continue
      this.spans.set(field, span)
      this.unchanged.delete(field)
    }
  }
}

/** Opens each object and array at most once, however many fields are looked up in it. */
class State {
  private readonly root: JsonNode
  private readonly opened = new Map<JsonNode, ReadonlyMap<string | undefined, JsonNode>>()
  private readonly indexed = new Map<JsonNode, readonly JsonNode[]>()

  constructor(text: string) {
    this.root = new JsonNode(text)
  }

  textAt(location: Location): string | undefined {
    let node: JsonNode | undefined = this.root
    for (const step of location) node = node && this.child(node, step)
    return node?.text
  }

  private elementsOf(array: JsonNode): readonly JsonNode[] {
    if (!this.indexed.has(array)) this.indexed.set(array, array.elements())
    return this.indexed.get(array)!
  }

  private child(parent: JsonNode, step: LocationStep): JsonNode | undefined {
    const isMember = typeof step === 'string'
    if (isMember && parent.isArray) return this.elementsOf(parent)[Number(step)]
    if (!(isMember ? parent.isObject : parent.isArray)) return undefined
    let children = this.opened.get(parent)
    if (children === undefined) {
      const budget = { steps: Infinity }
      children = isMember
        ? parent.members()
        : new Map(parent.elements().map((each) => [idOf(each, step.name, budget), each]))
      this.opened.set(parent, children)
    }
    return children.get(isMember ? step : step.id)
  }
}
