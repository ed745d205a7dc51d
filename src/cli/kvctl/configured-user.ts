/** The user that kvctl acts as, as far as that is known without asking the cluster. */
import { readFileSync } from 'node:fs'
import { findCertificate, findLogin, type CertificateFlags, type Environment } from './session.ts'

/** Undefined with a token, without credentials, and if they cannot be read. */
export async function configuredUser(
  flags: CertificateFlags,
  variables: Environment['variables'],
): Promise<string | undefined> {
  try {
    // A node prefers a login to a certificate.
    const { user, token } = findLogin(variables)
    if (user !== undefined || token !== undefined) return user
    const path = findCertificate(flags, variables)?.certificate
    if (path === undefined) return undefined
    const { X509Certificate } = await import('node:crypto')
    const { peerNameOf } = await import('../../security/subject.ts')
    return peerNameOf(new X509Certificate(readFileSync(path)).toLegacyObject())
  } catch {
    // The command has already failed for this reason.
    return undefined
  }
}
