/** A binary heap, whose first item is the least by `compare`. */
export class MinHeap<Item> {
  private readonly compare: (a: Item, b: Item) => number
  private readonly items: Item[]

  constructor(compare: (a: Item, b: Item) => number, items: Iterable<Item> = []) {
    this.compare = compare
    this.items = [...items].sort(compare)
  }

  get size(): number {
    return this.items.length
  }

  get first(): Item | undefined {
    return this.items[0]
  }

  add(item: Item): void {
    const { items } = this
    let at = items.length
    for (; at > 0 && this.compare(item, items[(at - 1) >> 1]!) < 0; at = (at - 1) >> 1)
      items[at] = items[(at - 1) >> 1]!
    items[at] = item
  }

  removeFirst(): void {
    const { items } = this
    const last = items.pop()!
    if (items.length === 0) return
    let at = 0
    for (let child = 1; child < items.length; at = child, child = 2 * at + 1) {
      if (child + 1 < items.length && this.compare(items[child + 1]!, items[child]!) < 0) child++
      if (this.compare(last, items[child]!) <= 0) break
      items[at] = items[child]!
    }
    items[at] = last
  }
}
