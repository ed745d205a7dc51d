/**
 * What every command needs: the resolved global options, and connections that are made at first
 * use.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Command } from 'commander'
import { addressProblem } from '../../base/address.ts'
import { AdminClient } from '../../client/api/admin.ts'
import type { RingKvClient } from '../../client/index.ts'
import type { LoginOptions } from '../../client/api/login-options.ts'
import type { ClientFiles } from '../../client/api/tls.ts'
import { isSecure, userFiles } from './dev-certificates.ts'
import { usageError } from './exit.ts'
import { kvctlHints } from './hints.ts'
import { Output, parseFormat, type Write } from './output.ts'
import { parseDuration } from './units.ts'

export const DEFAULT_ENDPOINTS: readonly string[] = [
  '127.0.0.1:7401',
  '127.0.0.1:7402',
  '127.0.0.1:7403',
]
/** Longest wait for a first answer: a user at a prompt should soon learn that no node answers. */
const CONNECT_TIMEOUT_MS = 3000
/** Written by `kvctl dev`. */
export const ENDPOINTS_FILE = 'data/endpoints'

/** Which cluster, and as whom. */
export interface CertificateFlags {
  readonly endpoints?: string
  readonly tlsCa?: string
  readonly tlsCert?: string
  readonly tlsKey?: string
}

/** Options that every command knows. */
export interface GlobalOptions extends CertificateFlags {
  readonly timeout: string
  readonly output: string
  readonly keyspace?: string
  readonly actor?: string
}

export interface Environment {
  readonly variables: Readonly<Record<string, string | undefined>>
  /** Whether a person reads the output. */
  readonly isTerminal: boolean
  readonly isColored: boolean
  readonly write: Write
  /** Asks the user at the terminal; undefined if there is no terminal. */
  readonly ask: (question: string) => Promise<string | undefined>
}

export class CliSession {
  readonly output: Output
  readonly timeoutMs: number
  readonly endpoints: readonly string[]
  /** As in `Environment`. */
  readonly ask: Environment['ask']
  /** Who calls, for the history of the cluster; empty = not known. */
  readonly caller: string
  private readonly options: GlobalOptions
  private readonly tls: ClientFiles | undefined
  private readonly login: LoginOptions
  private kvClient: RingKvClient | undefined
  private adminClient: AdminClient | undefined

  constructor(options: GlobalOptions, environment: Environment) {
    if (options.keyspace === '') throw usageError('--keyspace is empty; leave it out for "default"')
    this.options = options
    this.ask = environment.ask
    this.caller = options.actor ?? environment.variables['USER'] ?? ''
    const { isTerminal, write, isColored } = environment
    const format = parseFormat(options.output)
    this.output = new Output(format, isTerminal, write, isColored, kvctlHints(options))
    this.timeoutMs = parseDuration(options.timeout)
    this.endpoints = findEndpoints(options.endpoints, environment.variables)
    this.tls = findCertificate(options, environment.variables)
    this.login = findLogin(environment.variables)
  }

  /** The data client, connected. */
  async kv(): Promise<RingKvClient> {
    const { keyspace, actor } = this.options
    // Not by the library's index, which also has what kvctl does not need. Loaded here, as many
    // commands need no connection.
    const { connect } = await import('../../client/api/connect.ts')
    this.kvClient ??= await connect(this.endpoints, {
      timeoutMs: this.timeoutMs,
      connectTimeoutMs: Math.min(this.timeoutMs, CONNECT_TIMEOUT_MS),
      tls: this.tls,
      clusterId: this.adminClient?.clusterId,
      ...this.login,
      ...(keyspace === undefined ? {} : { keyspace }),
      ...(actor === undefined ? {} : { actor }),
    })
    return this.kvClient
  }

  admin(): AdminClient {
    this.adminClient ??= new AdminClient(this.endpoints, {
      timeoutMs: this.timeoutMs,
      tls: this.tls,
      clusterId: this.kvClient?.clusterId,
      discover: true,
      ...this.login,
    })
    return this.adminClient
  }

  /** The file with the CAs that the cluster's certificates are of; undefined if it is insecure. */
  get trustedCa(): string | undefined {
    return this.tls?.ca
  }

  async close(): Promise<void> {
    this.adminClient?.close()
    await this.kvClient?.close()
  }
}

/**
 * Addresses by flag, else environment, else the file of a local cluster, else its default ports.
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
 * The files of a certificate: each by flag, else environment; if none is named, those of a local
 * secure cluster. Throws a usage error if some are named and others are not.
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
 * Who logs in without a certificate. Passwords are no arguments: everybody can see those. Throws a
 * usage error for a user without a password, or the other way round.
 */
export function findLogin(variables: Environment['variables']): LoginOptions {
  const given = (name: string) => variables[name] || undefined
  const [user, password] = [given('RINGKV_USER'), given('RINGKV_PASSWORD')]
  if ((user === undefined) !== (password === undefined)) {
    const [is, isNot] =
      password === undefined
        ? ['RINGKV_USER', 'RINGKV_PASSWORD']
        : ['RINGKV_PASSWORD', 'RINGKV_USER']
    throw usageError(`${is} is set and ${isNot} is not: to log in set both, else neither`)
  }
  return { user, password, token: given('RINGKV_TOKEN') }
}

/** `where` says in errors where the addresses come from. */
function parseEndpoints(text: string, where: string): string[] {
  const endpoints = text.split(/[\s,]+/).filter((part) => part !== '')
  if (endpoints.length === 0) throw usageError(`${where} is empty; give HOST:PORT,HOST:PORT,…`)
  for (const endpoint of endpoints) {
    const problem = addressProblem(endpoint)
    if (problem !== undefined) {
      throw usageError(`"${endpoint}" in ${where} is not an address: ${problem}`)
    }
  }
  return endpoints
}

/** Runs one command's work with a session of its own, and closes it afterwards. */
export type RunCommand = (
  command: Command,
  work: (session: CliSession) => Promise<void>,
) => Promise<void>
