import sinon from 'sinon'
import { ClusterState } from '../../../src/server/common/cluster/cluster-state.ts'
import { MapPublisher } from '../../../src/server/common/cluster/map-feed.ts'

describe('the map publisher', () => {
  it('drops subscribers that cancel before the first map exists', () => {
    const publisher = new MapPublisher(new ClusterState(), () => [])
    const push = sinon.fake()
    publisher.watch(0, sinon.fake.throws('the subscriber canceled'), push, AbortSignal.abort())
    publisher.publishLeaderHints([])
    sinon.assert.notCalled(push)
  })
})
