/**
 * What one diagnostics call needs: the nodes to query, their responses, and the caller's view of
 * keys.
 */
import { invalid, RingKvError } from '../../../../base/errors.ts'
import { nodeId, type NodeId } from '../../../../base/ids.ts'
import {
  CallFailed,
  type Inspection,
  type InspectionResult,
} from '../../../../net/peer/transport.ts'
import type { wire } from '../../../../net/wire/protobuf.ts'
import { bytesOf } from '../../../../net/wire/request-context.ts'
import type { Node } from '../../../node/node.ts'
import { callerOf } from '../guard.ts'
import { fanOut, type MissingNode } from './fan-out.ts'

type Subject = keyof Inspection & keyof InspectionResult
type Part<Name extends Subject> = NonNullable<InspectionResult[Name]>
type ObservedKey = wire.ObservedKey.$Properties

/** The share of a call's time that the nodes get; the rest is for merging and responding. */
const TIME_SHARE = 0.8

export class Inspector {
  private readonly node: Node
  private readonly request: object
  private readonly timeoutMs: number

  constructor(node: Node, request: object, timeoutMs: number) {
    this.node = node
    this.request = request
    this.timeoutMs = timeoutMs * TIME_SHARE
  }

  /**
   * The chosen nodes, or all if there are none.
   * @throws RingKvError NOT_FOUND
   */
  nodes(chosen: readonly number[] = []): NodeId[] {
    // The peers are known from the address book, even before the map has arrived.
    const all = new Set([this.node.self, ...this.node.peers.nodes])
    const unknown = chosen.find((id) => !all.has(id as NodeId))
    if (unknown !== undefined) throw new RingKvError('NOT_FOUND', `there is no node ${unknown}`)
    return chosen.length === 0 ? [...all] : [...new Set(chosen)].map(nodeId)
  }

  /** Calls `each` with the response of every node that gives one, and returns the other nodes. */
  query<Name extends Subject>(
    nodes: readonly NodeId[],
    subject: Name,
    requestFor: (node: NodeId) => Inspection[Name],
    each: (part: Part<Name>, node: NodeId) => void,
  ): Promise<MissingNode[]> {
    const { self, peers, transport, diagnostics, environment } = this.node
    const { timeoutMs } = this
    const cannotDial = (id: NodeId): boolean =>
      peers.dials.faults.some(({ peer }) => peer === id) && !transport.isOpen(id, 'call')
    return fanOut(nodes, {
      scheduler: environment.scheduler,
      isLive: (id) => id === self || peers.isLive(id),
      isUnresponsive: (id) => id !== self && (peers.isUnresponsive(id) || cannotDial(id)),
      inspect: async (id) => {
        const request = { [subject]: requestFor(id) }
        if (id !== self) return transport.call(id, 'inspect', request)
        return diagnostics.inspect(request).catch((error: unknown) => {
          environment.log('error', 'a request failed with an unexpected error', { error })
          throw new CallFailed(String(error))
        })
      },
      partOf: (result) => result[subject],
      each: each as (part: InspectionResult[Name], node: NodeId) => void,
      timeoutMs,
      nodeTimeoutMs: subject === 'profile' ? timeoutMs : undefined,
    })
  }

  /**
   * The response of one node; 0 = this one.
   * @throws RingKvError NOT_FOUND, NO_QUORUM, UNIMPLEMENTED
   */
  async queryOne<Name extends Subject>(
    id: number,
    subject: Name,
    request: Inspection[Name],
  ): Promise<Part<Name>> {
    const parts: Part<Name>[] = []
    const nodes = this.nodes([id || this.node.self])
    const [missing] = await this.query(
      nodes,
      subject,
      () => request,
      (part) => parts.push(part),
    )
    if (missing === undefined) return parts[0]!
    if (missing.reason !== 'unsupported')
      throw new RingKvError('NO_QUORUM', `node ${missing.node} did not respond (${missing.reason})`)
    throw new RingKvError('UNIMPLEMENTED', `node ${missing.node} does not support the request`)
  }

  /** Client addresses need the same permission as the logs that contain them. */
  get maySeeClients(): boolean {
    const { access } = this.node.requests
    return (
      !access.isSecure || access.authorizerFor(callerOf(this.request)).permissions.allows('operate')
    )
  }

  mayRead(observed: ObservedKey | null | undefined): boolean {
    const { access } = this.node.requests
    if (!access.isSecure) return true
    if (!observed?.keyspace) return false
    const { permissions } = access.authorizerFor(callerOf(this.request))
    return permissions.coversKey('read', observed.keyspace, bytesOf(observed.key))
  }

  /**
   * The item with its key hidden, unless the caller may read the key and has not asked to hide it.
   */
  guarded<Item extends { readonly key?: ObservedKey | null }>(item: Item): Item {
    const { key } = item
    const hidesAll = 'hideKeys' in this.request && this.request.hideKeys === true
    if (!key || (!hidesAll && this.mayRead(key))) return item
    return { ...item, key: { keyspace: key.keyspace ?? '', hidden: true } }
  }
}

/**
 * Applies the default for 0.
 * @throws RingKvError INVALID_ARGUMENT
 */
export function checkedLimit(limit: number, usual: number, max: number): number {
  if (limit > max) throw invalid(`the limit must be at most ${max}`)
  return limit || usual
}
