import assert from 'node:assert/strict'
import { replicaId } from '../../src/base/ids.ts'
import type { RaftConfig } from '../../src/raft/index.ts'
import { parseChanges } from '../conformance/changes.ts'
import { conf, ELECTION_TICKS, entry, ofType, TestReplica, TICK_MS } from './test-replica.ts'

const COALESCED: Partial<RaftConfig> = {
  coalescedHeartbeats: true,
  checkQuorum: true,
  preVote: true,
  readMode: 'lease',
}
const LEADER = replicaId(1)

/** Returns a leader whose followers 2 and 3 are caught up. */
function idleLeader(options: { readonly preVote?: boolean } = {}): TestReplica {
  const leader = new TestReplica({ config: { ...COALESCED, preVote: options.preVote ?? false } })
  leader.leadAndCommit(2, 3)
  return leader
}

function ackRound(leader: TestReplica, ...peers: number[]): void {
  leader.node.beginRound(leader.nowMs)
  const round = leader.node.queuedRound
  for (const peer of peers) {
    leader.node.receiveHeartbeatResponse(replicaId(peer), leader.node.term, round, leader.nowMs)
  }
  leader.drain()
}

function follower(): TestReplica {
  const replica = new TestReplica({ id: 2, config: COALESCED })
  replica.receive('MsgApp', 1, { term: 1, entries: [entry(1, 1)], commit: 1 })
  return replica
}

describe('a raft leader may hibernate', () => {
  it('when all replicas are caught up and everything is applied', () => {
    const leader = idleLeader()
    assert.equal(leader.node.canLeaderHibernate(), true)
  })

  it('not before it has committed in its term, nor while an entry is in flight or unapplied', () => {
    const leader = new TestReplica({ config: { ...COALESCED, preVote: false } })
    assert.equal(leader.node.canLeaderHibernate(), false, 'a follower')
    leader.lead(2)
    assert.equal(leader.node.canLeaderHibernate(), false, 'its first entry is not committed')
    leader.receive('MsgAppResp', 2, { index: 1 })
    assert.equal(leader.node.canLeaderHibernate(), false, 'replica 3 lacks it')
    leader.stepOnly('MsgAppResp', 3, { index: 1 })
    leader.drain()
    assert.equal(leader.node.canLeaderHibernate(), true)
    leader.node.propose(Buffer.from('x'))
    leader.drain()
    leader.receive('MsgAppResp', 2, { index: 2 })
    assert.equal(leader.node.canLeaderHibernate(), false, 'replica 3 lacks the second')
    assert.equal(
      leader.node.canLeaderHibernate([replicaId(3)]),
      true,
      'replica 3 is behind but unreachable',
    )
    assert.equal(
      leader.node.canLeaderHibernate([2, 3].map(replicaId)),
      false,
      'a majority is unreachable',
    )
    leader.stepOnly('MsgAppResp', 3, { index: 2 })
    leader.drain()
    assert.equal(leader.node.canLeaderHibernate(), true)
  })

  it('not while its own log is not fully durable', () => {
    const leader = new TestReplica({
      conf: conf({ voters: [1] }),
      config: { ...COALESCED, asyncStorageWrites: true },
    })
    leader.node.campaign(0)
    const work = () => {
      for (const message of leader.node.ready().messages) leader.finish(message)
    }
    while (leader.node.hasReady()) work()
    assert.equal(leader.node.canLeaderHibernate(), true)
    leader.node.propose(Buffer.from('x'))
    const { messages } = leader.node.ready()
    assert.equal(leader.node.canLeaderHibernate(), false)
    for (const message of messages) leader.finish(message)
    while (leader.node.hasReady()) work()
    assert.equal(leader.node.canLeaderHibernate(), true)
  })

  it('not while a learner is behind', () => {
    const leader = new TestReplica({
      conf: conf({ voters: [1, 2], learners: [3] }),
      config: { ...COALESCED, preVote: false },
    })
    leader.leadAndCommit(2)
    assert.equal(leader.node.canLeaderHibernate(), false)
    leader.receive('MsgAppResp', 3, { index: 1 })
    assert.equal(leader.node.canLeaderHibernate(), true)
  })

  it('not during a membership change, nor in a joint membership', () => {
    const leader = idleLeader()
    const changes = parseChanges('r3')
    assert.ok(typeof changes !== 'string')
    leader.node.proposeConfChange({ transition: 'explicit', changes, context: Buffer.alloc(0) })
    leader.drain()
    assert.equal(leader.node.canLeaderHibernate(), false)
    for (const peer of [2, 3]) leader.receive('MsgAppResp', peer, { index: 2 })
    assert.deepEqual(leader.node.confState.votersOutgoing, [1, 2, 3])
    assert.equal(leader.node.canLeaderHibernate(), false, 'joint')
    leader.node.proposeConfChange({ transition: 'auto', changes: [], context: Buffer.alloc(0) })
    leader.drain()
    for (const peer of [2, 3]) leader.receive('MsgAppResp', peer, { index: 3 })
    assert.deepEqual(leader.node.confState, conf({ voters: [1, 2] }))
    assert.equal(leader.node.canLeaderHibernate(), true)
  })

  it('not during a transfer', () => {
    const leader = idleLeader()
    leader.node.transferLeader(replicaId(2))
    leader.drain()
    assert.equal(leader.node.canLeaderHibernate(), false)
    leader.tick(ELECTION_TICKS)
    assert.equal(leader.node.leadTransferee, 0, 'the transfer has failed')
  })

  it('not while reads wait for their round', () => {
    const leader = idleLeader()
    leader.node.readIndex(7, leader.nowMs)
    leader.drain()
    assert.equal(leader.node.canLeaderHibernate(), false)
    ackRound(leader, 2)
    assert.deepEqual(leader.reads, [{ context: 7, index: 1 }])
    assert.equal(leader.node.canLeaderHibernate(), true)
  })
})

describe('a raft leader that wakes from hibernation', () => {
  it('has no lease until a quorum has acknowledged a round that started afterwards', () => {
    const leader = idleLeader()
    ackRound(leader, 2, 3)
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), true)
    leader.node.beginRound(leader.nowMs)
    const before = leader.node.queuedRound
    leader.node.hibernate()
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
    leader.node.wakeUp()
    leader.node.receiveHeartbeatResponse(replicaId(2), leader.node.term, before, leader.nowMs)
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false, 'that round began before')
    ackRound(leader, 3)
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), true)
  })

  it('has a whole election timeout to find its quorum, and steps down without one', () => {
    const leader = idleLeader()
    leader.tick(ELECTION_TICKS - 1)
    ackRound(leader, 2, 3)
    leader.node.hibernate()
    leader.nowMs += 3_600_000
    leader.node.wakeUp()
    leader.tick(ELECTION_TICKS - 1)
    assert.equal(leader.node.isLeader, true)
    leader.tick(1)
    assert.equal(leader.node.isLeader, false, 'responses from before hibernation do not count')
  })

  it('serves reads with ReadIndex, like any leader without a lease', () => {
    const leader = idleLeader()
    leader.node.hibernate()
    leader.node.wakeUp()
    assert.equal(leader.node.readIndex(9, leader.nowMs), true)
    ackRound(leader, 2)
    assert.deepEqual(leader.reads, [{ context: 9, index: 1 }])
  })
})

describe('a raft follower', () => {
  it('may hibernate only at the request of its leader, and only with everything committed', () => {
    const replica = follower()
    assert.equal(replica.node.canFollowerHibernate(LEADER, 1), true)
    assert.equal(replica.node.canFollowerHibernate(LEADER, 2), false, 'it lacks an entry')
    assert.equal(replica.node.canFollowerHibernate(replicaId(3), 1), false, 'not its leader')
    replica.receive('MsgApp', 1, { term: 1, index: 1, logTerm: 1, entries: [entry(1, 2)] })
    assert.equal(
      replica.node.canFollowerHibernate(LEADER, 2),
      false,
      'it does not know that 2 is committed',
    )
    replica.node.campaign(replica.nowMs + 1_000)
    assert.equal(replica.node.canFollowerHibernate(LEADER, 1), false, 'a candidate')
  })

  it('may hibernate with stale entries beyond the end of its leader’s log: they will be replaced', () => {
    const replica = new TestReplica({
      id: 2,
      entries: [entry(1, 1), entry(1, 2)],
      term: 2,
      config: COALESCED,
    })
    replica.receive('MsgApp', 1, { term: 2, index: 1, logTerm: 1, commit: 1 })
    assert.equal(replica.node.canFollowerHibernate(LEADER, 1), true)
  })

  it('does not count hibernation toward its election timeout', () => {
    const replica = follower()
    replica.nowMs += 3_600_000
    replica.node.wakeUp()
    assert.deepEqual(replica.receive('MsgVote', 3, { term: 2, index: 1, logTerm: 1 }), [])
    replica.tick(ELECTION_TICKS - 1)
    assert.equal(replica.node.role, 'follower')
    replica.tick(ELECTION_TICKS)
    assert.equal(replica.node.role, 'pre-candidate')
  })

  it('campaigns immediately after a leader failure if it is the designated successor', () => {
    const replica = follower()
    replica.nowMs += 3_600_000
    replica.node.wakeUp()
    replica.node.wakeForFailover(true)
    const [response] = replica.receive('MsgPreVote', 3, { term: 2, index: 1, logTerm: 1 })
    assert.equal(response?.reject, false)
    replica.tick(1)
    assert.equal(replica.node.role, 'pre-candidate')
  })

  it('lets the designated successor of a failed leader campaign first', () => {
    const replica = follower()
    replica.node.wakeUp()
    replica.node.wakeForFailover(false)
    const [response] = replica.receive('MsgPreVote', 3, { term: 2, index: 1, logTerm: 1 })
    assert.equal(response?.reject, false)
    replica.tick(ELECTION_TICKS - 1)
    assert.equal(replica.node.role, 'follower')
    replica.tick(ELECTION_TICKS)
    assert.equal(replica.node.role, 'pre-candidate', 'the successor may have failed as well')
  })
})

describe('coalesced raft heartbeats', () => {
  const heartbeats = (leader: TestReplica) => {
    const taken: { to: number; commit: number }[] = []
    leader.node.takeHeartbeats({ heartbeat: (to, commit) => taken.push({ to, commit }) })
    return taken
  }

  it('are not sent as messages, by ticks or by reads', () => {
    const leader = idleLeader()
    const sent = leader.tick(3)
    leader.node.readIndex(1, leader.nowMs)
    sent.push(...leader.drain())
    assert.deepEqual(ofType(sent, 'MsgHeartbeat'), [])
    assert.equal(leader.node.queuedRound, 1, 'the round of the read')
    heartbeats(leader)
    assert.equal(leader.node.queuedRound, 0)
  })

  it('carry a commit index no higher than the match index of each peer', () => {
    const leader = new TestReplica({ config: { ...COALESCED, preVote: false } })
    leader.leadAndCommit(2)
    leader.node.beginRound(leader.nowMs)
    assert.deepEqual(heartbeats(leader), [
      { to: 2, commit: 1 },
      { to: 3, commit: 0 },
    ])
  })

  it('share a round with reads that arrive before they are taken, but not with later ones', () => {
    const leader = idleLeader()
    leader.node.beginRound(leader.nowMs)
    leader.node.readIndex(5, leader.nowMs)
    assert.equal(leader.node.queuedRound, 1)
    heartbeats(leader)
    leader.node.readIndex(6, leader.nowMs)
    assert.equal(leader.node.queuedRound, 2)
  })

  it('are handled directly by a follower of that leader, and left to `step` otherwise', () => {
    const replica = follower()
    replica.receive('MsgApp', 1, { term: 1, index: 1, logTerm: 1, entries: [entry(1, 2)] })
    replica.tick(3)
    const receive = (from: number, term: number) =>
      replica.node.receiveHeartbeat(replicaId(from), term, 2, replica.nowMs)
    assert.equal(receive(3, 1), false, 'not the leader that it knows')
    assert.equal(receive(1, 2), false, 'another term')
    assert.equal(replica.node.commit, 1, 'and nothing has happened')
    assert.equal(receive(1, 1), true)
    assert.equal(replica.node.commit, 2)
    assert.deepEqual(replica.drain(), [], 'the caller sends the response')
    // The replica makes the same lease promise as for a heartbeat message.
    replica.node.forgetLeader()
    assert.deepEqual(replica.receive('MsgVote', 3, { term: 9 }), [])
  })

  it('count for leases and reads if a member responds in the same term', () => {
    const leader = idleLeader()
    leader.node.beginRound(leader.nowMs)
    const round = leader.node.queuedRound
    const response = (from: number, term: number) =>
      leader.node.receiveHeartbeatResponse(replicaId(from), term, round, leader.nowMs)
    assert.equal(response(2, leader.node.term + 1), false)
    assert.equal(response(9, leader.node.term), false, 'a non-member')
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
    assert.equal(response(2, leader.node.term), true)
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), true)
    assert.equal(
      leader.node.hasLease(leader.nowMs + (ELECTION_TICKS - 1) * TICK_MS, -Infinity),
      false,
      'from the begin of the round',
    )
  })

  it('trigger an append to a lagging peer when it responds', () => {
    const leader = idleLeader()
    leader.node.propose(Buffer.from('lost'))
    leader.drain()
    leader.node.reportUnreachable(replicaId(3))
    leader.drain()
    leader.node.beginRound(leader.nowMs)
    leader.node.receiveHeartbeatResponse(replicaId(3), leader.node.term, 1, leader.nowMs)
    const [append] = ofType(leader.drain(), 'MsgApp')
    assert.equal(append?.to, 3)
    assert.equal(append.entries.length, 1)
  })
})

describe('a membership change', () => {
  it('does not restore the lease of a hibernating leader', () => {
    const leader = idleLeader()
    ackRound(leader, 2, 3)
    leader.node.hibernate()
    const changes = parseChanges('r3')
    assert.ok(typeof changes !== 'string')
    leader.node.applyConfChange({ transition: 'auto', changes, context: Buffer.alloc(0) })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
  })
})
