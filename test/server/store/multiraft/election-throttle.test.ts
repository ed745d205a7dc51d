import assert from 'node:assert/strict'
import { nodeId } from '../../../../src/base/ids.ts'
import { MANY_REPLICAS } from '../../../../src/server/store/multiraft/peer-failure-handler.ts'
import {
  ElectionThrottle,
  CAMPAIGNS_MAX,
} from '../../../../src/server/store/multiraft/election-throttle.ts'
import { ELECTION_TICKS } from '../../../raft/test-replica.ts'
import { messagesInFlight, HeartbeatCluster } from './heartbeat-rig.ts'

/** Replicas that have all timed out: two more than there are slots. */
function queue(hasLiveQuorum: (index: number) => boolean = () => true, admitted = CAMPAIGNS_MAX) {
  const groups = Array.from({ length: CAMPAIGNS_MAX + 2 }, (_, index) => {
    return { place: index, replica: { raft: { isTimedOut: true, isCampaigning: false } } }
  })
  const campaigns = new ElectionThrottle<(typeof groups)[number]>(({ place: index }) =>
    hasLiveQuorum(index),
  )
  for (const group of groups) campaigns.timedOut(group)
  const admit = (): number[] =>
    campaigns.admit().map(({ place: index, replica }) => {
      replica.raft.isCampaigning = true
      return index
    })
  assert.equal(admit().length, admitted)
  return { groups, campaigns, admit }
}

describe('a campaign', () => {
  it('starts when another one has ended, or its replica was removed', () => {
    const { groups, campaigns, admit } = queue()
    assert.deepEqual(admit(), [])
    groups[0]!.replica.raft.isCampaigning = false
    assert.deepEqual(admit(), [CAMPAIGNS_MAX])
    campaigns.remove(groups[1]!)
    assert.deepEqual(admit(), [CAMPAIGNS_MAX + 1])
  })

  it('that times out moves to the back of the queue', () => {
    const { groups, campaigns, admit } = queue()
    for (const index of [0, 1, 2, CAMPAIGNS_MAX]) campaigns.timedOut(groups[index]!)
    assert.deepEqual(admit(), [CAMPAIGNS_MAX, CAMPAIGNS_MAX + 1, 0])
  })

  it('does not wait behind replicas without a live quorum', () => {
    const live = new Set<number>()
    const { groups, campaigns, admit } = queue((index) => live.has(index), CAMPAIGNS_MAX / 2)
    live.add(CAMPAIGNS_MAX)
    campaigns.timedOut(groups[CAMPAIGNS_MAX]!)
    assert.deepEqual(admit(), [CAMPAIGNS_MAX])
  })

  it('does not start if the replica has learned of a leader meanwhile', () => {
    const { groups, campaigns, admit } = queue()
    groups[CAMPAIGNS_MAX]!.replica.raft.isTimedOut = false
    campaigns.remove(groups[0]!)
    assert.deepEqual(admit(), [CAMPAIGNS_MAX + 1])
  })
})

describe('a node with many shards', () => {
  const SHARDS = MANY_REPLICAS + 200
  const leaders = (cluster: HeartbeatCluster, ...ids: number[]) =>
    ids
      .flatMap((id) => [...cluster.node(id).groups.values()].map(({ raft }) => raft.node))
      .filter(({ isLeader }) => isLeader)

  function led(hibernateAfter?: number): HeartbeatCluster {
    const cluster = new HeartbeatCluster(SHARDS, hibernateAfter)
    // Recording this many calls would take most of the test's time.
    for (const id of cluster.ids) {
      for (const { replica } of cluster.node(id).groups.values()) replica.tick = () => undefined
    }
    cluster.elect()
    cluster.run(2 * ELECTION_TICKS)
    return cluster
  }

  it('is replaced as leader of all shards, even if a round trip exceeds the election timeout', () => {
    const cluster = led(0)
    cluster.partitioned.add(nodeId(1))
    for (let hop = 0; leaders(cluster, 2, 3).length < SHARDS; hop++) {
      assert.ok(hop < 100, 'the elections do not end')
      for (let tick = 0; tick < 0.7 * ELECTION_TICKS; tick++) cluster.tick()
      const asked = messagesInFlight(cluster, 'MsgPreVote').filter(({ to }) => to === 3)
      assert.ok(asked.length <= CAMPAIGNS_MAX)
      const [messages, heartbeats] = [cluster.messages.splice(0), cluster.sentHeartbeats.splice(0)]
      for (const { from, to, envelope } of messages) {
        if (to !== 1) cluster.node(to).receive(from, envelope)
      }
      for (const sent of heartbeats) if (sent.to !== 1) cluster.deliver(sent)
    }
    const atFirstTry = leaders(cluster, 2, 3).filter(({ term }) => term === 2)
    assert.ok(atFirstTry.length >= 2 * CAMPAIGNS_MAX)
  })

  it('is replaced as quickly if all shards are awake and their timeouts are stretched', () => {
    const cluster = led(0)
    cluster.partitioned.add(nodeId(1))
    cluster.run(1.5 * ELECTION_TICKS)
    assert.equal(leaders(cluster, 2, 3).length, SHARDS)
  })

  it('is replaced as quickly if the successors lack an entry', () => {
    const cluster = led(0)
    for (const group of cluster.node(1).groups.values()) {
      group.raft.node.propose(Buffer.from('last'))
      cluster.node(1).drain(group)
    }
    cluster.exchange(({ to }) => to === 3)
    cluster.partitioned.add(nodeId(1))
    cluster.run(2.8 * ELECTION_TICKS)
    assert.equal(leaders(cluster, 2).length, SHARDS)
  })

  it('keeps its leaderships through a pause of its peers, and gives them up if they stay silent', () => {
    const cluster = led()
    const silence = (elections: number): void => {
      cluster.partitioned.add(nodeId(2)).add(nodeId(3))
      cluster.run(elections * ELECTION_TICKS)
      cluster.partitioned.clear()
      cluster.run(ELECTION_TICKS)
    }
    silence(3)
    assert.equal(cluster.node(1).quorumLost.length, 0)
    silence(6)
    assert.equal(new Set(cluster.node(1).quorumLost).size, SHARDS)
  })
})
