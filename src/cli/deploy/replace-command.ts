/** `ringkv-deploy replace`: replaces a permanently failed machine. */
import type { CliCommand } from '../common/command.ts'
import { quoted } from '../../base/printable.ts'
import { watchingCrashes } from '../../deploy/cluster/crashes.ts'
import { isKnown } from '../../deploy/cluster/members.ts'
import { certificatesOn, retireCertificate } from '../../deploy/cluster/revocation.ts'
import { awaitNotLive, awaitFullyReplicated } from '../../deploy/cluster/waiting.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import type { HostState } from '../../deploy/plan/host-state.ts'
import { planReplacement } from '../../deploy/plan/replacement.ts'
import { hostOfAddress } from '../../base/address.ts'
import { CliError, EXIT_NOT_FOUND } from '../../base/exit.ts'
import { parseDuration } from '../../syntax/units.ts'
import { followWithBackup } from './backup-changes.ts'
import { join, planJoining, servingMembers, updateJoinAddresses } from './joining.ts'
import { KEEP_CERTIFICATES_OPTION, leave, revokeCertificates } from './leaving.ts'
import { runPreflight, withPreflight, type PreflightFlags } from './preflight.ts'
import { packageOf, withPackage, type PackageFlags } from './package-file.ts'
import { withChanges, withSession, type DeploySession, type Environment } from './session.ts'

interface Flags extends PackageFlags, PreflightFlags {
  readonly wait: string
  readonly keepCertificates?: boolean
}

export function addReplaceCommand(program: CliCommand, environment: Environment): void {
  const replace = withPreflight(withPackage(withChanges(program.command('replace <host>'))))
    .description(
      'replace a failed machine with a new one and wait until all shards are fully replicated',
    )
    .option('--wait <duration>', 'maximum time to wait for the new nodes to join', '2m')
    .option(...KEEP_CERTIFICATES_OPTION).epilog(`
Specify the host by the address that the cluster knows. If the new machine has a different
address, first replace the old address in the topology file. The old machine must never come
back with its data. Its certificates are revoked. Example:
  ringkv-deploy replace 10.0.0.2`)
  replace.action((name: string) =>
    withSession(replace, environment, async (session) => {
      const flags = replace.opts<Flags>()
      await run(session, name, flags)
      await followWithBackup(session, { keepCertificates: flags.keepCertificates })
    }),
  )
}

async function run(session: DeploySession, name: string, flags: Flags): Promise<void> {
  const waitMs = parseDuration(flags.wait)
  const { output } = session
  const alive = session.endpoints.filter((address) => hostOfAddress(address) !== name)
  const admin = session.admin(alive)
  try {
    const members = await servingMembers(session, admin)
    if (!(await isKnown(admin, name))) {
      throw new CliError(EXIT_NOT_FOUND, `the cluster has no node on ${quoted(name)}`)
    }
    const state = await stateOf(session, name)
    const { dead, joining: hosts } = planReplacement(session, name, members, state)
    const program = hosts.length === 0 ? undefined : await packageOf(session, flags)
    const revokes = flags.keepCertificates !== true && mayRevoke(session, state)
    session.showLayout()
    if (session.isDryRun) {
      const joining = program === undefined ? [] : await planJoining(session, hosts, program)
      const lost = dead.map(({ id, host }) => ({
        host: { address: host },
        title: `declare node ${id} lost`,
      }))
      const revocation = revokes
        ? [{ host: { address: name }, title: "revoke the old machine's certificates" }]
        : []
      session.showPlan([revocation, ...joining, lost].filter((stage) => stage.length > 0))
      return
    }
    await runPreflight(session, hosts, flags)
    let revoked: readonly string[] = []
    await session.audited(`replace ${name}`, async () => {
      const gone = dead.map(({ id }) => id)
      await awaitNotLive(admin, gone, session)
      if (revokes) {
        retireCertificate(session.certificates, name)
        revoked = await revokeCertificates(session, admin, name, [])
      }
      if (program !== undefined) await join(session, admin, hosts, program, gone, waitMs)
      await leave(session, admin, dead, true)
      session.notify('waiting for all shards to be fully replicated')
      await awaitFullyReplicated(admin, watchingCrashes(session, hosts))
      await updateJoinAddresses(session)
    })
    const added = hosts.flatMap(({ nodes }) => nodes.map(({ address }) => address))
    if (output.structured) output.data({ lost: dead.map(({ id }) => id), added, revoked })
    else output.line(`OK replaced ${name}; all shards are fully replicated`)
  } finally {
    admin.close()
  }
}

/** @param state of the machine that now has the address; undefined if it is not in the topology */
function mayRevoke(session: DeploySession, state: HostState | undefined): boolean {
  if (!session.isSecure) return false
  if (state === undefined) return true
  // A machine that still has its certificate has only lost a disk.
  if (certificatesOn(state).length > 0) return false
  if (session.certificates.canSign) return true
  session.notify(
    'the new machine gets the certificate that is supplied for its address; if that is a new one, ' +
      'revoke the old one with "kvctl cert revoke"',
  )
  return false
}

/**
 * Inspects the machine that now has this address. Returns undefined if it is not in the topology.
 */
async function stateOf(session: DeploySession, name: string): Promise<HostState | undefined> {
  const { topology, remote, parallel } = session
  const same = topology.hosts.filter(({ address }) => address === name)
  return (await inspectHosts(remote, same, parallel)).get(name)
}
