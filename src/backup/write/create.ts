/** One backup: a snapshot, or the changes since the last backup. */
import { BackupError } from '../errors.ts'
import type { Manifest } from '../repository/manifest.ts'
import type { StartedSnapshot } from './snapshot.ts'
import type { Writer } from './writer.ts'

/** Returns what was written, oldest first. The repository then reaches the time of this call. */
export async function createSnapshot(writer: Writer): Promise<Manifest[]> {
  const interrupted = await writer.interruptedSnapshot()
  const resumed = interrupted && (await complete(writer, interrupted))
  if (resumed !== undefined) return [resumed, ...(await createIncrement(writer))]
  // Where increments are in use, the snapshot must not leave a gap after the last one.
  const { end, newestSnapshot } = writer.catalog
  const segment = end?.to === newestSnapshot?.to ? undefined : await writer.saveChanges()
  if (typeof segment !== 'object') return [await takeSnapshot(writer)]
  return [segment, await takeSnapshot(writer, segment.to)]
}

/** Falls back to a snapshot if the changes are no longer available. */
export async function createIncrement(writer: Writer): Promise<Manifest[]> {
  const segment = await writer.saveChanges()
  if (segment === 'lost') return startInterval(writer)
  await writer.deleteGarbage()
  return segment === undefined ? [] : [segment]
}

/** Takes the snapshot that begins a restorable interval. */
export async function startInterval(writer: Writer): Promise<Manifest[]> {
  if (writer.catalog.end !== undefined) {
    writer.context.runtime.notify('taking a new snapshot; the restorable intervals will have a gap')
  }
  const interrupted = await writer.interruptedSnapshot()
  const resumed = interrupted && (await complete(writer, interrupted))
  return resumed ? [resumed, ...(await createIncrement(writer))] : [await takeSnapshot(writer)]
}

async function takeSnapshot(writer: Writer, at?: number): Promise<Manifest> {
  const snapshot = await complete(writer, await writer.startSnapshot(at))
  if (snapshot !== undefined) return snapshot
  throw new BackupError(
    'unavailable',
    'the snapshot lost its history; try again, with a greater --max-age if it took that long',
  )
}

async function complete(writer: Writer, started: StartedSnapshot): Promise<Manifest | undefined> {
  const snapshot = await writer.finishSnapshot(started)
  await writer.afterSnapshot()
  return snapshot === 'lost' ? undefined : snapshot
}
