/**
 * The environment that a simulation gives its workloads: clients, randomness, simulated time, and a
 * way to report violations.
 */
import { RingKvError } from '../../src/base/errors.ts'
import { nodeId, type NodeId } from '../../src/base/ids.ts'
import type { SeededRandom } from '../../src/base/random.ts'
import type { AdminSession } from '../../src/client/api/client-core.ts'
import { Client } from '../../src/client/api/client.ts'
import { resolveConnectOptions } from '../../src/client/api/options/options.ts'
import { callAdmin } from '../cluster/rig/rig-admin.ts'
import type { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { NodeTime } from '../cluster/rig/rig-time.ts'
import { ClientProcess, RecordingDispatcher } from './client-process.ts'
import { SimSession, type SessionHost } from './session.ts'
import type { Trace } from './trace.ts'

/** Clients share the network with the nodes. Their ids start above a multiple of this. */
const CLIENT_IDS_GAP = 1000

export interface World {
  readonly cluster: RigCluster
  readonly trace: Trace
  readonly random: SeededRandom
  /** Becomes false when the workers must stop. */
  active: boolean
  /** Multiplier for the workers' pauses. */
  readonly pace: number
  /** Whether the clocks are at both edges of the tolerance, and never beyond it. */
  readonly clockEdges?: boolean
  /** The time from which the faults so far leave every shard a connected majority. */
  readonly servesFromMs?: number
  /** How long the workload `surge` reads. Default: until the workers stop. */
  readonly surgeMs?: number
  /** What the workload `large` adds to each write of a log, in milliseconds. */
  readonly slowLogMs?: number
  /** Whether a workload has filled all disks. */
  areDisksFull?: boolean
  /** Creates an SDK client on the simulated network. Resolves when a node has responded to it. */
  newClient(): Promise<Client>
  /** Like `newClient`, for a client process that faults may crash. */
  newClientProcess(actor?: string): Promise<ClientProcess>
  /** Waits `ms` of true simulated time. */
  pause(ms: number): Promise<void>
  /** Fails the run. */
  violation(error: unknown): void
}

/** Creates and crashes the clients of a simulated cluster. */
export class ClientFactory {
  private readonly cluster: RigCluster
  private readonly random: SeededRandom
  private readonly host: SessionHost
  private readonly instances = new Set<ClientProcess>()
  /** Also those that a client has ended, which their node may not have noticed. */
  private readonly allSessions: SimSession[] = []
  private readonly firstId: number
  private count = 0
  private connections = 0

  /** Without `namesConnections`, a node takes all sessions for one connection. */
  constructor(cluster: RigCluster, random: SeededRandom, { namesConnections = false } = {}) {
    this.cluster = cluster
    this.random = random
    this.firstId = CLIENT_IDS_GAP * (1 + Math.round(cluster.all.length / CLIENT_IDS_GAP)) + 1
    this.host = {
      network: cluster.network,
      gatewayOf: (id, instance) => {
        const node = cluster.node(id)
        return node.isUp && node.time === instance ? node.node.requests.gateway : undefined
      },
      clockOf: (id) => cluster.node(id).node.peers.clockReading,
      sessions: new Set(),
      nextPeer: () => (namesConnections ? `simulated-${++this.connections}` : 'simulated'),
    }
  }

  /** The number of sessions that are open or opening. */
  get sessionCount(): number {
    return this.host.sessions.size
  }

  async create(actor?: string): Promise<ClientProcess> {
    const number = this.count++
    const id = nodeId(this.firstId + number)
    const time = new NodeTime(this.cluster.time)
    this.cluster.network.connectClient(id, time)
    const random = this.random.fork()
    const defaults = resolveConnectOptions({ actor: actor ?? `client-${number}` })
    const dispatcher = new RecordingDispatcher({
      clock: time,
      scheduler: time,
      random,
      openSession: (address, hello, events) => {
        const session = new SimSession(this.host, { id, time }, this.nodeAt(address), hello, events)
        this.allSessions.push(session)
        return session
      },
      seeds: this.cluster.all.map((node) => node.address),
      actor: defaults.actor,
      cluster: { id: 'rig' },
      clientId: Uint8Array.from({ length: 16 }, () => random.integer(0, 255)),
    })
    await new Promise<void>((resolve) => dispatcher.whenOpen(resolve))
    const instance = new ClientProcess(
      id,
      time,
      new Client(dispatcher, defaults, () => this.adminOf(dispatcher, time)),
      dispatcher.started,
    )
    this.instances.add(instance)
    return instance
  }

  /** Sends each Admin call to a running node, preferably one to which the client is connected. */
  private adminOf(dispatcher: RecordingDispatcher, time: NodeTime): AdminSession {
    return {
      call: (name, request) => {
        const { running } = this.cluster
        const open = dispatcher.openAddresses()
        const node = running.find(({ address }) => open.includes(address)) ?? running[0]
        if (node === undefined) return Promise.reject(new RingKvError('NO_QUORUM', 'no node is up'))
        return callAdmin(node, time, name, request ?? {})
      },
      close: () => undefined,
    }
  }

  /** An unknown address maps to node 0, which does not exist. */
  private nodeAt(address: string): NodeId {
    return this.cluster.all.find((node) => node.address === address)?.id ?? nodeId(0)
  }

  /** Crashes one client process. Nodes notice after `noticeMs`. */
  crash(which: number, noticeMs: number): void {
    const instance = [...this.instances][which % Math.max(1, this.instances.size)]
    if (instance === undefined) return
    this.instances.delete(instance)
    this.cluster.network.clientDown(instance.id)
    const sessions = [...this.host.sessions].filter(({ client }) => client === instance.id)
    this.cluster.time.after(noticeMs, () => {
      for (const session of sessions) session.abandoned()
    })
    instance.crash()
  }

  /** Crashes every client process. Nodes notice at once. */
  crashAll(): void {
    while (this.instances.size > 0) this.crash(0, 0)
    for (const session of this.allSessions.splice(0)) session.abandoned()
  }

  /** Breaks every connection between clients and this node. Both sides keep running. */
  reset(node: NodeId): void {
    for (const session of [...this.host.sessions]) if (session.node === node) session.reset()
  }
}

/** Classifies an error as a definite failure or an unknown outcome. */
export function outcomeOfError({ code }: RingKvError): 'fail' | 'info' {
  switch (code) {
    case 'OUTCOME_UNKNOWN':
    case 'OUTCOME_EXPIRED':
    case 'ALREADY_ANSWERED':
      return 'info'
    default:
      return 'fail'
  }
}
