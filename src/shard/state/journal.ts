/**
 * Where most new versions wait for their engine batch: as bytes outside the heap, in the order in
 * which they were written (docs/decisions/0051).
 *
 * A version waits for up to two seconds. As an object it would outlive two young collections, and
 * be copied by both. So a write of a usual version over a usual one is only *noted* in its shard's
 * journal. A *replay* hands the notes to their keys, as packed versions and history. That happens
 * when the batch is made, and the objects die young. It happens earlier where something looks at
 * the past of a key with notes; the newest version is read from the journal itself.
 *
 * The journals of a node share pages, so that ten thousand shards need no buffer each. A page is
 * used again when all its notes are replayed. Nothing but copies ever leaves a page. One note keeps
 * a whole page, so their number is bounded; without room, versions wait as objects.
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { Timestamp } from '../../base/ids.ts'
import { readVersion, writeVersion } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'

const PAGE_BYTES = 64 * 1024
/** A page with less room takes no further version. */
const ROOM_BYTES = 4 * 1024
/** As many as one engine batch frees. */
const SPARE_PAGES_MAX = 32
/** A journal with so many notes is replayed before it takes more: that takes about 2 ms. */
const NOTES_MAX = 8192

class Page {
  readonly writer = new ByteWriter(PAGE_BYTES)
  /** Notes in it that are not replayed. */
  notes = 0
}

/** The pages of all journals of a node. */
export class JournalPages {
  private readonly pagesMax: number
  private current: Page | undefined
  private readonly spare: Page[] = []
  /** Pages with notes. */
  private held = 0

  constructor(bytesMax: number) {
    this.pagesMax = Math.max(2, bytesMax / PAGE_BYTES)
  }

  get hasRoom(): boolean {
    return this.held < this.pagesMax
  }

  /** The page for one more note. */
  take(): Page {
    let page = this.current
    if (page === undefined || page.writer.size > PAGE_BYTES - ROOM_BYTES) {
      page = this.current = this.spare.pop() ?? new Page()
    }
    if (page.notes++ === 0) this.held++
    return page
  }

  /** One note of the page is replayed. */
  release(page: Page): void {
    if (--page.notes > 0) return
    this.held--
    page.writer.reset()
    if (page !== this.current && this.spare.length < SPARE_PAGES_MAX) this.spare.push(page)
  }
}

/** What a note belongs to. */
export interface NotedKey {
  /** Gets its notes, oldest first, as packed versions. */
  replayed(packed: string): void
}

/** The notes of one shard. A note is known by its number, until the next replay. */
export class Journal {
  private readonly shared: JournalPages
  private readonly incarnation: string
  // One list for each field: an object for each note is what the journal is there to avoid.
  private keys: NotedKey[] = []
  private timestamps: Timestamp[] = []
  private pages: Page[] = []
  private starts: number[] = []
  private ends: number[] = []

  constructor(shared: JournalPages, incarnation: string) {
    this.shared = shared
    this.incarnation = incarnation
  }

  /** Returns the number of the note. */
  note(key: NotedKey, version: Version): number {
    if (this.keys.length >= NOTES_MAX) this.replay()
    const page = this.shared.take()
    const start = page.writer.size
    writeVersion(page.writer, version, this.incarnation)
    this.starts.push(start)
    this.ends.push(page.writer.size)
    this.pages.push(page)
    this.timestamps.push(version.timestamp)
    return this.keys.push(key) - 1
  }

  timestampOf(note: number): Timestamp {
    return this.timestamps[note]!
  }

  /** The length of its packed version. */
  lengthOf(note: number): number {
    return this.ends[note]! - this.starts[note]!
  }

  versionOf(note: number): Version {
    const { starts, ends } = this
    const { writer } = this.pages[note]!
    const bytes = Buffer.from(writer.view(starts[note], ends[note]))
    return readVersion(new ByteReader(bytes), this.incarnation)
  }

  /** Hands all notes to their keys. The journal is empty afterwards. */
  replay(): void {
    const { keys, pages, starts, ends } = this
    this.keys = []
    this.timestamps = []
    this.pages = []
    this.starts = []
    this.ends = []
    keys.forEach((key, note) => {
      const page = pages[note]!
      key.replayed(page.writer.asLatin1(starts[note], ends[note]))
      this.shared.release(page)
    })
  }
}
