/**
 * A map keyed by operation id, nested by client and then by sequence. Every replica looks up an id
 * for every command, and building the `operationKey` string costs ten times as much as the two
 * lookups.
 */
import { HighChurnMap } from './high-churn-map.ts'
import type { OperationId } from './ids.ts'

export class OperationMap<Value> {
  private readonly clients = new HighChurnMap<string, HighChurnMap<number, Value>>()
  private count = 0

  get size(): number {
    return this.count
  }

  has(id: OperationId): boolean {
    return this.clients.get(id.client)?.has(id.sequence) ?? false
  }

  get(id: OperationId): Value | undefined {
    return this.clients.get(id.client)?.get(id.sequence)
  }

  set(id: OperationId, value: Value): void {
    let values = this.clients.get(id.client)
    if (values === undefined)
      this.clients.set(id.client, (values = new HighChurnMap<number, Value>()))
    const before = values.size
    values.set(id.sequence, value)
    this.count += values.size - before
  }

  /** Returns whether the id was present. */
  delete(id: OperationId): boolean {
    const values = this.clients.get(id.client)
    if (values?.delete(id.sequence) !== true) return false
    this.count--
    if (values.size === 0) this.clients.delete(id.client)
    return true
  }

  /** Yields the values grouped by client, each client's in insertion order. */
  *values(): Generator<Value> {
    for (const values of this.clients.values()) yield* values.values()
  }
}
