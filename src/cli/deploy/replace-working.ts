/** Replaces a working host: each of its nodes gives its replicas to one node of the successor. */
import { hasCode } from '../../base/errors.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import { watchingCrashes } from '../../deploy/cluster/crashes.ts'
import { membersOf } from '../../deploy/cluster/members.ts'
import { certificatesOn, retireCertificate } from '../../deploy/cluster/revocation.ts'
import { until } from '../../deploy/cluster/waiting.ts'
import { PlanError, type Package } from '../../deploy/plan/deploy-plan.ts'
import { planErasure } from '../../deploy/plan/erase-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Plan } from '../../deploy/plan/step.ts'
import type { Succession } from '../../deploy/plan/succession.ts'
import { nodesOf, type Host } from '../../deploy/topology/topology.ts'
import type { Planned } from '../kvctl/tasks/planned.ts'
import { assertBackupHostStays, backupErasure, followWithBackup } from './backup-changes.ts'
import { join, planJoining, updateJoinAddresses } from './joining.ts'
import { revokeCertificates } from './leaving.ts'
import { awaitTasks } from './moves.ts'
import { packageOf, type PackageFlags } from './package-file.ts'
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
  const program = await packageOf(session, flags)
  const revokes = session.isSecure && keepCertificates !== true
  const replacement = { session, admin, name, old, joining, pairs, program, revokes }
  const planned = await requestTasks(replacement, true).catch(explainOlderCluster)
  session.showLayout()
  if (session.isDryRun) {
    await showPlan(replacement, planned)
    await followWithBackup(session)
    return
  }
  await runPreflight(session, joining, flags)
  const staying = (await membersOf(admin)).filter(({ host }) => host !== name)
  const members = new Set([...staying.map(({ address }) => address), ...added])
  const gone = session.endpoints.filter((address) => !members.has(address))
  let revoked: readonly string[] = []
  await session.audited(`replace ${name}`, async () => {
    await moveReplicas(replacement, flags.waitMs)
    revoked = await cleanUp(replacement)
    await updateJoinAddresses(session, gone)
  })
  await followWithBackup(session, { gone, keepCertificates })
  const advice =
    old.length > 0
      ? `delete it from ${file}, or it will be deployed again`
      : `it was not erased, because ${file} does not list it`
  if (output.structured)
    output.data({ lost: [], replaced: pairs.map(({ node }) => node), added, revoked })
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

function explainOlderCluster(error: unknown): never {
  if (!hasCode(error, 'UNIMPLEMENTED')) throw error
  throw new PlanError(
    'this cluster cannot replace a working host until it is upgraded and finalized; ' +
      'set balance=0 with kvctl, run scale-out and scale-in, and then set balance=1',
  )
}

async function showPlan(replacement: Replacement, planned: readonly Planned[]): Promise<void> {
  const { session, admin, name, joining, pairs, program, revokes } = replacement
  const host = { address: name }
  const { shards } = await withRetries(() => admin.call('Status'))
  const bytes = planned.reduce((sum, each) => sum + (each.bytes ?? 0), 0)
  const moves = pairs
    .filter((_, at) => !planned[at]!.nothing)
    .map(({ node, address }) => ({ host, title: `replace node ${node} with ${address}` }))
  session.showPlan([
    ...(await planJoining(session, joining, program)),
    [...moves, effectStep({ shardsBefore: shards, shardsAfter: shards, bytes })],
    revokes ? [{ host, title: 'revoke its certificates' }] : [],
    ...(await erasure(replacement)),
  ])
}

async function moveReplicas(replacement: Replacement, waitMs: number): Promise<void> {
  const { session, admin, joining, program } = replacement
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
  await awaitTasks(admin, ids, watchingCrashes(session, joining))
  // A task can leave the list without having succeeded, and the old data is deleted next.
  await until(session, async () => {
    const left = (await membersOf(admin)).find(({ host }) => host === replacement.name)
    return left === undefined ? '' : `node ${left.id} is still a member`
  })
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
