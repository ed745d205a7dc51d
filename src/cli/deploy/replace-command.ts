/** `ringkv-deploy replace`: replaces a machine that works, or one that has failed permanently. */
import type { CliCommand } from '../common/command.ts'
import { quoted } from '../../base/printable.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import { membersOf, type Member } from '../../deploy/cluster/members.ts'
import { certificatesOn, retireCertificate } from '../../deploy/cluster/revocation.ts'
import { awaitNotLive, confirmUp } from '../../deploy/cluster/waiting.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { isRunning, type HostState } from '../../deploy/plan/host-state.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { planReplacement, type Replacement } from '../../deploy/plan/replacement.ts'
import { planSuccession } from '../../deploy/plan/succession.ts'
import { nodesOf } from '../../deploy/topology/topology.ts'
import { hostOfAddress } from '../../base/address.ts'
import { CliError, EXIT_NOT_FOUND } from '../../base/exit.ts'
import { parseDuration } from '../../syntax/units.ts'
import { withClusterChange } from './aftermath.ts'
import { followWithBackup } from './backup-changes.ts'
import { withAdmin } from './cluster-version.ts'
import { join, joiningPackage, planJoining, updateJoinAddresses, watchingMoves } from './joining.ts'
import {
  abandon,
  KEEP_CERTIFICATES_OPTION,
  leave,
  lossSteps,
  lostSuccessors,
  revokeCertificates,
  unlistedSuccessors,
} from './leaving.ts'
import { awaitFullyReplicated } from './moves.ts'
import { runPreflight, withPreflight } from './preflight.ts'
import { withPackage } from './package-file.ts'
import { replaceWorking, type ReplaceOptions } from './replace-working.ts'
import { withChanges, type DeploySession, type Environment } from './session.ts'
import { effectStage } from './shard-effects.ts'

type Flags = Omit<ReplaceOptions, 'waitMs'> & { readonly wait: string }

export function addReplaceCommand(program: CliCommand, environment: Environment): void {
  const replace = withPreflight(withPackage(withChanges(program.command('replace <host>'))))
    .description(
      'replace a working or failed machine with a new one and wait until all shards are fully replicated',
    )
    .option('--wait <duration>', 'maximum time to wait for the new nodes to join', '2m')
    .option(...KEEP_CERTIFICATES_OPTION).epilog(`
Specify the host by the address that the cluster knows. Its certificates are revoked.

A working host: add the new host to the topology file, with the same number of nodes. It gets exactly
the replicas of the old one, which is then erased. No shard splits. Delete the old host from the file
afterwards. If the new host dies meanwhile, put another in its place and repeat the command.

A failed host: if the new machine has a different address, first replace the old address in the
topology file. The old machine must never come back with its data. Example:
  ringkv-deploy replace 10.0.0.2`)
  replace.action((name: string) =>
    withClusterChange(replace, environment, async (session) => {
      const flags = replace.opts<Flags>()
      const options = { ...flags, waitMs: parseDuration(flags.wait) }
      // The only host of a cluster can be replaced too.
      const others = session.endpoints.filter((address) => hostOfAddress(address) !== name)
      const { cluster, hosts } = session.topology
      const own = cluster.replicas === 1 || hosts.length <= 2 ? session.endpoints : []
      const endpoints = [...new Set([...others, ...own])]
      await withAdmin(session, (admin) => run(session, admin, name, options), endpoints)
    }),
  )
}

async function run(
  session: DeploySession,
  admin: AdminClient,
  name: string,
  options: ReplaceOptions,
): Promise<void> {
  const members = await membersOf(admin)
  const known = await withRetries(() => admin.list('nodes'))
  if (!known.some(({ address }) => hostOfAddress(address ?? '') === name)) {
    throw new CliError(EXIT_NOT_FOUND, `the cluster has no node on ${quoted(name)}`)
  }
  const state = await stateOf(session, name)
  const isWorking = await allWork(
    session,
    members.filter(({ host }) => host === name),
    state,
  )
  const pairs = planSuccession(session.hosts, name, known, isWorking)
  if (pairs !== undefined) return replaceWorking(session, admin, name, pairs, options)
  const replacement = planReplacement(session, name, members, state)
  if (isWorking || replacement.dead.length === 0) assertSuccessorIsListed(session, members, name)
  // Not an error, since this is also the state after a replacement at the same address.
  if (isWorking) {
    const { hosts, cluster } = session.topology
    const removal = `; to remove it without a successor, run "ringkv-deploy scale-in ${name}"`
    session.warn(
      `${name} works, and keeps its replicas: ${session.file} has no new host to take them` +
        (state !== undefined && hosts.length > cluster.replicas ? removal : ''),
    )
  }
  await replaceFailed(session, admin, { name, members, state, ...replacement }, options)
  await followWithBackup(session, { keepCertificates: options.keepCertificates })
}

/** A host that keeps its data is not replaced by declaring its successor lost. */
function assertSuccessorIsListed(
  { topology, file }: DeploySession,
  members: readonly Member[],
  name: string,
): void {
  const [unlisted] = unlistedSuccessors(topology, members, name)
  if (unlisted === undefined || unlisted === name) return
  throw new PlanError(
    `${name} has not been replaced, and ${file} no longer lists its successor, ${unlisted}; ` +
      `to go on, list a new host and repeat this command; to keep ${name}, run "ringkv-deploy replace ${unlisted}"`,
  )
}

/** Asks the host or else the nodes, because the cluster takes a while to notice a failure. */
async function allWork(
  session: DeploySession,
  members: readonly Member[],
  state: HostState | undefined,
): Promise<boolean> {
  if (members.length === 0 || members.some(({ isUp }) => !isUp)) return false
  if (state !== undefined) {
    const running = [...state.nodes.values()].filter(isRunning).map(({ nodeId }) => nodeId)
    return members.every(({ id }) => running.includes(id))
  }
  const responds = ({ id, address }: Member): Promise<boolean> =>
    withAdmin(session, (admin) => admin.call('Status'), [address]).then(
      ({ nodeId }) => nodeId === id,
      () => false,
    )
  return (await Promise.all(members.map(responds))).every(Boolean)
}

interface FailedHost extends Replacement<Member> {
  readonly name: string
  /** All members of the cluster. */
  readonly members: readonly Member[]
  readonly state: HostState | undefined
}

async function replaceFailed(
  session: DeploySession,
  admin: AdminClient,
  { name, members, state, dead, joining: hosts }: FailedHost,
  flags: ReplaceOptions,
): Promise<void> {
  const { output } = session
  const old = members.find(({ successor }) => dead.some(({ id }) => id === successor))
  // The new nodes would join beside the old ones, and the shards would split for them.
  if (old !== undefined && hosts.length > 0 && state === undefined) {
    throw new PlanError(
      `${name} was replacing ${old.host}; to go on with the new host, run "ringkv-deploy replace ${old.host}"`,
    )
  }
  const successors = lostSuccessors(session, members, name)
  const gone = [...successors, ...dead].map(({ id }) => id)
  const program = hosts.length === 0 ? undefined : await joiningPackage(session, members, flags)
  const revokes = flags.keepCertificates !== true && mayRevoke(session, state)
  session.showLayout()
  if (session.isDryRun) {
    const joining = program === undefined ? [] : await planJoining(session, hosts, program)
    const revocation = revokes
      ? [{ host: { address: name }, title: "revoke the old machine's certificates" }]
      : []
    const effect = await effectStage(session, admin, { joining: nodesOf({ hosts }), leaving: gone })
    session.showPlan([revocation, ...joining, [...lossSteps([...successors, ...dead]), ...effect]])
    return
  }
  await runPreflight(session, hosts, flags)
  let revoked: readonly string[] = []
  await session.audited(`replace ${name}`, async () => {
    await awaitNotLive(admin, gone, session)
    if (revokes) {
      retireCertificate(session.certificates, name)
      revoked = await revokeCertificates(session, admin, name, [])
    }
    if (program !== undefined)
      await join(session, admin, hosts, program, { gone, waitMs: flags.waitMs })
    const revokesOthers = session.isSecure && flags.keepCertificates !== true
    revoked = [...revoked, ...(await abandon(session, admin, successors, revokesOthers))]
    await leave(session, admin, dead, true)
    session.notify('waiting for all shards to be fully replicated')
    await awaitFullyReplicated(admin, watchingMoves(session, admin, hosts))
    await updateJoinAddresses(session)
    await confirmUp(admin, hosts, session)
  })
  const added = hosts.flatMap(({ nodes }) => nodes.map(({ address }) => address))
  const outcome =
    gone.length + added.length === 0 ? `${name} has no failed node` : `replaced ${name}`
  if (output.structured) output.data({ lost: gone, added, revoked })
  else output.line(`OK ${outcome}; all shards are fully replicated`)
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
