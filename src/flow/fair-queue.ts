/**
 * A queue that many connections share. It serves alternately the next connection in a round robin,
 * and the one whose items have waited longest in total since it was last served. The first protects
 * a connection with one caller from one with thousands. The second protects a connection with many
 * callers from many connections, and from the burst of another that arrived just before.
 */

interface Backlog<Item> {
  readonly connection: unknown
  /** In order of arrival. */
  readonly items: Set<Item>
  /** The value of `shifts` when it began, or was last served. */
  since: number
}

export class FairQueue<Item> {
  private readonly backlogOf = new Map<Item, Backlog<Item>>()
  /** In round-robin order. */
  private readonly connections = new Map<unknown, Backlog<Item>>()
  /** The backlogs with several items. No other has waited longer than the next in the round. */
  private readonly long = new Set<Backlog<Item>>()
  private shifts = 0

  get size(): number {
    return this.backlogOf.size
  }

  has(connection: unknown): boolean {
    return this.connections.has(connection)
  }

  add(connection: unknown, item: Item): void {
    let backlog = this.connections.get(connection)
    if (backlog !== undefined) this.long.add(backlog)
    else {
      backlog = { connection, items: new Set(), since: this.shifts }
      this.connections.set(connection, backlog)
    }
    backlog.items.add(item)
    this.backlogOf.set(item, backlog)
  }

  /** Does nothing if the item is not in the queue. */
  delete(item: Item): void {
    const backlog = this.backlogOf.get(item)
    if (backlog === undefined) return
    this.backlogOf.delete(item)
    backlog.items.delete(item)
    if (backlog.items.size === 1) this.long.delete(backlog)
    else if (backlog.items.size === 0) this.connections.delete(backlog.connection)
  }

  /** Whether the first item of any connection is ready. */
  some(isReady: (item: Item) => boolean): boolean {
    return this.nextReady(isReady) !== undefined
  }

  /**
   * Removes and returns the next item.
   * @param isReady a connection whose first item is not ready is passed over, and keeps its place
   */
  shift(isReady?: (item: Item) => boolean): Item | undefined {
    let [next] = isReady === undefined ? this.connections.values() : [this.nextReady(isReady)]
    if (next === undefined) return undefined
    if (++this.shifts % 2 === 1) {
      for (const each of this.long)
        if (this.waitOf(each) > this.waitOf(next) && (isReady?.(firstOf(each)) ?? true)) next = each
    }
    next.since = this.shifts
    this.connections.delete(next.connection)
    this.connections.set(next.connection, next)
    const [item] = next.items
    this.delete(item!)
    return item
  }

  private nextReady(isReady: (item: Item) => boolean): Backlog<Item> | undefined {
    for (const backlog of this.connections.values()) if (isReady(firstOf(backlog))) return backlog
    return undefined
  }

  private waitOf({ items, since }: Backlog<Item>): number {
    return items.size * (this.shifts - since)
  }
}

function firstOf<Item>({ items }: Backlog<Item>): Item {
  const [first] = items
  return first!
}
