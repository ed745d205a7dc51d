/**
 * The certificates of a cluster, in a directory next to its topology file: `certs/` holds the host
 * and user certificates, and `ca/` the CA key. The CA key never leaves this machine.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { systemClock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { CredentialFiles } from '../../security/credentials.ts'
import type { CertificateStore, StoredCertificate } from '../../security/store.ts'
import type { Host, Topology } from '../topology/topology.ts'

const DAY_MS = 24 * 3600 * 1000
export const CERTIFICATE_VALIDITY_MS = 365 * DAY_MS
export const AUTHORITY_VALIDITY_MS = 3650 * DAY_MS
/** A certificate with less remaining validity than this is due for renewal. */
const RENEWAL_WINDOW_MS = 30 * DAY_MS
/** The user created for the administrator who deploys the cluster. */
const FIRST_USER = 'admin'

/** The TLS files of a host, as PEM. */
export interface HostCertificate {
  /** The trusted CAs. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

export class CertificateFolder {
  readonly path: string

  /** @param topologyFile the directory is named after the cluster, since the file may be renamed */
  constructor(topologyFile: string, cluster: string) {
    this.path = join(resolve(dirname(topologyFile)), `${cluster}-tls`)
  }

  get exists(): boolean {
    return existsSync(this.authorityKey)
  }

  /** The TLS files of the first user. */
  get userFiles(): CredentialFiles {
    return {
      ca: this.fileOf('ca.crt'),
      certificate: this.fileOf(`client-${FIRST_USER}.crt`),
      key: this.fileOf(`client-${FIRST_USER}.key`),
    }
  }

  get authorityKey(): string {
    return join(this.path, 'ca', 'ca.key')
  }

  /**
   * Creates missing certificates: for the CA, the first user, and hosts that are new or have new
   * names.
   */
  async createMissing({ cluster, hosts }: Topology): Promise<void> {
    const store = await this.store()
    if (!this.exists) await store.createAuthority(`RingKV ${cluster.name}`, AUTHORITY_VALIDITY_MS)
    if (!existsSync(this.userFiles.key) || !existsSync(this.userFiles.certificate)) {
      await store.create({ user: FIRST_USER }, CERTIFICATE_VALIDITY_MS)
    }
    const known = new Map(store.list().map(({ file, name }) => [file, name]))
    for (const host of hosts) {
      const names = namesOf(host)
      const file = `node-${host.address}.crt`
      // The key of a machine that joined by invitation is not stored here.
      const hasKey = existsSync(this.fileOf(`node-${host.address}.key`))
      if (hasKey && known.get(file) === names.join(', ')) continue
      rmSync(this.fileOf(file), { force: true })
      await store.create({ hosts: names }, CERTIFICATE_VALIDITY_MS)
    }
  }

  /** Returns undefined if the host's certificate does not exist yet. */
  of({ address }: Host): HostCertificate | undefined {
    const files = ['ca.crt', `node-${address}.crt`, `node-${address}.key`].map((file) =>
      this.fileOf(file),
    )
    if (!files.every((file) => existsSync(file))) return undefined
    const [ca, certificate, key] = files.map((file) => readFileSync(file, 'utf8'))
    return { ca: ca!, certificate: certificate!, key: key! }
  }

  /** The certificate files of hosts and users, excluding the CA. */
  files(): readonly string[] {
    return readdirSync(this.certificates).filter((file) => {
      return file.endsWith('.crt') && file !== 'ca.crt'
    })
  }

  async list(): Promise<readonly StoredCertificate[]> {
    return (await this.store()).list()
  }

  /**
   * Selects the certificates that expire soon, all certificates, or those of hosts; never the CA's.
   */
  async due(which: 'ending' | 'all' | 'hosts'): Promise<readonly StoredCertificate[]> {
    const soon = systemClock.wallMicros() / 1000 + RENEWAL_WINDOW_MS
    return (await this.list()).filter(({ kind, expiresMs }) => {
      if (kind === 'CA') return false
      return which === 'all' || (which === 'hosts' ? kind === 'node' : expiresMs < soon)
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
    const nowMs = systemClock.wallMicros() / 1000
    return new CertificateStore({ directory: this.certificates, authorityKey, nowMs })
  }

  /** Throws `NOT_FOUND` unless the certificates of the cluster are on this machine. */
  assertExists(): void {
    if (this.exists) return
    throw new RingKvError(
      'NOT_FOUND',
      `the cluster's certificates were not found: copy ${this.path} from the machine that deployed it`,
    )
  }

  /** Deletes the directory. Call it after the cluster is destroyed. */
  remove(): void {
    rmSync(this.path, { recursive: true, force: true })
  }

  fileOf(name: string): string {
    return join(this.certificates, name)
  }

  private get certificates(): string {
    return join(this.path, 'certs')
  }
}

/** All names by which a host is reached, its address first. */
function namesOf({ address, names }: Host): readonly string[] {
  return [...new Set([address, ...names])]
}
