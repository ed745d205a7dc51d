import assert from 'node:assert/strict'
import { replicaId } from '../../src/base/ids.ts'
import type { Message } from '../../src/raft/index.ts'
import { conf, ELECTION_TICKS, ofType, TICK_MS, TestReplica } from './test-replica.ts'

const LEASE = { readMode: 'lease', checkQuorum: true } as const
/** Election timeout − margin of the test configuration. */
const LEASE_MS = (ELECTION_TICKS - 1) * TICK_MS

const round = (sent: readonly Message[]): number => ofType(sent, 'MsgHeartbeat').at(-1)!.context

describe('raft read-index', () => {
  it('is rejected by a non-leader, and by a leader without a committed entry in its term', () => {
    const replica = new TestReplica()
    assert.equal(replica.node.readIndex(1, 0), false)
    replica.lead(2)
    assert.equal(replica.node.readIndex(1, 0), false)
    replica.receive('MsgAppResp', 2, { index: 1 })
    assert.equal(replica.node.readIndex(1, 0), true)
  })

  it('returns the commit index at its arrival once a quorum has acknowledged its round', () => {
    const leader = new TestReplica({ conf: conf({ voters: [1, 2, 3, 4, 5] }) })
    leader.leadAndCommit(2, 3)
    leader.node.readIndex(7, leader.nowMs)
    const context = round(leader.drain())
    leader.receive('MsgHeartbeatResp', 2, { context })
    leader.receive('MsgHeartbeatResp', 2, { context })
    assert.deepEqual(leader.reads, [], 'two of five, one of them twice')
    leader.receive('MsgHeartbeatResp', 3, { context })
    assert.deepEqual(leader.reads, [{ context: 7, index: 1 }])
  })

  it('is not confirmed by a round that started before it', () => {
    const leader = new TestReplica()
    leader.leadAndCommit(2)
    const early = round(leader.tick())
    leader.node.readIndex(7, leader.nowMs)
    const own = round(leader.drain())
    leader.receive('MsgHeartbeatResp', 2, { context: early })
    assert.deepEqual(leader.reads, [])
    leader.receive('MsgHeartbeatResp', 2, { context: own })
    assert.equal(leader.reads.length, 1)
  })

  it('is confirmed by a later round if its own was lost', () => {
    const leader = new TestReplica()
    leader.leadAndCommit(2)
    leader.node.readIndex(7, leader.nowMs)
    leader.drain()
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.tick()) })
    assert.equal(leader.reads.length, 1)
  })

  it('shares one round among all batches of one Ready', () => {
    const leader = new TestReplica()
    leader.leadAndCommit(2)
    leader.node.readIndex(7, leader.nowMs)
    leader.node.readIndex(8, leader.nowMs)
    const sent = leader.drain()
    assert.equal(ofType(sent, 'MsgHeartbeat').length, 2)
    leader.receive('MsgHeartbeatResp', 3, { context: round(sent) })
    assert.deepEqual(
      leader.reads.map(({ context }) => context),
      [7, 8],
    )
  })

  it('is not confirmed by learners', () => {
    const leader = new TestReplica({ conf: conf({ voters: [1, 2, 3], learners: [4, 5] }) })
    leader.leadAndCommit(2)
    leader.node.readIndex(7, leader.nowMs)
    const context = round(leader.drain())
    for (const id of [4, 5]) leader.receive('MsgHeartbeatResp', id, { context })
    assert.deepEqual(leader.reads, [])
  })

  it('needs both halves of a joint membership', () => {
    const leader = new TestReplica({ conf: conf({ voters: [1, 4, 5], votersOutgoing: [1, 2, 3] }) })
    leader.leadAndCommit(2, 4)
    leader.node.readIndex(7, leader.nowMs)
    const context = round(leader.drain())
    for (const id of [4, 5]) leader.receive('MsgHeartbeatResp', id, { context })
    assert.deepEqual(leader.reads, [])
    leader.receive('MsgHeartbeatResp', 3, { context })
    assert.equal(leader.reads.length, 1)
  })

  it('is confirmed immediately in a single-replica group', () => {
    const leader = new TestReplica({ conf: conf({ voters: [1] }) })
    leader.lead()
    leader.node.readIndex(7, 0)
    leader.drain()
    assert.deepEqual(leader.reads, [{ context: 7, index: 1 }])
  })

  it('is dropped by a leader that steps down, even if it is reelected', () => {
    const leader = new TestReplica()
    leader.leadAndCommit(2)
    leader.node.readIndex(7, leader.nowMs)
    const context = round(leader.drain())
    leader.receive('MsgHeartbeat', 3, { term: 2 })
    leader.leadAndCommit(2)
    leader.receive('MsgHeartbeatResp', 2, { context })
    assert.deepEqual(leader.reads, [])
  })

  it('works in lease mode too', () => {
    const leader = new TestReplica({ config: LEASE })
    leader.leadAndCommit(2)
    leader.node.readIndex(7, leader.nowMs)
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.drain()) })
    assert.equal(leader.reads.length, 1)
  })
})

describe('raft lease', () => {
  it('is measured from the start of the acknowledged round, not from the response', () => {
    const leader = new TestReplica({ config: LEASE })
    leader.leadAndCommit(2)
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
    const sent = leader.tick()
    const beganMs = leader.nowMs
    leader.nowMs += 5
    leader.receive('MsgHeartbeatResp', 2, { context: round(sent) })
    assert.equal(leader.node.hasLease(beganMs + LEASE_MS - 1, -Infinity), true)
    assert.equal(leader.node.hasLease(beganMs + LEASE_MS, -Infinity), false)
  })

  it('needs a quorum for one round, not responses to different rounds', () => {
    const leader = new TestReplica({
      conf: conf({ voters: [1, 2, 3, 4, 5] }),
      config: LEASE,
    })
    leader.leadAndCommit(2, 3)
    const first = round(leader.tick())
    const firstMs = leader.nowMs
    const second = round(leader.tick())
    leader.receive('MsgHeartbeatResp', 2, { context: second })
    leader.receive('MsgHeartbeatResp', 3, { context: first })
    assert.equal(leader.node.hasLease(firstMs + LEASE_MS - 1, -Infinity), true)
    assert.equal(leader.node.hasLease(firstMs + LEASE_MS, -Infinity), false)
  })

  it('is never granted in read-index mode', () => {
    const leader = new TestReplica()
    leader.leadAndCommit(2)
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.tick()) })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
  })

  it('is not granted before an entry of the current term is applied', () => {
    const leader = new TestReplica({ config: LEASE })
    leader.lead(2)
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.tick()) })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
    leader.receive('MsgAppResp', 2, { index: 1 })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), true)
  })

  it('is forfeited for the rest of the term once a transfer has triggered an election', () => {
    const leader = new TestReplica({ config: LEASE })
    leader.leadAndCommit(2)
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.tick()) })
    leader.node.transferLeader(replicaId(2))
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
    leader.drain()
    leader.receive('MsgHeartbeatResp', 3, { context: round(leader.tick(ELECTION_TICKS)) })
    assert.equal(leader.node.leadTransferee, 0, 'the transfer has failed')
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
  })

  it('is forfeited for the rest of the term by a forced transfer', () => {
    const leader = new TestReplica({ config: LEASE })
    leader.leadAndCommit(2)
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.tick()) })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), true)
    const late = round(leader.tick())
    leader.node.forceTransfer()
    assert.deepEqual(
      ofType(leader.drain(), 'MsgTimeoutNow').map(({ to }) => to),
      [2],
    )
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
    // The transferee may campaign at any time, so no response in this term can grant a lease.
    leader.receive('MsgHeartbeatResp', 3, { context: late })
    leader.receive('MsgHeartbeatResp', 3, { context: round(leader.tick()) })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
  })

  it('ends with leadership', () => {
    const leader = new TestReplica({ config: LEASE })
    leader.leadAndCommit(2)
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.tick()) })
    leader.receive('MsgApp', 3, { term: 2, index: 0 })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
  })

  it('does not count voters that were removed after they responded', () => {
    const leader = new TestReplica({
      conf: conf({ voters: [1, 2, 3] }),
      config: LEASE,
    })
    leader.leadAndCommit(2)
    leader.receive('MsgHeartbeatResp', 2, { context: round(leader.tick()) })
    leader.node.applyConfChange({
      transition: 'auto',
      changes: [{ kind: 'remove', id: replicaId(2) }],
      context: Buffer.alloc(0),
    })
    assert.equal(leader.node.hasLease(leader.nowMs, -Infinity), false)
  })

  it('is honored by a follower that forgot the leader because of a higher term', () => {
    const follower = new TestReplica({ config: LEASE })
    follower.receive('MsgHeartbeat', 2, { term: 1, context: 1 })
    const promisedMs = follower.nowMs + ELECTION_TICKS * TICK_MS
    // A candidate's late response raises the term and clears the leader, but the promise still
    // applies.
    follower.receive('MsgPreVoteResp', 3, { term: 2, reject: true })
    assert.deepEqual([follower.node.term, follower.node.leader], [2, 0])
    assert.deepEqual(follower.receive('MsgVote', 3, { term: 3 }), [])
    follower.nowMs = promisedMs
    assert.equal(follower.receive('MsgVote', 3, { term: 3 })[0]!.reject, false)
  })

  it('is honored by a follower that is told to campaign or to forget its leader', () => {
    const follower = new TestReplica({ config: LEASE })
    follower.receive('MsgHeartbeat', 2, { term: 1, context: 1 })
    follower.node.forgetLeader()
    follower.node.campaign(follower.nowMs)
    assert.deepEqual([follower.node.role, follower.node.leader], ['follower', 2])
  })

  it('is honored across a restart: the restarted replica delays voting and campaigning', () => {
    const restarted = new TestReplica({
      term: 1,
      config: { ...LEASE, voteAfterStartWait: true },
    })
    restarted.node.campaign(restarted.nowMs)
    assert.equal(restarted.node.role, 'follower')
    for (const type of ['MsgVote', 'MsgPreVote'] as const) {
      assert.deepEqual(restarted.receive(type, 3, { term: 2 }), [])
    }
    assert.equal(restarted.node.term, 1)
    restarted.tick(ELECTION_TICKS)
    assert.equal(restarted.receive('MsgVote', 3, { term: 2 })[0]!.reject, false)
  })

  it('lets a restarted replica vote in an election triggered by a transfer', () => {
    const config = { ...LEASE, voteAfterStartWait: true }
    const voter = new TestReplica({ term: 1, config })
    assert.equal(voter.receive('MsgVote', 3, { term: 2, transfer: true })[0]!.reject, false)
    const candidate = new TestReplica({ term: 1, config })
    assert.equal(ofType(candidate.receive('MsgTimeoutNow', 3), 'MsgVote').length, 2)
  })
})
