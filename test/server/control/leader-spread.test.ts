import assert from 'node:assert/strict'
import { nodeId, shardId, type NodeId, type ShardId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import {
  NOTHING_OBSERVED,
  type NodeReport,
  type ShardReport,
} from '../../../src/placement/decide/observations.ts'
import { SharedMachines } from '../../../src/placement/decide/shared-machines.ts'
import { LeaderSpread } from '../../../src/server/control/leader-spread.ts'
import { started } from '../../placement/commands.ts'

const NODES = [1, 2, 3].map(nodeId)

/** Each shard's leader after a few minutes. A transfer succeeds unless `rejects` returns true. */
async function leadersAfter(
  seconds: number,
  loads: readonly ((second: number) => number)[],
  refuses: (shard: ShardId) => boolean,
  reportOf?: (node: NodeId, second: number) => NodeReport,
) {
  const machine = started()
  const leaders = new Map<ShardId, NodeId>(loads.map((_, at) => [shardId(at + 1), nodeId(1)]))
  let moves = 0
  const spread = new LeaderSpread((from, { shard, step }) => {
    assert.equal(leaders.get(shard), from)
    const { replicas } = machine.view.shards.byShard(shard)!
    const heir = replicas.find(({ replica }) => step.kind === 'lead' && replica === step.replica)!
    if (!refuses(shard)) leaders.set(shard, heir.node)
    moves++
    return Promise.resolve({ notLeader: false, done: false, note: '', entries: 0, entriesTotal: 0 })
  })
  for (let second = 0; second < seconds; second++) {
    const shards = new Map<ShardId, ShardReport>(
      [...leaders].map(([shard, leader]) => {
        const load = loads[shard - 1]!(second)
        return [shard, { leader, bytes: 1, load, byteMiddle: undefined, loadMiddle: undefined }]
      }),
    )
    const nodes = new Map(reportOf && NODES.map((node) => [node, reportOf(node, second)]))
    spread.tick(machine, { ...NOTHING_OBSERVED, shards, nodes }, second * 1000)
    await Promise.resolve()
  }
  return { leaders, moves }
}

describe('leader balancing', () => {
  it('continues with other shards if the busiest shard rejects its transfer', async () => {
    const pinned = shardId(1)
    const loads = [1000, 100, 100, 100, 100, 100, 100, 100].map((load) => () => load)
    const { leaders } = await leadersAfter(300, loads, (shard) => shard === pinned)
    const others = [...leaders].filter(([shard, node]) => shard !== pinned && node === nodeId(1))
    assert.deepEqual(others, [])
  })

  it('converges with few busy shards, despite noisy load figures', async () => {
    const random = new SeededRandom(1)
    const loads = Array.from({ length: 8 }, () => () => (random.float() < 0.5 ? 1000 : 1250))
    const { moves } = await leadersAfter(600, loads, () => false)
    assert.ok(moves < 20, `${moves} moves in ten minutes`)
  })
})

describe('leaders of three nodes on one machine', () => {
  const reportOf = (processors: number, reluctant = false): NodeReport => {
    return { disk: 'good', reluctant, processors }
  }

  /** The nodes that lead at least one of eight shards, each with `load`. */
  async function leadingAfter(
    seconds: number,
    load: (second: number) => number,
    report: (node: NodeId, second: number) => NodeReport = () => reportOf(2),
  ): Promise<NodeId[]> {
    const loads = Array.from({ length: 8 }, () => load)
    const { leaders } = await leadersAfter(seconds, loads, () => false, report)
    return [...new Set(leaders.values())].sort()
  }

  it('are concentrated at once under load, stay so in a lull, and spread out afterwards', async () => {
    const burst = (second: number): number => (second >= 21 && second < 30 ? 1000 : 0)
    const counts = []
    for (const seconds of [21, 22, 100, 200])
      counts.push((await leadingAfter(seconds, burst)).length)
    assert.deepEqual(counts, [3, 1, 1, 3])
  })

  it('stay spread under light load, with a CPU per node, or if the CPU count is unknown', async () => {
    assert.deepEqual(await leadingAfter(60, () => 100), NODES)
    for (const processors of [0, 3, 64]) {
      assert.deepEqual(
        await leadingAfter(
          60,
          () => 1000,
          () => reportOf(processors),
        ),
        NODES,
      )
    }
  })

  it('all move to one other node when theirs should not lead, and do not move back', async () => {
    const report = (node: NodeId, second: number): NodeReport =>
      reportOf(2, node === 1 && second >= 10 && second < 20)
    assert.deepEqual(await leadingAfter(200, () => 1000, report), [2])
  })

  it('of idle shards do not move', async () => {
    const late = (second: number): number => (second < 20 ? 0 : 5000)
    const loads = [late, ...Array.from({ length: 7 }, () => () => 0)]
    const after = (seconds: number) =>
      leadersAfter(
        seconds,
        loads,
        () => false,
        () => reportOf(2),
      )
    assert.deepEqual(await after(100), await after(20))
  })

  it('are distinguished from those on three machines', () => {
    const middles = { byteMiddle: undefined, loadMiddle: undefined }
    const observed = {
      ...NOTHING_OBSERVED,
      nodes: new Map(NODES.map((node) => [node, reportOf(2)])),
      shards: new Map([[shardId(1), { leader: nodeId(2), bytes: 1, load: 5000, ...middles }]]),
    }
    const crowdedAt = (addressOf: (node: NodeId) => string): NodeId[] => {
      const nodes = [...started().view.nodes()].map(({ id, addresses }) => {
        return { id, addresses: { ...addresses, rpc: addressOf(id) } }
      })
      return [...new SharedMachines().crowdedOut(nodes, observed, 0)]
    }
    assert.deepEqual(
      crowdedAt((node) => `[fd00::1]:740${node}`),
      [1, 3],
    )
    assert.deepEqual(
      crowdedAt((node) => `[fd00::${node}]:7400`),
      [],
    )
  })
})
