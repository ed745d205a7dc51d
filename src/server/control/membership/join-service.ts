/**
 * Serves join requests; join.ts is the joining node's side. It checks the cluster id, the versions
 * and the advertised address, then registers the node with the placement group, which assigns its
 * node id.
 */
import { messageOf } from '../../../base/message-of.ts'
import { NO_CONTACTS } from '../../../base/contacts.ts'
import { RingKvError, type ErrorCode } from '../../../base/errors.ts'
import type { NodeId } from '../../../base/ids.ts'
import { rangeProblem } from '../../../base/release.ts'
import { inTime } from '../../../base/sleep.ts'
import { PROTOCOL, protocolProblem } from '../../../base/version.ts'
import type { JoinResponse, JoinRequest } from '../../../net/peer/transport.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { PlacementClient } from './placement-client.ts'
import { ADDRESS_UNREACHABLE } from './rejections.ts'

/** Well below the timeout of the join request, so that the joining node learns the reason. */
const PROBE_TIMEOUT_MS = 2_000

export interface JoinServiceOptions extends NodeContext {
  readonly placement: Pick<PlacementClient, 'propose'>
  readonly peers: Pick<Peers, 'clock' | 'addressBook' | 'isReachable'>
}

export class JoinService {
  private readonly options: JoinServiceOptions

  constructor(options: JoinServiceOptions) {
    this.options = options
  }

  /** Never rejects. Idempotent: a repeated request gets the same node id. */
  async handle(request: JoinRequest): Promise<JoinResponse> {
    const { peers } = this.options
    const { clusterId } = this.options.config
    const problem = this.validate(request)
    if (problem !== undefined) return problem
    if (request.listening) {
      const { rpc } = request.addresses
      const failure = await this.probe(rpc)
      if (failure !== undefined) {
        const message = `node ${this.options.self} cannot reach the joining node at its advertised address ${rpc} (${failure}): correct --advertise, or open the firewall for that address`
        return rejected(ADDRESS_UNREACHABLE, message)
      }
    }
    try {
      const node = request.node === 0 ? await this.register(request) : request.node
      return typeof node === 'number'
        ? { kind: 'member', clusterId, node, contacts: peers.addressBook.contacts }
        : node
    } catch (error) {
      // The joining node retries. If the command was logged, its directory id finds the
      // registration.
      const { code, message } =
        error instanceof RingKvError ? error : new RingKvError('INTERNAL', String(error))
      return rejected(code, message)
    }
  }

  private validate({ clusterId, protocol, speaks, identity, addresses }: JoinRequest) {
    const own = this.options.config.clusterId
    if (clusterId !== '' && clusterId !== own) {
      return rejected('UNAUTHENTICATED', `this is cluster ${own}, not ${clusterId}`)
    }
    if (protocol !== PROTOCOL) return rejected('UNIMPLEMENTED', protocolProblem(protocol))
    const { self, cluster, peers } = this.options
    const unsupported = rangeProblem(speaks, cluster.view.clusterVersion)
    if (unsupported !== undefined) return rejected('UNIMPLEMENTED', unsupported)
    const holder = cluster.view.nodes().find((node) => {
      const isOther = node.identity !== identity && node.intent !== 'removed'
      return (
        isOther &&
        node.addresses.rpc === addresses.rpc &&
        (node.id === self || peers.isReachable(node.id))
      )
    })
    if (holder === undefined) return undefined
    // The error is temporary if that node has just failed, as when its machine rejoins with a new
    // disk.
    const where = `node ${holder.id} already uses the address ${addresses.rpc}`
    return rejected('NO_QUORUM', `${where}: give this node a different address`)
  }

  /** Dials the joining node. Resolves to the reason for a failure, or to undefined on success. */
  private async probe(address: string): Promise<string | undefined> {
    const { transport, scheduler } = this.options
    const dialed = transport.exchangeContacts(address, NO_CONTACTS).catch(messageOf)
    const result = await inTime(scheduler, PROBE_TIMEOUT_MS, dialed)
    if (typeof result !== 'object') return result ?? `no response within ${PROBE_TIMEOUT_MS} ms`
    return result.nodes.length === 0 ? undefined : 'another node of this cluster responds there'
  }

  private async register(request: JoinRequest): Promise<NodeId | JoinResponse> {
    const { identity, boot, speaks, addresses, labels, capacity, version, node } = request
    const { peers, placement } = this.options
    const profile = { addresses, labels, capacity, version }
    const reply = await placement.propose({
      kind: 'register-node',
      at: peers.clock.now(),
      identity,
      node: node as NodeId,
      boot,
      speaks,
      ...profile,
    })
    if (reply.kind === 'node') return reply.node.id
    return reply.kind === 'error'
      ? rejected(reply.error, reply.message)
      : rejected('INTERNAL', `unexpected reply from placement: ${reply.kind}`)
  }
}

function rejected(error: ErrorCode, message: string): JoinResponse {
  return { kind: 'rejected', rejection: { error, message } }
}
