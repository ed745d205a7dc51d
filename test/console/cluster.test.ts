/** What the console derives from the lists of nodes and shards. */
import assert from 'node:assert/strict'
import { Hints } from '../../src/base/hints.ts'
import { nodeId } from '../../src/base/ids.ts'
import { RING_TOKENS } from '../../src/console/api/cluster.ts'
import { ChangeLog } from '../../src/console/server/cluster/changes.ts'
import { previewRebalance } from '../../src/console/server/cluster/nodes.ts'
import { readWork } from '../../src/console/server/cluster/overview.ts'
import { ARCS_MAX, ringOf } from '../../src/console/server/cluster/ring.ts'
import { healthOf, snapshotOf } from '../../src/console/server/cluster/snapshot.ts'
import { toleranceOf } from '../../src/console/server/cluster/tolerance.ts'
import { TrafficHistory } from '../../src/console/server/cluster/traffic.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { OPERATOR_REASONS, operatorSteps } from '../../src/placement/state/operator.ts'
import { fakeAdmin } from '../client/fake-admin.ts'

interface Layout {
  /** One letter per node. */
  readonly zones: string
  /** The nodes of each shard, leader first. A negative id is a learner. */
  readonly shards: readonly (readonly number[])[]
  readonly down?: readonly number[]
  readonly placementNodes?: number[]
}

function snapshot({ zones, shards, down = [], placementNodes = [] }: Layout) {
  const width = RING_TOKENS / shards.length
  return snapshotOf({
    status: new wire.StatusResponse({ replicasWanted: 3, placementNodes }),
    nodes: zones.split('').map((zone, at) => {
      return { id: at + 1, labels: { zone }, liveness: down.includes(at + 1) ? 'suspect' : 'up' }
    }),
    shards: shards.map((nodes, at) => ({
      shard: at + 1,
      start: at * width,
      end: (at + 1) * width,
      leader: nodes[0]!,
      replicas: nodes.map((node) => ({ node: Math.abs(node), learner: node < 0 })),
    })),
  })
}

describe('console: failure tolerance', () => {
  const cases: [string, Layout, nodes: number, zones: number][] = [
    ['three replicas in three zones', { zones: 'abc', shards: [[1, 2, 3]] }, 1, 1],
    ['two of three replicas in one zone', { zones: 'aab', shards: [[1, 2, 3]] }, 1, 0],
    ['five replicas in three zones', { zones: 'aabbc', shards: [[1, 2, 3, 4, 5]] }, 2, 1],
    ['a node that is down', { zones: 'abc', shards: [[1, 2, 3]], down: [3] }, 0, 0],
    ['a learner, which has no vote', { zones: 'abcd', shards: [[1, 2, 3, -4]], down: [3] }, 0, 0],
    ['a lost quorum', { zones: 'abc', shards: [[1, 2, 3]], down: [2, 3] }, -1, 0],
    ['a weaker placement group', { zones: 'abc', shards: [[1, 2, 3]], placementNodes: [1] }, 0, 0],
  ]
  for (const [title, layout, nodes, count] of cases) {
    it(`is ${nodes} nodes and ${count} zones with ${title}`, () => {
      assert.deepEqual(toleranceOf(snapshot(layout)), {
        nodes,
        domains: [{ label: 'zone', count }],
      })
    })
  }
})

describe('console: health', () => {
  it('distinguishes a shard without a leader from one whose leader the node cannot see', () => {
    const health = (shardsWithLeader: number, shardsLeaderUnknown: number) =>
      healthOf(new wire.StatusResponse({ shards: 3, shardsWithLeader, shardsLeaderUnknown }), [])
    assert.deepEqual(
      [health(3, 0), health(1, 2), health(1, 1)],
      ['healthy', 'unknown', 'unavailable'],
    )
  })
})

describe('console: moves', () => {
  it("has words for each of an operator's steps and reasons, and shows unknown ones", async () => {
    const shown = async (step: string, reason: string) => {
      const admin = fakeAdmin({
        ListTasks: () => ({ tasks: [] }),
        ListEvents: () => ({ events: [] }),
        ListOperators: () => ({ operators: [{ step, reason }] }),
      })
      return (await readWork(admin)).moves[0]!
    }
    const steps = [
      ...operatorSteps({ kind: 'replace', add: nodeId(1), remove: 0 }),
      ...operatorSteps({ kind: 'split', token: 1 }),
    ]
    for (const step of steps) assert.notEqual((await shown(step, '')).step, step)
    for (const reason of OPERATOR_REASONS.filter((each) => each !== 'repair'))
      assert.notEqual((await shown('', reason)).reason, reason)
    assert.equal((await shown('constructor', '')).step, 'constructor')
  })

  it('counts the copied bytes of its own replicas as the progress of a task', async () => {
    const waiting = [{ shard: 1, code: 'CATCHING_UP' }]
    const task = { state: 'running', done: 1, left: 1, bytesLeft: 75, secondsLeft: 3, waiting }
    const admin = fakeAdmin({
      ListTasks: () => ({ tasks: [task] }),
      ListEvents: () => ({ events: [] }),
      ListOperators: () => ({
        operators: [1, 2].map((shard) => ({ shard, bytes: 100, bytesCopied: 25 })),
      }),
    })
    const { tasks, moves } = await readWork(admin)
    assert.deepEqual(
      [tasks[0]!.progress, tasks[0]!.secondsLeft, moves[1]!.bytesCopied],
      [0.625, 3, 25],
    )
  })

  it('names the part that each planned move concerns', async () => {
    const splits = [100, 200].map((token) => ({ shard: 1, token }))
    const moves = [{ shard: 1, token: 50 }, { shard: 1, token: 250 }, { shard: 2 }]
    const admin = fakeAdmin({
      Rebalance: () => ({ planned: { splits, moves, shardsBefore: 2 } }),
    })
    const plan = await previewRebalance({ admin, hints: new Hints('kvctl') })
    assert.deepEqual([plan.shardsBefore, plan.splitCount], [2, 2])
    assert.deepEqual(
      plan.moves.map(({ part }) => part),
      [{ number: 1, of: 3 }, { number: 3, of: 3 }, null],
    )
  })
})

describe('console: traffic', () => {
  it('reads the hour once, and then merges the newest samples into it', async () => {
    const asked: number[] = []
    const pages = [
      { start: 10e6, values: [1, NaN, 3] },
      { start: 30e6, values: [4, 5] },
    ]
    const history = new TrafficHistory(
      fakeAdmin({
        ShowHistory: ({ seconds }) => {
          const { start, values } = pages[asked.push(seconds) - 1]!
          const series = [{ name: 'reads', values }]
          return Promise.resolve(new wire.ShowHistoryResponse({ start, stepMs: 10_000, series }))
        },
      }),
    )
    await history.read()
    const { times, reads } = await history.read()
    assert.deepEqual({ times, reads }, { times: [10, 20, 30, 40], reads: [1, null, 4, 5] })
    assert.deepEqual(
      asked.map((seconds) => seconds === 3600),
      [true, false],
    )
  })
})

describe('console: ring', () => {
  const shards = Array.from({ length: 4096 }, (_, at) => (at === 1000 ? [1, 2, 4] : [1, 2, 3]))
  const large = snapshot({ zones: 'abcd', shards, down: [4] })

  it('aggregates a crowded view without hiding a troubled or a busy shard', () => {
    const { arcs } = ringOf(large, new Map([[3001, 50]]), { from: 0, to: RING_TOKENS })
    assert.ok(arcs.length <= ARCS_MAX, `${arcs.length} arcs`)
    assert.deepEqual(
      [0, ...arcs.map(({ end }) => end)],
      [...arcs.map(({ start }) => start), RING_TOKENS],
    )
    const troubled = arcs.filter(({ state }) => state !== 'healthy')
    assert.deepEqual(
      troubled.map(({ shard, state }) => [shard, state]),
      [[1001, 'under-replicated']],
    )
    assert.deepEqual(arcs.map(({ load }) => load).filter(Boolean), [50])
  })

  it('shows the single shards that overlap a zoomed view', () => {
    const { arcs } = ringOf(large, new Map(), { from: 2 ** 20, to: 3 * 2 ** 20 + 1 })
    assert.deepEqual(
      arcs.map(({ shard }) => shard),
      [2, 3, 4],
    )
  })
})

describe('console: change log', () => {
  function changes(before: Layout, after: Layout): string[] {
    const log = new ChangeLog()
    for (const layout of [before, after, after]) log.observe(snapshot(layout), 1)
    return log.events.map(({ text, detail }) => `${text}: ${detail}`)
  }

  it('reports a failure and the leaders that it moves, once', () => {
    const before = {
      zones: 'abc',
      shards: [
        [3, 1, 2],
        [3, 1, 2],
      ],
    }
    assert.deepEqual(
      changes(before, {
        zones: 'abc',
        shards: [
          [1, 2, 3],
          [1, 2, 3],
        ],
        down: [3],
      }),
      ['Leader moved from node 3 to node 1: shards 1, 2', 'Node 3 stopped responding: '],
    )
  })

  it('reports the loss of a leader that was unknown in between, once', () => {
    const { map } = snapshot({ zones: 'abc', shards: [[1, 2, 3]], down: [1, 2] })
    const log = new ChangeLog()
    for (const change of [{}, { leader: 0, leaderUnknown: true }, { leader: 0 }, { leader: 0 }]) {
      log.observe(snapshotOf({ ...map, shards: [{ ...map.shards[0], ...change }] }), 1)
    }
    assert.deepEqual(
      log.events.map(({ text }) => text),
      ['Leader lost'],
    )
  })

  it('reports a new node and the replicas that move to it', () => {
    const before = {
      zones: 'abc',
      shards: [
        [1, 2, 3],
        [1, 2, 3],
      ],
    }
    assert.deepEqual(
      changes(before, {
        zones: 'abcd',
        shards: [
          [1, 2, 3, -4],
          [1, 2, 4],
        ],
      }),
      [
        'Copying a replica to node 4: shard 1',
        'Replica added on node 4: shard 2',
        'Replica removed from node 3: shard 2',
        'Node 4 joined: ',
      ],
    )
  })

  it('summarizes many different changes as one event', () => {
    const layout = (shift: number) => ({
      zones: 'a'.repeat(40),
      shards: Array.from({ length: 32 }, (_, at) => [at + shift]),
    })
    assert.match(
      changes(layout(1), layout(2)).join('|'),
      /^Leaders or replicas moved: [^|]* and 20 more$/,
    )
  })
})
