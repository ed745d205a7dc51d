import assert from 'node:assert/strict'
import { nodeId, shardId, type NodeId, type ShardId } from '../../../src/base/ids.ts'
import type { LeaderAnnouncements } from '../../../src/net/peer/transport.ts'
import { LeaderAnnouncer } from '../../../src/server/peers/leader-announcer.ts'

const ONE = nodeId(1)
const TWO = nodeId(2)

class Teller {
  readonly news: LeaderAnnouncer
  readonly bootId: string
  readonly told: string[] = []

  constructor(bootId: string) {
    this.bootId = bootId
    const announced = (by: NodeId, shards: readonly ShardId[], terms: readonly number[]): void => {
      shards.forEach((shard, at) => this.told.push(`${shard} by ${by} in ${terms[at]!}`))
    }
    this.news = new LeaderAnnouncer({ bootId, onAnnouncement: announced })
  }

  serves(shard: number, term: number): void {
    this.news.setLeading(shardId(shard), term)
  }

  hears(from: NodeId, { bootId }: Teller, announcements: LeaderAnnouncements | undefined): boolean {
    return this.news.receive(from, { bootId, announcements })
  }
}

describe('leader announcements', () => {
  let one: Teller
  let two: Teller

  beforeEach(() => {
    one = new Teller('one')
    two = new Teller('two')
    one.hears(TWO, two, undefined)
    two.hears(ONE, one, undefined)
  })

  /** One heartbeat in each direction. */
  function exchange(): void {
    two.hears(ONE, one, one.news.pendingFor(TWO))
    one.hears(TWO, two, two.news.pendingFor(ONE))
  }

  it('are sent once to each node, and acknowledged', () => {
    one.serves(7, 3)
    one.serves(8, 4)
    exchange()
    assert.deepEqual(two.told, ['7 by 1 in 3', '8 by 1 in 4'])
    assert.equal(one.news.pendingFor(TWO), undefined)
    one.serves(9, 1)
    exchange()
    assert.deepEqual(two.told.slice(2), ['9 by 1 in 1'])
  })

  it('are repeated until they are acknowledged', () => {
    one.serves(7, 3)
    one.news.pendingFor(TWO)
    exchange()
    assert.deepEqual(two.told, ['7 by 1 in 3'])
    assert.equal(one.news.pendingFor(TWO), undefined)
  })

  it('are repeated if the acknowledgment is lost', () => {
    one.serves(7, 3)
    two.hears(ONE, one, one.news.pendingFor(TWO))
    two.news.pendingFor(ONE)
    exchange()
    assert.equal(two.told.length, 2)
    assert.equal(one.news.pendingFor(TWO), undefined)
  })

  it('omit shards that the node no longer leads', () => {
    one.serves(7, 3)
    one.serves(8, 3)
    one.serves(7, 0)
    exchange()
    assert.deepEqual(two.told, ['8 by 1 in 3'])
    one.serves(9, 3)
    one.serves(9, 0)
    assert.equal(one.news.pendingFor(TWO), undefined)
  })

  it('are all sent to a restarted peer, whatever it acknowledged before', () => {
    one.serves(7, 3)
    exchange()
    const old = two
    two = new Teller('two again')
    one.hears(TWO, two, undefined)
    one.hears(TWO, old, undefined)
    one.hears(TWO, two, undefined)
    two.hears(ONE, one, one.news.pendingFor(TWO))
    assert.deepEqual(two.told, ['7 by 1 in 3'])
  })

  it('ignore an acknowledgment meant for an earlier process run', () => {
    one.serves(7, 3)
    two.hears(ONE, one, one.news.pendingFor(TWO))
    const late = two.news.pendingFor(ONE)
    one = new Teller('one again')
    one.serves(8, 9)
    one.hears(TWO, two, late)
    exchange()
    assert.deepEqual(two.told, ['7 by 1 in 3', '8 by 1 in 9'])
  })

  it('are split over several heartbeats if there are many', () => {
    for (let shard = 1; shard <= 10_000; shard++) one.serves(shard, 1)
    exchange()
    assert.equal(two.told.length, 4_096)
    exchange()
    exchange()
    assert.equal(two.told.length, 10_000)
    assert.equal(one.news.pendingFor(TWO), undefined)
  })

  it('are not sent to a node that has never sent a heartbeat', () => {
    one.serves(7, 3)
    assert.equal(one.news.pendingFor(nodeId(3)), undefined)
  })
})
