/**
 * Brings an admin call to a node of the cluster. Nodes are tried in order until one responds. A
 * change that was sent without a response ends with `OUTCOME_UNKNOWN` unless another node completes
 * it.
 *
 * gRPC is loaded at the first call: it takes longer than everything else that kvctl does.
 */
import { systemClock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { AdminAnswer, AdminConnections, AdminMethod } from './admin-connections.ts'
import type { LoginOptions } from './login-options.ts'
import type { ClientFiles } from './tls.ts'

export interface AdminOptions extends LoginOptions {
  /** For the whole call, over all nodes that it tries. */
  readonly timeoutMs: number
  /** As in `ConnectOptions`. */
  readonly tls?: ClientFiles | undefined
  /** As in `ConnectOptions`. */
  readonly clusterId?: string | undefined
  /**
   * Learn the addresses of the other nodes, and use them when the given ones fail. Default false,
   * for callers that ask about one particular node.
   */
  readonly discover?: boolean
}

/** Methods that change nothing. */
const READS = /^(List|Show|Status$|WhoAmI$|CheckRemoval$)/
/** The role that has every permission without listing any. */
const ROOT = 'root'
/** A call's time is divided among at most this many nodes, so that each has enough. */
const SHARES_MAX = 3
/** A client younger than this does not list the nodes: most make one call. Milliseconds. */
const DISCOVER_AFTER_MS = 200
/** Interval at which a client in use lists the nodes again, milliseconds. */
const DISCOVER_EVERY_MS = 30_000

export class AdminCaller {
  private readonly seeds: readonly string[]
  private readonly options: AdminOptions
  private connections: AdminConnections | undefined
  /** The id that was pinned before the last `close`. */
  private pinnedId: string | undefined
  private closeCount = 0
  private discovered: readonly string[] = []
  private discoverAtMs: number | undefined

  constructor(seeds: readonly string[], options: AdminOptions) {
    this.seeds = seeds
    this.options = options
    this.pinnedId = options.clusterId
  }

  get clusterId(): string | undefined {
    return this.connections?.cluster.id ?? this.pinnedId
  }

  close(): void {
    this.closeCount++
    this.pinnedId = this.clusterId
    this.connections?.close()
    this.connections = undefined
  }

  async call<Name extends AdminMethod>(name: Name, request: object): Promise<AdminAnswer<Name>> {
    const { closeCount, options } = this
    const deadlineMs = systemClock.monotonicMs() + options.timeoutMs
    const { AdminConnections, Unanswered, Unreachable } = await import('./admin-connections.ts')
    const { closedError } = await import('../wire/errors.ts')
    if (closeCount !== this.closeCount) throw closedError()
    const connections = (this.connections ??= new AdminConnections(
      options.tls,
      options,
      this.pinnedId,
    ))
    connections.contact(this.seeds)
    const addresses = [...new Set([...this.seeds, ...this.discovered])]
    const isRead = READS.test(name)
    const failures: string[] = []
    let refusal: RingKvError | undefined
    let mayHaveHappened = false
    for (const [index, address] of addresses.entries()) {
      const leftMs = deadlineMs - systemClock.monotonicMs()
      if (leftMs <= 0 || connections.isClosed) break
      // A node that hangs must leave time for the others. Once it has a change, it gets all the
      // time.
      const shareMs = leftMs / Math.min(addresses.length - index, SHARES_MAX)
      try {
        const timeoutMs = isRead ? shareMs : leftMs
        const answer = await connections.call(address, name, request, timeoutMs, shareMs)
        this.discoverIfDue(connections, address)
        return answer
      } catch (error) {
        // A node that has answered nobody may have done it: then the old password is wrong now.
        if (mayHaveHappened && isOnlyOnce(name, request) && !(error instanceof Unreachable)) {
          throw new RingKvError(
            'OUTCOME_UNKNOWN',
            `${(error as Error).message}. An earlier try may have changed it: try the new password`,
          )
        }
        // In the middle of an upgrade another node may know what this one does not.
        if (error instanceof RingKvError && error.code === 'UNIMPLEMENTED') refusal = error
        else if (error instanceof Unreachable) refusal = error.preferredTo(refusal)
        // Such an error says that nothing happened, which holds only for this node.
        else if (!mayHaveHappened || !isTransient(error)) throw error
        mayHaveHappened ||= !isRead && error instanceof Unanswered
        failures.push(`${address}: ${error.message}`)
      }
    }
    const reasons = failures.join('; ') || 'no time left'
    if (mayHaveHappened) {
      throw new RingKvError(
        'OUTCOME_UNKNOWN',
        `no node answered (${reasons}). The change may still happen: check before you repeat it`,
      )
    }
    if (connections.isClosed) throw closedError()
    if (refusal !== undefined) throw refusal
    const silence = new RingKvError(
      'NO_QUORUM',
      `no node answered (${reasons}). Is the cluster running, and are these its addresses?`,
    )
    const { explained } = await import('./tls-diagnosis.ts')
    throw await explained(silence, this.seeds, options.tls)
  }

  /** Lists the nodes in the background. A user without that permission stays with the seeds. */
  private discoverIfDue(connections: AdminConnections, address: string): void {
    const { discover, timeoutMs } = this.options
    const nowMs = systemClock.monotonicMs()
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

/** None for a user without the permission: a denied call would appear in the audit log. */
async function listNodes(
  connections: AdminConnections,
  address: string,
  timeoutMs: number,
): Promise<AdminAnswer<'ListNodes'>['nodes']> {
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

/** Whether the second try would be refused for what the first one has done. */
function isOnlyOnce(name: AdminMethod, request: object): boolean {
  return name === 'SetPassword' && 'oldPassword' in request && request.oldPassword !== ''
}
