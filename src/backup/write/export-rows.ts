/** Copies the rows or the changes of one keyspace from the cluster into data files. */
import { inParallel } from '../../base/parallel.ts'
import { ringRanges } from '../../client/api/admin/backup-client.ts'
import { type TransferContext } from '../cluster.ts'
import type { DataFile } from '../repository/manifest.ts'
import type { Span } from '../repository/paths.ts'
import { FileBuilder } from '../repository/row-files.ts'

/** Without `readBackAll`, one data file in this many is read back, starting with the first. */
const READ_BACK_EVERY = 16

export interface WriteContext extends TransferContext {
  readonly readBackAll: boolean
  readonly fileBytes: number
  /** Throws if another writer has taken over. */
  readonly checkLock: () => void
}

/** The position in each of equal ring ranges: empty = at its start, null = complete. */
export type Cursors = readonly (string | null)[]

export interface Export {
  readonly keyspace: number
  readonly at: number
  /** If set, the changes in `(after, at]` are exported instead of the live rows. */
  readonly after?: number
  /** The snapshot or segment that receives the files. */
  readonly span: Span
  readonly cursors: Cursors
  /** Called for each stored file, in order. The files hold exactly the rows before `cursors`. */
  readonly onFile: (file: DataFile, cursors: Cursors) => Promise<void> | void
}

export function startCursors(ranges: number): Cursors {
  return Array.from({ length: ranges }, () => '')
}

/**
 * All workers fill one file while the previous one is uploaded, so memory use depends on neither
 * the number of rows nor that of shards.
 */
export async function exportRows(context: WriteContext, job: Export): Promise<void> {
  const { repository, client, progress, fileBytes } = context
  const { keyspace, at, after, span } = job
  const cursors = [...job.cursors]
  let builder = new FileBuilder(fileBytes)
  let uploads = Promise.resolve()
  let backlog = uploads
  let count = 0

  const upload = (): void => {
    const [full, position] = [builder, [...cursors]]
    const readBack = context.readBackAll || count++ % READ_BACK_EVERY === 0
    builder = new FileBuilder(fileBytes)
    backlog = uploads
    uploads = uploads.then(async () => {
      context.checkLock()
      await job.onFile(await full.write(repository, span, readBack), position)
    })
    // A failure is thrown where `uploads` or `backlog` is awaited.
    uploads.catch(() => undefined)
  }

  try {
    const ranges = ringRanges(cursors.length).entries()
    await inParallel(ranges, context.workers, async ([index, range], hasFailed) => {
      while (cursors[index] !== null && !hasFailed()) {
        const cursor = cursors[index] || undefined
        const maxBytes = context.rate.stepOf(Math.min(fileBytes, 2 ** 20))
        const page = await client.exportPage({ keyspace, range, at, after, cursor, maxBytes })
        progress.rows += builder.add(page.block)
        cursors[index] = page.cursor ?? null
        if (builder.isFull) upload()
        await backlog
        await context.rate.take(page.block.length)
      }
    })
    if (!builder.isEmpty) upload()
  } finally {
    await uploads
  }
}
