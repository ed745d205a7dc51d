import sinon from 'sinon'
import type { ClusterView } from '../../../../src/placement/map/cluster-view.ts'
import { ReplicaGc } from '../../../../src/server/store/lifecycle/replica-gc.ts'

describe('replica GC', () => {
  for (const [node, removals] of [
    [2, 1],
    [1, 0],
  ]) {
    it(`${removals ? 'destroys' : 'keeps'} a replica of node 1 whose shard went to node ${node} during its creation`, () => {
      const descriptor = { shard: 3, incarnation: 0, settled: true, epoch: { config: 2, range: 1 } }
      const onMap = { ...descriptor, replicas: [{ node, replica: node }] }
      const remove = sinon.fake.returns(true)
      let isCreated = false
      const gc = new ReplicaGc({
        self: 1,
        cluster: { view: { descriptorOf: () => onMap } as unknown as ClusterView },
        replica: () => (isCreated ? { id: 1, descriptor } : undefined),
        isBeingCreated: () => !isCreated,
        remove,
      })
      gc.mapChanged({ descriptors: [onMap] })
      gc.tick()
      isCreated = true
      gc.tick()
      sinon.assert.callCount(remove, removals)
    })

    it(`${removals ? 'destroys' : 'keeps'} a replica of node 1 whose shard went to node ${node} before its creation`, () => {
      const descriptor = { shard: 3, incarnation: 0, settled: true, epoch: { config: 1, range: 2 } }
      const epoch = { config: 5, range: 2 }
      const onMap = { ...descriptor, epoch, replicas: [{ node, replica: node }] }
      const remove = sinon.fake.returns(true)
      let isCreated = false
      const gc = new ReplicaGc({
        self: 1,
        cluster: { view: { descriptorOf: () => onMap } as unknown as ClusterView },
        replica: () => (isCreated ? { id: 1, descriptor } : undefined),
        isBeingCreated: () => false,
        remove,
      })
      gc.mapChanged({ descriptors: [onMap] })
      gc.tick()
      isCreated = true
      gc.replicaStarted(3)
      gc.tick()
      sinon.assert.callCount(remove, removals)
    })
  }
})
