/**
 * What a node does for the placement group: it answers heartbeats, passes on the map, and takes
 * commands. While this node leads the group, a `PlacementController` runs the cluster. A node
 * without a placement replica passes on the map that it has, and says who leads.
 */
import type { Clock } from '../../base/clock.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { nodeId, type NodeId } from '../../base/ids.ts'
import type { Release } from '../../base/release.ts'
import type { SuspendDetector } from '../../base/suspend-detector.ts'
import { FatalError } from '../../base/errors.ts'
import { unknownRequest, VERSION } from '../../base/version.ts'
import type { NodeConfig } from '../../config/config.ts'
import type {
  ClusterReports,
  HeartbeatAnswer,
  MapUpdate,
  NodeHeartbeat,
  PlacementAnswer,
  Transport,
} from '../../net/peer/transport.ts'
import type { Secrets } from '../../security/secrets.ts'
import { decodeCommand, encodeReply } from '../../placement/command.ts'
import { waitingFor } from '../../placement/decide/waiting.ts'
import { encodeWork, placementWork } from '../../placement/work.ts'
import type { MapDelta } from '../../placement/view.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { LeaderHint } from '../cluster/leader-table.ts'
import type { MapPublisher } from '../cluster/map-feed.ts'
import { PlacementController, type PlacementVerdict } from '../control/controller.ts'
import type { PlacementReplica, ProposalOutcome } from '../control/placement-replica.ts'
import type { AskSplit } from '../control/split-operators.ts'
import type { ShardRouter } from '../routing/shard-router.ts'
import type { NodeLog } from './environment.ts'
import type { ReplicaHost } from './replica-host.ts'

/** Longer than a leader waits for locks. */
const SPLIT_TIMEOUT_MS = 4_000

export interface PlacementMemberOptions {
  readonly self: NodeId
  readonly config: NodeConfig
  readonly clock: HybridClock
  /** Its wall clock is the time that nodes agree on. */
  readonly time: Clock
  readonly host: ReplicaHost
  readonly router: ShardRouter
  readonly transport: Pick<Transport, 'changeMembers' | 'probe'>
  readonly suspends: SuspendDetector
  /** Whether peer heartbeats of the node arrive here. */
  readonly isConnected: (node: NodeId) => boolean
  readonly cluster: ClusterState
  readonly publisher: MapPublisher
  /** Whether all replicas of earlier lives are back. */
  readonly isRestored: () => boolean
  /** Heartbeats have told new leaders of shards. */
  readonly hinted: (hints: readonly LeaderHint[]) => void
  /** The node that told this one itself that it leads placement. */
  readonly lastLeader: () => NodeId | undefined
  readonly release: Release
  /** Undefined = the cluster is insecure. */
  readonly secrets: Secrets | undefined
  readonly log: NodeLog
}

export class PlacementMember {
  private readonly options: PlacementMemberOptions
  private present: PlacementController | undefined

  constructor(options: PlacementMemberOptions) {
    this.options = options
  }

  /** It lasts as long as a placement replica is here. */
  private get controller(): PlacementController | undefined {
    const { host, isRestored } = this.options
    const { placement } = host
    if (placement === undefined || !isRestored()) this.present = undefined
    else this.present ??= this.newController(placement)
    return this.present
  }

  private newController(first: PlacementReplica): PlacementController {
    const { self, config, clock, time, host, router, transport, hinted, release, log } =
      this.options
    const { clusterId, members, replicas, initialShards } = config
    return new PlacementController({
      replica: () => host.placement ?? first,
      clock,
      monotonic: time,
      suspends: this.options.suspends,
      isConnected: this.options.isConnected,
      probe: (node, address) => transport.probe(node, address),
      clusterId,
      members,
      replicas,
      initialShards,
      nodeDownAfterMs: config.nodeDownAfter,
      version: VERSION,
      release,
      secrets: this.options.secrets,
      askSplit: splitsThrough(router, time),
      askLeader: (node, request) =>
        node === self
          ? Promise.resolve(host.changeMembers(request))
          : transport.changeMembers(node, request),
      hinted,
      log: (message, fields) => log('info', message, fields),
    })
  }

  /** Once a second. */
  tick(): void {
    this.controller?.tick()
  }

  leaderHints(): readonly LeaderHint[] {
    return this.controller?.leaderHints() ?? []
  }

  reports(): ClusterReports {
    return this.controller?.clusterReports() ?? NO_REPORTS
  }

  /** What placement has to do and has done, for lists. */
  work(): PlacementAnswer {
    const { host, clock, self } = this.options
    const { placement } = host
    if (placement?.serving !== true) return notLeader(placement)
    const { machine } = placement
    const operators = machine.operators()
    const running = operators.filter(({ state }) => state === 'running')
    const isRunning = new Set(running.map(({ shard }) => shard))
    const queued = this.controller?.waiting.filter(({ shard }) => !isRunning.has(shard)) ?? []
    const now = clock.peek()
    const work = placementWork({
      tasks: machine.tasks(),
      operators,
      shards: machine.view.shards,
      placement: machine.view.placement,
      bytes: new Map(this.reports().shards.map((size) => [size.shard, size.approximateBytes])),
      waiting: [...running.map(waitingFor), ...queued],
      maintenance: machine.maintenance(now),
      now,
    })
    return { reply: encodeWork(work), notLeader: false, leader: self }
  }

  heartbeat(heartbeat: NodeHeartbeat): HeartbeatAnswer {
    const { host, cluster, time, isRestored, lastLeader } = this.options
    const { placement } = host
    const verdict = this.controller?.heartbeat(heartbeat) ?? {
      ...NO_VERDICT,
      leader: lastLeader() ?? nodeId(0),
    }
    // After a restart a node that has left the group must first hear of the cluster again.
    const isInformed = !host.hasLeftPlacement || cluster.view.version > 0
    return {
      ...verdict,
      certain: isRestored() && (placement?.isCurrent ?? isInformed),
      identity: cluster.view.node(heartbeat.node)?.identity ?? '',
      wallMicros: time.wallMicros(),
      mapVersion: placement?.machine.version ?? 0,
    }
  }

  watchMap(since: number, push: (update: MapUpdate) => void, cancelled: AbortSignal): void {
    this.options.publisher.watch(since, (version) => this.deltaSince(version), push, cancelled)
  }

  private deltaSince(version: number): MapDelta {
    const { host, cluster } = this.options
    const machine = host.placement?.machine
    // What this node has from others may be newer than its own replica.
    const isNewest = machine !== undefined && machine.version >= cluster.view.version
    return isNewest ? machine.deltaSince(version) : cluster.view.toDelta()
  }

  private answer(placement: PlacementReplica, bytes: Uint8Array): Promise<ProposalOutcome> {
    try {
      return placement.propose(decodeCommand(bytes, this.options.release.speaks.newest))
    } catch (error) {
      // A newer node asks. Nothing is logged that this one could not apply.
      if (!(error instanceof FatalError)) throw error
      const message = unknownRequest(error.message)
      return Promise.resolve({ kind: 'error', error: 'UNIMPLEMENTED', message })
    }
  }

  async propose(command: Uint8Array): Promise<PlacementAnswer> {
    const { host, self } = this.options
    const { placement } = host
    const reply = placement?.serving === true ? await this.answer(placement, command) : undefined
    if (reply !== undefined) return { reply: encodeReply(reply), notLeader: false, leader: self }
    return notLeader(placement)
  }
}

function notLeader(placement: PlacementReplica | undefined): PlacementAnswer {
  return { reply: NO_BYTES, notLeader: true, leader: placement?.leaderNode ?? nodeId(0) }
}

/** Sends a split to the shard's leader; resolves with the reason if the leader refused it. */
function splitsThrough(router: ShardRouter, clock: Clock): AskSplit {
  return (command, token) =>
    new Promise((resolve) => {
      router.send({
        token,
        command,
        read: undefined,
        deadlineMs: clock.monotonicMs() + SPLIT_TIMEOUT_MS,
        resent: false,
        step: true,
        done: (result) => {
          if (result.kind === 'failed') resolve(result.message)
          else if (result.kind === 'reply' && result.reply.kind === 'refused') {
            resolve(result.reply.refusal.message)
          } else resolve('')
        },
      })
    })
}

const NO_BYTES = Buffer.alloc(0)
const NO_REPORTS: ClusterReports = {
  notLeader: true,
  leader: nodeId(0),
  nodes: [],
  shards: [],
  refused: [],
  replicasWanted: 0,
  growth: [],
}
const NO_VERDICT: PlacementVerdict = {
  notLeader: true,
  leader: nodeId(0),
  wantFull: false,
  refusal: undefined,
}
