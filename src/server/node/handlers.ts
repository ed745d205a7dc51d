/** Dispatches each peer RPC to the subsystem that serves it. */
import type { NodeHandlers } from '../../net/peer/transport.ts'
import type { ClusterState } from '../common/cluster/cluster-state.ts'
import type { Diagnostics } from './diagnostics/diagnostics.ts'
import type { Maintenance } from '../store/maintenance/maintenance.ts'
import type { ClusterMembership } from '../control/membership/cluster-membership.ts'
import type { RaftDriver } from '../store/multiraft/raft-driver.ts'
import type { Peers } from '../common/peers/peers.ts'
import type { Store } from '../store/lifecycle/store.ts'
import type { LeaderFitness } from './leader-fitness.ts'
import type { RequestPath } from './request-path.ts'
import { maxSkewMicros } from '../../base/clock-skew.ts'
import type { NodeEnvironment } from '../common/context/environment.ts'
import type { NodeStats } from './node-stats.ts'

export interface Subsystems {
  readonly environment: NodeEnvironment
  readonly cluster: ClusterState
  readonly peers: Peers
  readonly driver: RaftDriver
  readonly fitness: LeaderFitness
  readonly store: Store
  readonly requests: RequestPath
  readonly maintenance: Maintenance
  readonly membership: ClusterMembership
  readonly stats: NodeStats
  readonly diagnostics: Diagnostics
}

/** `node` may still be under construction: a handler resolves its subsystem when it is called. */
export function nodeHandlers(node: Subsystems): NodeHandlers {
  return {
    clockReading: (reading) => {
      node.peers.clock.mergeNear(reading, maxSkewMicros(node.cluster.limits))
    },
    raft: (from, envelopes) => node.driver.receive(from, envelopes),
    peerHeartbeat: (from, heartbeat) => {
      node.peers.heartbeats.receive(from, heartbeat)
      node.store.observeRecoveryEpoch(heartbeat.recoveryEpoch)
      node.membership.observePeerMap(from, heartbeat.mapVersion)
      node.fitness.healthFlagsReceived()
    },
    storedHeads: (message) => node.store.replica(message.shard)?.receiveStoredHeads(message),
    peerLost: (peer) => node.requests.router.peerLost(peer),
    dialFailed: (peer) => node.peers.dials.dialFailed(peer),
    forward: (_from, request, respond) => node.requests.forwarded.handle(request, respond),
    replyWaits: () => ({ ...node.environment, limit: node.stats.meters.limits.replies }),
    snapshot: (request) => node.store.snapshots.send(request),
    statusReport: (report) => node.membership.placementService.handleStatusReport(report),
    watchMap: (since, push, cancelled) => {
      node.membership.placementService.watchMap(since, push, cancelled)
    },
    proposePlacement: (command) => node.membership.placementService.propose(command),
    reports: () => node.membership.placementService.reports(),
    work: () => node.membership.placementService.work(),
    changeMembers: (request) => node.store.changeMembers(request),
    join: (request) => node.membership.joinService.handle(request),
    exchangeContacts: (contacts) => {
      node.peers.addressBook.learn(contacts)
      return node.peers.addressBook.contacts
    },
    digest: (request) => node.maintenance.digests.poll(request),
    checkReplicas: (request) => node.maintenance.checks.startOrPoll(request),
    survivor: (shard) => node.store.survivor(shard),
    inspect: (request) => node.diagnostics.inspect(request),
  }
}
