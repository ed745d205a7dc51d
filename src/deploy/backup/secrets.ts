/**
 * Reads the backup's S3 credentials and encryption key on the administrator's machine. No message
 * quotes the content of these files.
 */
import { dirname, resolve, sep } from 'node:path'
import { invalid } from '../../base/errors.ts'
import { certificatesIn } from '../../security/pem.ts'
import { readPrivate, readPublic } from '../../security/private-file.ts'
import type { BackupSection } from '../topology/backup-schema.ts'

const REQUIRED = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']
const KNOWN = [
  ...REQUIRED,
  ...['AWS_SESSION_TOKEN', 'AWS_REGION', 'AWS_DEFAULT_REGION'],
  ...['AWS_ENDPOINT_URL', 'AWS_ENDPOINT_URL_S3', 'AWS_CA_BUNDLE'],
]

/** An assignment that means the same to a shell, so that the file also serves `kvctl`. */
const ASSIGNMENT =
  /^(?:export +)?(\w+)=(?:'([^'\p{Cc}]+)'|"([^'"$`\\\p{Cc}]+)"|([\w+/=.,:@%[\]-]+))$/u

export interface Secrets {
  /** The `AWS_*` variables, without `AWS_CA_BUNDLE`. No value contains `'`. */
  readonly variables: ReadonlyMap<string, string>
  /** The content of the file that `AWS_CA_BUNDLE` names; empty if there is none. */
  readonly s3Ca: string
  /** 64 hexadecimal digits; empty if the repository is not encrypted. */
  readonly key: string
}

/** @param tlsDirectory the cluster's certificates, which `destroy` deletes */
export function readSecrets(
  { credentialsFile, keyFile }: BackupSection,
  topologyFile: string,
  tlsDirectory: string,
): Secrets {
  const pathOf = (name: string): string => {
    const path = resolve(dirname(topologyFile), name)
    if (!path.startsWith(tlsDirectory + sep)) return path
    throw invalid(`"ringkv-deploy destroy" would delete ${path}; keep it outside ${tlsDirectory}`)
  }
  return {
    key: keyFile === undefined ? '' : readKey(pathOf(keyFile)),
    ...(credentialsFile === undefined
      ? { variables: new Map(), s3Ca: '' }
      : readCredentials(pathOf(credentialsFile))),
  }
}

function readKey(path: string): string {
  const key = readPrivate(path, 'backup.keyFile').trim().toLowerCase()
  if (/^[\da-f]{64}$/.test(key)) return key
  throw invalid(`${path} must contain 64 hexadecimal digits; create it with "openssl rand -hex 32"`)
}

function readCredentials(path: string): Omit<Secrets, 'key'> {
  const variables = new Map<string, string>()
  const lines = readPrivate(path, 'backup.credentialsFile').split('\n')
  for (const [index, line] of lines.map((each) => each.trim()).entries()) {
    if (line === '' || line.startsWith('#')) continue
    const place = `${path}:${index + 1}`
    const [, name, single, double, plain] = ASSIGNMENT.exec(line) ?? []
    if (name === undefined) throw invalid(`${place}: expected NAME=VALUE or NAME='VALUE'`)
    if (!KNOWN.includes(name)) throw invalid(`${place}: expected one of ${KNOWN.join(', ')}`)
    if (variables.has(name)) throw invalid(`${place}: ${name} is set twice`)
    variables.set(name, (single ?? double ?? plain)!)
  }
  const missing = REQUIRED.filter((name) => !variables.has(name))
  if (missing.length > 0) throw invalid(`${path} does not set ${missing.join(' and ')}`)
  const bundle = variables.get('AWS_CA_BUNDLE')
  variables.delete('AWS_CA_BUNDLE')
  return { variables, s3Ca: bundle === undefined ? '' : readBundle(resolve(dirname(path), bundle)) }
}

/** Returns only the certificates, since the copy on the host is not private. */
function readBundle(path: string): string {
  return certificatesIn(readPublic(path, 'AWS_CA_BUNDLE'), path).join('')
}
