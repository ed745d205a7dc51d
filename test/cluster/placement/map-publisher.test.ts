import assert from 'node:assert/strict'
import sinon from 'sinon'
import { nodeId, shardId } from '../../../src/base/ids.ts'
import type { MapUpdate } from '../../../src/net/peer/transport.ts'
import { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { ClusterState } from '../../../src/server/common/cluster/cluster-state.ts'
import { applyUpdate } from '../../../src/server/common/cluster/map-feed.ts'
import { MapPublisher } from '../../../src/server/common/cluster/map-publisher.ts'
import { FakeTime } from '../../client/fake-time.ts'

const HINT = { shard: shardId(1), leader: nodeId(2), term: 3 }

describe('the map publisher', () => {
  let time: FakeTime
  let cluster: ClusterState
  let publisher: MapPublisher

  const deltaOf = (since: number, version: number) => {
    return { ...new ClusterView().toDelta(), full: false, since, version }
  }
  const change = () => cluster.apply(deltaOf(cluster.view.version, cluster.view.version + 1))

  beforeEach(() => {
    time = new FakeTime()
    cluster = new ClusterState()
    publisher = new MapPublisher({
      cluster,
      scheduler: time,
      deltaSince: (since) => deltaOf(since, cluster.view.version),
      leaderHints: () => [],
    })
  })

  /** Returns the updates that the watcher gets after the first one, and its copy of the map. */
  function watch() {
    const [updates, copy] = [[] as MapUpdate[], new ClusterState()]
    const push = (update: MapUpdate): void => {
      updates.push(update)
      applyUpdate(copy, update)
    }
    publisher.watch(0, push, new AbortController().signal)
    updates.length = 0
    return { updates, copy }
  }

  it('drops subscribers that cancel before the first map exists', () => {
    const push = sinon.fake()
    publisher.watch(0, push, AbortSignal.abort())
    publisher.publishLeaderHints([])
    sinon.assert.notCalled(push)
  })

  it('pushes each change at once to a few watchers', () => {
    const { updates } = watch()
    for (let i = 0; i < 3; i++) change()
    assert.equal(updates.length, 3)
  })

  it('pushes the first change of a burst at once to many watchers, and the rest together', async () => {
    const [first] = Array.from({ length: 100 }, watch)
    for (let i = 0; i < 25; i++) change()
    const late = watch()
    for (let i = 0; i < 25; i++) change()
    publisher.publishLeaderHints([HINT])
    assert.equal(first!.copy.view.version, 1)
    await time.pass(1000)
    const pushed = first!.updates.map(({ version, leaders }) => [version, leaders])
    assert.deepEqual(pushed, [
      [1, []],
      [50, [HINT]],
    ])
    assert.deepEqual([first!.copy.view.version, late.copy.view.version], [50, 50])
  })
})
