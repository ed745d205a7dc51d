import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { ClusterState } from '../../../../src/server/common/cluster/cluster-state.ts'
import { MapFeed } from '../../../../src/server/common/cluster/map-feed.ts'

describe('the map feed of a placement member', () => {
  it('follows another member only while its own replica lags behind the leader', () => {
    let nowMs = 0
    const view = { version: 1 }
    const clock = { monotonicMs: () => nowMs }
    const feed = new MapFeed({
      cluster: { view } as unknown as ClusterState,
      clock,
      isOwnSource: () => true,
    })
    const watch = sinon.stub(feed, 'watch')
    feed.observeLeaderVersion(2)
    feed.tick()
    sinon.assert.notCalled(watch)

    nowMs = 10_000
    feed.tick()
    sinon.assert.calledOnce(watch)

    feed.observeLeaderVersion(++view.version)
    feed.tick()
    assert(watch.firstCall.firstArg.aborted)
  })
})
