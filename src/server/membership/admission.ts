/**
 * How a data directory comes to belong to a node of a cluster (docs/design/06-placement.md
 * "Joining"). This happens before anything is served. Node id and cluster id are durable before
 * they are used, and from then on the directory is enough.
 *
 * A founding node has its id from the configuration. The cluster's id may be given too. If it is
 * not, the first member makes a random one, and the others ask for it. Any other node asks a member
 * of the cluster for an id.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import { FatalError } from '../../base/errors.ts'
import { nodeId } from '../../base/ids.ts'
import type { Release } from '../../base/release.ts'
import { PROTOCOL, VERSION } from '../../base/version.ts'
import type { Config, NodeConfig } from '../../config/config.ts'
import { RefusedByPeer, type JoinAnswer, type JoinRequest } from '../../net/peer/transport.ts'
import type { DataDirectory, Membership } from '../../storage/data-directory.ts'
import type { NodeLog } from '../context/environment.ts'
import { ADDRESS_UNREACHABLE, finalForNewcomer } from './refusals.ts'

const ASK_AGAIN_MS = 500
/** Every so many rounds the log says why the node still waits. */
const ROUNDS_UNSAID = 20
/** A joining node ends if members still cannot dial it this long after the first one failed to. */
const UNREACHABLE_MS_MAX = 10_000

export interface AdmissionOptions {
  readonly config: Config
  readonly directory: DataDirectory
  readonly bootId: string
  /** What this software speaks. */
  readonly release: Release
  readonly scheduler: Scheduler
  /** Makes 128 random bits, as 32 hexadecimal digits. */
  readonly newClusterId: () => string
  /** Asks the node at an address; rejects when none answers. */
  readonly ask: (address: string, request: JoinRequest) => Promise<JoinAnswer>
  /**
   * Listens at the node's address while it asks to join; resolves to the function that stops it.
   * Without this, members do not check the address.
   */
  readonly listen?: () => Promise<() => void>
  /** The start is given up: `admit` rejects with `StartCancelled`. */
  readonly cancelled: AbortSignal
  readonly log: NodeLog
}

/** The process shall end before its node has begun. */
export class StartCancelled extends Error {
  override readonly name = 'StartCancelled'
}

type Member = Extract<JoinAnswer, { kind: 'member' }>

/** Runs from the first time that a member could not dial this node. */
interface AddressDeadline {
  timer?: Timer
  isOver: boolean
}

/**
 * The configuration of the node that the directory belongs to, now and for ever.
 * @throws FatalError when the configuration contradicts the directory, or the cluster refuses
 */
export async function admit(options: AdmissionOptions): Promise<NodeConfig> {
  const { config, directory } = options
  const { membership } = directory
  if (membership !== undefined) checkMembers(config, membership)
  else if (config.members.length > 0 && config.join.length > 0) {
    throw new FatalError(
      'bad-configuration',
      'members found a new cluster and join enters one that exists: say only one of them',
    )
  } else if (config.members.length > 0) await found(options)
  else if (config.join.length > 0) await join(options)
  else {
    throw new FatalError(
      'bad-configuration',
      `${config.data} belongs to no cluster yet: say join, with addresses of one, or members, to found one`,
    )
  }
  return configOf(config, directory)
}

function checkMembers({ data, members }: Config, { nodeId: id, founding }: Membership): void {
  if (members.length === 0) return
  const idsOf = (nodes: readonly { readonly node: number }[]): string =>
    nodes.map(({ node }) => node).join(', ')
  const founded = founding && idsOf(founding.members)
  if (founded === idsOf(members)) return
  const history = founded === undefined ? 'joined later' : `was founded with nodes ${founded}`
  throw new FatalError(
    'data-directory-foreign',
    `${data} belongs to node ${id}, which ${history}: leave members out, or correct them`,
  )
}

function configOf(config: Config, directory: DataDirectory): NodeConfig {
  const { clusterId, nodeId: id, founding } = directory.membership!
  if (founding === undefined) return { ...config, clusterId, nodeId: id }
  const { replicas, initialShards } = founding
  const addresses = new Map<number, string>()
  const newest = [...founding.members, ...directory.contacts.nodes, ...config.members]
  for (const { node, address } of newest) addresses.set(node, address)
  const members = founding.members.map(({ node }) => ({ node, address: addresses.get(node)! }))
  return { ...config, clusterId, nodeId: id, members, replicas, initialShards }
}

async function found(options: AdmissionOptions): Promise<void> {
  const { config, directory } = options
  const { members, replicas, initialShards } = config
  const id = nodeId(config.nodeId!)
  const clusterId = config.clusterId ?? (await agreedClusterId(options))
  const founding = { members, replicas, initialShards }
  await directory.belongTo({ clusterId, nodeId: id, founding })
}

/**
 * The first member makes the id, unless another one has an id already: then this one has lost its
 * disk, and the others will say so.
 */
async function agreedClusterId(options: AdmissionOptions): Promise<string> {
  const { config, newClusterId } = options
  const others = config.members.filter(({ node }) => node !== config.nodeId)
  const addresses = others.map(({ address }) => address)
  if (config.members[0]!.node !== config.nodeId) return (await askAll(options, addresses)).clusterId
  const known = await Promise.all(addresses.map((address) => askOne(options, address)))
  return known.find((answer) => typeof answer === 'object')?.clusterId ?? newClusterId()
}

async function join(options: AdmissionOptions): Promise<void> {
  const { config, directory } = options
  const stopListening = await options.listen?.()
  const deadline: AddressDeadline = { isOver: false }
  const { clusterId, node, contacts } = await askAll(options, config.join, deadline).finally(() => {
    deadline.timer?.cancel()
    stopListening?.()
  })
  if (config.nodeId !== undefined && config.nodeId !== node) {
    throw new FatalError(
      'data-directory-foreign',
      `the cluster gave this data directory node id ${node}, not ${config.nodeId}: leave nodeId out`,
    )
  }
  // A node that knows its id must also know where the others are.
  await directory.keepContacts(contacts)
  await directory.belongTo({ clusterId, nodeId: node, founding: undefined })
}

/** Asks one after the other until a member answers. */
async function askAll(
  options: AdmissionOptions,
  addresses: readonly string[],
  deadline?: AddressDeadline,
): Promise<Member> {
  const { scheduler, cancelled, log } = options
  for (let round = 1; ; round++) {
    let reason = 'nobody answers'
    for (const address of addresses) {
      const answer = await askOne(options, address, deadline)
      if (cancelled.aborted) throw new StartCancelled()
      if (typeof answer === 'object') return answer
      reason = answer ?? reason
    }
    if (round % ROUNDS_UNSAID === 1) {
      log('warn', `no member takes this node yet: ${reason}`, { addresses })
    }
    await new Promise<void>((resolve) => scheduler.after(ASK_AGAIN_MS, resolve))
    if (cancelled.aborted) throw new StartCancelled()
  }
}

/** A text says why the cluster takes no node at the moment; undefined: nobody answers there. */
async function askOne(
  options: AdmissionOptions,
  address: string,
  deadline?: AddressDeadline,
): Promise<Member | string | undefined> {
  let answer: JoinAnswer
  try {
    answer = await options.ask(address, requestOf(options))
  } catch (error) {
    // A certificate can be replaced while this node asks on.
    return error instanceof RefusedByPeer ? error.message : undefined
  }
  if (answer.kind === 'member') return answer
  if (answer.refusal.error === ADDRESS_UNREACHABLE && deadline !== undefined) {
    deadline.timer ??= options.scheduler.after(UNREACHABLE_MS_MAX, () => (deadline.isOver = true))
  }
  const failure = finalForNewcomer(answer.refusal, deadline?.isOver ?? false)
  if (failure !== undefined) throw failure
  return answer.refusal.message
}

function requestOf({ config, directory, bootId, release, listen }: AdmissionOptions): JoinRequest {
  const { clusterId = '', members, labels, capacity, advertise, http } = config
  return {
    clusterId,
    identity: directory.directoryId,
    node: members.length === 0 ? 0 : nodeId(config.nodeId!),
    boot: { counter: directory.bootCounter, id: bootId },
    protocol: PROTOCOL,
    speaks: release.speaks,
    addresses: { rpc: advertise, http },
    labels,
    capacity,
    version: VERSION,
    listening: members.length === 0 && listen !== undefined,
  }
}
