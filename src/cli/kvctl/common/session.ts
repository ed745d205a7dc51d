/** The context of one kvctl command: the resolved global options and lazily created connections. */
import { existsSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { dirname } from 'node:path'
import { addressProblem, hostOfAddress } from '../../../base/address.ts'
import { AdminClient, type AdminOptions } from '../../../client/api/admin/admin-client.ts'
import type { RingKvClient } from '../../../client/index.ts'
import type { LoginOptions } from '../../../client/api/connection/login-options.ts'
import type { ClientFiles } from '../../../client/api/connection/tls.ts'
import { isSecure, userFiles } from '../../../local-cluster/dev-certificates.ts'
import { usageError } from '../../../base/exit.ts'
import { kvctlHints } from './hints.ts'
import { Output, parseFormat, type Write } from '../output/output.ts'
import { parseDuration } from '../../../syntax/units.ts'

export const DEFAULT_ENDPOINTS: readonly string[] = [
  '127.0.0.1:7401',
  '127.0.0.1:7402',
  '127.0.0.1:7403',
]
/** Maximum wait for the first response, so that an unreachable cluster is reported quickly. */
const CONNECT_TIMEOUT_MS = 3000
/** Written by `kvctl dev`. */
export const ENDPOINTS_FILE = 'data/endpoints'

/** The flags that select the cluster and the client certificate. */
export interface CertificateFlags {
  readonly endpoints?: string
  readonly tlsCa?: string
  readonly tlsCert?: string
  readonly tlsKey?: string
}

/** Options accepted by every command. */
export interface GlobalOptions extends CertificateFlags {
  readonly timeout: string
  readonly output: string
  readonly keyspace?: string
  readonly actor?: string
}

export interface Environment {
  readonly variables: Readonly<Record<string, string | undefined>>
  /** Whether standard output is a terminal. */
  readonly isTerminal: boolean
  readonly isColored: boolean
  readonly write: Write
  /** Prompts the user. Resolves to undefined if there is no terminal. */
  readonly ask: (question: string) => Promise<string | undefined>
  /** Called when a data client has connected. */
  readonly onConnected?: (() => void) | undefined
}

export class CliSession {
  readonly output: Output
  readonly timeoutMs: number
  readonly endpoints: readonly string[]
  /** See `Environment.ask`. */
  readonly ask: Environment['ask']
  /** The name recorded in the cluster's event history; empty if unknown. */
  readonly caller: string
  private readonly options: GlobalOptions
  private readonly tls: ClientFiles | undefined
  private readonly login: LoginOptions
  private readonly onConnected: Environment['onConnected']
  private kvClient: RingKvClient | undefined
  private adminClient: AdminClient | undefined

  constructor(options: GlobalOptions, environment: Environment) {
    if (options.keyspace === '')
      throw usageError('--keyspace is empty; omit it to use the default keyspace')
    this.options = options
    this.ask = environment.ask
    this.onConnected = environment.onConnected
    this.caller = options.actor ?? environment.variables['USER'] ?? ''
    const { isTerminal, write, isColored } = environment
    const format = parseFormat(options.output)
    this.output = new Output(format, isTerminal, write, isColored, kvctlHints(options))
    this.timeoutMs = parseDuration(options.timeout)
    this.endpoints = findEndpoints(options.endpoints, environment.variables)
    this.tls = findCertificate(options, environment.variables)
    this.login = findLogin(environment.variables)
  }

  /** The keyspace that `--keyspace` names; empty without the flag. */
  get keyspace(): string {
    return this.options.keyspace ?? ''
  }

  /** Returns the data client, connecting on first use. */
  async kv(): Promise<RingKvClient> {
    const { keyspace, actor } = this.options
    // Imported lazily, since many commands need no connection, and not through the SDK's index,
    // which loads modules that kvctl does not use.
    const { connect } = await import('../../../client/api/connection/connect.ts')
    this.kvClient ??= await connect(this.endpoints, {
      timeoutMs: this.timeoutMs,
      connectTimeoutMs: connectTimeoutFor(this.endpoints, this.timeoutMs),
      tls: this.tls,
      clusterId: this.adminClient?.clusterId,
      ...this.login,
      ...(keyspace === undefined ? {} : { keyspace }),
      ...(actor === undefined ? {} : { actor }),
    })
    this.onConnected?.()
    return this.kvClient
  }

  admin(): AdminClient {
    this.adminClient ??= new AdminClient(this.endpoints, this.adminOptions)
    return this.adminClient
  }

  get adminOptions(): AdminOptions {
    return {
      timeoutMs: this.timeoutMs,
      tls: this.tls,
      clusterId: this.kvClient?.clusterId,
      discover: true,
      ...this.login,
    }
  }

  /** Path of the trusted CA bundle; undefined if the cluster is insecure. */
  get trustedCa(): string | undefined {
    return this.tls?.ca
  }

  async close(): Promise<void> {
    this.adminClient?.close()
    await this.kvClient?.close()
  }
}

/** Host names get the whole timeout: each name server that is down adds 5 s to a lookup. */
export function connectTimeoutFor(endpoints: readonly string[], timeoutMs: number): number {
  const needsDns = endpoints
    .map(hostOfAddress)
    .some((host) => host !== 'localhost' && isIP(host) === 0)
  return needsDns ? timeoutMs : Math.min(timeoutMs, CONNECT_TIMEOUT_MS)
}

/**
 * Resolves the endpoints from the flag, the environment, a local cluster's file or the default
 * ports.
 */
export function findEndpoints(
  flag: string | undefined,
  variables: Environment['variables'],
): readonly string[] {
  if (flag !== undefined) return parseEndpoints(flag, '--endpoints')
  const given = variables['RINGKV_ENDPOINTS']
  if (given !== undefined && given !== '') return parseEndpoints(given, 'RINGKV_ENDPOINTS')
  if (existsSync(ENDPOINTS_FILE)) {
    return parseEndpoints(readFileSync(ENDPOINTS_FILE, 'utf8'), ENDPOINTS_FILE)
  }
  return DEFAULT_ENDPOINTS
}

/**
 * Resolves each TLS file from its flag or environment variable. If none is set, uses the files of a
 * secure local cluster. Throws a usage error if only some are set.
 */
export function findCertificate(
  options: CertificateFlags,
  variables: Environment['variables'],
): ClientFiles | undefined {
  const given = (flag: string | undefined, variable: string) => flag ?? (variables[variable] || '')
  const ca = given(options.tlsCa, 'RINGKV_TLS_CA')
  const certificate = given(options.tlsCert, 'RINGKV_TLS_CERT')
  const key = given(options.tlsKey, 'RINGKV_TLS_KEY')
  const files = { '--tls-ca': ca, '--tls-cert': certificate, '--tls-key': key }
  const missing = Object.entries(files).flatMap(([flag, path]) => (path === '' ? [flag] : []))
  if (missing.length === 0) return { ca, certificate, key }
  const { password, token } = findLogin(variables)
  const hasLogin = password !== undefined || token !== undefined
  if (hasLogin && ca !== '' && certificate === '' && key === '') return { ca }
  if (missing.length === 3) {
    const isLocal = options.endpoints === undefined && !variables['RINGKV_ENDPOINTS']
    const data = dirname(ENDPOINTS_FILE)
    return isLocal && isSecure(data) ? userFiles(data) : undefined
  }
  throw usageError(
    `a secure cluster needs CA, certificate and key: ${missing.join(' and ')} must be given too (or RINGKV_TLS_CA, RINGKV_TLS_CERT, RINGKV_TLS_KEY)`,
  )
}

/**
 * Reads the login from the environment; arguments would be visible to other users. Throws a usage
 * error if only one of user and password is set.
 */
export function findLogin(variables: Environment['variables']): LoginOptions {
  const given = (name: string) => variables[name] || undefined
  const [user, password] = [given('RINGKV_USER'), given('RINGKV_PASSWORD')]
  if ((user === undefined) !== (password === undefined)) {
    const [is, isNot] =
      password === undefined
        ? ['RINGKV_USER', 'RINGKV_PASSWORD']
        : ['RINGKV_PASSWORD', 'RINGKV_USER']
    throw usageError(`${is} is set but ${isNot} is not; set both to log in, or neither`)
  }
  return { user, password, token: given('RINGKV_TOKEN') }
}

/** `where` names the source of the addresses in error messages. */
function parseEndpoints(text: string, where: string): string[] {
  const endpoints = text.split(/[\s,]+/).filter((part) => part !== '')
  if (endpoints.length === 0) throw usageError(`${where} is empty; expected HOST:PORT,HOST:PORT,…`)
  for (const endpoint of endpoints) {
    const problem = addressProblem(endpoint)
    if (problem !== undefined) {
      throw usageError(`"${endpoint}" in ${where} is not an address: ${problem}`)
    }
  }
  return endpoints
}
