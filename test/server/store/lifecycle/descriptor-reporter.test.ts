/** Tests that placement learns of a split, whichever node fails. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { nodeId, replicaId, shardId } from '../../../../src/base/ids.ts'
import type { PlacementCommand } from '../../../../src/placement/commands/command.ts'
import type { MapDelta } from '../../../../src/placement/map/cluster-view.ts'
import { ClusterState } from '../../../../src/server/common/cluster/cluster-state.ts'
import { DescriptorReporter } from '../../../../src/server/store/lifecycle/descriptor-reporter.ts'
import type { Descriptor } from '../../../../src/shard/descriptor.ts'
import { promisesSettle } from '../../promises.ts'

const SELF = nodeId(1)

function shard(id: number, start: number, end: number, range = 1): Descriptor {
  return {
    shard: shardId(id),
    range: { start, end },
    epoch: { config: 1, range },
    replicas: [{ replica: replicaId(1), node: SELF, role: 'voter' }],
    incarnation: 'first',
    nextReplica: 2,
    settled: true,
  }
}

const HALVES = [shard(1, 0, 50, 2), shard(2, 50, 100, 2)]

describe('splits', () => {
  let cluster: ClusterState
  let propose: sinon.SinonStub<[PlacementCommand], Promise<unknown>>
  let reporter: DescriptorReporter
  let local: Descriptor[]

  beforeEach(() => {
    cluster = new ClusterState()
    propose = sinon.stub<[PlacementCommand], Promise<unknown>>().resolves()
    local = []
    const replicas = () => local.map((descriptor) => ({ descriptor }))
    reporter = new DescriptorReporter({ self: SELF, cluster, propose, replicas })
    cluster.onChange((delta) => reporter.mapChanged(delta))
    receiveMap(1, [shard(1, 0, 100)])
  })

  function receiveMap(version: number, descriptors: readonly Descriptor[], full = true): void {
    const delta: MapDelta = {
      since: full ? 0 : version - 1,
      version,
      full,
      descriptors,
      nodes: [],
      keyspaces: [],
      droppedKeyspaces: [],
      settings: undefined,
      holds: undefined,
      placement: undefined,
      lostShards: undefined,
      access: undefined,
    }
    cluster.apply(delta)
  }

  const mapped = (): number[] => [...cluster.view.shards.descriptors()].map(({ shard: id }) => id)

  it('reach the local map at once, and placement in one command with both halves', () => {
    reporter.split(HALVES, true)
    assert.deepEqual(mapped(), [1, 2])
    sinon.assert.calledOnceWithExactly(propose, { kind: 'update-descriptor', descriptors: HALVES })
  })

  it('are reported by a follower only if no other node has reported them', () => {
    reporter.split(HALVES, false)
    sinon.assert.notCalled(propose)
    receiveMap(2, HALVES, false)
    reporter.tick()
    sinon.assert.notCalled(propose)
  })

  it('are reported again until the placement map has them', async () => {
    propose.rejects(new Error('no placement leader'))
    reporter.split(HALVES, true)
    await promisesSettle()
    reporter.tick()
    await promisesSettle()
    sinon.assert.calledTwice(propose)
    receiveMap(2, HALVES, false)
    reporter.tick()
    sinon.assert.calledTwice(propose)
  })

  it('survive a full map that does not have them yet', () => {
    reporter.split(HALVES, true)
    receiveMap(2, [shard(1, 0, 100)])
    assert.deepEqual(mapped(), [1])
    reporter.tick()
    assert.deepEqual(mapped(), [1, 2])
  })

  it('leave no gap in a map that does not know the parent shard', () => {
    reporter.split([shard(2, 50, 75, 3), shard(3, 75, 100, 3)], true)
    assert.deepEqual(mapped(), [1])
  })

  it('from an earlier process run are found by comparing with the map', () => {
    local = HALVES
    reporter.tick()
    sinon.assert.calledOnceWithExactly(propose, { kind: 'update-descriptor', descriptors: HALVES })
  })
})
