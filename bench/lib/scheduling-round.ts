/** A round of the placement scheduler, with as many shards for each node as at the design scale. */
import { nodeId, timestamp } from '../../src/base/ids.ts'
import { NOTHING_OBSERVED } from '../../src/placement/scheduler/observations.ts'
import { PlacementScheduler } from '../../src/placement/scheduler/placement-scheduler.ts'
import { bootstrapCommand, machineAfter, profile } from '../../test/placement/sample-commands.ts'

export const SHARDS_PER_NODE = 100
const [ZONES, REPLICAS] = [5, 3]

/** Returns a function that runs one round in a healthy cluster. */
export function schedulingRound(nodes: number): () => void {
  const members = Array.from({ length: nodes }, (_, at) => {
    return { id: nodeId(at + 1), ...profile(7401 + at), labels: { zone: `z${at % ZONES}` } }
  })
  const initialShards = nodes * SHARDS_PER_NODE
  const { view } = machineAfter([
    { ...bootstrapCommand, members, replicas: REPLICAS, initialShards },
    { kind: 'create-initial-shards' },
  ])
  if (view.shards.size !== initialShards) throw new Error('the bootstrap has failed')
  const report = { bytes: 2 ** 26, load: 10, byteMiddle: undefined, loadMiddle: undefined }
  const shards = new Map(
    [...view.shards.descriptors()].map(({ shard, replicas }) => {
      return [shard, { ...report, leader: replicas[0]!.node }]
    }),
  )
  const observations = { ...NOTHING_OBSERVED, shards }
  const input = { view, replicas: REPLICAS, operators: [], tasks: [], observations }
  return () => void new PlacementScheduler().schedule({ ...input, now: timestamp(1e6) })
}
