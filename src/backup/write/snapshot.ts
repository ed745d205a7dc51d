/**
 * Takes a snapshot. Its directory first gets a plan, which is the manifest without rows, and then a
 * numbered checkpoint after each data file, from which another process can continue.
 */
import { z } from 'zod'
import { isBackupError } from '../errors.ts'
import type { Entry } from '../repository/catalog.ts'
import {
  FILE,
  MANIFEST_SCHEMA,
  rowSetOf,
  totalsOf,
  withCompanion,
  type Manifest,
} from '../repository/manifest.ts'
import { DATA_FILE, directoryOf, MANIFEST, padded } from '../repository/paths.ts'
import type { Repository } from '../repository/repository.ts'
import { commit, writeOnce } from './commit.ts'
import { exportRows, startCursors, type WriteContext } from './export-rows.ts'
import { checkLineage, manifestOf } from './metadata.ts'

const PLAN = 'plan'
/** More ranges than workers keep all workers busy when the data is skewed. */
const RANGES_PER_WORKER = 4

const CHECKPOINT = z.object({
  keyspace: z.int(),
  file: FILE,
  cursors: z.array(z.string().nullable()).min(1),
})

type Checkpoint = z.infer<typeof CHECKPOINT>

export interface StartedSnapshot {
  readonly plan: Manifest
  readonly checkpoints: readonly Checkpoint[]
}

/** The history at `at` must be protected. */
export async function startSnapshot(context: WriteContext, at: number): Promise<StartedSnapshot> {
  const plan = manifestOf(context.repository, await context.client.metadata({ at }))
  await writeOnce(context, directoryOf(plan) + PLAN, plan)
  return { plan, checkpoints: [] }
}

/** Reads what an interrupted snapshot has saved. Undefined if any of it is damaged. */
export async function loadSnapshot(
  repository: Repository,
  entry: Entry,
): Promise<StartedSnapshot | undefined> {
  const directory = directoryOf(entry)
  try {
    const plan = await repository.readDocument(directory + PLAN, MANIFEST_SCHEMA)
    const checkpoints: Checkpoint[] = []
    for (let name; entry.files.has((name = checkpointName(checkpoints.length)));) {
      checkpoints.push(await repository.readDocument(directory + name, CHECKPOINT))
    }
    const isComplete =
      checkpoints.length === [...entry.files.keys()].filter(isCheckpoint).length &&
      checkpoints.every(({ file }) => entry.files.get(file.name) === file.bytes)
    return isComplete ? { plan, checkpoints } : undefined
  } catch (error) {
    if (isBackupError(error, 'missing', 'damaged')) return undefined
    throw error
  }
}

export async function finishSnapshot(
  context: WriteContext,
  started: StartedSnapshot,
): Promise<Manifest> {
  const { plan } = started
  const checkpoints = [...started.checkpoints]
  const copies: Manifest['copies'] = []
  context.progress.rows = totalsOf(checkpoints.map(({ file }) => file)).rows
  const parts = plan.keyspaces[0]!.list.flatMap(({ id, name }) =>
    withCompanion(id, plan.clusterVersion).map((keyspace) => ({ id, name, keyspace })),
  )
  for (const { id, name, keyspace } of parts) {
    context.progress.step = `snapshot of ${name}`
    const saved = () => checkpoints.filter((checkpoint) => checkpoint.keyspace === keyspace)
    await exportRows(context, {
      keyspace,
      at: plan.to,
      span: plan,
      cursors: saved().at(-1)?.cursors ?? startCursors(context.workers * RANGES_PER_WORKER),
      async onFile(file, cursors) {
        const checkpoint = { keyspace, file, cursors: [...cursors] }
        await writeOnce(context, directoryOf(plan) + checkpointName(checkpoints.length), checkpoint)
        checkpoints.push(checkpoint)
      },
    })
    const files = saved().map(({ file }) => file)
    if (keyspace === id || files.length > 0)
      copies.push({ ...rowSetOf(keyspace, files), at: plan.to })
  }
  await checkLineage(context, plan.lineage)
  return commit(context, { ...plan, copies })
}

/**
 * Gives up an unfinished snapshot by taking the place of its manifest. Only then are its data files
 * garbage: otherwise a paused writer could still complete it.
 */
export async function abandonSnapshot(
  repository: Repository,
  entry: Pick<Entry, 'from' | 'to' | 'files'>,
): Promise<void> {
  const directory = directoryOf(entry)
  // Deleting the checkpoints first frees space on a full disk.
  for (const name of entry.files.keys()) {
    if (!DATA_FILE.test(name)) await repository.store.delete(directory + name)
  }
  await repository.writeDocument(directory + MANIFEST, { abandoned: true })
}

function checkpointName(number: number): string {
  return `checkpoint-${padded(number)}`
}

function isCheckpoint(name: string): boolean {
  return /^checkpoint-\d+$/.test(name)
}
