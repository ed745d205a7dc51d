/** The alarm of a node that cannot dial some of its peers. One alarm covers all of them. */
import { PLACEMENT_SHARD, type NodeId } from '../../../base/ids.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { DialFault } from './dial-monitor.ts'

export function dialAlarms(self: NodeId, faults: readonly DialFault[]): ReplicaAlarm[] {
  const [first, ...others] = faults.toSorted((a, b) => a.peer - b.peer)
  if (first === undefined) return []
  const { peer, address, reason } = first
  const more = others.length === 0 ? '' : `, nor to ${others.length} more`
  const text = `node ${self} cannot open a new connection to node ${peer} at ${address}${more}: ${reason}`
  return [{ kind: 'cannot-dial', shard: PLACEMENT_SHARD, node: self, text }]
}
