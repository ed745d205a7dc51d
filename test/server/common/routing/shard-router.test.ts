import assert from 'node:assert/strict'
import sinon from 'sinon'
import { SeededRandom } from '../../../../src/base/random.ts'
import { RingKvError, ERROR_TABLE, type ErrorCode } from '../../../../src/base/errors.ts'
import {
  DEFAULT_KEYSPACE,
  keyOfText,
  nodeId,
  replicaId,
  shardId,
  timestamp,
  TOKEN_END,
  type NodeId,
  type Timestamp,
} from '../../../../src/base/ids.ts'
import type { ForwardResponse, ForwardRequest } from '../../../../src/net/peer/transport.ts'
import {
  rejected,
  type CommandCall,
  type ReadCall,
} from '../../../../src/server/common/calls/calls.ts'
import { ClusterState } from '../../../../src/server/common/cluster/cluster-state.ts'
import type { KnownLeader } from '../../../../src/server/common/cluster/leader-table.ts'
import type { LocalShards } from '../../../../src/server/common/routing/local-shards.ts'
import type {
  RoutedRequest,
  RouteOptions,
} from '../../../../src/server/common/routing/routed-request.ts'
import { ShardRouter } from '../../../../src/server/common/routing/shard-router.ts'
import { encodeCommand } from '../../../../src/shard/entries/command-codec.ts'
import type { Command } from '../../../../src/shard/messages/command.ts'
import { encodeCommandReply, encodeReadReply } from '../../../../src/shard/messages/reply-codec.ts'
import type { CommandReply } from '../../../../src/shard/messages/request.ts'
import { FakeTime } from '../../../client/fake-time.ts'
import { operationId, put, write } from '../../../shard/replica.ts'
import type { Reply } from '../../../../src/server/common/routing/replies.ts'

const SHARD = shardId(1)
const SELF = nodeId(9)
const WRITTEN: CommandReply = {
  kind: 'written',
  result: { outcome: 'APPLIED', timestamp: timestamp(1), value: undefined },
}
const COMMAND: Command = write(operationId(1), put('key', 'value'))
const BYTES = Buffer.from(encodeCommand(COMMAND))

type Fields = Pick<RoutedRequest, 'command' | 'read' | 'isCommitStep'> & RouteOptions

interface Forwarded {
  readonly to: NodeId
  readonly request: ForwardRequest
  readonly respond: (respond: ForwardResponse) => void
}

const leader = (node: number, term: number): KnownLeader => ({ node: nodeId(node), term })

describe('the shard router', () => {
  let time: FakeTime
  let cluster: ClusterState
  let local: sinon.SinonStubbedInstance<LocalShards>
  let forwarded: Forwarded[]
  let router: ShardRouter
  let monitored: Set<NodeId>
  let version: number
  let unreached: Set<NodeId>
  let leaderChanged: sinon.SinonSpy<[typeof SHARD]>

  beforeEach(() => {
    time = new FakeTime()
    cluster = new ClusterState()
    version = 0
    unreached = new Set()
    local = {
      leads: sinon.stub<[typeof SHARD], boolean>().returns(false),
      submit: sinon.stub<[typeof SHARD, CommandCall]>(),
      read: sinon.stub<[typeof SHARD, ReadCall]>(),
      closedUpTo: sinon.stub<[typeof SHARD], Timestamp>().returns(timestamp(0)),
      machineOf: sinon.stub(),
      leaderOf: sinon.stub<[typeof SHARD], KnownLeader | undefined>().returns(undefined),
      suspectLeader: sinon.stub<[typeof SHARD]>(),
    }
    forwarded = []
    monitored = new Set()
    leaderChanged = sinon.fake()
    router = new ShardRouter({
      clock: time,
      scheduler: time,
      random: new SeededRandom(1),
      transport: { forward: (to, request, respond) => forwarded.push({ to, request, respond }) },
      cluster,
      local,
      self: SELF,
      leaderChanged,
      isReachable: (node) => !unreached.has(node),
      monitor: (node) => monitored.add(node),
    })
  })

  afterEach(() => router.close())

  /** Sets the shard map to one shard with replicas on these nodes. */
  function placeOn(...nodes: number[]): void {
    version++
    cluster.apply({
      since: version - 1,
      version,
      full: true,
      descriptors: [
        {
          shard: SHARD,
          range: { start: 0, end: TOKEN_END },
          epoch: { config: version, range: version },
          replicas: nodes.map((id) => ({
            replica: replicaId(id),
            node: nodeId(id),
            role: 'voter',
          })),
          incarnation: 'first',
          nextReplica: replicaId(100),
          settled: true,
        },
      ],
      nodes: [],
      keyspaces: [],
      droppedKeyspaces: [],
      holds: [],
      placement: undefined,
      lostShards: undefined,
      access: undefined,
      settings: undefined,
    })
  }

  function send(fields: Fields = {}, timeoutMs = 1_000) {
    const done = sinon.fake<[Reply | RingKvError], unknown>()
    const { command = COMMAND, read, isCommitStep, ...options } = fields
    const deadlineMs = time.monotonicMs() + timeoutMs
    assert(command.kind === 'write')
    if (read) router.read(7, read, deadlineMs, done, options)
    else if (isCommitStep) router.proposeStep(7, command, deadlineMs, done)
    else router.propose(7, command, deadlineMs, done, options)
    return {
      done,
      /** The request's result. Asserts that there is exactly one. */
      get result(): Reply | RingKvError {
        sinon.assert.calledOnce(done)
        return done.firstCall.args[0]
      },
      get code(): ErrorCode | 'ok' {
        return this.result instanceof RingKvError ? this.result.code : 'ok'
      },
    }
  }

  function asked(): NodeId[] {
    return forwarded.map(({ to }) => to)
  }

  function last(): Forwarded {
    return forwarded[forwarded.length - 1]!
  }

  function reject(
    code: ErrorCode,
    fields: { leader?: number; term?: number; maybeLogged?: boolean } = {},
    { respond } = last(),
  ): void {
    respond({
      kind: 'error',
      code: ERROR_TABLE[code].wire,
      message: `says ${code}`,
      retryAfterMs: 0,
      leader: nodeId(fields.leader ?? 0),
      leaderTerm: fields.term ?? 0,
      maybeLogged: fields.maybeLogged ?? false,
    })
  }

  function reply(commandReply = WRITTEN, leaderTerm = 0, { respond } = last()): void {
    respond({ kind: 'reply', reply: encodeCommandReply(commandReply), leaderTerm })
  }

  describe('monitoring', () => {
    beforeEach(() => {
      placeOn(1, 2, 3)
      router.leaderFound(SHARD, nodeId(2), 1)
    })

    it('starts only when a response is overdue, and ends with the response', async () => {
      send()
      await time.pass(90)
      assert.deepEqual([...monitored], [])
      await time.pass(20)
      assert.deepEqual([...monitored], [2])
      reply()
      monitored.clear()
      await time.pass(500)
      assert.deepEqual([...monitored], [])
    })

    it('spares a node that responds to other requests', async () => {
      send()
      for (let i = 0; i < 10; i++) {
        send()
        reply()
        await time.pass(50)
      }
      assert.deepEqual([...monitored], [])
      await time.pass(200)
      assert.deepEqual([...monitored], [2])
    })

    it('starts at once for the leader of a local replica', () => {
      local.leaderOf.returns(leader(2, 1))
      send()
      assert.deepEqual([...monitored], [2])
    })

    it('starts at once for an unreachable leader', () => {
      unreached.add(nodeId(2))
      send()
      assert.deepEqual([...monitored], [2])
    })
  })

  describe('finding the leader', () => {
    it('hands requests to the local leader without encoding them', () => {
      placeOn(9, 2, 3)
      local.leads.returns(true)
      local.submit.callsFake((_, call) => call.onOutcome({ kind: 'reply', reply: WRITTEN }))
      assert.deepEqual(send().result, WRITTEN)
      assert.equal(forwarded.length, 0)
    })

    it('wakes the local replica if the node that it names is not the leader', () => {
      placeOn(9, 2, 3)
      local.leaderOf.returns(leader(2, 1))
      send()
      assert.equal(last().to, 2)
      reject('NOT_LEADER')
      assert.deepEqual(local.suspectLeader.args, [[SHARD]])
    })

    it('follows a leader hint and caches it', async () => {
      placeOn(1, 2, 3)
      const first = send()
      assert.equal(last().to, 1)
      reject('NOT_LEADER', { leader: 3 })
      await time.pass(1)
      assert.equal(last().to, 3)
      reply()
      assert.equal(first.code, 'ok')
      send()
      assert.equal(last().to, 3)
    })

    it('tries each replica once if no leader is known, and then backs off', async () => {
      placeOn(1, 2, 3)
      send()
      for (let i = 0; i < 3; i++) {
        reject('NOT_LEADER')
        await time.pass(1)
      }
      assert.deepEqual(asked(), [1, 2, 3])
      await time.pass(10)
      assert.deepEqual(asked(), [1, 2, 3], 'backing off')
      await time.pass(20)
      assert.deepEqual(asked(), [1, 2, 3, 1], 'a new round')
    })

    for (const here of [undefined, 1, 2]) {
      const followed = here === undefined ? 'no leader' : `node ${here}`
      it(`does not loop between two nodes that name each other, with a local replica that follows ${followed}`, async () => {
        placeOn(1, 2, 9)
        local.leaderOf.returns(here === undefined ? undefined : leader(here, 1))
        send({}, 10_000)
        for (let ms = 0, responders = 0; ms < 2_000; ms++) {
          for (; responders < forwarded.length; responders++) {
            reject('NOT_LEADER', last().to === 1 ? { leader: 2, term: 2 } : { leader: 1, term: 1 })
          }
          await time.pass(1)
        }
        assert(forwarded.length > 10, `asked ${forwarded.length} times: it must keep retrying`)
        // Two requests per round, and rounds are eventually at least 100 ms apart.
        assert(forwarded.length < 50, `asked ${forwarded.length} times in 2 s`)
      })
    }

    it('ends its backoff on a leader announcement or a shard map update', async () => {
      placeOn(1, 2)
      const rounds = async () => {
        for (let i = 0; i < 2; i++) {
          reject('NOT_LEADER')
          await time.pass(1)
        }
      }
      send({}, 10_000)
      for (let i = 0; i < 8; i++) {
        await rounds()
        if (i < 7) await time.pass(200)
      }
      const before = forwarded.length
      router.leaderFound(SHARD, nodeId(2), 1)
      await time.pass(1)
      assert.equal(forwarded.length, before + 1)
      assert.equal(last().to, 2)
      await rounds()
      placeOn(3)
      await time.pass(1)
      assert.equal(last().to, 3)
    })

    describe('with many concurrent requests', () => {
      const CROWD = 200
      let responded: number

      beforeEach(() => {
        placeOn(1, 2)
        responded = 0
      })

      afterEach(() => sinon.restore())

      function crowd(fields: Fields = {}) {
        return Array.from({ length: CROWD }, () => send(fields, 60_000))
      }

      async function leaderlessFor(ms: number): Promise<void> {
        for (let passed = 0; passed < ms; passed++) {
          for (; responded < forwarded.length; responded++) {
            reject('NOT_LEADER', {}, forwarded[responded])
          }
          await time.pass(1)
        }
      }

      it('bounds the request rate per replica, however many requests search for the leader', async () => {
        crowd()
        await leaderlessFor(3_000)
        const before = forwarded.length
        await leaderlessFor(5_000)
        const perSecond = (forwarded.length - before) / 5
        // With independent backoff they would send about 2,500 requests per second.
        assert(perSecond > 100, `asked ${perSecond} times a second: it must keep retrying`)
        assert(perSecond < 500, `asked ${perSecond} times a second`)
      })

      it('bounds that rate while new requests keep arriving', async () => {
        const all = []
        for (let ms = 0; ms < 1_000; ms++) {
          all.push(send({}, 60_000))
          await leaderlessFor(1)
        }
        // If each began with rounds of its own, they would have asked about 10,000 times.
        assert(forwarded.length < 1_000, `asked ${forwarded.length} times`)
        const before = forwarded.length
        router.leaderFound(SHARD, nodeId(2), 1)
        await time.pass(1)
        assert(forwarded.length - before > 0.99 * all.length)
      })

      it('asks slow replicas only a few at a time, also after a change of the map', async () => {
        const all = []
        for (let ms = 0; ms < 2_000; ms++) {
          all.push(send({}, 60_000))
          if (ms % 500 === 0) placeOn(1, 2)
          await (ms % 400 === 399 ? leaderlessFor(1) : time.pass(1))
        }
        assert(forwarded.length > 50, `asked ${forwarded.length} times: it must keep asking`)
        assert(forwarded.length < 150, `asked ${forwarded.length} times`)
        const before = forwarded.length
        router.leaderFound(SHARD, nodeId(3), 2)
        await time.pass(1)
        assert.deepEqual(asked().slice(before), Array(all.length).fill(3))
      })

      it('keeps the requests while the local replica is elected but does not serve yet', async () => {
        placeOn(9, 1, 2)
        local.leaderOf.returns({ node: SELF, term: 1 })
        crowd()
        await time.pass(200)
        assert.equal(forwarded.length, 8)
        local.leads.returns(true)
        router.leaderFound(SHARD, SELF, 1)
        await time.pass(1)
        assert.equal(local.submit.callCount, CROWD)
      })

      it('learns of its own successor from a follower, and then holds no request back', async () => {
        placeOn(9, 1, 2)
        unreached.add(SELF).add(nodeId(1))
        router.leaderFound(SHARD, SELF, 1)
        crowd()
        await time.pass(100)
        assert(forwarded.every(({ request }) => !request.relay))
        const before = forwarded.length
        reject(
          'NOT_LEADER',
          { leader: 1, term: 2 },
          forwarded.find(({ to }) => to === 2),
        )
        // The requests that ask node 1 itself time out meanwhile.
        await time.pass(400)
        const relayed = forwarded
          .slice(before)
          .filter(({ to, request }) => to === 2 && request.relay)
        assert.equal(relayed.length, CROWD)
      })

      it('finds the leader at once although a replica never responds', async () => {
        const all = crowd()
        for (let ms = 0; ms < 3; ms++) {
          for (; responded < forwarded.length; responded++) {
            const each = forwarded[responded]!
            if (each.to === 2) reply(WRITTEN, 1, each)
          }
          await time.pass(1)
        }
        assert(all.every(({ code }) => code === 'ok'))
      })

      it('keeps asking if the requests expire before their backoff ends', async () => {
        let before = 0
        for (let ms = 0; ms < 900; ms++) {
          if (ms === 600) before = forwarded.length
          for (let i = 0; i < 4; i++) send({}, 200)
          await leaderlessFor(1)
        }
        assert(forwarded.length > before)
      })

      it('lets others ask while the leader keeps the first requests waiting', async () => {
        router.leaderFound(SHARD, nodeId(1), 1)
        crowd()
        for (const each of forwarded.splice(0)) reject('NOT_LEADER', { leader: 1, term: 1 }, each)
        await time.pass(100)
        assert.equal(forwarded.length, 8)
        await time.pass(500)
        assert.equal(forwarded.length, 16)
      })

      it('lets the next request ask at once if one is rejected for good', async () => {
        const all = crowd()
        for (; responded < CROWD; responded++) {
          reject('DISK_FULL', {}, forwarded[responded])
          await time.pass(0)
        }
        assert(all.every(({ code }) => code === 'DISK_FULL'))
      })

      it('ends the search with its last request', async () => {
        for (let i = 0; i < CROWD; i++) send({}, 100)
        await leaderlessFor(50)
        assert.notEqual(router.searches.find(SHARD), undefined)
        await leaderlessFor(150)
        assert.equal(router.searches.find(SHARD), undefined)
      })

      it('does not hold back a read that a follower can serve', async () => {
        const keys = [keyOfText('key')]
        const read = { kind: 'get', keyspace: DEFAULT_KEYSPACE, keys, at: timestamp(5) } as const
        crowd({ read })
        await leaderlessFor(100)
        const before = forwarded.length
        send({ read })
        assert.equal(forwarded.length, before)
        send({ read: { ...read, anyReplica: true } })
        assert.equal(forwarded.length, before + 1)
      })

      it('wakes all requests when the first one succeeds', async () => {
        const all = crowd()
        await leaderlessFor(3_000)
        const before = forwarded.length
        while (forwarded.length === before) await time.pass(1)
        reply()
        await time.pass(1)
        assert.equal(forwarded.length - before, CROWD)
        assert.equal(all.filter(({ done }) => done.called).length, 1)
      })

      it('does not let stuck commit protocol messages slow down a client request', async () => {
        crowd({ isCommitStep: true })
        await leaderlessFor(3_000)
        const command = write(operationId(2), put('key', 'of a client'))
        const bytes = Buffer.from(encodeCommand(command))
        send({ command }, 60_000)
        await leaderlessFor(4_000)
        const asked = forwarded.filter(({ request }) => bytes.equals(request.command!))
        // Two replicas per round, and rounds are at most 200 ms apart.
        assert(asked.length > 40, `asked ${asked.length} times in 4 s`)
      })
    })

    it('follows a leader hint even if the local replica follows another node', async () => {
      placeOn(1, 2, 9)
      local.leaderOf.returns(leader(1, 1))
      send()
      reject('NOT_LEADER', { leader: 2, term: 2 })
      await time.pass(1)
      assert.deepEqual(asked(), [1, 2])
    })

    it('never sends to itself over the network', async () => {
      placeOn(9, 2)
      local.leaderOf.returns({ node: SELF, term: 1 })
      send()
      assert.deepEqual(asked(), [], 'it is about to serve here')
      await time.pass(30)
      reject('NOT_LEADER', { leader: 9 })
      await time.pass(300)
      assert(forwarded.length > 0)
      assert(forwarded.every(({ to }) => to === 2))
    })

    it('waits for a shard map', async () => {
      const sent = send()
      assert.equal(forwarded.length, 0)
      placeOn(1)
      await time.pass(30)
      reply()
      assert.equal(sent.code, 'ok')
    })

    it('tries another node if the hinted one is unreachable', async () => {
      placeOn(1, 2, 3)
      router.leaderFound(SHARD, nodeId(3), 1)
      send()
      reject('NO_QUORUM')
      await time.pass(30)
      assert.equal(last().to, 1)
    })

    it('resends the pending requests of a lost peer elsewhere, and keeps the cached leader', async () => {
      placeOn(1, 2, 3)
      router.leaderFound(SHARD, nodeId(2), 1)
      const sent = send()
      router.peerLost(nodeId(2))
      await time.pass(1)
      assert.deepEqual(asked(), [2, 1])
      assert.equal(last().request.log, true)
      assert.equal(
        router.leaderOf(SHARD)?.node,
        2,
        'it may still lead, and would not announce that again',
      )
      reject('NOT_LEADER', { leader: 2, term: 1 })
      await time.pass(1)
      reject('NOT_LEADER')
      await time.pass(30)
      assert.equal(last().to, 2)
      reject('NOT_LEADER')
      assert.equal(router.leaderOf(SHARD), undefined)
      router.leaderFound(SHARD, nodeId(2), 2)
      await time.pass(1)
      reply()
      assert.equal(sent.code, 'ok')
    })
  })

  describe('when a node is paused', () => {
    const read = {
      kind: 'get',
      keyspace: DEFAULT_KEYSPACE,
      keys: [keyOfText('k')],
      at: timestamp(0),
    } as const
    const rows = { kind: 'rows', rows: [], readAt: timestamp(5) } as const

    it('resends a read to the new leader and accepts the first response', async () => {
      placeOn(1, 2)
      for (const [first, term] of [
        ['new', 1],
        ['old', 3],
      ] as const) {
        router.leaderFound(SHARD, nodeId(1), term)
        const sent = send({ read })
        const old = last()
        assert.equal(old.to, 1)
        router.leaderFound(SHARD, nodeId(2), term + 1)
        await time.pass(1)
        assert.equal(last().to, 2)
        const respond = { kind: 'read-reply', reply: encodeReadReply(rows), leaderTerm: 0 } as const
        if (first === 'new') last().respond(respond)
        else old.respond(respond)
        assert.deepEqual(sent.result, rows)
        if (first === 'new') old.respond(respond)
        else last().respond(respond)
        sinon.assert.calledOnce(sent.done)
      }
    })

    it('ignores a rejection from the old leader after it resumes', async () => {
      placeOn(1, 2)
      router.leaderFound(SHARD, nodeId(1), 1)
      const sent = send({ read })
      const old = last()
      router.leaderFound(SHARD, nodeId(2), 2)
      await time.pass(1)
      old.respond({
        kind: 'error',
        code: ERROR_TABLE.DEADLINE.wire,
        message: 'too late',
        retryAfterMs: 0,
        leader: nodeId(0),
        leaderTerm: 0,
        maybeLogged: false,
      })
      sinon.assert.notCalled(sent.done)
      last().respond({ kind: 'read-reply', reply: encodeReadReply(rows), leaderTerm: 0 })
      assert.equal(sent.done.callCount, 1)
    })

    it('resends a write to the new leader and accepts only a recorded outcome', async () => {
      placeOn(1, 2)
      router.leaderFound(SHARD, nodeId(1), 1)
      const sent = send()
      router.leaderFound(SHARD, nodeId(2), 2)
      await time.pass(1)
      assert.equal(last().to, 2)
      assert.equal(last().request.log, true)
      reject('OVERLOADED')
      sinon.assert.notCalled(sent.done)
      await time.pass(30)
      reply()
      assert.equal(sent.code, 'ok')
    })

    it('also resends a commit protocol message to the new leader', async () => {
      placeOn(1, 2)
      router.leaderFound(SHARD, nodeId(1), 1)
      send({ isCommitStep: true })
      router.leaderFound(SHARD, nodeId(2), 2)
      await time.pass(1)
      assert.deepEqual(asked(), [1, 2])
    })

    it('never returns to the old leader, despite rejections from the new one and stale hints', async () => {
      placeOn(1, 2, 3)
      router.leaderFound(SHARD, nodeId(1), 1)
      const sent = send({}, 10_000)
      router.leaderFound(SHARD, nodeId(2), 2)
      await time.pass(1)
      // The new leader is elected but not serving; the placement group and the local replica still
      // name the old one.
      for (let i = 0; i < 5; i++) {
        reject('NOT_LEADER', { leader: 2, term: 2 })
        router.leaderFound(SHARD, nodeId(1), 1)
        local.leaderOf.returns(leader(1, 1))
        await time.pass(250)
      }
      assert.deepEqual(new Set(asked().slice(1)), new Set([nodeId(2)]))
      assert(forwarded.length > 5)
      reply()
      assert.equal(sent.code, 'ok')
    })

    it('retries the new leader as soon as it is serving', async () => {
      placeOn(1, 2)
      router.leaderFound(SHARD, nodeId(2), 2)
      send({}, 10_000)
      for (let i = 0; i < 6; i++) {
        reject('NOT_LEADER', { leader: 2, term: 2 })
        await time.pass(250)
      }
      reject('NOT_LEADER', { leader: 2, term: 2 })
      const before = forwarded.length
      router.leaderFound(SHARD, nodeId(2), 2)
      await time.pass(1)
      assert.equal(forwarded.length, before + 1)
    })

    it('gives a guessed leader a short timeout, and then tries the others', async () => {
      placeOn(1, 2, 3)
      const sent = send({}, 10_000)
      await time.pass(300)
      assert.deepEqual(asked(), [1, 2])
      assert.equal(last().request.log, true, 'the first may have logged it')
      reply()
      assert.equal(sent.code, 'ok')
    })

    it('keeps waiting for a guessed node that turns out to be the leader', async () => {
      placeOn(1, 2, 3)
      send({}, 10_000)
      router.leaderFound(SHARD, nodeId(1), 4)
      await time.pass(2_000)
      assert.deepEqual(asked(), [1])
    })

    it('sends to the successor of a local leader that does not know it was deposed', () => {
      placeOn(9, 2)
      local.leads.returns(true)
      local.leaderOf.returns({ node: SELF, term: 1 })
      router.leaderFound(SHARD, nodeId(2), 2)
      send()
      assert.deepEqual(asked(), [2])
    })

    it('returns to the local leader if the successor steps down before the local leader learns of it', async () => {
      placeOn(9, 2)
      local.leads.returns(true)
      local.leaderOf.returns(leader(SELF, 5))
      send()
      router.leaderFound(SHARD, nodeId(2), 6)
      await time.pass(0)
      reject('NOT_LEADER')
      await time.pass(0)
      assert.equal(local.submit.callCount, 2)
      // The call may still be in a lock wait queue there (`LockWaiters`).
      assert.equal(local.submit.secondCall.args[1], local.submit.firstCall.args[1])
    })

    it('learns leaders from responses and rejections by term, and reports each change', async () => {
      placeOn(1, 2, 3)
      send()
      reply(WRITTEN, 5)
      assert.deepEqual(router.leaderOf(SHARD), { ...leader(1, 5), hasSteppedDown: false })
      send()
      reject('NOT_LEADER', { leader: 3, term: 4 })
      assert.equal(router.leaderOf(SHARD)?.node, 1)
      await time.pass(1)
      reject('NOT_LEADER', { leader: 3, term: 6 })
      assert.equal(router.leaderOf(SHARD)?.node, 3)
      sinon.assert.callCount(leaderChanged, 2)
    })

    it('does not resend a request without new routing information', async () => {
      placeOn(1, 2)
      send({ read })
      router.leaderFound(SHARD, nodeId(1), 1)
      await time.pass(1)
      assert.deepEqual(asked(), [1])
    })
  })

  it('reports a reply that does not fit the request as an internal error', () => {
    placeOn(1)
    const sent = send()
    reply({ kind: 'done' })
    assert.equal(sent.code, 'INTERNAL')
  })

  describe('retries', () => {
    it('send the same id and bytes, with the latest epoch and the remaining timeout', async () => {
      placeOn(1)
      send()
      reject('STALE_EPOCH')
      placeOn(1)
      await time.pass(100)
      reply({ kind: 'stale-epoch' })
      await time.pass(100)
      assert.equal(forwarded.length, 3)
      for (const { request } of forwarded) {
        assert.deepEqual(Buffer.from(request.command!), BYTES)
      }
      assert.deepEqual(
        forwarded.map(({ request }) => request.rangeEpoch),
        [1, 2, 2],
      )
      assert(last().request.timeoutMs <= 900)
    })

    it('accept only recorded outcomes once the command may have been logged', async () => {
      placeOn(1)
      const sent = send({}, 10_000)
      assert.equal(last().request.log, false)
      reject('NOT_LEADER')
      await time.pass(200)
      assert.equal(last().request.log, false, 'nothing was logged')
      reject('NOT_LEADER', { maybeLogged: true })
      await time.pass(200)
      assert.equal(last().request.log, true)
      reject('OVERLOADED')
      await time.pass(200)
      sinon.assert.notCalled(sent.done)
      reply()
      assert.equal(sent.code, 'ok')
    })

    it('treat DEADLINE from a relay that has sent the command as an unknown outcome', async () => {
      placeOn(1, 2)
      router.leaderFound(SHARD, nodeId(1), 1)
      unreached.add(nodeId(1))
      const sent = send({}, 100)
      assert.equal(last().request.relay, true)
      reject('DEADLINE', { maybeLogged: true })
      await time.pass(200)
      assert.equal(sent.code, 'OUTCOME_UNKNOWN')
    })

    it('accept only recorded outcomes for a resent request', async () => {
      placeOn(1)
      const sent = send({ resent: true })
      assert.equal(last().request.log, true)
      reject('DISK_FULL')
      sinon.assert.notCalled(sent.done)
      await time.pass(30)
      reply()
      assert.equal(sent.code, 'ok')
    })

    it('return an unlogged rejection if no attempt can have been logged', () => {
      placeOn(1)
      const sent = send()
      reject('OVERLOADED')
      assert.equal(sent.code, 'OVERLOADED')
    })

    it('report every rejection to the commit protocol, which treats it as a hint', async () => {
      placeOn(1)
      const sent = send({ isCommitStep: true })
      reject('NOT_LEADER', { maybeLogged: true })
      await time.pass(30)
      reject('RETRY')
      assert.equal(sent.code, 'RETRY')
      const stale = send({ isCommitStep: true })
      reply({ kind: 'stale-epoch' })
      assert.deepEqual(stale.result, { kind: 'stale-epoch' })
    })

    it('treat local and remote rejections alike', async () => {
      placeOn(9, 2)
      local.leads.onFirstCall().returns(true)
      local.submit.callsFake((_, call) =>
        call.onOutcome(rejected('NOT_LEADER', 'lost it', { leader: nodeId(2), maybeLogged: true })),
      )
      send()
      await time.pass(1)
      assert.equal(last().to, 2)
      assert.equal(last().request.log, true)
    })
  })

  describe('at the deadline', () => {
    const read = {
      kind: 'get',
      keyspace: DEFAULT_KEYSPACE,
      keys: [keyOfText('k')],
      at: timestamp(0),
    } as const

    it('reports an unknown outcome for an in-flight write', async () => {
      placeOn(1)
      const sent = send()
      await time.pass(1_100)
      assert.equal(sent.code, 'OUTCOME_UNKNOWN')
    })

    it('reports an unknown outcome for a write that an earlier attempt may have logged', async () => {
      placeOn(1)
      const sent = send({}, 50)
      reject('NO_QUORUM', { maybeLogged: true })
      await time.pass(30)
      reject('NOT_LEADER')
      await time.pass(100)
      assert.equal(sent.code, 'OUTCOME_UNKNOWN')
    })

    it('reports an unknown outcome for a resent write, even if this attempt reached no leader', async () => {
      placeOn(1)
      const sent = send({ resent: true }, 50)
      reject('NOT_LEADER')
      await time.pass(30)
      reject('NOT_LEADER')
      await time.pass(100)
      assert.equal(sent.code, 'OUTCOME_UNKNOWN')
    })

    it('reports NO_QUORUM and no effect if no leader was found', async () => {
      placeOn(1)
      const sent = send({}, 40)
      reject('NOT_LEADER')
      await time.pass(30)
      reject('NOT_LEADER')
      await time.pass(100)
      assert.equal(sent.code, 'NO_QUORUM')
    })

    it('reports DEADLINE if a leader did not respond to a read', async () => {
      placeOn(1)
      const sent = send({ read }, 40)
      await time.pass(100)
      assert.equal(sent.code, 'DEADLINE')
    })

    it('reports NO_QUORUM while there is no shard map', async () => {
      const sent = send({}, 50)
      await time.pass(200)
      assert.equal(sent.code, 'NO_QUORUM')
    })

    it('completes once and ignores later responses', async () => {
      placeOn(1)
      const sent = send({}, 50)
      await time.pass(200)
      reply()
      reject('NOT_LEADER', { leader: 1 })
      await time.pass(200)
      sinon.assert.calledOnce(sent.done)
      assert.equal(forwarded.length, 1)
    })
  })
})
