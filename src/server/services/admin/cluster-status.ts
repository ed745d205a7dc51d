/** The Admin RPCs that report the health of the cluster and of its nodes. */
import { VERSION } from '../../../base/version.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'
import { isShortOfCpu } from '../../../placement/scheduler/cpu-load.ts'
import { isEvictingLeaders, type NodeRecord } from '../../../placement/state/nodes.ts'
import { isVoting } from '../../../shard/descriptor.ts'
import { dialAlarms } from '../../common/peers/dial-alarms.ts'
import { furthestLogAhead, clockOf, skewedClocks } from './clocks.ts'
import { clusterProblems, isNotice } from './cluster-problems.ts'
import { domainStatus } from './failure-domains.ts'
import { currentData } from './node-data.ts'
import type { Node } from '../../node/node.ts'

export async function clusterStatus(node: Node): Promise<wire.StatusResponse.$Properties> {
  const reports = await node.membership.placement.reports()
  const { view } = node.cluster
  const nodes = view.nodes().filter(({ intent }) => intent !== 'removed')
  let led = 0
  let unknown = 0
  let underReplicated = 0
  const members = nodes.filter(({ intent }) => intent === 'member')
  const votersWanted = Math.min(reports.replicasWanted, members.length)
  const up = nodes.filter((each) => livenessOf(node, each, reports) === 'up')
  const isUp = new Set(up.map(({ id }) => id))
  for (const slot of view.shards.overlapping({ start: 0, end: 2 ** 32 })) {
    const descriptor = view.shards.descriptorAt(slot)
    const { kind } = node.stats.leadership(descriptor)
    if (kind === 'led') led++
    else if (kind === 'unknown') unknown++
    const voters = descriptor.replicas.filter(({ role }) => isVoting(role))
    if (voters.length < votersWanted || voters.some((voter) => !isUp.has(voter.node)))
      underReplicated++
  }
  const { domains, problems: domainProblems } = domainStatus(view, reports.replicasWanted)
  const problems = clusterProblems({
    self: node.self,
    rejection: node.membership.registration.rejection,
    knowsMap: view.shards.size > 0,
    isMigrating: node.cluster.isMigrating,
    reports,
    dialAlarms: dialAlarms(node.self, node.peers.dials.faults),
    up: isUp,
  })
  return {
    clusterId: node.config.clusterId,
    nodeId: node.self,
    version: VERSION,
    nodes: nodes.length,
    nodesUp: isUp.size,
    shards: view.shards.size,
    shardsWithLeader: led,
    shardsLeaderUnknown: unknown,
    replicasWanted: reports.replicasWanted,
    problems: [...problems.filter((each) => !isNotice(each)), ...domainProblems],
    notices: problems.filter((each) => isNotice(each) && each.node !== 0 && isUp.has(each.node)),
    domains,
    rebalancePaused: view.settings.rebalancePaused === 1,
    balanceOff: view.settings.balance === 0,
    underReplicated,
    placementLeader: node.membership.placement.leader ?? 0,
    placementNodes: [...view.placementNodes],
    clock: node.clock.peek(),
    closedLagMs: node.stats.closedLagMs(),
    wrongClocks: skewedClocks(node.peers.time),
    timeAgreed: node.peers.time.confirmed,
    ...furthestLogAhead(node),
    clockShiftMs: node.cluster.view.settings.clockShiftMs,
  }
}

/**
 * A node's liveness for listings, normally as recorded by placement. If placement is unavailable
 * its record may be stale, so this node's own failure detector is used. Placement also takes a few
 * seconds to notice a failure, so a node that is unresponsive from here is shown as suspect right
 * away. Both cases allow the same silence, or an election in placement would revive a dead node.
 */
function livenessOf(
  node: Node,
  { id, liveness }: NodeRecord,
  { notLeader }: ClusterReports,
): string {
  if (notLeader) {
    return id === node.self || node.peers.isResponsive(id) ? 'up' : 'unknown'
  }
  return liveness === 'up' && node.peers.isUnresponsive(id) ? 'suspect' : liveness
}

export async function listNodes(node: Node): Promise<wire.NodeInfo.$Properties[]> {
  const reports = await node.membership.placement.reports()
  const reported = new Map(reports.nodes.map((report) => [report.node, report]))
  const { view } = node.cluster
  const replicas = new Map<number, number>()
  const leaders = new Map<number, number>()
  const count = (map: Map<number, number>, id: number) => map.set(id, (map.get(id) ?? 0) + 1)
  for (const slot of view.shards.overlapping({ start: 0, end: 2 ** 32 })) {
    const descriptor = view.shards.descriptorAt(slot)
    for (const place of descriptor.replicas) count(replicas, place.node)
    const leadership = node.stats.leadership(descriptor)
    if (leadership.kind === 'led') count(leaders, leadership.by)
  }
  const data = currentData(view, reports)
  return view.nodes().map((each) => {
    const { id, addresses, labels, version, intent, restsUntil = 0 } = each
    const report = reported.get(id)
    const liveness = livenessOf(node, each, reports)
    return {
      id,
      address: addresses.rpc,
      labels,
      liveness,
      intent,
      successor: each.successor ?? 0,
      state: intent === 'member' ? liveness : intent,
      restsUntil: isEvictingLeaders(each, node.clock.peek()) ? restsUntil : 0,
      version,
      replicas: replicas.get(id) ?? 0,
      leaders: leaders.get(id) ?? 0,
      bytesKnown: data.size > 0,
      bytes: data.get(id)?.bytes ?? 0,
      shareBytes: data.get(id)?.share ?? 0,
      diskFreeBytes: report?.diskFreeBytes ?? 0,
      diskTotalBytes: report?.diskTotalBytes ?? 0,
      memoryBytes: report?.memoryBytes ?? 0,
      uptimeSeconds: report?.uptimeSeconds ?? 0,
      cpuBusy: report?.cpuLoad?.busy ?? 0,
      cpuSpare: report?.cpuLoad?.spare ?? 0,
      cpuShort: isShortOfCpu(report?.cpuLoad),
      ...clockOf(node.peers.time, id),
    }
  })
}
