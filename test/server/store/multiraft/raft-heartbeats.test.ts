import assert from 'node:assert/strict'
import sinon from 'sinon'
import { nodeId, PLACEMENT_SHARD, replicaId, shardId } from '../../../../src/base/ids.ts'
import type { HeartbeatColumns, PeerHeartbeat } from '../../../../src/net/peer/transport.ts'
import { message } from '../../../../src/raft/index.ts'
import { IDLE_PERIOD_MIN } from '../../../../src/server/common/peers/heartbeat-schedule.ts'
import { HEALTHY } from '../../../../src/server/common/peers/peer-health.ts'
import { ELECTION_TICKS } from '../../../raft/test-replica.ts'
import {
  HEARTBEAT_TICKS,
  messagesInFlight,
  HIBERNATE_AFTER_INTERVALS,
  HeartbeatCluster,
} from './heartbeat-rig.ts'
import type { SentHeartbeat } from './heartbeat-rig.ts'

const NOTHING: HeartbeatColumns = {
  shards: [],
  from: [],
  to: [],
  terms: [],
  commits: [],
  rounds: [],
  asleep: [],
  closed: [],
  closedIndexes: [],
}

/** Heartbeat columns with one row, for shard 1. */
const one = (
  from: number,
  to: number,
  term: number,
  round: number,
  hibernates: boolean,
  commit = 0,
): HeartbeatColumns => ({
  shards: [shardId(1)],
  from: [replicaId(from)],
  to: [replicaId(to)],
  terms: [term],
  commits: [commit],
  rounds: [round],
  asleep: [hibernates],
  closed: [0],
  closedIndexes: [0],
})

const peerHeartbeat = (bootId: string, parts: Partial<PeerHeartbeat>): PeerHeartbeat => ({
  bootId,
  healthFlags: HEALTHY,
  heartbeats: NOTHING,
  heartbeatResponses: NOTHING,
  announcements: undefined,
  recoveryEpoch: 0,
  mapVersion: 0,
  pause: 0,
  close: false,
  ...parts,
})

function led(shards = 1): HeartbeatCluster {
  const cluster = new HeartbeatCluster(shards)
  cluster.elect()
  return cluster
}

function hibernating(shards = 1): HeartbeatCluster {
  const cluster = led(shards)
  cluster.untilHibernating()
  return cluster
}

/** Ticks until the leader's next heartbeats are in flight. */
function nextHeartbeats(cluster: HeartbeatCluster): SentHeartbeat[] {
  do cluster.tick()
  while (cluster.sentHeartbeats.length === 0)
  return cluster.sentHeartbeats.filter(({ from }) => from === 1)
}

describe('coalesced Raft heartbeats', () => {
  it('are sent at the last of the coalesced ticks, wherever those start', () => {
    const cluster = hibernating()
    const { peerHeartbeats } = cluster.node(1)
    cluster.run(ELECTION_TICKS)
    for (let before = 0; before < IDLE_PERIOD_MIN * HEARTBEAT_TICKS; before++) {
      cluster.run(before)
      const heartbeats: number[] = []
      for (let ticks = peerHeartbeats.ticksPerWakeup; ticks > 0; ticks--) {
        cluster.tick()
        heartbeats.push(cluster.sentHeartbeats.length)
      }
      const last = heartbeats.pop()!
      assert.ok(last > 0, 'else the others wait for longer than it says')
      assert.ok(
        heartbeats.every((sent) => sent === 0),
        'otherwise the peers have no time to respond',
      )
      cluster.exchange()
    }
    cluster.node(1).touch()
    assert.equal(peerHeartbeats.ticksPerWakeup, 1)
  })

  it("of an idle node are aligned with the placement leader's, to save a wakeup", () => {
    const cluster = hibernating()
    cluster.run(ELECTION_TICKS)
    const { peerHeartbeats } = cluster.node(2)
    const { term, commit } = cluster.node(1).group().raft.node
    const asks = one(1, 2, term, 1_000, true, commit)
    for (let before = 0; before < IDLE_PERIOD_MIN * HEARTBEAT_TICKS; before++) {
      cluster.run(IDLE_PERIOD_MIN * HEARTBEAT_TICKS + before)
      cluster.deliver({
        from: nodeId(1),
        to: nodeId(2),
        heartbeat: peerHeartbeat('1.1', { heartbeats: asks, pause: IDLE_PERIOD_MIN }),
      })
      const [toLeader, toOther, ...more] = cluster.sentHeartbeats.splice(0)
      assert.equal(toLeader!.to, 1)
      assert.equal(
        toLeader!.heartbeat.heartbeatResponses.shards.length,
        1,
        'the same heartbeat carries the response',
      )
      assert.deepEqual(
        [toLeader!.heartbeat.pause, toOther!.heartbeat.pause],
        [IDLE_PERIOD_MIN, IDLE_PERIOD_MIN],
      )
      assert.deepEqual(more, [])
      assert.equal(
        peerHeartbeats.ticksPerWakeup,
        IDLE_PERIOD_MIN * HEARTBEAT_TICKS + 1,
        'after the next one',
      )
    }
  })

  it('of placement keep their rate when a deposed leader also sends heartbeats', () => {
    const cluster = hibernating()
    cluster.run(ELECTION_TICKS)
    const { groups, peerHeartbeats } = cluster.node(1)
    groups.set(PLACEMENT_SHARD, groups.get(shardId(1))!)
    const before = peerHeartbeats.ticksPerWakeup
    cluster.deliver({
      from: nodeId(2),
      to: nodeId(1),
      heartbeat: peerHeartbeat('2.1', {
        heartbeats: one(2, 1, 0, 1_000, true),
        pause: IDLE_PERIOD_MIN,
      }),
    })
    assert.ok(peerHeartbeats.ticksPerWakeup <= before)
  })

  it('report a leader that has lost its quorum once, whether it hibernates or not', () => {
    const awake = hibernating()
    awake.node(1).touch()
    for (const cluster of [awake, hibernating()]) {
      const leader = cluster.node(1)
      for (let ticks = 0; ticks < 3 * ELECTION_TICKS; ticks++) {
        leader.tick()
        if (ticks < 2) assert.deepEqual(leader.quorumLost, [])
      }
      assert.deepEqual(leader.quorumLost, [shardId(1)])
    }
  })

  it('travel in one message per peer and interval, and so do their responses', () => {
    const cluster = led(50)
    const heartbeats = nextHeartbeats(cluster)
    assert.deepEqual(
      heartbeats.map(({ to }) => to),
      [2, 3],
    )
    for (const { heartbeat: sent } of heartbeats) {
      assert.equal(sent.heartbeats.shards.length, 50)
      assert.equal(sent.bootId, '1.1')
    }
    const [first] = cluster.sentHeartbeats.splice(0)
    cluster.deliver(first!)
    const responses = cluster.sentHeartbeats.splice(0)
    assert.equal(responses.length, 1)
    assert.equal(responses[0]!.heartbeat.heartbeatResponses.shards.length, 50)
    assert.deepEqual(cluster.messages, [], 'no message of its own for any of them')
  })

  it("carry the leader's closed timestamp, with the index of its last proposal", () => {
    const cluster = led()
    const { raft } = cluster.node(1).group()
    cluster.node(1).group().closes = 700
    raft.node.propose(Buffer.from('not committed'))
    const [first] = nextHeartbeats(cluster)
    const { closed, closedIndexes, commits } = first!.heartbeat.heartbeats
    assert.deepEqual([closed, closedIndexes], [[700], [raft.node.lastIndex]])
    assert.ok(commits[0]! < closedIndexes[0]!)
    cluster.deliver(first!)
    sinon.assert.calledOnceWithExactly(
      cluster.node(first!.to).group().closed,
      700,
      raft.node.lastIndex,
    )
  })

  it('reach every known peer, with or without shared shards', () => {
    const cluster = new HeartbeatCluster(0)
    for (let ticks = 0; ticks < IDLE_PERIOD_MIN * HEARTBEAT_TICKS; ticks++) cluster.tick()
    const ways = cluster.sentHeartbeats.map(({ from, to }) => `${from} to ${to}`).sort()
    assert.deepEqual(ways, ['1 to 2', '1 to 3', '2 to 1', '2 to 3', '3 to 1', '3 to 2'])
  })

  it('renew the lease of every shard with one exchange', () => {
    const cluster = led(5)
    cluster.run(HEARTBEAT_TICKS)
    for (const { raft } of cluster.node(1).groups.values()) {
      assert.equal(raft.node.hasLease(cluster.nowMs, -Infinity), true)
    }
  })

  it('carry ReadIndex rounds at the end of the turn, not at the next interval', () => {
    const cluster = led(3)
    const group = cluster.node(1).group(2)
    assert.equal(group.raft.node.readIndex(77, cluster.nowMs), true)
    cluster.node(1).touch(2)
    for (const { heartbeat: sent } of cluster.sentHeartbeats)
      assert.deepEqual(sent.heartbeats.shards, [2])
    assert.equal(cluster.sentHeartbeats.length, 2)
    cluster.exchange()
    assert.deepEqual(group.raft.reads, [{ context: 77, index: 1 }])
  })

  it('bring followers a lost commit index, and trigger the entries that they lack', () => {
    const cluster = led()
    const { raft } = cluster.node(1).group()
    raft.node.propose(Buffer.from('x'))
    cluster.node(1).touch()
    cluster.exchange(({ to }) => to === 3)
    cluster.run(4 * HEARTBEAT_TICKS)
    for (const id of [1, 2, 3]) assert.equal(cluster.node(id).group().raft.applied.length, 2)
  })

  it('with a commit index beyond the log reveal that the replica lost acknowledged entries', () => {
    const node = led().node(2)
    const heartbeats = { ...one(1, 2, 1, 4, false, 5), shards: [shardId(1)] }
    node.peerHeartbeats.receive(nodeId(1), peerHeartbeat('1.1', { heartbeats }))
    assert.deepEqual(node.outdated, [1])
  })

  it('for missing replicas go to the owner as ordinary Raft messages', () => {
    const cluster = led()
    const stranger = { ...one(9, 7, 3, 4, false, 5), shards: [shardId(1)] }
    cluster
      .node(2)
      .peerHeartbeats.receive(nodeId(1), peerHeartbeat('1.1', { heartbeats: stranger }))
    cluster
      .node(2)
      .peerHeartbeats.receive(
        nodeId(1),
        peerHeartbeat('1.1', { heartbeatResponses: { ...stranger, shards: [shardId(44)] } }),
      )
    const [heartbeat, response] = cluster.node(2).unknown
    assert.deepEqual(heartbeat, {
      shard: 1,
      message: message('MsgHeartbeat', {
        from: replicaId(9),
        to: replicaId(7),
        term: 3,
        context: 4,
        commit: 5,
      }),
    })
    assert.equal(response!.message.type, 'MsgHeartbeatResp')
  })

  it('of a new leader convert the followers of another one, and get a response', () => {
    const cluster = led()
    const next = cluster.node(2).group()
    for (let term = 0; term < 2; term++) cluster.run(ELECTION_TICKS)
    cluster.partitioned.add(nodeId(1))
    cluster.run(4 * ELECTION_TICKS)
    const leader = [2, 3].find((id) => cluster.node(id).group().raft.node.isLeader)!
    cluster.partitioned.delete(nodeId(1))
    // The new leader hibernates until the old leader's node is live again.
    cluster.run((IDLE_PERIOD_MIN + 2) * HEARTBEAT_TICKS)
    assert.equal(cluster.node(1).group().raft.node.leader, leader)
    assert.ok(next.raft.node.term > 1)
  })
})

describe('an idle shard', () => {
  it('hibernates on all nodes, the leader last, and is no longer ticked', () => {
    const cluster = led()
    let followersHibernated = 0
    for (let ticks = 0; cluster.node(1).hibernation.awake.size > 0; ticks++) {
      assert.ok(ticks < 40)
      followersHibernated = [2, 3].filter(
        (id) => cluster.node(id).group().hibernation.isHibernating,
      ).length
      cluster.run()
    }
    assert.equal(followersHibernated, 2)
    for (const id of [1, 2, 3]) cluster.node(id).group().ticked.resetHistory()
    cluster.run(100)
    for (const id of [1, 2, 3]) {
      sinon.assert.notCalled(cluster.node(id).group().ticked)
      assert.equal(cluster.node(id).hibernation.awake.size, 0)
    }
    assert.equal(cluster.node(1).group().raft.node.term, 1)
  })

  it('stays awake for the idle period first', () => {
    const cluster = led()
    cluster.run(HEARTBEAT_TICKS * HIBERNATE_AFTER_INTERVALS)
    for (const id of [1, 2, 3])
      assert.equal(cluster.node(id).group().hibernation.isHibernating, false)
  })

  it('never hibernates if hibernation is disabled', () => {
    const cluster = new HeartbeatCluster(1, 0)
    cluster.elect()
    cluster.run(500)
    for (const id of [1, 2, 3]) assert.equal(cluster.node(id).hibernation.awake.size, 1)
  })

  for (const [what, disturb] of [
    ['the replica has pending work', (group) => (group.canHibernate = false)],
    ['a log write is in flight', (group) => (group.isDrained = false)],
  ] as [string, (group: ReturnType<ReturnType<HeartbeatCluster['node']>['group']>) => void][]) {
    it(`does not hibernate while ${what}`, () => {
      const cluster = led()
      disturb(cluster.node(1).group())
      for (let heartbeats = 0; heartbeats < 4; heartbeats++) cluster.run(HEARTBEAT_TICKS)
      for (const id of [1, 2, 3])
        assert.equal(cluster.node(id).group().hibernation.isHibernating, false)
    })
  }

  it('hibernates without a failed follower, which catches up when its node returns', () => {
    const cluster = hibernating(2)
    const { ticked } = cluster.node(1).group(2)
    ticked.resetHistory()
    const { node } = cluster.node(1).group().raft
    cluster.partitioned.add(nodeId(3))
    node.propose(Buffer.from('missed'))
    cluster.node(1).touch()
    cluster.untilHibernating()
    const away = cluster.node(3).group().raft.node
    assert.equal(away.lastIndex, node.lastIndex - 1)
    cluster.partitioned.clear()
    cluster.run(2 * ELECTION_TICKS)
    assert.equal(away.commit, node.lastIndex)
    assert.equal(ticked.callCount, 0, 'the other shard keeps hibernating')
  })

  it('does not ask a lagging follower behind a one-way partition to hibernate', () => {
    const cluster = led()
    cluster.run(HEARTBEAT_TICKS)
    const leader = cluster.node(1).group()
    leader.raft.node.propose(Buffer.from('missed'))
    cluster.node(1).touch()
    for (let tick = 0; !leader.hibernation.isHibernating; tick++) {
      assert.ok(tick < 100)
      cluster.tick()
      cluster.exchange((sent) => sent.from === 3 || (sent.to === 3 && 'envelope' in sent))
    }
    assert.equal(cluster.node(3).group().hibernation.isHibernating, false)
  })

  it('restarts its idle period at every activity', () => {
    const cluster = led()
    for (let i = 0; i < 20; i++) {
      cluster.run(HEARTBEAT_TICKS * HIBERNATE_AFTER_INTERVALS)
      cluster.node(1).touch()
    }
    for (const id of [1, 2, 3])
      assert.equal(cluster.node(id).group().hibernation.isHibernating, false)
  })
})

describe('hibernation requests and confirmations', () => {
  it('are repeated if lost on the way to a follower, and the leader waits', () => {
    const cluster = led()
    for (let ticks = 0; ticks < 40; ticks++) {
      cluster.tick()
      cluster.exchange(
        (sent) =>
          'heartbeat' in sent && sent.to === 3 && sent.heartbeat.heartbeats.asleep.includes(true),
      )
    }
    assert.equal(cluster.node(2).group().hibernation.isHibernating, true)
    assert.equal(cluster.node(1).group().hibernation.isHibernating, false)
    cluster.untilHibernating()
  })

  it('are repeated if lost on the way back, and the leader waits', () => {
    const cluster = led()
    for (let ticks = 0; ticks < 12; ticks++) {
      cluster.tick()
      cluster.exchange(
        (sent) => 'heartbeat' in sent && sent.heartbeat.heartbeatResponses.asleep.includes(true),
      )
    }
    assert.equal(cluster.node(2).group().hibernation.isHibernating, true)
    assert.equal(cluster.node(1).group().hibernation.isHibernating, false)
    cluster.untilHibernating()
  })

  it('wake no replica when duplicated', () => {
    const cluster = led()
    const copies: SentHeartbeat[] = []
    for (let ticks = 0; ticks < 40; ticks++) {
      cluster.tick()
      cluster.exchange((sent) => {
        if ('heartbeat' in sent && sent.heartbeat.heartbeatResponses.asleep.includes(true))
          copies.push(sent)
        return false
      })
    }
    assert.ok(copies.length >= 2)
    for (const copy of copies) cluster.deliver(copy)
    for (const id of [1, 2, 3])
      assert.equal(cluster.node(id).group().hibernation.isHibernating, true)
  })

  it('from an earlier round do not count when the leader asks again', () => {
    const cluster = led()
    const old: SentHeartbeat[] = []
    for (let ticks = 0; old.length === 0; ticks++) {
      cluster.tick()
      cluster.exchange((sent) => {
        if (
          !('heartbeat' in sent) ||
          sent.from !== 3 ||
          !sent.heartbeat.heartbeatResponses.asleep.includes(true)
        ) {
          return false
        }
        old.push(sent)
        return true
      })
    }
    // An event wakes all replicas meanwhile, and replica 3 then receives no further hibernation
    // request.
    cluster.node(1).group().raft.node.propose(Buffer.from('x'))
    cluster.node(1).touch()
    cluster.exchange()
    for (let ticks = 0; ticks < 40; ticks++) {
      cluster.tick()
      cluster.exchange(
        (sent) =>
          'heartbeat' in sent && sent.to === 3 && sent.heartbeat.heartbeats.asleep.includes(true),
      )
      cluster.deliver(old[0]!)
    }
    assert.equal(cluster.node(3).group().hibernation.isHibernating, false)
    assert.equal(cluster.node(1).group().hibernation.isHibernating, false)
  })

  it('are revoked by a follower that wakes before the leader hibernates', () => {
    const cluster = led()
    while (!cluster.node(2).group().hibernation.isHibernating) cluster.run()
    assert.equal(cluster.node(1).group().hibernation.isHibernating, false)
    cluster.node(2).touch()
    cluster.exchange()
    cluster.run(HEARTBEAT_TICKS)
    assert.equal(
      cluster.node(1).group().hibernation.isHibernating,
      false,
      'the leader restarts its count of idle intervals',
    )
    cluster.untilHibernating()
  })

  it('are ignored by a follower that lacks an entry, whichever replica sends them', () => {
    const cluster = led()
    const heartbeats = one(1, 2, 1, 99, true, 0)
    cluster.node(2).peerHeartbeats.receive(nodeId(1), peerHeartbeat('1.1', { heartbeats }))
    assert.equal(cluster.node(2).group().hibernation.isHibernating, false)
    const [response] = cluster.sentHeartbeats
    assert.deepEqual(response!.heartbeat.heartbeatResponses.asleep, [false])
  })

  it('are ignored by a follower of another leader', () => {
    const cluster = led()
    const heartbeats = one(3, 2, 1, 99, true, 1)
    cluster.node(2).peerHeartbeats.receive(nodeId(3), peerHeartbeat('3.1', { heartbeats }))
    assert.equal(cluster.node(2).group().hibernation.isHibernating, false)
  })
})

describe('a hibernating shard', () => {
  it('wakes on all nodes for a command', () => {
    const cluster = hibernating()
    cluster.node(1).group().raft.node.propose(Buffer.from('x'))
    cluster.node(1).touch()
    cluster.exchange()
    for (const id of [1, 2, 3]) assert.equal(cluster.node(id).hibernation.awake.size, 1)
    cluster.run(HEARTBEAT_TICKS)
    for (const id of [1, 2, 3]) assert.equal(cluster.node(id).group().raft.applied.length, 2)
    cluster.untilHibernating()
  })

  it('wakes on a follower that gets a request, which notifies its leader', () => {
    const cluster = hibernating()
    cluster.node(2).touch()
    assert.equal(cluster.node(2).group().hibernation.isHibernating, false)
    cluster.exchange()
    assert.equal(cluster.node(1).group().hibernation.isHibernating, false)
    assert.equal(
      cluster.node(3).group().hibernation.isHibernating,
      true,
      'the leader has not been notified yet',
    )
    cluster.run(HEARTBEAT_TICKS)
    assert.equal(cluster.node(3).group().hibernation.isHibernating, false)
    assert.equal(cluster.node(1).group().raft.node.term, 1)
  })

  it("holds no election if a woken follower's notification is lost: its vote requests fail", () => {
    const cluster = hibernating()
    cluster.node(2).touch()
    cluster.exchange((sent) => 'heartbeat' in sent)
    for (let ticks = 0; ticks < 2 * ELECTION_TICKS; ticks++) {
      cluster.tick()
      cluster.exchange()
    }
    assert.equal(cluster.node(1).group().raft.node.isLeader, true)
    assert.equal(cluster.node(2).group().raft.node.leader, 1)
    for (const id of [1, 2, 3]) assert.equal(cluster.node(id).group().raft.node.term, 1)
    cluster.untilHibernating()
  })

  it('grants no vote after hibernating: a vote request wakes the follower, which notifies its leader', () => {
    const cluster = hibernating()
    cluster.nowMs += 3_600_000
    const request = message('MsgVote', {
      from: replicaId(3),
      to: replicaId(2),
      term: 2,
      index: 1,
      logTerm: 1,
    })
    cluster.node(2).receive(nodeId(3), { shard: shardId(1), message: request })
    assert.deepEqual(messagesInFlight(cluster, 'MsgVoteResp'), [])
    assert.equal(cluster.node(2).group().raft.node.term, 1)
    assert.equal(cluster.node(2).group().hibernation.isHibernating, false)
    cluster.exchange()
    assert.equal(cluster.node(1).group().hibernation.isHibernating, false)
  })

  it('has no lease, and its leader gets one with the first heartbeat round', () => {
    const cluster = hibernating()
    const { node } = cluster.node(1).group().raft
    assert.equal(node.hasLease(cluster.nowMs, -Infinity), false)
    assert.equal(node.readIndex(5, cluster.nowMs), true)
    cluster.node(1).touch()
    assert.equal(node.hasLease(cluster.nowMs, -Infinity), false)
    cluster.exchange()
    assert.equal(node.hasLease(cluster.nowMs, -Infinity), true)
    assert.deepEqual(cluster.node(1).group().raft.reads, [{ context: 5, index: 1 }])
  })
})

describe('a node', () => {
  it('that is silent has failed: shards that it led elect at once, the others keep hibernating', () => {
    const cluster = hibernating(3)
    // Shard 3 is led by node 2.
    cluster.node(1).group(3).raft.node.transferLeader(replicaId(2))
    cluster.node(1).touch(3)
    cluster.exchange()
    cluster.untilHibernating()
    cluster.partitioned.add(nodeId(1))
    cluster.run(ELECTION_TICKS - 1)
    assert.equal(cluster.node(2).hibernation.awake.size, 0, 'not yet')
    cluster.run(2)
    assert.equal(cluster.node(2).group(1).hibernation.isHibernating, false)
    assert.equal(cluster.node(2).group(3).hibernation.isHibernating, true)
    cluster.run(3)
    const leaders = [2, 3].filter((id) => cluster.node(id).group(1).raft.node.isLeader)
    assert.equal(leaders.length, 1)
  })

  it('that has failed gets one successor per shard, spread over the other nodes', () => {
    const cluster = hibernating(40)
    cluster.partitioned.add(nodeId(1))
    cluster.run(ELECTION_TICKS + 4)
    const led = [2, 3].map((id) => {
      const groups = [...cluster.node(id).groups.values()]
      return groups.filter(({ raft }) => raft.node.isLeader && raft.node.term === 2).length
    })
    assert.deepEqual(led, [20, 20], 'no campaign has failed')
  })

  it('that returns with another boot id counts as failed, however short its silence', () => {
    const cluster = hibernating(2)
    cluster.restart(1)
    cluster.run(HEARTBEAT_TICKS)
    for (const id of [2, 3]) assert.equal(cluster.node(id).hibernation.awake.size, 2)
    cluster.run(ELECTION_TICKS + 2)
    assert.ok([2, 3].some((id) => cluster.node(id).group(1).raft.node.isLeader))
  })

  it('that returns gets heartbeats from its leaders at once', () => {
    const cluster = hibernating()
    const restarted = cluster.restart(3)
    cluster.run(2 * HEARTBEAT_TICKS)
    assert.equal(restarted.group().raft.node.leader, 1)
    assert.equal(cluster.node(1).group().raft.node.term, 1)
    cluster.untilHibernating()
  })

  it('that was paused itself declares no peer failed', () => {
    const cluster = hibernating()
    cluster.partitioned.add(nodeId(2))
    cluster.run(20 * ELECTION_TICKS)
    cluster.partitioned.delete(nodeId(2))
    cluster.run(3 * ELECTION_TICKS)
    assert.equal(cluster.node(2).group().hibernation.isHibernating, true)
    assert.equal(cluster.node(1).group().raft.node.term, 1)
  })

  it('behind a one-way partition wakes the followers that it cannot reach, and stays leader', () => {
    const cluster = hibernating()
    for (let ticks = 0; ticks < 10 * ELECTION_TICKS; ticks++) {
      cluster.tick()
      cluster.exchange(({ from, to }) => from === 1 && to === 2)
    }
    assert.equal(cluster.node(2).group().hibernation.isHibernating, false)
    assert.equal(cluster.node(1).group().raft.node.isLeader, true)
    assert.equal(cluster.node(1).group().raft.node.term, 1)
    cluster.untilHibernating()
  })

  it('that removes a group forgets it', () => {
    const cluster = led()
    const node = cluster.node(1)
    node.remove()
    node.groups.clear()
    cluster.run(10)
    assert.equal(node.hibernation.awake.size, 0)
    assert.ok(node.unknown.length === 0)
  })
})
