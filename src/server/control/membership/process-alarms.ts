/**
 * Converts the alarms of the process to the form in which status reports carry them. That form
 * needs a shard, so these node-level alarms name the placement group.
 */
import { PLACEMENT_SHARD, type NodeId } from '../../../base/ids.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { NodeEnvironment } from '../../common/context/environment.ts'

export function processAlarms(
  { alarms }: Pick<NodeEnvironment, 'alarms'>,
  node: NodeId,
): readonly ReplicaAlarm[] {
  return (alarms?.() ?? []).map(({ kind, text }) => {
    return { shard: PLACEMENT_SHARD, node, kind, text: `node ${node}: ${text}` }
  })
}
