/** A secure cluster of real processes with its own CA, and kvctl as its administrator. */
import assert from 'node:assert/strict'
import type { RingKvClient } from '../../../src/client/index.ts'
import { CertificateSandbox, DAY_MS } from '../../security/support.ts'
import { Child } from './child.ts'
import { kvctlProgram } from './program.ts'
import { Cluster, type ClusterOptions } from './real-cluster.ts'

type Variables = Readonly<Record<string, string>>

export class SecureCluster {
  readonly cluster: Cluster
  /** Further environment variables of every kvctl. */
  variables: Variables = {}
  readonly certificates: CertificateSandbox

  private constructor(cluster: Cluster, certificates: CertificateSandbox) {
    this.cluster = cluster
    this.certificates = certificates
  }

  static async start(options: ClusterOptions): Promise<SecureCluster> {
    const certificates = new CertificateSandbox()
    await certificates.store().createAuthority('test', 3650 * DAY_MS)
    await certificates.store().create({ hosts: ['127.0.0.1'] }, 365 * DAY_MS)
    await certificates.store().create({ user: 'admin' }, 365 * DAY_MS)
    const tls = {
      node: certificates.files('node-127.0.0.1'),
      client: certificates.files('client-admin'),
    }
    return new SecureCluster(await Cluster.start({ ...options, tls }), certificates)
  }

  spawn(args: readonly string[], variables: Variables = {}): Child {
    const { ca, certificate, key } = this.certificates.files('client-admin')
    const environment = {
      RINGKV_ENDPOINTS: this.cluster.endpoints.join(','),
      RINGKV_TLS_CA: ca,
      ...(!('RINGKV_USER' in variables) && { RINGKV_TLS_CERT: certificate, RINGKV_TLS_KEY: key }),
      ...this.variables,
      ...variables,
    }
    return new Child(kvctlProgram(), args, { cwd: this.cluster.directory, environment })
  }

  /** Runs kvctl, asserts that it succeeds, and returns its output. */
  async kvctl(args: readonly string[], input = '', variables: Variables = {}): Promise<string> {
    const child = this.spawn(args, variables)
    child.endInput(input)
    assert.equal(
      (await child.exit()).code,
      0,
      `kvctl ${args.join(' ')}: ${child.stdout}${child.stderr}`,
    )
    return child.stdout
  }

  /** Runs kvctl, and returns its exit code and messages as `CODE: TEXT`. */
  async failure(args: readonly string[], variables: Variables = {}): Promise<string> {
    const child = this.spawn(args, variables)
    return `${(await child.exit()).code}: ${child.stdout}${child.stderr}`
  }

  login(user: string, password: string): Promise<RingKvClient> {
    const { ca } = this.certificates.files('client-admin')
    return this.cluster.connect({ tls: { ca }, user, password })
  }

  async destroy(): Promise<void> {
    await this.cluster.destroy()
    this.certificates.remove()
  }
}
