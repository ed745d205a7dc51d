/**
 * The blocks of the scan cache. A block has all rows that the engine had in an interval of an index
 * at one time. Its rows are in the file; memory has its bounds, and the rows written since.
 */
import { partitionPoint } from '../../../base/binary-search.ts'
import type { KeyspaceId } from '../../../base/ids.ts'
import { engineKeyOf, nameOf } from './block-rows.ts'
import type { Extent, ScratchRing } from './scratch-ring.ts'

/** Estimated memory of a block and of a changed row, without their text, in bytes. */
const BLOCK_BYTES = 320
const CHANGE_BYTES = 64
/** A block with more changed rows would save less than it costs, and is dropped. */
const CHANGES_MAX = 32

/** The engine keys in [low, high), with one character for each byte. */
export interface Interval {
  readonly low: string
  readonly high: string
}

export interface BlockContents extends Interval {
  readonly rows: number
  /** The time of the reader from whose engine snapshot it is. */
  readonly time: number
  readonly extent: Extent
}

export interface Block extends BlockContents {
  readonly keyspace: KeyspaceBlocks
  /** The engine keys of the rows that were put or deleted since. */
  changed: Set<string> | undefined
  /** The cost of the engine reads that writing it again would have saved. */
  debt: number
  memoryBytes: number
}

export interface KeyspaceBlocks {
  /** Those of all its indexes, in the order of their engine keys. They do not overlap. */
  readonly sorted: Block[]
  /** When a row of one of these indexes was last put or deleted. */
  lastChange: number
}

export class Blocks {
  /** The keyspaces that have been scanned. Writes to the others are ignored. */
  readonly keyspaces = new Map<KeyspaceId, KeyspaceBlocks>()
  memoryBytes = 0
  /** Oldest first, which is also their order in the file. */
  private readonly all = new Set<Block>()

  /** Adds consecutive blocks in place of those that they overlap. */
  add(keyspace: KeyspaceBlocks, contents: readonly BlockContents[]): void {
    const added = contents.map(({ low, high, rows, time, extent }): Block => {
      const memoryBytes = BLOCK_BYTES + low.length + high.length
      const bounds = { low: copyOf(low), high: copyOf(high) }
      return { keyspace, rows, time, extent, changed: undefined, debt: 0, memoryBytes, ...bounds }
    })
    const { sorted } = keyspace
    const from = firstEndingAbove(keyspace, added[0]!.low)
    const to = partitionPoint(sorted.length, (at) => sorted[at]!.low < added.at(-1)!.high)
    for (const block of sorted.splice(from, to - from, ...added)) this.forget(block)
    for (const block of added) {
      this.all.add(block)
      this.memoryBytes += block.memoryBytes
    }
  }

  remove(block: Block): void {
    if (!this.all.has(block)) return
    block.keyspace.sorted.splice(firstEndingAbove(block.keyspace, block.low), 1)
    this.forget(block)
  }

  /** Call when the engine has put or deleted this index row. */
  rowChanged(keyspace: KeyspaceBlocks, engineKey: Buffer, time: number): void {
    keyspace.lastChange = time
    if (keyspace.sorted.length === 0) return
    const name = nameOf(engineKey)
    const block = blockFrom(keyspace, name)
    if (block === undefined || block.changed?.has(name) === true) return
    block.changed ??= new Set()
    block.changed.add(name)
    block.memoryBytes += CHANGE_BYTES + name.length
    this.memoryBytes += CHANGE_BYTES + name.length
    if (block.changed.size > CHANGES_MAX) this.remove(block)
  }

  /** Removes the oldest blocks, until the others fit and the file still has them. */
  evict(memoryBytesMax: number, ring: ScratchRing): void {
    for (const block of this.all) {
      if (this.memoryBytes <= memoryBytesMax && ring.has(block.extent)) return
      this.remove(block)
    }
  }

  private forget(block: Block): void {
    this.all.delete(block)
    this.memoryBytes -= block.memoryBytes
  }
}

/** The block that has this engine key and those just above it. */
export function blockFrom(keyspace: KeyspaceBlocks, name: string): Block | undefined {
  const block = keyspace.sorted[firstEndingAbove(keyspace, name)]
  return block !== undefined && block.low <= name ? block : undefined
}

/** The block that has the engine keys just below this one. */
export function blockBelow({ sorted }: KeyspaceBlocks, name: string): Block | undefined {
  const block = sorted[partitionPoint(sorted.length, (at) => sorted[at]!.high < name)]
  return block !== undefined && block.low < name ? block : undefined
}

function firstEndingAbove({ sorted }: KeyspaceBlocks, name: string): number {
  return partitionPoint(sorted.length, (at) => sorted[at]!.high <= name)
}

/** A slice would keep the text of a whole block in memory. */
function copyOf(name: string): string {
  return nameOf(engineKeyOf(name))
}
