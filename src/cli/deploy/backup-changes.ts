/** Makes the backup service follow the topology, for the commands that change a cluster. */
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { backupFiles } from '../../deploy/backup/files.ts'
import * as identity from '../../deploy/backup/identity.ts'
import {
  planBackup,
  planBackupCertificate,
  planBackupRefresh,
  planBackupRemoval,
  type BackupChange,
} from '../../deploy/backup/plan.ts'
import { readSecrets } from '../../deploy/backup/secrets.ts'
import { surveyBackups, type InstalledBackup } from '../../deploy/backup/state.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import { revocationsOf } from '../../deploy/cluster/revocation.ts'
import type { CertificateOf } from '../../deploy/plan/certificate-plan.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { ExecutionError } from '../../deploy/plan/execute.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Plan, Step } from '../../deploy/plan/step.ts'
import type { BackupSection } from '../../deploy/topology/backup-schema.ts'
import type { Host, Topology } from '../../deploy/topology/topology.ts'
import { awaitBackup } from './backup-service.ts'
import { withAdmin } from './cluster-version.ts'
import type { DeploySession } from './session.ts'

export interface PendingBackup extends BackupChange {
  /** Takes the deployment lock and executes the plan. Does nothing in a dry run. */
  apply(): Promise<void>
}

interface Options {
  /** Whether to start the service even if an administrator has stopped it. */
  readonly startsStopped?: boolean
  readonly keepCertificates?: boolean | undefined
  /** The addresses of nodes that have left, although the topology still lists them. */
  readonly gone?: readonly string[]
}

const NOTHING: PendingBackup = { differences: [], plan: [], apply: () => Promise.resolve() }

/** Compares the service with the topology. Throws if its local files are unusable. */
export async function pendingBackup(
  session: DeploySession,
  options: Options = {},
): Promise<PendingBackup> {
  const { backup, hosts } = session.topology
  if (backup === undefined) return removal(session, await installedOn(session, session.hosts))
  if (!session.hosts.some(({ address }) => address === backup.host)) return NOTHING
  const required = hosts.filter(({ address }) => address === backup.host)
  return installation(session, backup, await installedOn(session, hosts, required), options)
}

/**
 * Call after the nodes or their release have changed. A service on the right host gets only the new
 * endpoints and release. The command itself has succeeded, so a failure is only reported.
 */
export async function followWithBackup(
  session: DeploySession,
  options: Options = {},
): Promise<void> {
  const { backup } = session.topology
  if (backup === undefined) return
  if (session.isDryRun) {
    session.notify(`afterwards, the backup service on ${backup.host} is brought up to date`)
    return
  }
  try {
    const topology = remaining(session, options)
    const required = topology.hosts.filter(({ address }) => address === backup.host)
    const installed = await installedOn(session, topology.hosts, required)
    const [only, ...others] = installed
    if (only?.host.address !== backup.host || only.settings === undefined || others.length > 0) {
      await installation(session, backup, installed, options).apply()
      return
    }
    const change = planBackupRefresh(topology, only)
    await pending(session, change, () => carryOut(session, change)).apply()
  } catch (error) {
    session.throwIfAborted()
    session.notify(`warning: ${(error as Error).message}`)
    session.notify(
      'the backup service is not up to date; fix the cause and run "ringkv-deploy config"',
    )
  }
}

/** The steps that remove the service from hosts that are about to be erased. */
export async function backupErasure(session: DeploySession, hosts: readonly Host[]): Promise<Plan> {
  return planBackupRemoval(session.topology, await installedOn(session, hosts)).plan
}

/** Throws `PlanError` if no node would remain on the host of the service. */
export function assertBackupHostStays({ topology }: DeploySession, staying: readonly Host[]): void {
  const host = topology.backup?.host
  if (host === undefined || staying.some(({ address }) => address === host)) return
  throw new PlanError(
    `${host} runs the backup service; set backup.host to another host, and run this command again`,
  )
}

/**
 * The steps that give the service its current certificate, and the CAs that its host trusts.
 * @param renewed the certificate files that a dry run would renew
 */
export async function backupCertificateSteps(
  session: DeploySession,
  certificateOf: CertificateOf,
  renewed: readonly string[] = [],
): Promise<readonly Step[]> {
  const own = identity.backupCertificateIn(session.certificates)
  if (own === undefined) return []
  return (await installedOn(session, session.hosts)).flatMap((service) => {
    const wanted = { ...own, ca: certificateOf(service.host)?.ca ?? own.ca }
    const isKnown = !renewed.includes(identity.BACKUP_CERTIFICATE)
    return planBackupCertificate(session.topology, service, isKnown ? wanted : undefined)
  })
}

/** Throws `ExecutionError` if one of the `required` hosts does not respond. */
async function installedOn(
  session: DeploySession,
  hosts: readonly Host[],
  required = hosts,
): Promise<readonly InstalledBackup[]> {
  const { installed, unreachable } = await surveyBackups(session, hosts)
  const failures = required.flatMap(({ address }) =>
    unreachable.has(address) ? [`${address}: ${unreachable.get(address)!}`] : [],
  )
  if (failures.length > 0) throw new ExecutionError(failures.join('\n'))
  return installed
}

function remaining({ topology }: DeploySession, { gone = [] }: Options): Topology {
  return { ...topology, hosts: hostsWith(topology.hosts, (address) => !gone.includes(address)) }
}

function pending(
  session: DeploySession,
  change: BackupChange,
  work: () => Promise<void>,
): PendingBackup {
  if (change.plan.length === 0) return NOTHING
  const apply = async (): Promise<void> => {
    if (!session.isDryRun) await session.audited('change the backup service', work)
  }
  return { ...change, apply }
}

function removal(session: DeploySession, installed: readonly InstalledBackup[]): PendingBackup {
  const change = planBackupRemoval(session.topology, installed)
  return pending(session, change, async () => {
    // The user goes first: once the service is gone, a repeated command would find nothing to do.
    if (session.isSecure) await withAdmin(session, identity.dropBackupUser)
    await session.execute(change.plan)
    adviseRelease(session, installed, '')
  })
}

function installation(
  session: DeploySession,
  section: BackupSection,
  installed: readonly InstalledBackup[],
  options: Options,
): PendingBackup {
  const { certificates, isSecure } = session
  const topology = remaining(session, options)
  const files = backupFiles(
    topology,
    section,
    readSecrets(section, session.file, certificates.path),
  )
  if (isSecure) identity.checkSuppliedCertificate(certificates)
  const plan = (): BackupChange =>
    planBackup(topology, installed, {
      section,
      files,
      startsStopped: options.startsStopped === true,
      certificate: isSecure ? identity.backupCertificateIn(certificates) : undefined,
    })
  const first = plan()
  return pending(session, first, async () => {
    if (first.startsOn !== undefined) {
      const mayBeLost = installed.length === 0 && options.keepCertificates !== true
      if (isSecure) await withAdmin(session, (admin) => prepareCluster(session, admin, mayBeLost))
    } else if (isSecure) await identity.issueBackupCertificate(certificates, false)
    await carryOut(session, plan(), installed)
  })
}

async function carryOut(
  session: DeploySession,
  { plan, startsOn }: BackupChange,
  before: readonly InstalledBackup[] = [],
): Promise<void> {
  await session.execute(plan)
  if (startsOn !== undefined) adviseRelease(session, before, await awaitBackup(session, startsOn))
}

/**
 * Creates the identity of the service.
 * @param mayBeLost whether no reachable host has the service, so that a lost one may have its key
 */
async function prepareCluster(
  session: DeploySession,
  admin: AdminClient,
  mayBeLost: boolean,
): Promise<void> {
  const { certificates } = session
  const isExposed =
    mayBeLost &&
    identity.backupCertificateIn(certificates) !== undefined &&
    (await identity.hasBackupUser(admin))
  await identity.issueBackupCertificate(certificates, isExposed)
  if (isExposed) await revokePrevious(session, admin)
  await identity.ensureBackupUser(admin)
  await Promise.all(
    session.endpoints.map((address) =>
      withAdmin(session, (node) => identity.awaitBackupUser(node, session), [address]),
    ),
  )
}

async function revokePrevious(
  { certificates: folder, notify }: DeploySession,
  admin: AdminClient,
): Promise<void> {
  const { BACKUP_CERTIFICATE, BACKUP_USER } = identity
  if (!folder.canSign) {
    notify(
      `if a lost host has the certificate of ${BACKUP_USER}, replace it and run "kvctl cert revoke"`,
    )
    return
  }
  const certificates = revocationsOf(folder, BACKUP_CERTIFICATE, `user ${BACKUP_USER}`, [])
  if (certificates.length === 0) return
  await withRetries(() => admin.call('RevokeCertificates', { certificates }))
  notify(`revoked the earlier certificates of ${BACKUP_USER}, since no reachable host has them`)
}

/** A protected timestamp is not released here, because another process may continue its backup. */
function adviseRelease(
  { notify, kvctlHints }: DeploySession,
  before: readonly InstalledBackup[],
  current: string,
): void {
  for (const { unit } of before) {
    if (unit.status === '' || unit.status === current) continue
    const command = kvctlHints.command('backup release', [unit.status])
    notify(`the previous repository is kept; if nothing writes to it anymore, run "${command}"`)
  }
}
