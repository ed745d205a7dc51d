import assert from 'node:assert/strict'
import { nodeId, shardId, type NodeId, type ShardId } from '../../../../src/base/ids.ts'
import type { LeaderAnnouncements } from '../../../../src/net/peer/transport.ts'
import { LeaderAnnouncer } from '../../../../src/server/common/peers/leader-announcer.ts'

const ONE = nodeId(1)
const TWO = nodeId(2)

class AnnouncingNode {
  readonly announcer: LeaderAnnouncer
  readonly bootId: string
  readonly announced: string[] = []

  constructor(bootId: string) {
    this.bootId = bootId
    const announced = (by: NodeId, shards: readonly ShardId[], terms: readonly number[]): void => {
      shards.forEach((shard, at) => this.announced.push(`${shard} by ${by} in ${terms[at]!}`))
    }
    this.announcer = new LeaderAnnouncer({ bootId, onAnnouncement: announced })
  }

  serves(shard: number, term: number): void {
    this.announcer.setLeading(shardId(shard), term)
  }

  receive(
    from: NodeId,
    { bootId }: AnnouncingNode,
    announcements: LeaderAnnouncements | undefined,
  ): boolean {
    return this.announcer.receive(from, { bootId, announcements })
  }
}

describe('leader announcements', () => {
  let one: AnnouncingNode
  let two: AnnouncingNode

  beforeEach(() => {
    one = new AnnouncingNode('one')
    two = new AnnouncingNode('two')
    one.receive(TWO, two, undefined)
    two.receive(ONE, one, undefined)
  })

  /** One heartbeat in each direction. */
  function exchange(): void {
    two.receive(ONE, one, one.announcer.pendingFor(TWO))
    one.receive(TWO, two, two.announcer.pendingFor(ONE))
  }

  it('are sent once to each node, and acknowledged', () => {
    one.serves(7, 3)
    one.serves(8, 4)
    exchange()
    assert.deepEqual(two.announced, ['7 by 1 in 3', '8 by 1 in 4'])
    assert.equal(one.announcer.pendingFor(TWO), undefined)
    one.serves(9, 1)
    exchange()
    assert.deepEqual(two.announced.slice(2), ['9 by 1 in 1'])
  })

  it('are repeated until they are acknowledged', () => {
    one.serves(7, 3)
    one.announcer.pendingFor(TWO)
    exchange()
    assert.deepEqual(two.announced, ['7 by 1 in 3'])
    assert.equal(one.announcer.pendingFor(TWO), undefined)
  })

  it('are not repeated to a silent node until its next heartbeat', () => {
    one.serves(7, 3)
    one.announcer.takeFresh()
    one.announcer.pendingFor(TWO)
    assert.deepEqual([...one.announcer.lagging], [TWO])
    one.announcer.pendingFor(TWO)
    assert.deepEqual([...one.announcer.lagging], [])
    one.receive(TWO, two, undefined)
    assert.deepEqual([...one.announcer.lagging], [TWO])
    exchange()
    assert.deepEqual(two.announced, ['7 by 1 in 3'])
  })

  it('are repeated if the acknowledgment is lost', () => {
    one.serves(7, 3)
    two.receive(ONE, one, one.announcer.pendingFor(TWO))
    two.announcer.pendingFor(ONE)
    exchange()
    assert.equal(two.announced.length, 2)
    assert.equal(one.announcer.pendingFor(TWO), undefined)
  })

  it('omit shards that the node no longer leads', () => {
    one.serves(7, 3)
    one.serves(8, 3)
    one.serves(7, 0)
    exchange()
    assert.deepEqual(two.announced, ['8 by 1 in 3'])
    one.serves(9, 3)
    one.serves(9, 0)
    assert.equal(one.announcer.pendingFor(TWO), undefined)
  })

  it('are all sent to a restarted peer, whatever it acknowledged before', () => {
    one.serves(7, 3)
    exchange()
    const old = two
    two = new AnnouncingNode('two again')
    one.receive(TWO, two, undefined)
    one.receive(TWO, old, undefined)
    one.receive(TWO, two, undefined)
    two.receive(ONE, one, one.announcer.pendingFor(TWO))
    assert.deepEqual(two.announced, ['7 by 1 in 3'])
  })

  it('ignore an acknowledgment meant for an earlier process run', () => {
    one.serves(7, 3)
    two.receive(ONE, one, one.announcer.pendingFor(TWO))
    const late = two.announcer.pendingFor(ONE)
    one = new AnnouncingNode('one again')
    one.serves(8, 9)
    one.receive(TWO, two, late)
    exchange()
    assert.deepEqual(two.announced, ['7 by 1 in 3', '8 by 1 in 9'])
  })

  it('are split over several heartbeats if there are many', () => {
    for (let shard = 1; shard <= 10_000; shard++) one.serves(shard, 1)
    exchange()
    assert.equal(two.announced.length, 4_096)
    exchange()
    exchange()
    assert.equal(two.announced.length, 10_000)
    assert.equal(one.announcer.pendingFor(TWO), undefined)
  })

  it('are not sent to a node that has never sent a heartbeat', () => {
    one.serves(7, 3)
    assert.equal(one.announcer.pendingFor(nodeId(3)), undefined)
  })
})
