/**
 * Decommissions nodes and revokes their host's certificates. Shared by `scale-in` and `replace`.
 */
import { hasCode } from '../../base/errors.ts'
import { type AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import type { Member } from '../../deploy/cluster/members.ts'
import { certificatesToRevoke } from '../../deploy/cluster/revocation.ts'
import { drainTogether } from '../kvctl/nodes/drain.ts'
import { awaitTasks } from './moves.ts'
import type { DeploySession } from './session.ts'

export const KEEP_CERTIFICATES_OPTION = [
  '--keep-certificates',
  "do not revoke the host's certificates, which would make password users log in again",
] as const

/**
 * Drains the nodes together and removes them from the cluster.
 * @param lost whether the nodes' data is gone, in which case the cluster does not wait for them
 */
export async function leave(
  session: DeploySession,
  admin: AdminClient,
  members: readonly Member[],
  lost: boolean,
): Promise<void> {
  const planned = await drainTogether(
    // Safe to retry: a repeated request returns the task that is already running.
    (request) => withRetries(() => admin.call('DrainNode', request)),
    members.map(({ id }) => id),
    { remove: true, lost, by: session.user },
  )
  for (const { id, address } of members) {
    session.notify(`${address}: node ${id} ${lost ? 'is declared lost' : 'is draining'}`)
  }
  await awaitTasks(
    admin,
    planned.flatMap(({ task }) => task?.id ?? []),
    session,
  )
}

/**
 * Revokes the archived certificates of a host, and those in `found`.
 * @param found certificates that were installed on the host, as PEM
 * @returns the serial numbers of the revoked certificates
 */
export async function revokeCertificates(
  { certificates: folder, notify }: DeploySession,
  admin: AdminClient,
  host: string,
  found: readonly string[],
): Promise<readonly string[]> {
  const certificates = certificatesToRevoke(folder, host, found)
  if (certificates.length === 0) return []
  try {
    await withRetries(() => admin.call('RevokeCertificates', { certificates }))
  } catch (error) {
    if (!hasCode(error, 'UNIMPLEMENTED')) throw error
    notify(`${host}: its certificates remain valid: ${error.message}`)
    return []
  }
  const serials = certificates.map(({ serial }) => serial)
  notify(`${host}: revoked its certificates (${serials.join(', ')})`)
  return serials
}
