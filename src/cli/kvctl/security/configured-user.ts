/** Determines kvctl's user from the local credentials, without contacting the cluster. */
import { readFileSync } from 'node:fs'
import {
  findCertificate,
  findLogin,
  type CertificateFlags,
  type Environment,
} from '../common/session.ts'

/** Returns undefined for a token, and if the credentials are missing or unreadable. */
export async function configuredUser(
  flags: CertificateFlags,
  variables: Environment['variables'],
): Promise<string | undefined> {
  try {
    // As on the server, a login takes precedence over a certificate.
    const { user, token } = findLogin(variables)
    if (user !== undefined || token !== undefined) return user
    const path = findCertificate(flags, variables)?.certificate
    if (path === undefined) return undefined
    const { X509Certificate } = await import('node:crypto')
    const { peerNameOf } = await import('../../../security/subject.ts')
    return peerNameOf(new X509Certificate(readFileSync(path)).toLegacyObject())
  } catch {
    // The command has already failed for this reason.
    return undefined
  }
}
