/**
 * The server side of the placement RPCs: it handles status reports, streams the cluster map and
 * accepts commands. While this node leads the placement group, its `PlacementController` schedules
 * the cluster. A node without a placement replica serves its cached map, and redirects the other
 * calls to the leader.
 */
import type { Clock } from '../../../base/clock.ts'
import { nodeId, type NodeId } from '../../../base/ids.ts'
import { FatalError, RingKvError } from '../../../base/errors.ts'
import { unknownRequest, VERSION } from '../../../base/version.ts'
import {
  CallNotSent,
  type ClusterReports,
  type StatusReportResponse,
  type MapUpdate,
  type StatusReport,
  type PlacementResponse,
} from '../../../net/peer/transport.ts'
import { decodeCommand, encodeReply } from '../../../placement/commands/command.ts'
import { waitingFor } from '../../../placement/scheduler/waiting.ts'
import { encodeWork, placementWork } from '../../../placement/scheduler/placement-work.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import { snapshotBytes } from '../../../shard/state/snapshot-size.ts'
import type { LeaderHint } from '../../common/cluster/leader-table.ts'
import type { MapPublisher } from '../../common/cluster/map-publisher.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { PlacementController, type PlacementVerdict } from '../controller.ts'
import type { PlacementReplica, ProposalOutcome } from '../../store/placement/placement-replica.ts'
import type { SendSplit } from '../split-operators.ts'
import type { ShardRouter } from '../../common/routing/shard-router.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { Store } from '../../store/lifecycle/store.ts'

/** Longer than a shard leader waits for locks before it abandons a split. */
const SPLIT_TIMEOUT_MS = 4_000

export interface PlacementServiceOptions extends NodeContext {
  readonly peers: Pick<
    Peers,
    'clock' | 'time' | 'suspends' | 'isLive' | 'canSend' | 'isUnresponsive'
  >
  readonly store: Store
  readonly router: ShardRouter
  readonly publisher: MapPublisher
  /** Called when status reports have revealed new shard leaders. */
  readonly hinted: (hints: readonly LeaderHint[]) => void
  /** The placement leader, if it has confirmed its leadership to this node directly. */
  readonly lastLeader: () => NodeId | undefined
}

export class PlacementService {
  private readonly options: PlacementServiceOptions
  private currentController: PlacementController | undefined

  constructor(options: PlacementServiceOptions) {
    this.options = options
  }

  /** Created on first use, and dropped when the local placement replica is removed. */
  private get controller(): PlacementController | undefined {
    const { store } = this.options
    const { placement } = store
    if (placement === undefined || !store.isRestored) this.currentController = undefined
    else this.currentController ??= this.newController(placement)
    return this.currentController
  }

  private newController(first: PlacementReplica): PlacementController {
    const { self, config, peers, store, router, transport, hinted } = this.options
    const { clock, time, suspends } = peers
    const { clusterId, members, replicas, initialShards } = config
    return new PlacementController({
      ...this.options,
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
      sendSplit: splitRequester(router, time),
      sendMembershipStep: (node, request) =>
        node === self
          ? Promise.resolve(store.changeMembers(request))
          : transport.call(node, 'changeMembers', request),
      onLeaderHints: hinted,
    })
  }

  /** Call once a second. */
  tick(): void {
    this.controller?.tick()
  }

  /** Call at every Raft tick. */
  advanceOperators(): void {
    this.controller?.advanceOperators()
  }

  leaderHints(): readonly LeaderHint[] {
    return this.controller?.leaderHints() ?? []
  }

  reports(): ClusterReports {
    return this.controller?.clusterReports() ?? NO_REPORTS
  }

  /** Placement's pending, running and recently finished tasks and operators, for listings. */
  work(): PlacementResponse {
    const { store, peers, self, cluster } = this.options
    const { placement } = store
    if (placement?.serving !== true) return notLeader(placement)
    const { machine } = placement
    const operators = machine.operators()
    const running = operators.filter(({ state }) => state === 'running')
    const isRunning = new Set(running.map(({ shard }) => shard))
    const queued = this.controller?.waiting.filter(({ shard }) => !isRunning.has(shard)) ?? []
    const isDown = (node: NodeId): boolean =>
      machine.view.node(node)?.liveness !== 'up' || (node !== self && peers.isUnresponsive(node))
    const now = peers.clock.peek()
    const work = placementWork({
      tasks: machine.tasks(),
      operators,
      shards: machine.view.shards,
      placement: machine.view.placement,
      bytes: new Map(
        this.reports().shards.map(({ shard, approximateBytes, usage }) => {
          return [shard, Math.max(approximateBytes, snapshotBytes(usage))]
        }),
      ),
      earlier: this.controller?.copies.oldest,
      nodeOfReplica: (shard, replica) => cluster.nodeOfReplica(shard, replica),
      waiting: [...running.map((operator) => waitingFor(operator, isDown)), ...queued],
      maintenance: machine.maintenance(now),
      now,
    })
    return { reply: encodeWork(work), notLeader: false, leader: self }
  }

  handleStatusReport(report: StatusReport): StatusReportResponse {
    const { store, cluster, peers, lastLeader } = this.options
    const { placement } = store
    const verdict = this.controller?.heartbeat(report) ?? {
      ...NO_VERDICT,
      leader: lastLeader() ?? nodeId(0),
    }
    // A former member of the group knows nothing after a restart, until it receives the map.
    const isInformed = !store.hasLeftPlacement || cluster.view.version > 0
    return {
      ...verdict,
      certain: store.isRestored && (placement?.isCurrent ?? isInformed),
      identity: cluster.view.node(report.node)?.identity ?? '',
      wallMicros: peers.time.wallMicros(),
      mapVersion: placement?.machine.version ?? 0,
    }
  }

  watchMap(since: number, push: (update: MapUpdate) => void, cancelled: AbortSignal): void {
    this.options.publisher.watch(since, push, cancelled)
  }

  deltaSince(version: number): MapDelta {
    const { store, cluster } = this.options
    const machine = store.placement?.machine
    // The map received from other nodes may be newer than the local replica.
    const isNewest = machine !== undefined && machine.version >= cluster.view.version
    return isNewest ? machine.deltaSince(version) : cluster.view.toDelta()
  }

  private decodeAndPropose(
    placement: PlacementReplica,
    bytes: Uint8Array,
  ): Promise<ProposalOutcome> {
    try {
      return placement.propose(decodeCommand(bytes, this.options.release.supported.newest))
    } catch (error) {
      // The command comes from a newer node. Never log a command that this node cannot apply.
      if (!(error instanceof FatalError)) throw error
      const message = unknownRequest(error.message)
      return Promise.resolve({ kind: 'error', error: 'UNIMPLEMENTED', message })
    }
  }

  /**
   * A follower relays the command, for a sender that cannot reach the leader. Each hop leads
   * to a later term, so there is no loop.
   */
  async propose(command: Uint8Array): Promise<PlacementResponse> {
    const { store, self, peers, transport } = this.options
    const { placement } = store
    const leader = placement?.leaderNode ?? self
    if (leader !== self && peers.isLive(leader) && peers.canSend(leader, 'call')) {
      return transport.call(leader, 'proposePlacement', command).catch((error: unknown) => {
        if (error instanceof CallNotSent) return notLeader(placement)
        throw new RingKvError('OUTCOME_UNKNOWN', `node ${leader} did not respond`)
      })
    }
    const reply =
      placement?.serving === true ? await this.decodeAndPropose(placement, command) : undefined
    if (reply !== undefined) return { reply: encodeReply(reply), notLeader: false, leader: self }
    return notLeader(placement)
  }
}

function notLeader(placement: PlacementReplica | undefined): PlacementResponse {
  return { reply: NO_BYTES, notLeader: true, leader: placement?.leaderNode ?? nodeId(0) }
}

/**
 * Returns a function that sends a split to the shard's leader. It resolves to the reason for a
 * failure, or to '' on success.
 */
function splitRequester(router: ShardRouter, clock: Clock): SendSplit {
  return (command, token) =>
    new Promise((resolve) => {
      const deadlineMs = clock.monotonicMs() + SPLIT_TIMEOUT_MS
      router.proposeStep(token, command, deadlineMs, (result) => {
        if (result instanceof RingKvError) resolve(result.message)
        else resolve(result.kind === 'rejected' ? result.rejection.message : '')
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
  rejection: undefined,
}
