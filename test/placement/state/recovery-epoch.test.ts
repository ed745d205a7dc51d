/**
 * Recovery of the placement group from one member must not reuse any id or version of the lost
 * members.
 */
import assert from 'node:assert/strict'
import { nodeId, replicaId } from '../../../src/base/ids.ts'
import {
  recoveryEpochOf,
  nextEpoch,
  COUNTER_GAP,
} from '../../../src/placement/state/recovery-epoch.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { bootstrapCommand, machineAfter, registerCommand, send } from '../sample-commands.ts'

/** Nodes 1 to 3 and a shard map. The log ends at entry 9. */
function beforeRecovery(): PlacementMachine {
  const machine = machineAfter([bootstrapCommand, { kind: 'create-initial-shards' }])
  machine.startRecoveryEpoch(9, nodeId(1))
  return PlacementMachine.fromSnapshot(machine.toSnapshot())
}

const register = (node: number, identity: string) =>
  registerCommand(identity, { node: nodeId(node) })

describe('a recovery of the placement group', () => {
  it('leaves one member, and a config epoch that encodes the recovery epoch', () => {
    const { placement } = beforeRecovery().view
    assert.deepEqual(
      placement!.replicas.map(({ node, role }) => [node, role]),
      [[1, 'voter']],
    )
    assert.equal(recoveryEpochOf(placement), 1)
    assert.ok(placement!.settled)
    assert.ok(placement!.replicas[0]!.replica > replicaId(COUNTER_GAP))
  })

  it('produces a map that every copy accepts, even one that is ahead of the survivor', () => {
    const machine = beforeRecovery()
    const copy = new ClusterView()
    const before = machineAfter([bootstrapCommand, { kind: 'create-initial-shards' }])
    copy.apply({ ...before.view.toDelta(), version: 500 })
    const delta = machine.deltaSince(500)
    assert.ok(delta.full)
    assert.ok(copy.apply(delta))
    assert.equal(copy.version, machine.version)
    assert.equal(recoveryEpochOf(copy.placement), 1)
  })

  it('gives different survivors different epochs, however often each has recovered', () => {
    const owners = new Map<number, number>()
    for (const node of [1, 2, 3]) {
      for (const machine of [machineAfter([bootstrapCommand]), beforeRecovery()]) {
        for (let round = 0; round < 3; round++) {
          const before = recoveryEpochOf(machine.view.placement)
          const announced = nextEpoch(machine.view, nodeId(node))
          machine.startRecoveryEpoch(machine.appliedIndex, nodeId(node))
          const epoch = recoveryEpochOf(machine.view.placement)
          assert.equal(epoch, announced)
          assert.ok(epoch > before)
          assert.equal(owners.get(epoch) ?? node, node, `two nodes use epoch ${epoch}`)
          owners.set(epoch, node)
        }
      }
    }
  })

  it('gives the rival with the higher epoch the higher ids and the newer map', () => {
    const [lower, higher] = [beforeRecovery(), machineAfter([bootstrapCommand])]
    higher.startRecoveryEpoch(higher.appliedIndex, nodeId(2))
    const [low, high] = [lower, higher].map((machine) => {
      const reply = send(machine, register(0, 'new'))
      assert.ok(reply.kind === 'node')
      return reply.node.id
    })
    assert.ok(high! - low! >= COUNTER_GAP)
    assert.ok(higher.version > lower.version)
    assert.equal(send(higher, register(low!, 'rival')).kind, 'node')
  })

  it('allocates no id that the lost members may have allocated', () => {
    const machine = beforeRecovery()
    const reply = send(machine, register(0, 'new'))
    assert.ok(reply.kind === 'node' && reply.node.id > COUNTER_GAP, JSON.stringify(reply))
  })

  it('accepts nodes with ids that the lost members may have allocated, and no others', () => {
    const machine = beforeRecovery()
    const known = send(machine, register(7, 'seven'))
    assert.ok(known.kind === 'node' && known.node.id === nodeId(7), JSON.stringify(known))
    assert.equal(send(machine, register(7, 'another')).kind, 'error')
    assert.equal(send(machine, register(2 * COUNTER_GAP, 'far')).kind, 'error')
  })
})
