/** The requests that wait in a leader search, and the choice of the next one to ask. */
import type { Random } from '../../../base/random.ts'

/**
 * Each class gets an equal share of a search. Commit protocol messages have their own, so that
 * transactions that cannot finish do not slow down client requests.
 */
export type RequestClass = 'read' | 'write' | 'step'

export class SearchPool<Request extends { readonly requestClass: RequestClass }> {
  private readonly classes: Record<RequestClass, Request[]> = { read: [], write: [], step: [] }
  /** The position of each request within its class, in order of arrival. */
  private readonly positions = new Map<Request, number>()

  get size(): number {
    return this.positions.size
  }

  add(request: Request): void {
    if (this.positions.has(request)) return
    this.positions.set(request, this.classes[request.requestClass].push(request) - 1)
  }

  delete(request: Request): boolean {
    const position = this.positions.get(request)
    if (position === undefined) return false
    const members = this.classes[request.requestClass]
    const last = members.pop()!
    if (last !== request) {
      members[position] = last
      this.positions.set(last, position)
    }
    return this.positions.delete(request)
  }

  /** Chooses at random, because in a long outage the oldest request is always about to expire. */
  takeOne(random: Random): Request | undefined {
    if (this.size === 0) return undefined
    const anyOf = <Item>(items: readonly Item[]): Item =>
      items[items.length === 1 ? 0 : Math.floor(random.float() * items.length)]!
    const request = anyOf(anyOf(Object.values(this.classes).filter(({ length }) => length > 0)))
    this.delete(request)
    return request
  }

  takeAll(only?: RequestClass): readonly Request[] {
    const requests = [...(only === undefined ? this.positions.keys() : this.classes[only])]
    for (const request of requests) this.delete(request)
    return requests
  }
}
