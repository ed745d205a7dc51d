/** The backup services that are installed on hosts, as `deploy/host/backup.sh` reports them. */
import { createHash } from 'node:crypto'
import { settleInParallel } from '../../base/parallel.ts'
import { lastFailureIn, readUnit, type Unit } from '../cluster/units.ts'
import type { Remote } from '../remote/ssh.ts'
import type { Host, Topology } from '../topology/topology.ts'
import type { BackupFiles } from './files.ts'

export interface InstalledBackup {
  readonly host: Host
  /** The values of the section that it was installed from; undefined if that was interrupted. */
  readonly settings: Readonly<Record<string, unknown>> | undefined
  /** Whether one of its files has this content. Secrets are compared by their digests. */
  has(file: keyof BackupFiles, content: string): boolean
  /** Its trusted CAs and its certificate, as PEM; empty if missing. */
  readonly ca: string
  readonly certificate: string
  /** The status text of a ready unit is the name of its protected timestamp. */
  readonly unit: Unit
  /** Why its process last exited, unless it has recovered. */
  readonly failure: string | undefined
  /** Whether an administrator has stopped it. */
  readonly isStopped: boolean
  /** Whether its files or the host's release have changed since it was started. */
  readonly needsRestart: boolean
}

export interface BackupSurvey {
  readonly installed: readonly InstalledBackup[]
  /** By address, why a host did not respond. */
  readonly unreachable: ReadonlyMap<string, string>
}

export async function surveyBackups(
  { remote, parallel, topology }: { remote: Remote; parallel: number; topology: Topology },
  hosts: readonly Host[],
): Promise<BackupSurvey> {
  const variables = { CLUSTER: topology.cluster.name, ACTION: 'inspect' }
  const results = await settleInParallel(hosts, parallel, async (host) =>
    readInstalled(await remote.run(host, { name: 'backup', variables }), host),
  )
  const installed: InstalledBackup[] = []
  const unreachable = new Map<string, string>()
  for (const [index, result] of results.entries()) {
    if (result.status === 'rejected') {
      unreachable.set(hosts[index]!.address, (result.reason as Error).message)
    } else if (result.value !== undefined) installed.push(result.value)
  }
  return { installed, unreachable }
}

function readInstalled(text: string, host: Host): InstalledBackup | undefined {
  const lines = new Map([...text.matchAll(/^(\S+) (\S*)$/gm)].map(([, name, data]) => [name, data]))
  if (!lines.has('unit')) return undefined
  const field = (name: string): string => Buffer.from(lines.get(name) ?? '', 'base64').toString()
  const unit = readUnit(field('unit'))
  const [running, current] = [field('running').trim(), field('current').trim()]
  const isOutdated = running !== '' && running !== current
  const isFailing = unit.state === 'crashed' || (unit.state === 'starting' && unit.restarts > 0)
  const settings = field('settings.json')
  return {
    host,
    settings: settings === '' ? undefined : (JSON.parse(settings) as Record<string, unknown>),
    has: (file, content) => field(file).trim() === digestOf(content),
    ca: field('ca'),
    certificate: field('certificate'),
    unit,
    failure: isFailing ? lastFailureIn(field('journal')) : undefined,
    isStopped: lines.has('stopped'),
    needsRestart: lines.has('changed') || isOutdated,
  }
}

function digestOf(content: string): string {
  return content === '' ? '' : createHash('sha256').update(content).digest('hex')
}
