/**
 * The version buffer: an append-only, off-heap buffer in which most new versions wait for their
 * write batch. It exists to reduce V8 garbage collection work.
 *
 * A version waits for up to two seconds. As an object it would survive two young-generation
 * collections and be copied by both. So when a simple version overwrites another, it is only
 * appended to its shard's buffer as bytes. A *replay* passes the entries to their keys as packed
 * versions and history. That normally happens when the batch is built, so the objects die young. It
 * happens earlier if a reader needs the history of a key with buffered versions; the newest version
 * is read directly from the buffer.
 *
 * All buffers on a node share a pool of pages, so that ten thousand shards do not need a page each.
 * A page is reused once all of its entries have been replayed, and readers only ever receive
 * copies. A single entry retains a whole page, so the number of pages is bounded. When none is
 * free, versions wait as objects.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { Timestamp } from '../../base/ids.ts'
import { readVersion, writeVersion } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'

const PAGE_BYTES = 64 * 1024
/** A page with fewer free bytes than this accepts no more versions. */
const FREE_BYTES_MIN = 4 * 1024
/** Maximum number of free pages kept for reuse, about as many as one write batch frees. */
const SPARE_PAGES_MAX = 32
/** A buffer with this many entries is replayed before it accepts more. That takes about 2 ms. */
const ENTRIES_MAX = 8192

class Page {
  readonly writer = new ByteWriter(PAGE_BYTES)
  /** Number of entries in the page that have not been replayed. */
  entries = 0
}

/** The page pool shared by all version buffers on a node. */
export class VersionBufferPages {
  private readonly pagesMax: number
  private current: Page | undefined
  private readonly spare: Page[] = []
  /** Number of pages that contain entries. */
  private usedPages = 0

  constructor(bytesMax: number) {
    this.pagesMax = Math.max(2, bytesMax / PAGE_BYTES)
  }

  get hasCapacity(): boolean {
    return this.usedPages < this.pagesMax
  }

  /** Returns the page to append the next entry to. */
  take(): Page {
    let page = this.current
    if (page === undefined || page.writer.size > PAGE_BYTES - FREE_BYTES_MIN) {
      page = this.current = this.spare.pop() ?? new Page()
    }
    if (page.entries++ === 0) this.usedPages++
    return page
  }

  /** Reports that one entry of the page has been replayed. */
  release(page: Page): void {
    if (--page.entries > 0) return
    this.usedPages--
    page.writer.reset()
    if (page !== this.current && this.spare.length < SPARE_PAGES_MAX) this.spare.push(page)
  }
}

/** The key that a buffer entry belongs to. */
export interface BufferedKey {
  /** Receives the key's entries as packed versions, oldest first. */
  replayed(packed: string): void
}

/** The version buffer of one shard. An entry is identified by its index until the next replay. */
export class VersionBuffer {
  private readonly shared: VersionBufferPages
  private readonly incarnation: string
  // One array per field, because an object per entry is exactly what the buffer avoids.
  private keys: BufferedKey[] = []
  private timestamps: Timestamp[] = []
  private pages: Page[] = []
  private starts: number[] = []
  private ends: number[] = []

  constructor(shared: VersionBufferPages, incarnation: string) {
    this.shared = shared
    this.incarnation = incarnation
  }

  /** Appends a version and returns the index of its entry. */
  append(key: BufferedKey, version: Version): number {
    if (this.keys.length >= ENTRIES_MAX) this.replay()
    const page = this.shared.take()
    const start = page.writer.size
    writeVersion(page.writer, version, this.incarnation)
    this.starts.push(start)
    this.ends.push(page.writer.size)
    this.pages.push(page)
    this.timestamps.push(version.timestamp)
    return this.keys.push(key) - 1
  }

  timestampOf(entry: number): Timestamp {
    return this.timestamps[entry]!
  }

  /** The length of the entry's packed version. */
  lengthOf(entry: number): number {
    return this.ends[entry]! - this.starts[entry]!
  }

  versionOf(entry: number): Version {
    const { starts, ends } = this
    const { writer } = this.pages[entry]!
    const bytes = Buffer.from(writer.view(starts[entry], ends[entry]))
    return readVersion(new ByteReader(bytes), this.incarnation)
  }

  /** Passes all entries to their keys and empties the buffer. */
  replay(): void {
    const { keys, pages, starts, ends } = this
    this.keys = []
    this.timestamps = []
    this.pages = []
    this.starts = []
    this.ends = []
    keys.forEach((key, entry) => {
      const page = pages[entry]!
      key.replayed(page.writer.asLatin1(starts[entry], ends[entry]))
      this.shared.release(page)
    })
  }
}
