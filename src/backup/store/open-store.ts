/** Selects the store for a repository's location. */
import { quoted } from '../../base/printable.ts'
import { BackupError } from '../errors.ts'
import type { Runtime } from '../runtime.ts'
import { DirectoryStore } from './directory-store.ts'
import type { Variables } from './s3-settings.ts'
import type { Store } from './store.ts'

export async function openStore(
  location: string,
  variables: Variables,
  runtime: Runtime,
): Promise<Store> {
  if (location.startsWith('s3://')) {
    const { S3Store } = await import('./s3-store.ts')
    return new S3Store(location, variables, runtime)
  }
  // A mistyped URL must not become a local directory.
  if (location === '' || /^(s3:|[a-z][a-z0-9+.-]*:\/)/i.test(location)) {
    throw new BackupError(
      'invalid',
      `${quoted(location)} is not a repository location; use a directory or s3://bucket/prefix`,
    )
  }
  return new DirectoryStore(location)
}
