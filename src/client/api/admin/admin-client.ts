/**
 * Sends an admin call to the cluster with failover: nodes are tried in order until one responds. A
 * change that was sent without a response ends with `OUTCOME_UNKNOWN` unless another node completes
 * it.
 *
 * gRPC is loaded lazily at the first call, because loading it dominates kvctl's startup time.
 */
import { realClock } from '../../../base/real-time.ts'
import { hasCode, RingKvError } from '../../../base/errors.ts'
import {
  ADMIN_CALLS,
  type AdminFields,
  type AdminMethod,
  type AdminResponse,
} from '../../../net/wire/admin-calls.ts'
import type { AdminConnections, SharedAccess } from './admin-connections.ts'
import { withCallerStack } from '../caller-stack.ts'
import type { LoginOptions } from '../connection/login-options.ts'
import type { ClientFiles } from '../connection/tls.ts'

export interface AdminOptions extends LoginOptions {
  /** Timeout of the whole call, across all nodes that it tries. */
  readonly timeoutMs: number
  /** As in `ConnectOptions`. */
  readonly tls?: ClientFiles | undefined
  /** As in `ConnectOptions`. */
  readonly clusterId?: string | undefined
  /**
   * Discover the addresses of the other nodes, and use them when the seeds fail. Default false, for
   * callers that query one particular node.
   */
  readonly discover?: boolean
  readonly shared?: SharedAccess
}

/** The role that has every permission without listing any. */
const ROOT = 'root'
/** A call's timeout is divided among at most this many nodes, so that each gets enough time. */
const SHARES_MAX = 3
/** Minimum client age for node discovery, in milliseconds. Most clients make only one call. */
const DISCOVER_AFTER_MS = 200
/** Interval between node discoveries while the client is in use, in milliseconds. */
const DISCOVER_EVERY_MS = 30_000

/** The RPCs that return one list, by the name of its field. */
const LISTS = {
  backups: 'ListBackups',
  certificates: 'ListRevoked',
  events: 'ListEvents',
  holds: 'ListHolds',
  invitations: 'ListInvitations',
  keyspaces: 'ListKeyspaces',
  nodes: 'ListNodes',
  operators: 'ListOperators',
  roles: 'ListRoles',
  settings: 'ListSettings',
  shards: 'ListShards',
  tasks: 'ListTasks',
  users: 'ListUsers',
  windows: 'ListMaintenance',
} as const

export type Lists = {
  [Field in keyof typeof LISTS]: AdminResponse<(typeof LISTS)[Field]> extends Record<
    Field,
    infer List
  >
    ? List
    : never
}

/** Connections are opened on demand. proto/ringkv/v1/admin.proto describes the calls. */
export class AdminClient {
  private readonly seeds: readonly string[]
  private readonly options: AdminOptions
  private connections: AdminConnections | undefined
  /** The id that was pinned before the last `close`. */
  private pinnedId: string | undefined
  private closeCount = 0
  private discovered: readonly string[] = []
  /** The node that responded last. It is tried first, so that a hung node delays only one call. */
  private responder: readonly string[] = []
  private discoverAtMs: number | undefined

  constructor(seeds: readonly string[], options: AdminOptions) {
    this.seeds = seeds
    this.options = options
    this.pinnedId = options.clusterId
  }

  /** The id of the cluster that this client is bound to; undefined before the first contact. */
  get clusterId(): string | undefined {
    return this.connections?.cluster.id ?? this.pinnedId
  }

  /** Ends all calls in flight and their connections. A later call connects again. */
  close(): void {
    this.closeCount++
    this.pinnedId = this.clusterId
    this.connections?.close()
    this.connections = undefined
  }

  async list<Field extends keyof Lists>(field: Field): Promise<Lists[Field]> {
    return ((await this.call<AdminMethod>(LISTS[field])) as unknown as Lists)[field]
  }

  async call<Name extends AdminMethod>(
    name: Name,
    request: AdminFields<Name> = {},
  ): Promise<AdminResponse<Name>> {
    const { closeCount, options } = this
    const deadlineMs = realClock.monotonicMs() + options.timeoutMs
    const { AdminConnections, NoResponse, Unreachable } = await import('./admin-connections.ts')
    const { closedError } = await import('../../wire/errors.ts')
    if (closeCount !== this.closeCount) throw closedError()
    const connections = (this.connections ??= new AdminConnections(
      options.tls,
      options,
      this.pinnedId,
      options.shared,
    ))
    connections.contact(alternatingHosts(this.seeds))
    const addresses = alternatingHosts([...this.responder, ...this.seeds, ...this.discovered])
    const isRead = !ADMIN_CALLS[name].changes
    const failures: string[] = []
    let rejection: RingKvError | undefined
    let mayHaveApplied = false
    for (const [index, address] of addresses.entries()) {
      const leftMs = deadlineMs - realClock.monotonicMs()
      if (leftMs <= 0 || connections.isClosed) break
      // A hung node must leave time for the others. Once a change is sent, the node gets all the
      // remaining time.
      const shareMs = leftMs / Math.min(addresses.length - index, SHARES_MAX)
      try {
        const timeoutMs = isRead ? shareMs : leftMs
        const response = await connections.call(address, name, request, timeoutMs, shareMs)
        if (options.discover === true) this.responder = [address]
        this.discoverIfDue(connections, address)
        return response
      } catch (error) {
        // An earlier node may have applied the change without responding, which would make the old
        // password wrong now.
        if (mayHaveApplied && isNotIdempotent(name, request) && !(error instanceof Unreachable)) {
          throw new RingKvError(
            'OUTCOME_UNKNOWN',
            `${(error as Error).message}. An earlier attempt may have changed it: try the new password`,
          )
        }
        // During a rolling upgrade, another node may implement the method.
        if (hasCode(error, 'UNIMPLEMENTED')) rejection = error
        else if (error instanceof Unreachable) rejection = error.preferredTo(rejection)
        // A transient error means that nothing happened, but only on this node.
        else if (!mayHaveApplied || !isTransient(error)) throw withCallerStack(error)
        mayHaveApplied ||= !isRead && error instanceof NoResponse
        failures.push(`${address}: ${error.message}`)
      }
    }
    const reasons = failures.join('; ') || 'no time left'
    if (mayHaveApplied) {
      throw new RingKvError(
        'OUTCOME_UNKNOWN',
        `no node responded (${reasons}). The change may still take effect: check before retrying`,
      )
    }
    if (connections.isClosed) throw closedError()
    if (rejection !== undefined) throw withCallerStack(rejection)
    const noResponse = new RingKvError(
      'NO_QUORUM',
      `no node responded (${reasons}). Check that the cluster is running at these addresses`,
    )
    const { diagnoseTlsError } = await import('../connection/tls-diagnosis.ts')
    throw await diagnoseTlsError(noResponse, this.seeds, options.tls)
  }

  /** Discovers nodes in the background. A user without the permission keeps using the seeds. */
  private discoverIfDue(connections: AdminConnections, address: string): void {
    const { discover, timeoutMs } = this.options
    const nowMs = realClock.monotonicMs()
    this.discoverAtMs ??= nowMs + DISCOVER_AFTER_MS
    if (discover !== true || nowMs < this.discoverAtMs) return
    this.discoverAtMs = nowMs + DISCOVER_EVERY_MS
    listNodes(connections, address, timeoutMs).then(
      (nodes) => {
        const members = nodes.filter(({ intent }) => intent !== 'removed')
        if (members.length > 0) this.discovered = members.flatMap((node) => node.address ?? [])
      },
      () => (this.discoverAtMs = undefined),
    )
  }
}

/**
 * Returns no nodes if the user lacks the permission: a denied call would appear in the audit log.
 */
async function listNodes(
  connections: AdminConnections,
  address: string,
  timeoutMs: number,
): Promise<AdminResponse<'ListNodes'>['nodes']> {
  const { user, roles, rights } = await connections.call(
    address,
    'WhoAmI',
    {},
    timeoutMs,
    timeoutMs,
  )
  const isInsecure = user === ''
  if (!isInsecure && !roles.includes(ROOT) && !rights.some(({ name }) => name === 'observe'))
    return []
  return (await connections.call(address, 'ListNodes', {}, timeoutMs, timeoutMs)).nodes
}

function isTransient(error: unknown): error is RingKvError {
  return error instanceof RingKvError && (error.retry === 'same-id' || error.retry === 'route')
}

/** Whether a retry would be rejected because the first attempt succeeded. */
function isNotIdempotent(name: AdminMethod, request: object): boolean {
  return name === 'SetPassword' && 'oldPassword' in request && request.oldPassword !== ''
}

/**
 * The distinct addresses, ordered so that neighbors are on different hosts. The many nodes of one
 * dead host would otherwise use up the timeout.
 */
function alternatingHosts(addresses: readonly string[]): string[] {
  const counts = new Map<string, number>()
  const ranked = [...new Set(addresses)].map((address) => {
    const host = address.replace(/:\d+$/, '')
    const rank = counts.get(host) ?? 0
    counts.set(host, rank + 1)
    return { address, rank }
  })
  return ranked.sort((a, b) => a.rank - b.rank).map(({ address }) => address)
}
