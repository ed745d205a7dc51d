/** Reads the state of balancing for a hint after a command that has succeeded. */
import { RingKvError } from '../../../base/errors.ts'
import { balancingIn, type Balancing } from '../../../deploy/cluster/balancing.ts'
import type { CliSession } from './session.ts'

/** The default if the call fails, which must not fail the command. */
export async function balancingForHint(session: CliSession): Promise<Balancing> {
  const listing = session.admin().list('settings')
  return balancingIn(
    await listing.catch((error: unknown) => {
      if (error instanceof RingKvError) return []
      throw error
    }),
  )
}
