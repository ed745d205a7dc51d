/**
 * What a node does for the placement group: it answers heartbeats, passes on the map, and takes
 * commands. While this node leads the group, a `PlacementController` runs the cluster. A node
 * without a placement replica passes on the map that it has, and says who leads.
 */
import type { Clock } from '../../base/clock.ts'
import { nodeId, type NodeId } from '../../base/ids.ts'
import type { Release } from '../../base/release.ts'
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
import type { NodeLog } from '../context/environment.ts'
import type { Peers } from '../peers/peers.ts'
import type { Store } from '../store/store.ts'

/** Longer than a leader waits for locks. */
const SPLIT_TIMEOUT_MS = 4_000

export interface PlacementMemberOptions {
  readonly self: NodeId
  readonly config: NodeConfig
  readonly peers: Pick<Peers, 'clock' | 'time' | 'suspends' | 'isLive'>
  readonly store: Store
  readonly router: ShardRouter
  readonly transport: Pick<Transport, 'changeMembers' | 'probe'>
  readonly cluster: ClusterState
  readonly publisher: MapPublisher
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
    const { store } = this.options
    const { placement } = store
    if (placement === undefined || !store.isRestored) this.present = undefined
    else this.present ??= this.newController(placement)
    return this.present
  }

  private newController(first: PlacementReplica): PlacementController {
    const { self, config, peers, store, router, transport, hinted, release, log } = this.options
    const { clock, time, suspends } = peers
    const { clusterId, members, replicas, initialShards } = config
    return new PlacementController({
      replica: () => store.placement ?? first,
      clock,
      monotonic: time,
      suspends,
      isConnected: (node) => peers.isLive(node),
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
          ? Promise.resolve(store.changeMembers(request))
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
    const { store, peers, self } = this.options
    const { placement } = store
    if (placement?.serving !== true) return notLeader(placement)
    const { machine } = placement
    const operators = machine.operators()
    const running = operators.filter(({ state }) => state === 'running')
    const isRunning = new Set(running.map(({ shard }) => shard))
    const queued = this.controller?.waiting.filter(({ shard }) => !isRunning.has(shard)) ?? []
    const now = peers.clock.peek()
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
    const { store, cluster, peers, lastLeader } = this.options
    const { placement } = store
    const verdict = this.controller?.heartbeat(heartbeat) ?? {
      ...NO_VERDICT,
      leader: lastLeader() ?? nodeId(0),
    }
    // After a restart a node that has left the group must first hear of the cluster again.
    const isInformed = !store.hasLeftPlacement || cluster.view.version > 0
    return {
      ...verdict,
      certain: store.isRestored && (placement?.isCurrent ?? isInformed),
      identity: cluster.view.node(heartbeat.node)?.identity ?? '',
      wallMicros: peers.time.wallMicros(),
      mapVersion: placement?.machine.version ?? 0,
    }
  }

  watchMap(since: number, push: (update: MapUpdate) => void, cancelled: AbortSignal): void {
    this.options.publisher.watch(since, (version) => this.deltaSince(version), push, cancelled)
  }

  private deltaSince(version: number): MapDelta {
    const { store, cluster } = this.options
    const machine = store.placement?.machine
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
    const { store, self } = this.options
    const { placement } = store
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
