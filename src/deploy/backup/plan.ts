/** Plans the steps from the installed backup services to the one that the topology describes. */
import { isDeepStrictEqual } from 'node:util'
import type { TlsMaterial } from '../../security/tls-options.ts'
import { PlanError } from '../plan/plan-error.ts'
import type { Difference } from '../plan/differences.ts'
import type { Plan, Step } from '../plan/step.ts'
import { isOnS3, type BackupSection } from '../topology/backup-schema.ts'
import type { Host, Topology } from '../topology/topology.ts'
import { directoryNameOf, endpointsFile, type BackupFiles } from './files.ts'
import { BACKUP_USER } from './identity.ts'
import type { InstalledBackup } from './state.ts'

export interface BackupChange {
  readonly differences: readonly Difference[]
  readonly plan: Plan
  /** The host on which the plan starts the service, if it does. */
  readonly startsOn?: Host | undefined
}

export interface WantedBackup {
  readonly section: BackupSection
  readonly files: BackupFiles
  /** Undefined in an insecure cluster, and before the certificate is created. */
  readonly certificate: TlsMaterial | undefined
  /** Whether to start the service even if an administrator has stopped it. */
  readonly startsStopped: boolean
}

/** The setting under which a change of each file is shown. */
const SHOWN_AS = {
  UNIT: 'unit',
  ENDPOINTS: 'endpoints',
  CREDENTIALS: 'credentialsFile',
  KEY: 'keyFile',
  S3_CA: 'AWS_CA_BUNDLE',
} as const

export function backupStep(
  { cluster }: Topology,
  host: Host,
  action: 'install' | 'endpoints' | 'start' | 'restart' | 'stop' | 'remove',
  variables: Readonly<Record<string, string>> = {},
): Step {
  const verb = action === 'endpoints' ? 'update the endpoints of' : action
  const title = `${verb} the backup service${action === 'remove' ? ', but not its repository' : ''}`
  const script = {
    name: 'backup',
    variables: { ...variables, CLUSTER: cluster.name, ACTION: action },
  } as const
  return { host, title, script }
}

export function planBackupRemoval(
  topology: Topology,
  installed: readonly InstalledBackup[],
): BackupChange {
  return {
    differences: installed.map(({ host }) => ({
      setting: 'host',
      now: host.address,
      wanted: '(none)',
    })),
    plan: stages(installed.map(({ host }) => backupStep(topology, host, 'remove'))),
  }
}

/**
 * Installs or changes the service. On another host, it is removed just before the new one starts.
 */
export function planBackup(
  topology: Topology,
  installed: readonly InstalledBackup[],
  { section, files, certificate, startsStopped }: WantedBackup,
): BackupChange {
  const host = topology.hosts.find(({ address }) => address === section.host)!
  const own = installed.find((each) => each.host.address === host.address)
  const others = installed.filter((each) => each !== own)
  for (const each of installed) refuseOtherKey(each, section, files)
  const settings = settingsOf(section)
  const changed = changesOf(own ?? others[0], settings, files)
  const variables = {
    ...files,
    SETTINGS: JSON.stringify(settings),
    DIRECTORY: isOnS3(section) ? '' : section.repository,
  }
  const install =
    own === undefined || changed.length > 0
      ? [backupStep(topology, host, 'install', variables)]
      : []
  const certify = planBackupCertificate(
    topology,
    own ?? { host, ca: '', certificate: '' },
    certificate,
  )
  const isDue = install.length > 0 || own!.needsRestart || own!.unit.state !== 'ready'
  const starts = isDue && (startsStopped || own?.isStopped !== true)
  const removal = planBackupRemoval(topology, own === undefined ? [] : others).differences
  return {
    differences: [
      ...changed,
      ...removal,
      ...(own !== undefined && certify.length > 0 ? [replaced('certificate')] : []),
      ...(starts && install.length === 0
        ? [
            {
              setting: 'process',
              now: own!.needsRestart ? 'outdated' : own!.unit.state,
              wanted: 'restarted',
            },
          ]
        : []),
    ],
    plan: stages(
      [...install, ...certify],
      ...planBackupRemoval(topology, others).plan,
      starts ? [backupStep(topology, host, own === undefined ? 'start' : 'restart')] : [],
    ),
    startsOn: starts ? host : undefined,
  }
}

/** Makes a service follow the cluster's nodes and its host's release, without other changes. */
export function planBackupRefresh(topology: Topology, service: InstalledBackup): BackupChange {
  const { host } = service
  const ENDPOINTS = endpointsFile(topology, host.address)
  const isCurrent = service.has('ENDPOINTS', ENDPOINTS)
  const starts = !service.isStopped && (!isCurrent || service.needsRestart)
  return {
    differences: [],
    plan: stages([
      ...(isCurrent ? [] : [backupStep(topology, host, 'endpoints', { ENDPOINTS })]),
      ...(starts ? [backupStep(topology, host, 'restart')] : []),
    ]),
    startsOn: starts ? host : undefined,
  }
}

/** A running service reloads its TLS files, so it needs no restart. */
export function planBackupCertificate(
  topology: Topology,
  { host, ca, certificate }: Pick<InstalledBackup, 'host' | 'ca' | 'certificate'>,
  wanted: TlsMaterial | undefined,
): readonly Step[] {
  if (topology.cluster.security === 'insecure') return []
  if (ca === wanted?.ca && certificate === wanted.certificate) return []
  const variables = {
    PORTS: directoryNameOf(topology),
    USER_NAME: BACKUP_USER,
    CA: wanted?.ca ?? '',
    CERTIFICATE: wanted?.certificate ?? '',
    KEY: wanted?.key ?? '',
  }
  const title = 'install the certificate for the backup service'
  return [{ host, title, script: { name: 'certify', variables } }]
}

/** The change would end a working backup, and overwrite what may be the last copy of its key. */
function refuseOtherKey(
  service: InstalledBackup,
  { repository }: BackupSection,
  { KEY }: BackupFiles,
): void {
  const isInUse = service.unit.state === 'ready' && service.settings?.['repository'] === repository
  if (!isInUse || service.has('KEY', KEY)) return
  throw new PlanError(
    `backup.keyFile differs from the key with which ${service.host.address} writes ${repository}; ` +
      "a repository's encryption cannot change, so undo that or set a new backup.repository",
  )
}

/** Without the names of the local files, which differ between administrators. */
function settingsOf(section: BackupSection): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(section).filter(([name]) => !name.endsWith('File')))
}

function changesOf(
  service: InstalledBackup | undefined,
  wanted: Readonly<Record<string, unknown>>,
  files: BackupFiles,
): readonly Difference[] {
  const now = service?.settings
  if (service === undefined || now === undefined) {
    return ['host', 'repository'].map((setting) => ({
      setting,
      now: '(none)',
      wanted: wanted[setting],
    }))
  }
  const settings = [...new Set([...Object.keys(wanted), ...Object.keys(now)])]
    .filter((name) => !isDeepStrictEqual(now[name], wanted[name]))
    .map((setting) => ({ setting, now: now[setting], wanted: wanted[setting] }))
  const contents = (Object.keys(SHOWN_AS) as (keyof BackupFiles)[])
    .filter((file) => !service.has(file, files[file]))
    // The unit follows from the settings.
    .filter((file) => file !== 'UNIT' || settings.length === 0)
  return [...settings, ...contents.map((file) => replaced(SHOWN_AS[file]))]
}

function replaced(setting: string): Difference {
  return { setting, now: 'previous content', wanted: 'new content' }
}

function stages(...all: Plan): Plan {
  return all.filter((stage) => stage.length > 0)
}
