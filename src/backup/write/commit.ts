/** Writes the manifest that makes a snapshot or segment exist. */
import { BackupError } from '../errors.ts'
import { filesOf, type Manifest } from '../repository/manifest.ts'
import { directoryOf, MANIFEST } from '../repository/paths.ts'
import type { WriteContext } from './export-rows.ts'

/** First checks that the store has every data file in full, since only a sample was read back. */
export async function commit(context: WriteContext, manifest: Manifest): Promise<Manifest> {
  const { repository } = context
  const directory = directoryOf(manifest)
  const absent = new Map(filesOf(manifest).map(({ name, bytes }) => [directory + name, bytes]))
  if (absent.size > 0) {
    for await (const { path, bytes } of repository.store.list(directory)) {
      if (absent.get(path) === bytes) absent.delete(path)
    }
  }
  for (const path of absent.keys()) {
    throw new BackupError(
      'damaged',
      `${repository.store.location} accepted ${path} but did not store all of it; check the storage`,
    )
  }
  // Writes also succeed where the repository has vanished, but could never be restored.
  await repository.checkPresent()
  context.checkLock()
  await writeOnce(context, directory + MANIFEST, manifest)
  return manifest
}

export async function writeOnce(
  context: WriteContext,
  path: string,
  document: object,
): Promise<void> {
  if (await context.repository.writeDocument(path, document)) return
  context.checkLock()
  throw new BackupError('unavailable', `another writer has written ${path}; try again`)
}
