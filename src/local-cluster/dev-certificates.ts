/** The certificates of a secure local cluster: one shared by its nodes and one for its user. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { CredentialFiles } from '../security/credentials.ts'
import { expiresSoon } from '../security/lifetime.ts'

const HOSTS = ['localhost', '127.0.0.1']
const USER = 'admin'
const DAY_MS = 24 * 3600 * 1000

/** Whether the cluster in this data directory has certificates. */
export function isSecure(data: string): boolean {
  return existsSync(userFiles(data).certificate)
}

export function nodeFiles(data: string): CredentialFiles {
  return filesOf(data, `node-${HOSTS[0]!}`)
}

export function userFiles(data: string): CredentialFiles {
  return filesOf(data, `client-${USER}`)
}

/** Paths of the certificate directory and the CA key within a data directory. */
export function devCertificatePaths(data: string): {
  readonly certs: string
  readonly caKey: string
} {
  return { certs: join(data, 'certs'), caKey: join(data, 'ca', 'ca.key') }
}

/** Creates missing certificates and renews those that expire soon. */
export async function ensureCertificates(data: string): Promise<void> {
  const { CertificateStore } = await import('../security/store.ts')
  const nowMs = Date.now()
  const { certs, caKey: authorityKey } = devCertificatePaths(data)
  const store = new CertificateStore({ directory: certs, authorityKey, nowMs })
  if (!existsSync(authorityKey)) await store.createAuthority('RingKV dev', 3650 * DAY_MS)
  const subjects = [
    { files: nodeFiles(data), subject: { hosts: HOSTS } },
    { files: userFiles(data), subject: { user: USER } },
  ]
  // The user's certificate is created last: its presence tells the next start that all exist.
  for (const { files, subject } of subjects) {
    if (!existsSync(files.certificate)) await store.create(subject, 365 * DAY_MS)
  }
  const ending = store
    .list()
    .filter((certificate) => certificate.kind !== 'CA' && expiresSoon(certificate, nowMs))
    .map(({ file }) => file)
  if (ending.length > 0) await store.renew(ending, 365 * DAY_MS)
}

function filesOf(data: string, name: string): CredentialFiles {
  const { certs } = devCertificatePaths(data)
  return {
    ca: join(certs, 'ca.crt'),
    certificate: join(certs, `${name}.crt`),
    key: join(certs, `${name}.key`),
  }
}
