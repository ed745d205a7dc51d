/**
 * Loads one keyspace into a hidden one. The changes are indexed first. Then the newest change of
 * each key is sent, and last the rows of the copy whose keys have not changed. The receipts of
 * offline edits go before all that, in the same way but without checkpoints.
 *
 * The checkpoint is stored with the hidden keyspace, since the repository may be read-only. It
 * locates the changes by time and not by file, because segments are merged in the meantime.
 */
import { z } from 'zod'
import { MalformedBytes } from '../../base/bytes.ts'
import { keyspaceId } from '../../base/ids.ts'
import { companionOf } from '../../model/receipts.ts'
import type { ImportInfo } from '../../client/api/admin/backup-client.ts'
import { RowCursor, RowTally, type RowTotals } from '../../versions/row-block.ts'
import type { Version } from '../../versions/version.ts'
import { type TransferContext } from '../cluster.ts'
import { damagedFile } from '../errors.ts'
import { TOTALS, totalsOf } from '../repository/manifest.ts'
import { directoryOf } from '../repository/paths.ts'
import { readRows } from '../repository/row-files.ts'
import { checkInterrupted } from '../runtime.ts'
import { ChangeIndex } from './change-index.ts'
import type { Changes, Files, KeyspaceSource, RowSource } from './moment.ts'
import { RowSender } from './row-sender.ts'

const CHECKPOINT = z.object({
  /** The time of the copy. With another copy, the load starts over. */
  copyAt: z.int(),
  /** The changes up to this timestamp have been sent. */
  changesUpTo: z.int(),
  /** The number of the copy's files that have been sent. */
  files: z.int(),
  isComplete: z.boolean(),
  /** The rows sent, and how many of them have expired since the restored moment. */
  totals: TOTALS,
  expired: z.int(),
  /** Set once the receipts have been sent. */
  receipts: TOTALS.optional(),
})

export type Checkpoint = z.infer<typeof CHECKPOINT>

export interface LoadContext extends TransferContext {
  /** Minimum size of the rows sent between two checkpoints. */
  readonly checkpointBytes: number
  /** The target cluster's time. */
  readonly now: number
  /** The sizes of the largest key and value sent so far. */
  readonly largest: { keyBytes: number; valueBytes: number }
}

interface Destination extends Pick<ImportInfo, 'keyspace' | 'asOf'> {
  readonly save?: (checkpoint: Checkpoint) => Promise<unknown>
}

/** Returns the final checkpoint, whose totals are what the hidden keyspace must hold. */
export async function loadKeyspace(
  context: LoadContext,
  source: KeyspaceSource,
  target: ImportInfo,
): Promise<Checkpoint> {
  const saved = parseCheckpoint(target.note)
  if (saved?.isComplete === true) return saved
  const start = saved?.copyAt === source.copy.at ? saved : firstCheckpoint(source)
  const receipts = start.receipts ?? (await loadReceipts(context, source, target))
  const save = (checkpoint: Checkpoint): Promise<unknown> =>
    context.client.call('NoteImport', {
      keyspace: target.keyspace,
      note: JSON.stringify(checkpoint),
    })
  return loadRows(
    context,
    source.keyspace.name,
    source,
    { keyspace: target.keyspace, asOf: target.asOf, save },
    { ...start, receipts },
  )
}

/** Receipts count neither toward the progress nor as large keys. */
async function loadReceipts(
  context: LoadContext,
  { receipts }: KeyspaceSource,
  { keyspace, asOf }: ImportInfo,
): Promise<RowTotals> {
  const own = { ...context, progress: { step: '', rows: 0 }, largest: { ...context.largest } }
  const target = { keyspace: companionOf(keyspaceId(keyspace)), asOf }
  return (await loadRows(own, 'receipts', receipts, target, firstCheckpoint(receipts))).totals
}

async function loadRows(
  context: LoadContext,
  name: string,
  source: RowSource,
  target: Destination,
  start: Checkpoint,
): Promise<Checkpoint> {
  const index = new ChangeIndex(totalsOf(source.changes.flatMap(({ files }) => files)).rows)
  const load = new Load(context, target, start)
  try {
    context.progress.step = `indexing ${name}`
    for (const changes of source.changes) {
      for await (const rows of blocksOf(context, changes)) {
        while (rows.next()) if (isWithin(changes, rows)) index.add(rows.key, rows.timestamp)
      }
    }
    context.progress.step = `loading ${name}`
    for (const changes of source.changes) {
      const unsent = { ...changes, after: Math.max(changes.after, start.changesUpTo) }
      if (unsent.after >= unsent.upTo) load.skip(changes)
      else {
        await load.send(
          changes,
          (row) => isWithin(unsent, row) && index.newest(row.key) === row.timestamp,
        )
        await load.reach({ changesUpTo: changes.upTo })
      }
    }
    const { span, files } = source.copy
    load.skip({ span, files: files.slice(0, start.files) })
    await load.send(
      { span, files: files.slice(start.files) },
      (row) => index.isEmpty || index.newest(row.key) === 0,
      (sent) => load.reach({ files: start.files + sent }),
    )
    return await load.reach({ isComplete: true })
  } finally {
    index.close()
    await load.sender.settle()
  }
}

class Load {
  readonly sender: RowSender
  private readonly context: LoadContext
  private readonly target: Destination
  private readonly tally = new RowTally()
  private checkpoint: Checkpoint
  private savedBytes: number
  private expired: number

  constructor(context: LoadContext, target: Destination, start: Checkpoint) {
    this.sender = new RowSender(context.client, target.keyspace, context.workers, context.rate)
    this.context = context
    this.target = target
    this.tally.addTotals(start.totals)
    this.checkpoint = start
    this.savedBytes = start.totals.bytes
    this.expired = start.expired
  }

  skip({ files }: Files): void {
    this.context.progress.rows += totalsOf(files).rows
  }

  /** Sends the rows that are current and live at the restored moment. */
  async send(
    files: Files,
    isCurrent: (row: RowCursor) => boolean,
    afterFile?: (count: number) => Promise<unknown>,
  ): Promise<void> {
    const { progress, now, largest } = this.context
    for await (const cursor of blocksOf(this.context, files, afterFile)) {
      const rows: Buffer[] = []
      for (; cursor.next(); progress.rows++) {
        if (!cursor.isLiveAt(this.target.asOf) || !isCurrent(cursor)) continue
        const { row } = cursor
        if (!cursor.isLiveAt(now)) this.expired++
        largest.keyBytes = Math.max(largest.keyBytes, cursor.keyBytes)
        largest.valueBytes = Math.max(largest.valueBytes, cursor.valueBytes())
        this.tally.addRow(row)
        rows.push(row)
      }
      await this.sender.add(rows)
    }
  }

  /** Records a position, and saves it if enough has been sent since the last one. */
  async reach(position: Partial<Checkpoint>): Promise<Checkpoint> {
    const { checkpointBytes } = this.context
    const { totals } = this.tally
    this.checkpoint = { ...this.checkpoint, ...position, totals, expired: this.expired }
    if (this.checkpoint.isComplete || totals.bytes - this.savedBytes >= checkpointBytes) {
      await this.sender.flush()
      await this.target.save?.(this.checkpoint)
      this.savedBytes = totals.bytes
    }
    return this.checkpoint
  }
}

/** Yields a cursor for each block. `afterFile` gets the number of files that have been consumed. */
export async function* blocksOf(
  { repository, runtime }: Pick<LoadContext, 'repository' | 'runtime'>,
  { span, files }: Files,
  afterFile?: (count: number) => Promise<unknown>,
): AsyncIterable<RowCursor> {
  const read = (index: number): Promise<Iterable<Buffer>> | undefined => {
    const blocks = files[index] && readRows(repository, span, files[index])
    // A failed read-ahead is thrown when its turn comes.
    blocks?.catch(() => undefined)
    return blocks
  }
  let next = read(0)
  for (const [index, { name }] of files.entries()) {
    checkInterrupted(runtime)
    const blocks = await next!
    next = read(index + 1)
    for (const block of blocks) yield new FileCursor(block, directoryOf(span) + name)
    await afterFile?.(index + 1)
  }
}

/** Names its file if a row is malformed. */
class FileCursor extends RowCursor {
  private readonly path: string

  constructor(block: Buffer, path: string) {
    super(block)
    this.path = path
  }

  override next(): boolean {
    return this.checked(() => super.next())
  }

  override valueBytes(): number {
    return this.checked(() => super.valueBytes())
  }

  override version(): Version {
    return this.checked(() => super.version())
  }

  private checked<Result>(read: () => Result): Result {
    try {
      return read()
    } catch (error) {
      throw error instanceof MalformedBytes ? damagedFile(this.path, error.message) : error
    }
  }
}

export function isWithin({ after, upTo }: Changes, { timestamp }: RowCursor): boolean {
  return timestamp > after && timestamp <= upTo
}

function firstCheckpoint({ copy }: RowSource): Checkpoint {
  const { totals } = new RowTally()
  return { copyAt: copy.at, changesUpTo: 0, files: 0, isComplete: false, totals, expired: 0 }
}

function parseCheckpoint(note: string): Checkpoint | undefined {
  try {
    return CHECKPOINT.parse(JSON.parse(note))
  } catch {
    return undefined
  }
}
