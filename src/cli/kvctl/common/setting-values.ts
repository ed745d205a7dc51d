/** Reads the cluster settings for a hint after a command that has succeeded. */
import { RingKvError } from '../../../base/errors.ts'
import type { CliSession } from './session.ts'

/** Empty if the call fails, which must not fail the command. */
export async function settingValues(session: CliSession): Promise<Map<string, number>> {
  const listing = session.admin().list('settings')
  const settings = await listing.catch((error: unknown) => {
    if (error instanceof RingKvError) return []
    throw error
  })
  return new Map(settings.map(({ name, value }) => [name ?? '', value ?? 0]))
}
