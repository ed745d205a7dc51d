import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type { NodeId, ShardId } from '../../../src/base/ids.ts'
import { nodeId, shardId } from '../../../src/base/ids.ts'
import { ReplicaHosts } from '../../../src/placement/scheduler/replica-hosts.ts'
import { LoadPolicy } from '../../../src/placement/scheduler/load-policy.ts'
import type {
  NodeReport,
  Observations,
  ShardReport,
} from '../../../src/placement/scheduler/observations.ts'
import { NOTHING_OBSERVED } from '../../../src/placement/scheduler/observations.ts'
import type { PlacementMachine } from '../../../src/placement/machine.ts'
import { bootstrapCommand, machineAfter, send, splitCommand, started } from '../sample-commands.ts'

const NODES = [1, 2, 3].map(nodeId)

/** The transfers chosen when shard s has leader `leaders[s - 1]` and load `loads[s - 1]`. */
function movesFor(
  machine: PlacementMachine,
  leaders: readonly NodeId[],
  loads: readonly number[],
  nodes: ReadonlyMap<NodeId, NodeReport> = new Map(),
  broken: Observations['broken'] = new Map(),
  withoutRoom: Observations['broken'] = new Map(),
) {
  const shards = new Map<ShardId, ShardReport>(
    leaders.map((leader, at) => {
      const middles = { byteMiddle: undefined, loadMiddle: undefined }
      return [shardId(at + 1), { leader, bytes: 1, load: loads[at]!, ...middles }]
    }),
  )
  const observations = { ...NOTHING_OBSERVED, shards, nodes, broken, withoutRoom }
  const hosts = new ReplicaHosts(machine.view.nodes(), observations, 3)
  const operators = machine.operators()
  return new LoadPolicy().round({ shards: machine.view.shards, hosts, operators, observations }, 0)
}

const all = <T>(value: T): T[] => Array.from({ length: 8 }, () => value)

describe('leaders', () => {
  it('converge, with no node far above the others', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom(...NODES), { minLength: 8, maxLength: 8 }),
        fc.array(fc.nat(1000), { minLength: 8, maxLength: 8 }),
        (leaders, loads) => {
          const machine = started()
          const now = [...leaders]
          for (let round = 0; ; round++) {
            assert.ok(round < 20, 'the transfers do not converge')
            const moves = movesFor(machine, now, loads)
            if (moves.length === 0) break
            for (const { shard, from, to } of moves) {
              assert.equal(now[shard - 1], from)
              now[shard - 1] = to
            }
          }
          const sums = NODES.map((node) => {
            return loads.reduce((sum, load, at) => sum + (now[at] === node ? load + 1 : 0), 0)
          })
          const mean = sums.reduce((sum, each) => sum + each, 0) / NODES.length
          // The largest shard limits the achievable balance.
          assert.ok(Math.max(...sums) <= Math.max(mean * 1.1, mean + Math.max(...loads) + 1))
        },
      ),
    )
  })

  it('are balanced by load, not by count', () => {
    const machine = started()
    const leaders = [1, 2, 2, 2, 3, 3, 3, 3].map(nodeId)
    assert.deepEqual(movesFor(machine, leaders, [400, 133, 133, 133, 100, 100, 100, 100]), [])
    const moves = movesFor(machine, all(nodeId(1)), all(100))
    assert.ok(moves.length >= 4)
  })

  it('move a few at a time for busy shards, and many at a time for idle ones', () => {
    const machine = machineAfter([
      { ...bootstrapCommand, initialShards: 512 },
      { kind: 'create-initial-shards' },
    ])
    const leaders = Array.from({ length: 512 }, () => nodeId(1))
    const loadsOf = (busy: number) => leaders.map((_, at) => (at < busy ? 10 : 0))
    const counts = [512, 40, 0].map((busy) => {
      const moves = movesFor(machine, leaders, loadsOf(busy))
      return [moves.length, moves.filter(({ shard }) => shard <= busy).length]
    })
    assert.deepEqual(counts, [
      [16, 16],
      [16 + 128, 16],
      [128, 0],
    ])
  })

  it('move off nodes that are draining or have clock skew, and never onto them', () => {
    const machine = started()
    send(machine, { kind: 'set-node-intent', node: nodeId(1), to: 'draining' })
    const skewed = new Map([[nodeId(2), { disk: 'good', shouldNotLead: true } as const]])
    const moves = movesFor(machine, [1, 1, 1, 2, 2, 2, 3, 3].map(nodeId), all(10), skewed)
    assert.deepEqual([...new Set(moves.map(({ to }) => to))], [3])
    assert.equal(moves.length, 6)
  })

  it('move off broken replicas', () => {
    const machine = started()
    const [first] = machine.view.shards.byShard(shardId(1))!.replicas
    const broken = new Map([[shardId(1), [first!.replica]]])
    const leaders = [first!.node, ...[1, 2, 3, 1, 2, 3, 1].map(nodeId)]
    const [move] = movesFor(machine, leaders, all(1), new Map(), broken)
    assert.equal(move?.shard, 1)
    assert.notEqual(move.to, first!.node)
  })

  it('do not move to a voter that has no room to catch up', () => {
    const machine = started()
    const [first, ...others] = machine.view.shards.byShard(shardId(1))!.replicas
    const broken = new Map([[shardId(1), [first!.replica]]])
    for (const [lagging, intact] of [others, others.toReversed()]) {
      const withoutRoom = new Map([[shardId(1), [lagging!.replica]]])
      const [move] = movesFor(machine, [first!.node], [1], new Map(), broken, withoutRoom)
      assert.equal(move?.to, intact!.node)
    }
  })

  it('do not move while the shard has a running operator', () => {
    const machine = started()
    send(machine, splitCommand(1, 1_000))
    const moves = movesFor(machine, all(nodeId(1)), [1000, 0, 0, 0, 0, 0, 0, 0])
    assert.ok(moves.every(({ shard }) => shard !== 1))
  })
})
