/**
 * Tracks the free disk space of the nodes while a plan moves replicas. Nodes and shards are
 * identified as in layout.ts.
 */
export class DiskSpace {
  private readonly sizes: readonly number[]
  private readonly free: readonly number[]
  /** Bytes that each node has received, minus those that it has given away. */
  private readonly gained: Float64Array

  /**
   * @param sizes the space that a new replica of each shard needs, in bytes
   * @param free bytes that each node can receive now
   */
  constructor(sizes: readonly number[], free: readonly number[]) {
    this.sizes = sizes
    this.free = free
    this.gained = new Float64Array(free.length)
  }

  /** A node never counts on more space than it has now, since moves may run in any order. */
  fits(shard: number, node: number): boolean {
    return this.sizes[shard]! + Math.max(0, this.gained[node]!) <= this.free[node]!
  }

  move(shard: number, from: number, to: number): void {
    this.gained[from]! -= this.sizes[shard]!
    this.gained[to]! += this.sizes[shard]!
  }
}
