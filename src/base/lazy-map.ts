/**
 * Lazily allocated maps and sets, for collections that are numerous and almost always empty: a node
 * has dozens for each of thousands of shards, most of which hibernate. An empty `Map` takes 200
 * bytes; these take 24 until the first insertion. They implement only the `Map` and `Set` methods
 * that are used.
 */

export class LazyMap<Key, Value> implements Iterable<readonly [Key, Value]> {
  protected map: Map<Key, Value> | undefined

  get size(): number {
    return this.map === undefined ? 0 : this.map.size
  }

  get(key: Key): Value | undefined {
    return this.map === undefined ? undefined : this.map.get(key)
  }

  has(key: Key): boolean {
    return this.map !== undefined && this.map.has(key)
  }

  set(key: Key, value: Value): this {
    this.map ??= new Map()
    this.map.set(key, value)
    return this
  }

  delete(key: Key): boolean {
    return this.map !== undefined && this.map.delete(key)
  }

  clear(): void {
    this.map = undefined
  }

  keys(): Iterable<Key> {
    return this.map === undefined ? [] : this.map.keys()
  }

  values(): Iterable<Value> {
    return this.map === undefined ? [] : this.map.values()
  }

  [Symbol.iterator](): Iterator<readonly [Key, Value]> {
    return (this.map ?? EMPTY)[Symbol.iterator]() as Iterator<readonly [Key, Value]>
  }
}

export class LazySet<Value> implements Iterable<Value> {
  private set: Set<Value> | undefined

  get size(): number {
    return this.set === undefined ? 0 : this.set.size
  }

  has(value: Value): boolean {
    return this.set !== undefined && this.set.has(value)
  }

  add(value: Value): this {
    this.set ??= new Set()
    this.set.add(value)
    return this
  }

  delete(value: Value): boolean {
    return this.set !== undefined && this.set.delete(value)
  }

  clear(): void {
    this.set = undefined
  }

  [Symbol.iterator](): Iterator<Value> {
    return (this.set ?? EMPTY)[Symbol.iterator]() as Iterator<Value>
  }
}

const EMPTY: readonly never[] = []
