/** A snapshot whose sender stops being the leader must not keep its receiver from the next one. */
import type { ShardId } from '../../../src/base/ids.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

/** Simulated time for an election and a small snapshot; shorter than every transfer timeout. */
const PROMPT_MS = 3_500

interface Lagging {
  readonly cluster: RigCluster
  readonly shard: ShardId
  readonly leader: RigNode
  /** It is down, and behind the logs of both other nodes. */
  readonly follower: RigNode
  readonly third: RigNode
}

async function lagging(seed: number): Promise<Lagging> {
  const settings = { logFileSize: 2 ** 16, logMax: 2 ** 17, checkpointInterval: '500ms' }
  const cluster = await RigCluster.started({
    nodes: 3,
    seed,
    settings: { ...settings, initialShards: 1 },
  })
  const shard = cluster.shards[0]!
  const { node: leader } = cluster.leader(shard)
  const [third, follower] = cluster.running.filter((node) => node !== leader) as [RigNode, RigNode]
  const last = follower.directory.raftLog.shard(shard).lastIndex()
  cluster.crash(follower.id)
  const client = cluster.client(leader.id)
  const isCut = (node: RigNode): boolean =>
    node.directory.raftLog.shard(shard).firstIndex() > last + 1
  for (let key = 0; !isCut(leader) || !isCut(third); key++) {
    await cluster.waitFor(client.put(`key-${key}`, '.'.repeat(10_000)))
    await cluster.time.pass(50)
  }
  return { cluster, shard, leader, follower, third }
}

/** Starts the follower, and stalls the leader's stream to it after the first chunk. */
async function stallTransfer({ cluster, leader, follower }: Lagging): Promise<void> {
  let requests = 0
  cluster.network.tap = ({ kind, to }) =>
    kind === 'snapshot-chunk' && to === leader.id && ++requests > 1 ? 'hold' : 'pass'
  await cluster.start(follower.id)
  await cluster.time.until(() => requests > 1, 'a stalled transfer')
}

async function handOver({ cluster, shard, leader, third }: Lagging): Promise<void> {
  const successor = third.node.store.replica(shard)!
  leader.node.store.replica(shard)!.raft.transferLeader(successor.id)
  leader.node.driver.touch(shard)
  await cluster.time.until(() => successor.raft.isLeader, 'the new leader')
}

/** With the old leader gone, a write needs the follower. */
async function assertWritable({ cluster, shard, leader, third }: Lagging): Promise<void> {
  cluster.network.isolate(leader.id)
  await cluster.waitFor(cluster.client(third.id).put('after', 'the change'), PROMPT_MS)
  cluster.network.tap = () => 'pass'
  cluster.network.heal()
  cluster.network.release()
  await cluster.assertEqualReplicas(shard)
  cluster.assertHealthy()
}

describe('a replica that is receiving a snapshot', () => {
  it('takes one from the new leader when the old leader’s stream stalls', async () => {
    const rig = await lagging(1)
    await stallTransfer(rig)
    await handOver(rig)
    // The old leader is still responsive, so only the term can end its transfer.
    await rig.cluster.assertEqualReplicas(rig.shard, PROMPT_MS)
    await assertWritable(rig)
  })

  it('takes one from the new leader when the old leader is cut off without notice', async () => {
    const rig = await lagging(2)
    await stallTransfer(rig)
    await assertWritable(rig)
  })

  it('takes one from the new leader when the term changes during the final flush', async () => {
    const rig = await lagging(3)
    const { cluster, follower } = rig
    let hasRows = false
    let isFlushing = false
    cluster.network.tap = ({ kind }) => {
      hasRows ||= kind === 'snapshot-chunk'
      return 'pass'
    }
    follower.engineLatencyMs = (operation) => {
      if (!hasRows || isFlushing || operation !== 'flush') return 0.3
      isFlushing = true
      return 1_000
    }
    await cluster.start(follower.id)
    await cluster.time.until(() => isFlushing, 'the flush of the rows')
    await handOver(rig)
    await assertWritable(rig)
  })
})
