/** Packs rows into data files. */
import { RowTally } from '../../versions/row-block.ts'
import { compressBlock } from './file-format.ts'
import type { DataFile } from './manifest.ts'
import { directoryOf, newDataFileName, type Span } from './paths.ts'
import type { Repository } from './repository.ts'

/** The stored size at which a data file is complete. */
export const FILE_BYTES = 16 * 2 ** 20
/** A file is also complete when its rows are this many times that size, to bound a resumed step. */
const EXPANSION_MAX = 8
/** Smaller blocks are joined before they are compressed. */
const BLOCK_BYTES = 512 * 2 ** 10

/** The content of one data file, while it is being filled. */
export class FileBuilder {
  private readonly fileBytes: number
  private readonly tally = new RowTally()
  private readonly compressed: Buffer[] = []
  private compressedBytes = 0
  private rowBytes = 0
  private pending: Uint8Array[] = []
  private pendingBytes = 0

  constructor(fileBytes: number) {
    this.fileBytes = fileBytes
  }

  get isEmpty(): boolean {
    return this.rowBytes === 0
  }

  get isFull(): boolean {
    return this.compressedBytes >= this.fileBytes || this.rowBytes >= this.fileBytes * EXPANSION_MAX
  }

  /** Returns the number of rows in the block. */
  add(block: Uint8Array): number {
    if (block.length === 0) return 0
    const { totals } = new RowTally().addBlock(block)
    this.tally.addTotals(totals)
    this.pending.push(block)
    this.pendingBytes += block.length
    this.rowBytes += block.length
    if (this.pendingBytes >= Math.min(BLOCK_BYTES, this.fileBytes)) this.compressPending()
    return totals.rows
  }

  async write(repository: Repository, span: Span, readBack: boolean): Promise<DataFile> {
    this.compressPending()
    const name = newDataFileName()
    const blocks = this.compressed.splice(0)
    const digest = await repository.writeBlocks(directoryOf(span) + name, blocks, readBack)
    return { name, ...digest, totals: this.tally.totals }
  }

  private compressPending(): void {
    const { pending } = this
    if (pending.length === 0) return
    const block = compressBlock(pending.length === 1 ? pending[0]! : Buffer.concat(pending))
    this.compressed.push(block)
    this.compressedBytes += block.length
    this.pending = []
    this.pendingBytes = 0
  }
}

/** The row blocks of a data file, after checking it against its manifest entry. */
export function readRows(
  repository: Repository,
  span: Span,
  file: DataFile,
): Promise<Iterable<Buffer>> {
  return repository.readBlocks(directoryOf(span) + file.name, file)
}
