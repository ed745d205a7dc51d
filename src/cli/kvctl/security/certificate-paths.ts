/** Locates the certificate directory and the CA key for `kvctl`. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { KvctlCommand } from '../common/command.ts'
import type { CertificateStore } from '../../../security/store.ts'
import { devCertificatePaths } from '../../../local-cluster/dev-certificates.ts'
import { ENDPOINTS_FILE } from '../common/session.ts'

export interface StoreFlags {
  readonly certs?: string
  readonly caKey?: string
}

/** Paths of the certificate directory and the CA key. */
export interface CertificatePaths {
  readonly certs: string
  readonly caKey: string
}

export const DEFAULT_PATHS: CertificatePaths = { certs: 'certs', caKey: join('ca', 'ca.key') }

export function withCertificatePaths(command: KvctlCommand): KvctlCommand {
  return command
    .option('--certs <directory>', 'certificate directory (default: certs)')
    .option(
      '--ca-key <file>',
      'private key of the CA, stored apart from the certificates (default: ca/ca.key)',
    )
}

/**
 * Falls back to the files of `kvctl dev --secure` if no path is given and the defaults do not
 * exist.
 */
export function certificatePathsOf(flags: StoreFlags): CertificatePaths {
  const isNamed = flags.certs !== undefined || flags.caKey !== undefined
  const hasOwn = existsSync(DEFAULT_PATHS.certs) || existsSync(DEFAULT_PATHS.caKey)
  const dev = devCertificatePaths(dirname(ENDPOINTS_FILE))
  const isDev = !isNamed && !hasOwn && existsSync(dev.caKey)
  return { ...(isDev ? dev : DEFAULT_PATHS), ...flags }
}

/** Imports the store lazily, because help and completion also load this file. */
export async function openStore({ certs, caKey }: CertificatePaths): Promise<CertificateStore> {
  const { CertificateStore } = await import('../../../security/store.ts')
  return new CertificateStore({ directory: certs, authorityKey: caKey, nowMs: Date.now() })
}
