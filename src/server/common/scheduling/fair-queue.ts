/**
 * A queue that many connections share. It serves alternately the next connection in a round robin,
 * and the item that has waited longest. The first protects a connection with one caller from one
 * with thousands. The second protects a connection with many callers from many connections.
 */

export class FairQueue<Item> {
  /** The connection of each item, in order of arrival. */
  private readonly items = new Map<Item, unknown>()
  /** In round-robin order. */
  private readonly connections = new Map<unknown, Set<Item>>()
  private isOldestNext = false

  get size(): number {
    return this.items.size
  }

  has(connection: unknown): boolean {
    return this.connections.has(connection)
  }

  add(connection: unknown, item: Item): void {
    this.items.set(item, connection)
    this.connections.set(
      connection,
      (this.connections.get(connection) ?? new Set<Item>()).add(item),
    )
  }

  /** Does nothing if the item is not in the queue. */
  delete(item: Item): void {
    const connection = this.items.get(item)
    if (!this.items.delete(item)) return
    const own = this.connections.get(connection)!
    if (own.delete(item) && own.size === 0) this.connections.delete(connection)
  }

  /** Removes and returns the next item. */
  shift(): Item | undefined {
    if (this.items.size === 0) return undefined
    const [connection] = this.isOldestNext ? this.items.values() : this.connections.keys()
    const own = this.connections.get(connection)!
    const [item] = own
    if (!this.isOldestNext) {
      this.connections.delete(connection)
      this.connections.set(connection, own)
    }
    this.isOldestNext = !this.isOldestNext
    this.delete(item!)
    return item
  }
}
