/**
 * A map by operation id, as a map by client of maps by sequence. Every replica looks up an id for
 * every command, and to build the string of `operationKey` costs ten times as much as both
 * look-ups.
 */
import { BusyMap } from './busy-map.ts'
import type { OperationId } from './ids.ts'

export class OperationMap<Value> {
  private readonly clients = new BusyMap<string, BusyMap<number, Value>>()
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
    if (values === undefined) this.clients.set(id.client, (values = new BusyMap<number, Value>()))
    const before = values.size
    values.set(id.sequence, value)
    this.count += values.size - before
  }

  /** Returns whether the id was there. */
  delete(id: OperationId): boolean {
    const values = this.clients.get(id.client)
    if (values?.delete(id.sequence) !== true) return false
    this.count--
    if (values.size === 0) this.clients.delete(id.client)
    return true
  }

  /** The values client by client, those of one client in the order in which they were added. */
  *values(): Generator<Value> {
    for (const values of this.clients.values()) yield* values.values()
  }
}
