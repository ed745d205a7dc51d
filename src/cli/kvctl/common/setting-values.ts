/** Reads the cluster settings for a hint after a command that has succeeded. */
import { ignoring } from '../../../base/errors.ts'
import type { CliSession } from './session.ts'

/** Empty if placement does not respond, or the user may not read them. */
export async function settingValues(session: CliSession): Promise<Map<string, number>> {
  const listing = session.admin().list('settings')
  const settings = await listing.catch(ignoring('NO_QUORUM', 'PERMISSION_DENIED'))
  return new Map(settings?.map(({ name, value }) => [name ?? '', value ?? 0]))
}
