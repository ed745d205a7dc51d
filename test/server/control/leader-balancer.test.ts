import assert from 'node:assert/strict'
import { nodeId, shardId, timestamp, type NodeId, type ShardId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import {
  NOTHING_OBSERVED,
  type Observations,
  type ShardReport,
} from '../../../src/placement/scheduler/observations.ts'
import type { PlacementMachine } from '../../../src/placement/machine.ts'
import { LeaderBalancer } from '../../../src/server/control/leader-balancer.ts'
import { send, started } from '../../placement/sample-commands.ts'

function spreading() {
  const machine = started()
  const lives = machine.view.nodes().map(({ id }) => ({ node: id, boot: 0 }))
  const to = OLDEST_SERVED
  send(machine, { kind: 'set-cluster-version', to, software: '0.14.0', held: true, lives })
  send(machine, { kind: 'set-settings', changes: { spreadLeaders: 1 } })
  return machine
}

/** Each shard's leader after a few minutes. A transfer succeeds unless `rejects` returns true. */
async function leadersAfter(
  seconds: number,
  loads: readonly ((second: number) => number)[],
  rejects: (shard: ShardId) => boolean,
) {
  const machine = spreading()
  const leaders = new Map<ShardId, NodeId>(loads.map((_, at) => [shardId(at + 1), nodeId(1)]))
  let moves = 0
  const spread = new LeaderBalancer((from, { shard, step }) => {
    assert.equal(leaders.get(shard), from)
    const { replicas } = machine.view.shards.byShard(shard)!
    const transferee = replicas.find(
      ({ replica }) => step.kind === 'lead' && replica === step.replica,
    )!
    if (!rejects(shard)) leaders.set(shard, transferee.node)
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
    spread.tick(machine, { ...NOTHING_OBSERVED, shards }, second * 1000)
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

describe('a request to transfer leadership', () => {
  /** The requests of one round in which node 1 leads every shard. */
  function requests(machine: PlacementMachine, observed: Partial<Observations> = {}) {
    const sent: { shard: ShardId; forBalance: boolean }[] = []
    const balancer = new LeaderBalancer((_, { shard, step }) => {
      assert(step.kind === 'lead')
      sent.push({ shard, forBalance: step.forBalance })
      return Promise.reject(new Error('no response'))
    })
    const middles = { byteMiddle: undefined, loadMiddle: undefined }
    const report = { leader: nodeId(1), bytes: 1, load: 0, ...middles }
    const shards = new Map(
      [...machine.view.shards.descriptors()].map(({ shard }) => [shard, report]),
    )
    for (const nowMs of [0, 5000])
      balancer.tick(machine, { ...NOTHING_OBSERVED, shards, ...observed }, nowMs)
    return sent
  }
  const kindsOf = (sent: readonly { forBalance: boolean }[]) => [
    ...new Set(sent.map(({ forBalance }) => forBalance)),
  ]

  it('may be deferred if it only balances the load', () => {
    assert.deepEqual(kindsOf(requests(spreading())), [true])
  })

  it('may not be deferred by a broken leader', () => {
    const machine = spreading()
    const { shard, replicas } = machine.view.shards.byShard(shardId(1))!
    const { replica } = replicas.find(({ node }) => node === nodeId(1))!
    const [first] = requests(machine, { broken: new Map([[shard, [replica]]]) })
    assert.deepEqual(first, { shard, forBalance: false })
  })

  it('may not be deferred by a draining node', () => {
    const machine = spreading()
    const request = { kind: 'drain', node: nodeId(1) } as const
    send(machine, { kind: 'task-add', at: timestamp(1), by: 'ada', request })
    assert.deepEqual(kindsOf(requests(machine)), [false])
  })
})
