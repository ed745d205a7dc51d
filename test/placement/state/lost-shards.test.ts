import assert from 'node:assert/strict'
import { nodeId, replicaId, shardId, timestamp, TOKEN_END } from '../../../src/base/ids.ts'
import type { PlacementReply } from '../../../src/placement/commands/command.ts'
import type { LostShard } from '../../../src/placement/state/lost-shards.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import type { Descriptor } from '../../../src/shard/descriptor.ts'
import { halvesOf, send, splitCommand, started } from '../sample-commands.ts'

const SHARD = shardId(3)

describe('a lost shard', () => {
  let machine: PlacementMachine

  beforeEach(() => (machine = started()))

  const down = (...nodes: number[]): void => {
    for (const node of nodes) {
      send(machine, { kind: 'set-node-liveness', node: nodeId(node), from: 'up', to: 'down' })
    }
  }
  const onMap = (shard = SHARD): Descriptor | undefined => machine.view.shards.byShard(shard)
  const replicaOf = (node: number) => onMap()!.replicas.find((one) => one.node === node)!.replica
  const abandon = (replica: number): PlacementReply =>
    send(machine, {
      kind: 'give-up-shard',
      at: timestamp(9_000),
      shard: SHARD,
      replica: replicaId(replica),
    })
  const replace = (replica: number, rangeEpoch = 1): PlacementReply =>
    send(machine, {
      kind: 'replace-lost-shard',
      at: timestamp(9_500),
      shard: SHARD,
      replica: replicaId(replica),
      rangeEpoch,
    })
  const lostOf = (reply: PlacementReply): LostShard => {
    assert.ok(reply.kind === 'lost-shard', JSON.stringify(reply))
    return reply.lost
  }
  const errorOf = (reply: PlacementReply) => (reply.kind === 'error' ? reply.error : undefined)
  const owned = (): number =>
    [...machine.view.shards.descriptors()].reduce((sum, { range }) => {
      return sum + range.end - range.start
    }, 0)

  it('can be abandoned only if too few of its replicas can return', () => {
    const replica = replicaOf(1)
    assert.equal(errorOf(abandon(replica)), 'CONFLICT')
    down(2)
    assert.equal(errorOf(abandon(replica)), 'CONFLICT')
    down(3)
    assert.equal(errorOf(abandon(replicaOf(2))), 'CONFLICT')
    assert.equal(lostOf(abandon(replica)).node, 1)
  })

  it('is checked against both voter sets of a joint configuration', () => {
    const { replicas, epoch, nextReplica } = onMap()!
    const roles = ['voter', 'voter', 'outgoing'] as const
    const joint: Descriptor = {
      ...onMap()!,
      epoch: { ...epoch, config: 2 },
      settled: false,
      replicas: replicas.map((place, at) => ({ ...place, role: roles[at]! })),
      nextReplica,
    }
    send(machine, { kind: 'update-descriptor', descriptors: [joint] })
    // One of two is no quorum of the new voters, although two of three are one of the old.
    down(replicas[0]!.node)
    assert.equal(lostOf(abandon(replicas[1]!.replica)).node, replicas[1]!.node)
  })

  it('hands its tokens to one replacement shard, atomically', () => {
    down(2, 3)
    const replica = replicaOf(1)
    const before = onMap()!
    const { heir } = lostOf(abandon(replica))
    assert.deepEqual(onMap(), before)
    assert.equal(errorOf(send(machine, splitCommand(SHARD, before.range.start + 9))), 'CONFLICT')
    assert.equal(errorOf(replace(replica, 2)), 'RETRY')
    assert.equal(lostOf(replace(replica)).heir, heir)
    const replacement = onMap(heir)!
    assert.deepEqual(replacement.range, before.range)
    assert.ok(replacement.epoch.range > before.epoch.range)
    assert.notEqual(replacement.incarnation, before.incarnation)
    assert.equal(onMap(), undefined)
    assert.equal(owned(), TOKEN_END)
    assert.equal(lostOf(abandon(replica)).heir, heir)
    assert.equal(lostOf(replace(replica)).heir, heir)
    assert.deepEqual(onMap(heir), replacement)
  })

  it("is recovered from the same replica as long as that replica's node is not lost", () => {
    down(3)
    const [first, second] = [replicaOf(1), replicaOf(2)]
    down(2)
    const { heir: replacement } = lostOf(abandon(first))
    send(machine, { kind: 'set-node-liveness', node: nodeId(2), from: 'down', to: 'up' })
    down(1)
    assert.equal(lostOf(abandon(second)).heir, replacement)
    assert.equal(errorOf(replace(first)), 'CONFLICT')
    assert.equal(lostOf(replace(second)).node, 2)
  })

  it('never reenters the map, nor do the shards of its unreported splits', () => {
    const { range } = onMap()!
    const token = range.start + 100
    const reply = send(machine, splitCommand(SHARD, token))
    assert.ok(reply.kind === 'operator' && reply.operator.action.kind === 'split')
    const { child } = reply.operator.action
    const halves = halvesOf(onMap()!, token, child)
    down(2, 3)
    const replica = replicaOf(1)
    const { heir: replacement } = lostOf(abandon(replica))
    replace(replica)
    const later = halves.map((half) => ({ ...half, epoch: { config: 9, range: 9 } }))
    for (const descriptors of [halves, later]) {
      send(machine, { kind: 'update-descriptor', descriptors })
      for (const half of descriptors) assert.equal(machine.view.shards.upsert(half), false)
    }
    assert.deepEqual([onMap(), onMap(child)], [undefined, undefined])
    assert.deepEqual(onMap(replacement)!.range, range)
    const copy = PlacementMachine.fromSnapshot(machine.toSnapshot())
    for (const half of later) assert.equal(copy.view.shards.upsert(half), false)
  })
})
