/**
 * Merges small change segments, so that frequent segments do not leave millions of files. Each row
 * is rewritten at most `LEVEL_MAX` times.
 */
import type { Catalog } from '../repository/catalog.ts'
import { supersededEntries } from '../repository/garbage.ts'
import {
  filesOf,
  rowSetOf,
  storedBytesOf,
  withoutRepeats,
  type Manifest,
  type RowSet,
} from '../repository/manifest.ts'
import { directoryOf, isSnapshot } from '../repository/paths.ts'
import { FileBuilder, readRows } from '../repository/row-files.ts'
import { checkInterrupted } from '../runtime.ts'
import { commit } from './commit.ts'
import type { WriteContext } from './export-rows.ts'
import { discardingOnFailure } from './segment.ts'

/** Segments per merge. With a segment every 10 s, the last level spans 43 minutes. */
const FAN_IN = 16
const LEVEL_MAX = 2
/** A segment is small if it stores less than a data file divided by this. */
const SMALL_DIVISOR = 4

/** The newest run of `FAN_IN` adjacent small segments of one level, if there is one. */
export function segmentsToMerge(catalog: Catalog, fileBytes: number): Manifest[] | undefined {
  const superseded = new Set(supersededEntries(catalog).map(directoryOf))
  const damaged = new Set(catalog.entries.filter((it) => it.state === 'damaged').map(directoryOf))
  let found: Manifest[] | undefined
  let run: Manifest[] = []
  for (const segment of catalog.intact) {
    if (isSnapshot(segment) || superseded.has(directoryOf(segment))) continue
    const last = run.at(-1)
    if (last?.to !== segment.from || last.level !== segment.level) run = []
    const isMergeable =
      segment.level < LEVEL_MAX &&
      storedBytesOf(filesOf(segment)) < fileBytes / SMALL_DIVISOR &&
      // A restore that is resumed counts the files of a copy, so they must not change.
      segment.copies.every(({ files }) => files.length === 0)
    if (isMergeable) run.push(segment)
    if (run.length < FAN_IN) continue
    // The manifest of an earlier, damaged merge cannot be overwritten.
    if (!damaged.has(directoryOf({ from: run[0]!.from, to: segment.to }))) found = run
    run = []
  }
  return found
}

/** Every file is read back, because the sources are deleted afterwards. */
export async function mergeSegments(
  context: WriteContext,
  sources: readonly Manifest[],
): Promise<Manifest> {
  const { repository, fileBytes } = context
  const [first, last] = [sources[0]!, sources.at(-1)!]
  const span = { from: first.from, to: last.to }
  const parts = sources.flatMap((source) => source.changes.map((set) => ({ source, ...set })))
  const changes: RowSet[] = []
  await discardingOnFailure(repository, span, async (written) => {
    for (const keyspace of new Set(parts.map((part) => part.keyspace))) {
      const start = written.length
      let builder = new FileBuilder(fileBytes)
      for (const { source, files } of parts.filter((part) => part.keyspace === keyspace)) {
        for (const file of files) {
          checkInterrupted(context.runtime)
          for (const block of await readRows(repository, source, file)) builder.add(block)
          if (!builder.isFull) continue
          written.push(await builder.write(repository, span, true))
          builder = new FileBuilder(fileBytes)
        }
      }
      if (!builder.isEmpty) written.push(await builder.write(repository, span, true))
      changes.push(rowSetOf(keyspace, written.slice(start)))
    }
  })
  return commit(context, {
    ...last,
    ...span,
    level: first.level + 1,
    keyspaces: withoutRepeats(sources.flatMap(({ keyspaces }) => keyspaces)),
    cluster: withoutRepeats(sources.flatMap(({ cluster }) => cluster)),
    copies: sources.flatMap(({ copies }) => copies),
    changes,
  })
}
