/** Replaces a working host: each of its nodes gives its replicas to one node of the successor. */
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import { membersOf, type Member } from '../../deploy/cluster/members.ts'
import { certificatesOn, retireCertificate } from '../../deploy/cluster/revocation.ts'
import { confirmUp, until } from '../../deploy/cluster/waiting.ts'
import { type Package } from '../../deploy/plan/deploy-plan.ts'
import { planErasure } from '../../deploy/plan/erase-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Plan } from '../../deploy/plan/step.ts'
import type { Succession } from '../../deploy/plan/succession.ts'
import { nodesOf, type Host } from '../../deploy/topology/topology.ts'
import type { Planned } from '../kvctl/tasks/planned.ts'
import { assertBackupHostStays, backupErasure, followWithBackup } from './backup-changes.ts'
import { join, joiningPackage, planJoining, updateJoinAddresses, watchingMoves } from './joining.ts'
import { abandon, lossSteps, lostSuccessors, revokeCertificates } from './leaving.ts'
import { awaitFullyReplicated, awaitTasks } from './moves.ts'
import type { PackageFlags } from './package-file.ts'
import { runPreflight, type PreflightFlags } from './preflight.ts'
import type { DeploySession } from './session.ts'
import { effectStep } from './shard-effects.ts'

export interface ReplaceOptions extends PackageFlags, PreflightFlags {
  readonly waitMs: number
  readonly keepCertificates?: boolean
}

interface Replacement {
  readonly session: DeploySession
  readonly admin: AdminClient
  /** The address of the old host. */
  readonly name: string
  /** The old host; empty if the topology no longer says how to reach it. */
  readonly old: readonly Host[]
  readonly joining: readonly Host[]
  readonly pairs: readonly Succession[]
  readonly program: Package
  readonly revokes: boolean
  /** The successors of an earlier attempt, which have died. */
  readonly lost: readonly Member[]
}

export async function replaceWorking(
  session: DeploySession,
  admin: AdminClient,
  name: string,
  pairs: readonly Succession[],
  flags: ReplaceOptions,
): Promise<void> {
  const {
    topology: { hosts },
    output,
    file,
  } = session
  const { keepCertificates } = flags
  const added = pairs.map(({ address }) => address)
  const old = hosts.filter(({ address }) => address === name)
  const joining = hostsWith(hosts, (address) => added.includes(address))
  assertBackupHostStays(
    session,
    hosts.filter((host) => !old.includes(host)),
  )
  const members = await membersOf(admin)
  const program = await joiningPackage(session, members, flags)
  const lost = lostSuccessors(session, members, name)
  const revokes = session.isSecure && keepCertificates !== true
  const replacement = { session, admin, name, old, joining, pairs, program, revokes, lost }
  const planned = await requestTasks(replacement, true)
  session.showLayout()
  if (session.isDryRun) {
    await showPlan(replacement, planned)
    await followWithBackup(session)
    return
  }
  await runPreflight(session, joining, flags)
  const staying = members.filter(({ host }) => host !== name).map(({ address }) => address)
  const gone = session.endpoints.filter((it) => !staying.includes(it) && !added.includes(it))
  let revoked: readonly string[] = []
  await session.audited(`replace ${name}`, async () => {
    revoked = await moveReplicas(replacement, flags.waitMs)
    revoked = [...revoked, ...(await cleanUp(replacement))]
    await updateJoinAddresses(session, gone)
    await confirmUp(admin, joining, session)
  })
  await followWithBackup(session, { gone, keepCertificates })
  const advice =
    old.length > 0
      ? `delete it from ${file}, or it will be deployed again`
      : `it was not erased, because ${file} does not list it`
  if (output.structured)
    output.data({
      lost: lost.map(({ id }) => id),
      replaced: pairs.map(({ node }) => node),
      added,
      revoked,
    })
  else output.line(`OK replaced ${name}; ${advice}`)
}

/** Safe to repeat: the cluster returns a task that is already running. */
async function requestTasks(
  { session, admin, pairs }: Replacement,
  plan: boolean,
): Promise<readonly Planned[]> {
  const planned: Planned[] = []
  for (const pair of pairs) {
    planned.push(
      await withRetries(() => admin.call('ReplaceNode', { ...pair, plan, by: session.user })),
    )
  }
  return planned
}

async function showPlan(replacement: Replacement, planned: readonly Planned[]): Promise<void> {
  const { session, admin, name, joining, pairs, program, revokes, lost } = replacement
  const host = { address: name }
  const { shards } = await withRetries(() => admin.call('Status'))
  const bytes = planned.reduce((sum, each) => sum + (each.bytes ?? 0), 0)
  const moves = pairs
    .filter((_, at) => !planned[at]!.nothing)
    .map(({ node, address }) => ({ host, title: `replace node ${node} with ${address}` }))
  session.showPlan([
    ...(await planJoining(session, joining, program)),
    [
      ...lossSteps(lost),
      ...moves,
      effectStep({ shardsBefore: shards, shardsAfter: shards, bytes }),
    ],
    revokes ? [{ host, title: 'revoke its certificates' }] : [],
    ...(await erasure(replacement)),
  ])
}

/** Returns the serial numbers of the certificates of dead successors, which it has revoked. */
async function moveReplicas(replacement: Replacement, waitMs: number): Promise<readonly string[]> {
  const { session, admin, name, old, joining, program, revokes } = replacement
  const ids: number[] = []
  // The tasks must precede the join, or the cluster would split for the new nodes. They suspend
  // balancing, so they follow the installation, which may fail.
  const beforeStart = async (): Promise<void> => {
    for (const { task } of await requestTasks(replacement, false)) {
      if (task?.id == null) continue
      ids.push(task.id)
      session.notify(`task ${task.id}: ${task.text}`)
    }
  }
  await join(session, admin, joining, program, { waitMs, beforeStart })
  const members = await membersOf(admin)
  const silent = members.filter(({ isUp }) => !isUp)
  // Otherwise the tasks would wait until a dead host, which the topology omits, counts as down.
  for (const { id: node } of silent.filter(({ host }) => host === name && old.length === 0)) {
    const request = { node, remove: true, lost: true, by: session.user }
    await withRetries(() => admin.call('DrainNode', request))
  }
  // A successor that has lost its disk has joined again, under a new id.
  const wiped = silent.filter(({ address }) =>
    members.some((it) => it.isUp && it.address === address && it.host === joining[0]?.address),
  )
  const lost = [...replacement.lost, ...wiped]
  const revoked = await abandon(session, admin, lost, revokes)
  await awaitTasks(admin, ids, watchingMoves(session, admin, joining))
  if (lost.length > 0) await awaitFullyReplicated(admin, watchingMoves(session, admin, joining))
  // A task can leave the list without having succeeded, and the old data is deleted next.
  await until(session, async () => {
    const left = (await membersOf(admin)).find(({ host }) => host === name)
    return left === undefined ? '' : `node ${left.id} is still a member`
  })
  return revoked
}

/** Returns the serial numbers of the revoked certificates. */
async function cleanUp(replacement: Replacement): Promise<readonly string[]> {
  const { session, admin, name, old, revokes } = replacement
  let revoked: readonly string[] = []
  if (revokes) {
    const states = await inspectHosts(session.remote, old, session.parallel)
    retireCertificate(session.certificates, name)
    revoked = await revokeCertificates(session, admin, name, certificatesOn(states.get(name)))
  }
  await session.execute(await erasure(replacement))
  await session.forgetNodes(nodesOf({ hosts: old }).map(({ address }) => address))
  return revoked
}

async function erasure({ session, old }: Replacement): Promise<Plan> {
  const states = await inspectHosts(session.remote, old, session.parallel)
  return [...(await backupErasure(session, old)), ...planErasure(session.topology, old, states)]
}
