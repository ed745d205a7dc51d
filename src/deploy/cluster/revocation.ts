/** Finds the certificates to revoke when a machine leaves the cluster. */
import { X509Certificate } from 'node:crypto'
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { systemClock } from '../../base/clock.ts'
import { replaceFile } from '../../base/replace-file.ts'
import { certificateIdOf } from '../../security/certificate-id.ts'
import { keyFileOf } from '../../security/file-names.ts'
import { lifetimeOf } from '../../security/lifetime.ts'
import { PRIVATE_MODE, PUBLIC_MODE } from '../../security/private-file.ts'
import { hostFileOf, type CertificateFolder } from '../certificates/folder.ts'
import type { HostState } from '../plan/host-state.ts'

/** The directory in which the certificate store keeps the certificates that it has renewed. */
const ARCHIVE = 'replaced'

interface Revocation extends Readonly<ReturnType<typeof certificateIdOf>> {
  readonly name: string
  /** Expiry, in microseconds since 1970. */
  readonly endsAt: number
}

/**
 * Archives the host's certificate, so that the next machine with this address gets a new one. Call
 * it before the revocation: a revoked certificate must never be installed.
 */
export function retireCertificate(folder: CertificateFolder, host: string): void {
  const file = hostFileOf({ address: host })
  if (!existsSync(folder.fileOf(file))) return
  const { serialNumber } = folder.certificatesOf(file)[0]!
  const archived = join(folder.fileOf(ARCHIVE), `${stemOf(host)}-${serialNumber}.crt`)
  const [certificate, key] = [folder.fileOf(file), folder.fileOf(keyFileOf(file))]
  // The contents are copied, because the files may be symbolic links.
  replaceFile(archived, readFileSync(certificate, 'utf8'), PUBLIC_MODE)
  // A key that the administrator supplied may be the only copy.
  if (!folder.canSign && existsSync(key)) {
    replaceFile(keyFileOf(archived), readFileSync(key, 'utf8'), PRIVATE_MODE)
  }
  if (isLinkTarget(folder, file)) return
  for (const path of [key, certificate]) rmSync(path, { force: true })
}

/** Whether the certificate of another host is a symbolic link to this file. */
function isLinkTarget(folder: CertificateFolder, file: string): boolean {
  const path = folder.fileOf(file)
  if (lstatSync(path).isSymbolicLink()) return false
  const others = folder.files().filter((each) => each !== file)
  return others.some((each) => realpathSync(folder.fileOf(each)) === realpathSync(path))
}

/**
 * The host's archived certificates and those in `found`, except for expired ones and those that
 * are the current certificate of any host.
 */
export function certificatesToRevoke(
  folder: CertificateFolder,
  host: string,
  found: readonly string[],
): Revocation[] {
  return revocationsOf(folder, hostFileOf({ address: host }), `node ${host}`, found)
}

/** Like `certificatesToRevoke`, for the predecessors of any certificate file. */
export function revocationsOf(
  folder: CertificateFolder,
  ownFile: string,
  name: string,
  found: readonly string[],
): Revocation[] {
  const current = folder.files().map((file) => readFileSync(folder.fileOf(file), 'utf8'))
  const seen = new Set(current.map((pem) => new X509Certificate(pem).fingerprint256))
  const revocations: Revocation[] = []
  for (const pem of [...archivedFor(folder, ownFile), ...found]) {
    const certificate = new X509Certificate(pem)
    const endsAt = lifetimeOf(certificate).expiresMs * 1000
    if (seen.has(certificate.fingerprint256) || endsAt <= systemClock.wallMicros()) continue
    seen.add(certificate.fingerprint256)
    revocations.push({ ...certificateIdOf(certificate), name, endsAt })
  }
  return revocations
}

/** The certificates that are installed on a host, as PEM. */
export function certificatesOn(state: HostState | undefined): string[] {
  return [...(state?.nodes.values() ?? [])].flatMap(({ certificate }) => certificate || [])
}

function archivedFor(folder: CertificateFolder, ownFile: string): string[] {
  const archive = folder.fileOf(ARCHIVE)
  if (!existsSync(archive)) return []
  return readdirSync(archive)
    .filter((file) => /^(.*)-[0-9A-F]+\.crt$/i.exec(file)?.[1] === basename(ownFile, '.crt'))
    .map((file) => readFileSync(join(archive, file), 'utf8'))
}

/** The name of a host's files in the certificate store, without the extension. */
function stemOf(host: string): string {
  return basename(hostFileOf({ address: host }), '.crt')
}
