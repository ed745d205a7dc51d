/** Generates the files of the backup service, which `deploy/host/backup.sh` installs. */
import { readFileSync } from 'node:fs'
import type { BackupSection } from '../topology/backup-schema.ts'
import { nodesOf, type Topology } from '../topology/topology.ts'
import type { Secrets } from './secrets.ts'

/** The relative path is the same in the source tree and in an installed package. */
const TEMPLATE = new URL('../../../deploy/host/ringkv-backup.service', import.meta.url)

/** The contents of the files, by their variables in the script. An empty file is not installed. */
export type BackupFiles = Readonly<
  Record<'UNIT' | 'ENDPOINTS' | 'CREDENTIALS' | 'KEY' | 'S3_CA', string>
>

export function backupUnitName({ cluster }: Topology): string {
  return `ringkv-backup-${cluster.name}.service`
}

/** The name of the service's directory in /etc/ringkv. */
export function directoryNameOf({ cluster }: Topology): string {
  return `${cluster.name}.backup`
}

export function backupFiles(
  topology: Topology,
  backup: BackupSection,
  { variables, s3Ca, key }: Secrets,
): BackupFiles {
  const directory = `/etc/ringkv/${directoryNameOf(topology)}`
  const bundle = s3Ca === '' ? [] : [['AWS_CA_BUNDLE', `${directory}/s3-ca.crt`]]
  return {
    UNIT: readFileSync(TEMPLATE, 'utf8') + settingsOf(topology, backup, directory),
    ENDPOINTS: endpointsFile(topology, backup.host),
    CREDENTIALS: [...variables, ...bundle].map(([name, value]) => `${name}='${value}'\n`).join(''),
    KEY: key,
    S3_CA: s3Ca,
  }
}

/** Most calls go to the first endpoint, so the nodes of the service's own host come first. */
export function endpointsFile(topology: Topology, own: string): string {
  const nodes = nodesOf(topology).toSorted(
    (a, b) => Number(b.host === own) - Number(a.host === own),
  )
  return `RINGKV_ENDPOINTS='${nodes.map(({ address }) => address).join(',')}'\n`
}

function settingsOf({ cluster }: Topology, backup: BackupSection, directory: string): string {
  const isSecure = cluster.security === 'secure'
  const options = {
    'snapshot-every': backup.snapshotEvery,
    keep: backup.keep,
    'segment-every': backup.segmentEvery,
    'max-age': backup.maxAge,
    rate: backup.rate,
    workers: `${backup.workers}`,
    keyspace: backup.keyspaces?.join(','),
    'key-file': backup.keyFile && `${directory}/key`,
    'tls-ca': isSecure ? `${directory}.tls/ca.crt` : undefined,
    'tls-cert': isSecure ? `${directory}.tls/node.crt` : undefined,
    'tls-key': isSecure ? `${directory}.tls/node.key` : undefined,
  }
  // A duration or a size means the same without its spaces, as in "1h 30m".
  const flags = Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name} ${value.replaceAll(/\s/g, '')}`],
  )
  const words = [backup.repository, ...flags].join(' ')
  return [
    `EnvironmentFile=${directory}/endpoints`,
    ...(backup.credentialsFile === undefined ? [] : [`EnvironmentFile=${directory}/credentials`]),
    `ExecStart=/opt/ringkv/current/deploy/host/run.sh kvctl backup run ${words}`,
    '',
  ].join('\n')
}
