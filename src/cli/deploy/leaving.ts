/**
 * Decommissions nodes and revokes their host's certificates. Shared by `scale-in` and `replace`.
 */
import { type AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import type { Member } from '../../deploy/cluster/members.ts'
import { certificatesToRevoke, retireCertificate } from '../../deploy/cluster/revocation.ts'
import { watchingMembers } from '../../deploy/cluster/stalls.ts'
import { drainTogether } from '../kvctl/nodes/drain.ts'
import type { ShownStep } from './layouts.ts'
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
    watchingMembers(session, admin),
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
  await withRetries(() => admin.call('RevokeCertificates', { certificates }))
  const serials = certificates.map(({ serial }) => serial)
  notify(`${host}: revoked its certificates (${serials.join(', ')})`)
  return serials
}

/** The nodes that were to replace this host, but have died and were taken out of the topology. */
export function lostSuccessors(
  { topology }: DeploySession,
  members: readonly Member[],
  name: string,
): readonly Member[] {
  const hosts = unlistedSuccessors(topology, members, name)
  return members.filter(({ host, isUp }) => !isUp && hosts.includes(host))
}

/** The hosts that have begun to replace this one, and were taken out of the topology. */
export function unlistedSuccessors(
  topology: DeploySession['topology'],
  members: readonly Member[],
  name: string,
): readonly string[] {
  const ids = members.filter(({ host }) => host === name).map(({ successor }) => successor)
  return members
    .filter(({ id, host }) => ids.includes(id) && topology.hosts.every((it) => it.address !== host))
    .map(({ host }) => host)
}

/** Declares nodes lost. If `revokes`, hosts that the topology omits lose their certificates. */
export async function abandon(
  session: DeploySession,
  admin: AdminClient,
  lost: readonly Member[],
  revokes: boolean,
): Promise<readonly string[]> {
  const serials: string[] = []
  for (const host of new Set(lost.map((member) => member.host))) {
    if (!revokes || session.topology.hosts.some(({ address }) => address === host)) continue
    retireCertificate(session.certificates, host)
    serials.push(...(await revokeCertificates(session, admin, host, [])))
  }
  if (lost.length > 0) await leave(session, admin, lost, true)
  return serials
}

/** The steps of a plan that declare these nodes lost. */
export function lossSteps(lost: readonly Member[]): readonly ShownStep[] {
  return lost.map(({ id, host }) => ({ host: { address: host }, title: `declare node ${id} lost` }))
}
