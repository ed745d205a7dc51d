/**
 * Binds a new data directory to a cluster and a node id, before the node serves anything. Both ids
 * are persisted before they are used; on later starts the directory alone identifies the node.
 *
 * An initial member takes its node id from the configuration. If no cluster id is configured, the
 * first initial member generates one and the others request it. Any other node sends a join request
 * to a member of the cluster, which assigns its node id (join-service.ts).
 */
import type { Scheduler, Timer } from '../../../base/clock.ts'
import { FatalError } from '../../../base/errors.ts'
import { nodeId } from '../../../base/ids.ts'
import type { Release } from '../../../base/release.ts'
import { sleep } from '../../../base/sleep.ts'
import { PROTOCOL, VERSION } from '../../../base/version.ts'
import type { Config, NodeConfig } from '../../../config/config.ts'
import { RejectedByPeer, type JoinResponse, type JoinRequest } from '../../../net/peer/transport.ts'
import type { DataDirectory, NodeMembership } from '../../../storage/data-directory.ts'
import type { NodeLog } from '../../../base/node-log.ts'
import { ADDRESS_UNREACHABLE, fatalForJoiningNode } from './rejections.ts'

const RETRY_MS = 500
/** A waiting node logs the reason once in this many rounds. */
const ROUNDS_PER_LOG = 20
/**
 * A joining node exits if members still cannot dial it this long after the first failed attempt.
 */
const UNREACHABLE_MS_MAX = 10_000

export interface JoinOptions {
  readonly config: Config
  readonly directory: DataDirectory
  readonly bootId: string
  /** This software's release, with the cluster versions that it supports. */
  readonly release: Release
  readonly scheduler: Scheduler
  /** Generates 128 random bits, as 32 hexadecimal digits. */
  readonly newClusterId: () => string
  /** Sends a join request; rejects if no node responds at the address, or with a `FatalError`. */
  readonly requestJoin: (address: string, request: JoinRequest) => Promise<JoinResponse>
  /**
   * Listens on the node's address during the join, and resolves to a function that stops listening.
   * If it is omitted, members do not verify the address.
   */
  readonly listen?: () => Promise<() => void>
  /** Aborts the startup: `joinCluster` then rejects with `StartCancelled`. */
  readonly cancelled: AbortSignal
  readonly log: NodeLog
}

/** The process was told to exit before its node had started. */
export class StartCancelled extends Error {
  override readonly name = 'StartCancelled'
}

type Member = Extract<JoinResponse, { kind: 'member' }>

/** Starts when a member first fails to dial this node. */
interface AddressDeadline {
  timer?: Timer
  isExpired: boolean
}

/**
 * Bootstraps or joins if the directory is new. Returns the configuration, completed with the
 * directory's permanent cluster id and node id.
 * @throws FatalError if the configuration contradicts the directory, or the cluster rejects the
 *   node
 */
export async function joinCluster(options: JoinOptions): Promise<NodeConfig> {
  const { config, directory } = options
  const { membership } = directory
  if (membership !== undefined) checkMembers(config, membership)
  else if (config.members.length > 0 && config.join.length > 0) {
    throw new FatalError(
      'bad-configuration',
      '"members" bootstraps a new cluster and "join" joins an existing one: set only one of them',
    )
  } else if (config.members.length > 0) await bootstrap(options)
  else if (config.join.length > 0) await joinExisting(options)
  else {
    throw new FatalError(
      'bad-configuration',
      `${config.data} belongs to no cluster yet: set "join" to join an existing cluster, or "members" to bootstrap a new one`,
    )
  }
  return configOf(config, directory)
}

function checkMembers(
  { data, members }: Config,
  { nodeId: id, founding: initial }: NodeMembership,
): void {
  if (members.length === 0) return
  const idsOf = (nodes: readonly { readonly node: number }[]): string =>
    nodes.map(({ node }) => node).join(', ')
  const storedIds = initial && idsOf(initial.members)
  if (storedIds === idsOf(members)) return
  const history =
    storedIds === undefined ? 'joined later' : `was bootstrapped with nodes ${storedIds}`
  throw new FatalError(
    'data-directory-foreign',
    `${data} belongs to node ${id}, which ${history}: omit members, or correct it`,
  )
}

function configOf(config: Config, directory: DataDirectory): NodeConfig {
  const { clusterId, nodeId: id, founding: initial } = directory.membership!
  if (initial === undefined) return { ...config, clusterId, nodeId: id }
  const { replicas, initialShards } = initial
  const addresses = new Map<number, string>()
  const newest = [...initial.members, ...directory.contacts.nodes, ...config.members]
  for (const { node, address } of newest) addresses.set(node, address)
  const members = initial.members.map(({ node }) => ({ node, address: addresses.get(node)! }))
  return { ...config, clusterId, nodeId: id, members, replicas, initialShards }
}

async function bootstrap(options: JoinOptions): Promise<void> {
  const { config, directory } = options
  const { members, replicas, initialShards } = config
  const id = nodeId(config.nodeId!)
  const clusterId = config.clusterId ?? (await resolveClusterId(options))
  const initial = { members, replicas, initialShards }
  await directory.assign({ clusterId, nodeId: id, founding: initial })
}

/**
 * The first initial member generates the cluster id, unless another member already has one. In that
 * case this node has lost its disk, which the bootstrap check then detects.
 */
async function resolveClusterId(options: JoinOptions): Promise<string> {
  const { config, newClusterId } = options
  const others = config.members.filter(({ node }) => node !== config.nodeId)
  const addresses = others.map(({ address }) => address)
  if (config.members[0]!.node !== config.nodeId)
    return (await requestUntilAccepted(options, addresses)).clusterId
  const known = await Promise.all(addresses.map((address) => requestOnce(options, address)))
  return known.find((response) => typeof response === 'object')?.clusterId ?? newClusterId()
}

async function joinExisting(options: JoinOptions): Promise<void> {
  const { config, directory } = options
  const stopListening = await options.listen?.()
  const deadline: AddressDeadline = { isExpired: false }
  const { clusterId, node, contacts } = await requestUntilAccepted(
    options,
    config.join,
    deadline,
  ).finally(() => {
    deadline.timer?.cancel()
    stopListening?.()
  })
  if (config.nodeId !== undefined && config.nodeId !== node) {
    throw new FatalError(
      'data-directory-foreign',
      `the cluster assigned node id ${node} to this data directory, not ${config.nodeId}: omit nodeId`,
    )
  }
  // The addresses are persisted first: a node that has its id must be able to find its peers.
  await directory.saveContacts(contacts)
  await directory.assign({ clusterId, nodeId: node, founding: undefined })
}

/** Tries the addresses in turn until a member accepts the request. */
async function requestUntilAccepted(
  options: JoinOptions,
  addresses: readonly string[],
  deadline?: AddressDeadline,
): Promise<Member> {
  const { scheduler, cancelled, log } = options
  for (let round = 1; ; round++) {
    let reason = noResponseText(options.config)
    for (const address of addresses) {
      const response = await requestOnce(options, address, deadline)
      if (cancelled.aborted) throw new StartCancelled()
      if (typeof response === 'object') return response
      reason = response ?? reason
    }
    if (round % ROUNDS_PER_LOG === 1) {
      log('warn', `waiting to join the cluster: ${reason}`, { addresses })
    }
    await sleep(scheduler, RETRY_MS)
    if (cancelled.aborted) throw new StartCancelled()
  }
}

function noResponseText({ members, insecure }: Config): string {
  return (
    `no response; check that "${members.length > 0 ? 'members' : 'join'}" has the address and ` +
    `gRPC port of a running node, that no firewall blocks it, and that the node ` +
    (insecure ? 'is insecure too' : 'uses TLS with the same CA')
  )
}

/**
 * Returns the membership, the reason for a temporary rejection, or undefined if no node responds.
 */
async function requestOnce(
  options: JoinOptions,
  address: string,
  deadline?: AddressDeadline,
): Promise<Member | string | undefined> {
  let response: JoinResponse
  try {
    response = await options.requestJoin(address, requestOf(options))
  } catch (error) {
    if (error instanceof FatalError) throw error
    // A TLS rejection is not fatal: the certificate can be replaced while this node retries.
    return error instanceof RejectedByPeer ? error.message : undefined
  }
  if (response.kind === 'member') return response
  if (response.rejection.error === ADDRESS_UNREACHABLE && deadline !== undefined) {
    deadline.timer ??= options.scheduler.after(
      UNREACHABLE_MS_MAX,
      () => (deadline.isExpired = true),
    )
  }
  const failure = fatalForJoiningNode(response.rejection, deadline?.isExpired ?? false)
  if (failure !== undefined) throw failure
  return response.rejection.message
}

function requestOf({ config, directory, bootId, release, listen }: JoinOptions): JoinRequest {
  const { clusterId = '', members, labels, capacity, advertise, http } = config
  return {
    clusterId,
    identity: directory.directoryId,
    node: members.length === 0 ? 0 : nodeId(config.nodeId!),
    boot: { counter: directory.bootCounter, id: bootId },
    protocol: PROTOCOL,
    speaks: release.supported,
    addresses: { rpc: advertise, http },
    labels,
    capacity,
    version: VERSION,
    listening: members.length === 0 && listen !== undefined,
  }
}
