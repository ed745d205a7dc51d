/** The alarms of a node that is too slow to lead, as `kvctl status` and the log show them. */
import { PLACEMENT_SHARD, type NodeId } from '../../base/ids.ts'
import type { AlarmKind, ReplicaAlarm } from '../../net/peer/check-codec.ts'
import type { Comparison } from './slowness.ts'

const PEERS_SHOWN = 4

export function slowDiskAlarm(self: NodeId, latencies: Comparison): ReplicaAlarm {
  const problem = `the disk of node ${self} is slow: a log write takes ${compared(latencies)}`
  return alarm('disk-slow', self, `${problem}; ${remedy(self)}`)
}

/** @param peers the nodes at the other end of the slow links */
export function slowLinksAlarm(
  self: NodeId,
  cause: 'link' | 'distance',
  peers: readonly NodeId[],
  latencies: Comparison,
): ReplicaAlarm {
  const more = peers.length > PEERS_SHOWN ? ` and ${peers.length - PEERS_SHOWN} more` : ''
  const ids = `${peers.slice(0, PEERS_SHOWN).join(', ')}${more}`
  const others = peers.length === 0 ? 'its peers' : `${peers.length > 1 ? 'nodes' : 'node'} ${ids}`
  const problem = `the link from node ${self} to ${others} is slow: a round trip takes ${compared(latencies)}`
  if (cause === 'link') return alarm('link-slow', self, `${problem}; ${remedy(self)}`)
  const text = `${problem}; it has been since the node started, so the node counts as distant and avoids leading`
  return alarm('distant', self, text)
}

function compared({ ownMs, peersMs }: Comparison): string {
  const usual = peersMs < 1 ? 'under 1' : Math.round(peersMs)
  return `${Math.round(ownMs)} ms, against ${usual} ms on other nodes`
}

function remedy(self: NodeId): string {
  return `the node gives up its leaderships, and "kvctl node drain ${self} --for 1h" keeps them away during a repair`
}

function alarm(kind: AlarmKind, node: NodeId, text: string): ReplicaAlarm {
  return { kind, shard: PLACEMENT_SHARD, node, text }
}
