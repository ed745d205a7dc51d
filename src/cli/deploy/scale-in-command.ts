/** `ringkv-deploy scale-in`: decommissions nodes and then deletes them from their hosts. */
import type { CliCommand } from '../common/command.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { membersOf } from '../../deploy/cluster/members.ts'
import { certificatesOn, retireCertificate } from '../../deploy/cluster/revocation.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { planErasure } from '../../deploy/plan/erase-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import type { States } from '../../deploy/plan/host-state.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Host } from '../../deploy/topology/topology.ts'
import { withClusterChange } from './aftermath.ts'
import { assertBackupHostStays, backupErasure, followWithBackup } from './backup-changes.ts'
import { KEEP_CERTIFICATES_OPTION, leave, revokeCertificates } from './leaving.ts'
import { withChanges, type DeploySession, type Environment } from './session.ts'
import { effectStage } from './shard-effects.ts'

interface Flags {
  readonly lost?: boolean
  readonly keepCertificates?: boolean
  readonly file: string
}

export function addScaleInCommand(program: CliCommand, environment: Environment): void {
  const scaleIn = withChanges(program.command('scale-in <node...>'))
    .description('drain nodes, remove them from the cluster and delete their data')
    .option(
      '--lost',
      'the machines have failed permanently: declare the nodes lost and skip host cleanup',
    )
    .option(...KEEP_CERTIFICATES_OPTION).epilog(`
Specify a node by its address, or all nodes of a host by the host's address. Afterwards, remove
them from the topology file. When a host's last node leaves, its certificates are revoked. Examples:
  ringkv-deploy scale-in 10.0.0.5
  ringkv-deploy scale-in 10.0.0.4:7401 --dry-run`)
  scaleIn.action((names: readonly string[]) =>
    withClusterChange(scaleIn, environment, (session) =>
      run(session, names, scaleIn.opts<Flags>()),
    ),
  )
}

async function run(
  session: DeploySession,
  names: readonly string[],
  { lost = false, keepCertificates = false, file }: Flags,
): Promise<void> {
  const { topology, remote, parallel, output } = session
  const addresses = session.nodesNamed(names).map(({ address }) => address)
  const leaving = hostsWith(session.hosts, (address) => addresses.includes(address))
  const staying = hostsWith(topology.hosts, (address) => !addresses.includes(address))
  const { replicas } = topology.cluster
  if (staying.length < replicas) {
    throw new PlanError(
      `only ${staying.length} hosts would remain, but ${replicas} replicas need ${replicas} hosts; ` +
        'to remove the whole cluster, run "ringkv-deploy destroy"',
    )
  }
  assertBackupHostStays(session, staying)
  // Inspect the hosts before moving any data: an unreachable host could not be cleaned up.
  const whole = topology.hosts.filter(({ address }) =>
    leaving.some((host) => host.address === address),
  )
  const inspect = () => inspectHosts(remote, lost ? [] : whole, parallel)
  const states = await inspect()
  const emptied = whole.filter((host) => !staying.some(({ address }) => address === host.address))
  const backup = lost ? [] : await backupErasure(session, emptied)
  const erasure = (now: States) => (lost ? [] : [...backup, ...planErasure(topology, leaving, now)])
  const followUp = () => followWithBackup(session, { gone: addresses, keepCertificates })
  // Connect to the remaining nodes, which stay available throughout.
  const admin = session.admin(staying.flatMap(({ nodes }) => nodes.map(({ address }) => address)))
  let revoked: readonly string[] = []
  try {
    const all = await membersOf(admin)
    if (all.length === 0)
      throw new PlanError('the responding node has no cluster map yet; try again')
    const members = all.filter(({ address }) => addresses.includes(address))
    // The nodes of a host share one certificate, which is needed until the last of them leaves.
    const isNeeded = ({ address }: Host): boolean =>
      all.some((member) => member.host === address && !members.includes(member))
    const retired =
      session.isSecure && !keepCertificates ? whole.filter((host) => !isNeeded(host)) : []
    if (session.isDryRun) {
      const moves = members.map(({ id, host }) => ({
        host: { address: host },
        title: lost ? `declare node ${id} lost` : `drain and remove node ${id}`,
      }))
      const revocations = retired.map((host) => ({ host, title: 'revoke its certificates' }))
      const effect = await effectStage(session, admin, {
        joining: [],
        leaving: members.map(({ id }) => id),
      })
      session.showPlan([[...moves, ...effect], revocations, ...erasure(states)])
      await followUp()
      return
    }
    await session.audited(`scale-in ${names.join(' ')}`, async () => {
      await leave(session, admin, members, lost)
      // Revoke first, since a host may fail before it is cleaned up.
      revoked = await retire(session, admin, retired, states)
      await session.execute(erasure(await inspect()))
      await session.forgetNodes(addresses)
    })
  } finally {
    admin.close()
  }
  await followUp()
  if (output.structured) output.data({ removed: addresses, revoked })
  else output.line(`OK removed ${addresses.join(', ')}; ${adviceFor(leaving, staying, file)}`)
}

/** Revokes all certificates of these hosts, and returns their serial numbers. */
async function retire(
  session: DeploySession,
  admin: AdminClient,
  hosts: readonly Host[],
  states: States,
): Promise<readonly string[]> {
  const serials: string[] = []
  for (const { address } of hosts) retireCertificate(session.certificates, address)
  for (const { address } of hosts) {
    const found = certificatesOn(states.get(address))
    serials.push(...(await revokeCertificates(session, admin, address, found)))
  }
  return serials
}

function adviceFor(leaving: readonly Host[], staying: readonly Host[], file: string): string {
  const isReduced = leaving.some(({ address, automatic }) => {
    return automatic !== undefined && staying.some((host) => host.address === address)
  })
  return isReduced
    ? `if ${file} gives a number of nodes for their host, lower it, and delete hosts without nodes`
    : `delete them from ${file}, or they will be deployed again`
}
