/**
 * The certificates of a cluster, in a directory next to its topology file: `certs/` holds the host
 * and user certificates, and `ca/` the CA key. The CA key never leaves this machine. Without it,
 * the administrator supplies all certificates, and they are only verified and distributed.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { checkServerIdentity } from 'node:tls'
import { RingKvError } from '../../base/errors.ts'
import type { X509Certificate } from 'node:crypto'
import { wallMs } from '../../base/real-time.ts'
import { isSelfSigned } from '../../security/chain.ts'
import {
  readCredentials,
  readNodeCredentials,
  type CredentialFiles,
} from '../../security/credentials.ts'
import { AUTHORITY_FILE, fileOf, keyFileOf } from '../../security/file-names.ts'
import { checkHandshake } from '../../security/handshake.ts'
import { expiresSoon, lifetimeOf } from '../../security/lifetime.ts'
import { certificatesIn } from '../../security/pem.ts'
import { readPrivate, readPublic } from '../../security/private-file.ts'
import type { CertificateStore, StoredCertificate } from '../../security/store.ts'
import type { TlsMaterial } from '../../security/tls-options.ts'
import type { Host, Topology } from '../topology/topology.ts'

const DAY_MS = 24 * 3600 * 1000
export const CERTIFICATE_VALIDITY_MS = 365 * DAY_MS
export const AUTHORITY_VALIDITY_MS = 3650 * DAY_MS
/** The user created for the administrator who deploys the cluster. */
const FIRST_USER = 'admin'

export class CertificateFolder {
  readonly path: string
  private readonly cluster: string

  /** @param topologyFile the directory is named after the cluster, since the file may be renamed */
  constructor(topologyFile: string, cluster: string) {
    this.cluster = cluster
    this.path = join(resolve(dirname(topologyFile)), `${cluster}-tls`)
  }

  get exists(): boolean {
    return this.canSign || existsSync(this.fileOf(AUTHORITY_FILE))
  }

  /** Whether the CA key is present. */
  get canSign(): boolean {
    return existsSync(this.authorityKey)
  }

  /** The TLS files of the first user. */
  get userFiles(): CredentialFiles {
    return this.filesOf(fileOf({ user: FIRST_USER }))
  }

  get authorityKey(): string {
    return join(this.path, 'ca', 'ca.key')
  }

  /**
   * Creates missing certificates: for the CA, the first user, and hosts that are new or have new
   * names. Then verifies them.
   */
  async createMissing({ cluster, hosts }: Topology): Promise<void> {
    const store = await this.store()
    if (!this.exists)
      await store.createAuthority(authorityNameOf(cluster.name), AUTHORITY_VALIDITY_MS)
    if (this.canSign) {
      if (!allExist(this.userFiles))
        await store.reissue({ user: FIRST_USER }, CERTIFICATE_VALIDITY_MS)
      for (const host of hosts.filter((each) => !this.isCurrent(each))) {
        await store.reissue({ hosts: namesOf(host) }, CERTIFICATE_VALIDITY_MS)
      }
    }
    await this.verify(hosts)
  }

  /** Throws `NOT_FOUND` if a host or the first user lacks a certificate or a key. */
  assertComplete(hosts: readonly Host[]): void {
    const all = [this.userFiles, ...hosts.map((host) => this.filesOf(hostFileOf(host)))]
    const missing = all
      .flatMap(({ certificate, key }) => [certificate, key])
      .filter((file) => !existsSync(file))
    if (missing.length === 0) return
    const remedy = this.canSign
      ? 'Remove hosts that have left from the topology, and add new ones with "ringkv-deploy scale-out"'
      : `Supply them, or put the CA key in ${this.authorityKey}`
    throw new RingKvError('NOT_FOUND', `these files are missing: ${missing.join(', ')}. ${remedy}`)
  }

  /** Throws, with the reason, if the files of a host or of the first user would not work. */
  async verify(hosts: readonly Host[]): Promise<void> {
    const { userFiles } = this
    this.assertComplete(hosts)
    const user = readCredentials(userFiles, wallMs())
    await checkHandshake(user, 'user', `the certificate ${userFiles.certificate}`)
    for (const host of hosts) {
      const files = this.filesOf(hostFileOf(host))
      const node = readNodeCredentials(files, wallMs(), namesOf(host))
      await checkHandshake(node, 'node', `the certificate ${files.certificate}`)
    }
  }

  /** Returns undefined if the host's certificate does not exist yet. */
  of(host: Host): TlsMaterial | undefined {
    return readMaterial(this.filesOf(hostFileOf(host)))
  }

  /** The certificate files of hosts and users, excluding the CA. */
  files(): readonly string[] {
    return readdirSync(this.certificates).filter((file) => {
      return file.endsWith('.crt') && file !== AUTHORITY_FILE
    })
  }

  async list(): Promise<readonly StoredCertificate[]> {
    return (await this.store()).list()
  }

  /**
   * Selects the certificates that expire soon, all certificates, or those of hosts; never the CA's.
   */
  async due(which: 'ending' | 'all' | 'hosts'): Promise<readonly StoredCertificate[]> {
    return (await this.list()).filter((certificate) => {
      const { kind } = certificate
      if (kind === 'CA') return false
      return (
        which === 'all' ||
        (which === 'hosts' ? kind === 'node' : expiresSoon(certificate, wallMs()))
      )
    })
  }

  /** Renews the certificates that `due` selects. */
  async renew(which: 'ending' | 'all' | 'hosts'): Promise<void> {
    const files = (await this.due(which)).map(({ file }) => file)
    const store = await this.store()
    if (files.length > 0) await store.renew(files, CERTIFICATE_VALIDITY_MS)
  }

  /**
   * Opens the store, signing with `authorityKey`. Signing throws `NOT_FOUND` if that key is
   * missing.
   */
  async store(authorityKey = this.authorityKey): Promise<CertificateStore> {
    // Imported lazily: the module loads slowly, and most commands create no certificates.
    const { CertificateStore } = await import('../../security/store.ts')
    return new CertificateStore({ directory: this.certificates, authorityKey, nowMs: wallMs() })
  }

  /** Throws `NOT_FOUND` unless the certificates of the cluster are on this machine. */
  assertExists(): void {
    if (this.exists) return
    throw new RingKvError(
      'NOT_FOUND',
      `the cluster's certificates were not found: copy ${this.path} from the machine that deployed it`,
    )
  }

  /**
   * Deletes the directory after the cluster is destroyed, unless it holds a CA from elsewhere,
   * whose files may be the only copies. Returns whether it is gone.
   */
  remove(): boolean {
    const hasAuthorities = existsSync(this.fileOf(AUTHORITY_FILE))
    const isOwn = (): boolean =>
      this.canSign && this.certificatesOf(AUTHORITY_FILE).every((each) => this.isGenerated(each))
    if (hasAuthorities && !isOwn()) return false
    rmSync(this.path, { recursive: true, force: true })
    return true
  }

  /** Whether `ringkv-deploy` created this CA for this cluster. */
  isGenerated(authority: X509Certificate): boolean {
    return isSelfSigned(authority) && authority.subject === `CN=${authorityNameOf(this.cluster)}`
  }

  /** Parses a file in `certs/`. */
  certificatesOf(file: string): readonly X509Certificate[] {
    return certificatesIn(readPublic(this.fileOf(file), 'the certificate'), this.fileOf(file))
  }

  fileOf(name: string): string {
    return join(this.certificates, name)
  }

  private filesOf(file: string): CredentialFiles {
    return {
      ca: this.fileOf(AUTHORITY_FILE),
      certificate: this.fileOf(file),
      key: this.fileOf(keyFileOf(file)),
    }
  }

  /** Whether the host has a key, and an unexpired certificate for exactly its names. */
  private isCurrent(host: Host): boolean {
    const file = hostFileOf(host)
    // The key of a machine that joined by invitation is not stored here.
    if (!allExist(this.filesOf(file))) return false
    const own = this.certificatesOf(file)[0]!
    const names = namesOf(host)
    return (
      lifetimeOf(own).expiresMs > wallMs() &&
      own.subjectAltName?.split(', ').length === names.length &&
      isValidFor(host, own)
    )
  }

  private get certificates(): string {
    return join(this.path, 'certs')
  }
}

/** The name of a host's certificate file in `certs/`. */
export function hostFileOf({ address }: Pick<Host, 'address'>): string {
  return fileOf({ hosts: [address] })
}

/** The name of a CA that `ringkv-deploy` creates. */
export function authorityNameOf(cluster: string): string {
  return `RingKV ${cluster}`
}

function allExist({ ca, certificate, key }: CredentialFiles): boolean {
  return [ca, certificate, key].every((file) => existsSync(file))
}

/** Whether the certificate covers all names of the host. */
export function isValidFor(host: Host, certificate: X509Certificate): boolean {
  const fields = certificate.toLegacyObject()
  return namesOf(host).every((name) => checkServerIdentity(name, fields) === undefined)
}

/** All names by which a host is reached, its address first. */
function namesOf({ address, names }: Host): readonly string[] {
  return [...new Set([address, ...names])]
}

export function readMaterial(files: CredentialFiles): TlsMaterial | undefined {
  if (!allExist(files)) return undefined
  return {
    ca: readPublic(files.ca, 'the CA certificate'),
    certificate: readPublic(files.certificate, 'the certificate'),
    key: readPrivate(files.key, 'the private key'),
  }
}
