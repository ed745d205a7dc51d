/**
 * A map keyed by operation id, nested by client and then by sequence. Every replica looks up an id
 * for every command, and building the `operationKey` string costs ten times as much as the two
 * lookups.
 */
import { HighChurnMap } from './high-churn-map.ts'
import type { OperationId } from './ids.ts'

/** The only entry of a client. Most clients have one at a time, which then needs no map. */
interface Only<Value> {
  readonly sequence: number
  readonly value: Value
}

export class OperationMap<Value extends object | string | number> {
  private readonly clients = new HighChurnMap<string, Only<Value> | HighChurnMap<number, Value>>()
  private count = 0

  get size(): number {
    return this.count
  }

  has(id: OperationId): boolean {
    return this.get(id) !== undefined
  }

  get({ client, sequence }: OperationId): Value | undefined {
    const entries = this.count === 0 ? undefined : this.clients.get(client)
    if (entries instanceof HighChurnMap) return entries.get(sequence)
    return entries?.sequence === sequence ? entries.value : undefined
  }

  set({ client, sequence }: OperationId, value: Value): void {
    const entries = this.clients.get(client)
    if (entries instanceof HighChurnMap) {
      if (!entries.has(sequence)) this.count++
      entries.set(sequence, value)
    } else if (entries === undefined || entries.sequence === sequence) {
      if (entries === undefined) this.count++
      this.clients.set(client, { sequence, value })
    } else {
      this.count++
      const both = new HighChurnMap<number, Value>().set(entries.sequence, entries.value)
      this.clients.set(client, both.set(sequence, value))
    }
  }

  /** Returns whether the id was present. */
  delete({ client, sequence }: OperationId): boolean {
    const entries = this.clients.get(client)
    const isMap = entries instanceof HighChurnMap
    if (isMap ? !entries.delete(sequence) : entries?.sequence !== sequence) return false
    this.count--
    if (!isMap || entries.size === 0) this.clients.delete(client)
    return true
  }

  /** Yields the values grouped by client, each client's in insertion order. */
  *values(): Generator<Value> {
    for (const entries of this.clients.values()) {
      if (entries instanceof HighChurnMap) yield* entries.values()
      else yield entries.value
    }
  }
}
