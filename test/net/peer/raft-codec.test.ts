import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId, replicaId, shardId } from '../../../src/base/ids.ts'
import {
  decodeForwardResponse,
  decodeForwardRequest,
  encodeForwardResponse,
  encodeForwardRequest,
} from '../../../src/net/peer/forward-codec.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import {
  decodePeerHeartbeat,
  encodePeerHeartbeat,
} from '../../../src/net/peer/peer-heartbeat-codec.ts'
import { decodeRaft, encodeRaft, MalformedMessage } from '../../../src/net/peer/raft-codec.ts'
import type {
  ForwardResponse,
  PeerHeartbeat,
  RaftEnvelope,
} from '../../../src/net/peer/transport.ts'
import { message, type Entry, type MessageType } from '../../../src/raft/messages.ts'

const SENT_TYPES: readonly MessageType[] = [
  'MsgProp',
  'MsgApp',
  'MsgAppResp',
  'MsgVote',
  'MsgVoteResp',
  'MsgPreVote',
  'MsgPreVoteResp',
  'MsgSnap',
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgTransferLeader',
  'MsgTimeoutNow',
  'MsgReadIndex',
  'MsgReadIndexResp',
  'MsgForgetLeader',
  'MsgCommitted',
]

/** Generates ordinary objects, with a prototype. */
const record = <T>(fields: { [Key in keyof T]: fc.Arbitrary<T[Key]> }): fc.Arbitrary<T> =>
  fc.record(fields, { noNullPrototype: true })

const number = fc.maxSafeNat()
const replicas = fc.array(fc.integer({ min: 1, max: 99 }).map(replicaId), { maxLength: 4 })
const entry: fc.Arbitrary<Entry> = record({
  term: number,
  index: number,
  type: fc.constantFrom('normal', 'conf-change', 'conf-change-v2'),
  data: fc.uint8Array().map((raw) => Buffer.from(raw)),
})
const confState = record({
  voters: replicas,
  votersOutgoing: replicas,
  learners: replicas,
  learnersNext: replicas,
  autoLeave: fc.boolean(),
})
const snapshot = record({
  index: number,
  term: number,
  confState,
  data: fc.uint8Array().map((raw) => Buffer.from(raw)),
})
const envelope: fc.Arbitrary<RaftEnvelope> = record({
  shard: fc.nat().map(shardId),
  message: record({
    type: fc.constantFrom(...SENT_TYPES),
    from: fc.nat().map(replicaId),
    to: fc.nat().map(replicaId),
    term: number,
    logTerm: number,
    index: number,
    commit: number,
    reject: fc.boolean(),
    rejectHint: number,
    transfer: fc.boolean(),
    context: number,
    entries: fc.array(entry, { maxLength: 3 }),
    snapshot: fc.option(snapshot, { nil: undefined }),
  }).map(({ type, ...fields }) => message(type, fields)),
})

function sent(original: RaftEnvelope): RaftEnvelope {
  return decodeRaft(wire.RaftMessage.decode(encodeMessage(wire.RaftMessage, encodeRaft(original))))
}

describe('raft messages on the wire', () => {
  it('survive a round trip', async () => {
    await fc.assert(fc.property(envelope, (original) => assert.deepEqual(sent(original), original)))
  })

  it('do not copy entry data when decoded', () => {
    const data = Buffer.from('command')
    const entries: Entry[] = [{ term: 1, index: 2, type: 'normal', data }]
    const original = { shard: shardId(1), message: message('MsgApp', { entries }) }
    const frame = encodeMessage(wire.RaftMessage, encodeRaft(original))
    const received = decodeRaft(wire.RaftMessage.decode(frame)).message.entries[0]!.data
    assert.equal(received.buffer, frame.buffer)
  })

  it('cannot be encoded if they are local to a node', () => {
    const local = { shard: shardId(1), message: message('MsgStorageAppend', {}) }
    assert.throws(() => encodeRaft(local), /MsgStorageAppend is a local message/)
  })

  it('are rejected if this version does not know their type', () => {
    assert.throws(() => decodeRaft({ type: 99 }), MalformedMessage)
    assert.throws(() => decodeRaft({}), MalformedMessage)
    assert.throws(() => decodeRaft({ type: 2, entries: [{ type: 7 }] }), MalformedMessage)
  })
})

const HEALTHY = { stopping: false, diskFull: false, diskStalled: false, resting: false }
const COLUMNS = {
  shards: [1, 2],
  from: [1, 1],
  to: [2, 3],
  terms: [4, 5],
  commits: [6, 7],
  rounds: [8, 9],
  asleep: [false, true],
  closed: [10, 11],
  closedIndexes: [12, 13],
}

describe('peer heartbeats on the wire', () => {
  it('survive a round trip, in few bytes', () => {
    const heartbeat = {
      bootId: 'b',
      healthFlags: { stopping: false, diskFull: false, diskStalled: false, resting: false },
      heartbeats: COLUMNS,
      heartbeatResponses: COLUMNS,
      announcements: undefined,
      recoveryEpoch: 2,
      mapVersion: 7,
      pause: 3,
      close: true,
      clock: {
        wallMicros: 1,
        agreedMicros: 2,
        confirmed: true,
        sentMicros: 3,
        echoMicros: 4,
        heldMicros: 5,
      },
    } as unknown as PeerHeartbeat
    const bytes = encodeMessage(wire.RaftBeat, encodePeerHeartbeat(heartbeat))
    assert.deepEqual(structuredClone(decodePeerHeartbeat(wire.RaftBeat.decode(bytes))), heartbeat)
    const quiet = { recoveryEpoch: 0, mapVersion: 0, pause: 0, close: false }
    const plain = { ...heartbeat, clock: undefined, healthFlags: HEALTHY, ...quiet }
    const { length } = encodeMessage(wire.RaftBeat, encodePeerHeartbeat(plain))
    assert.ok(length < 80, `${length} bytes for four heartbeats`)
  })

  it('are rejected when their columns differ in length', () => {
    for (const name of Object.keys(COLUMNS)) {
      const heartbeats = { ...COLUMNS, [name]: [1] }
      assert.throws(() => decodePeerHeartbeat({ heartbeats }), MalformedMessage, name)
    }
  })
})

describe('forwarded requests on the wire', () => {
  it('survive a round trip', async () => {
    const body = fc.uint8Array({ minLength: 1 }).map((raw) => Buffer.from(raw))
    const request = record({
      shard: fc.nat().map(shardId),
      rangeEpoch: number,
      mapVersion: fc.option(fc.integer({ min: 1 }), { nil: undefined }),
      timeoutMs: fc.integer({ min: 1, max: 60_000 }),
      command: fc.option(body, { nil: undefined }),
      read: fc.option(body, { nil: undefined }),
      log: fc.boolean(),
      relay: fc.boolean(),
      trace: fc.boolean(),
      age: fc.option(fc.integer({ min: 1 }), { nil: undefined }),
    })
    await fc.assert(
      fc.property(request, (original) => {
        const frame = encodeMessage(wire.ForwardRequest, encodeForwardRequest(5, original))
        const decoded = wire.ForwardRequest.decode(frame)
        assert.equal(decoded.id, 5)
        assert.deepEqual(decodeForwardRequest(decoded), original)
      }),
    )
  })

  it('have responses that survive a round trip, including empty ones', () => {
    const responses: ForwardResponse[] = [
      { kind: 'reply', reply: Buffer.from('r'), leaderTerm: 3 },
      { kind: 'reply', reply: Buffer.alloc(0), leaderTerm: 3 },
      { kind: 'read-reply', reply: Buffer.from('rr'), leaderTerm: 3 },
      {
        kind: 'reply',
        reply: Buffer.from('r'),
        leaderTerm: 3,
        times: { totalMs: 2.5, stageMs: [0, 1.5] },
      },
      {
        kind: 'error',
        code: 1,
        message: 'elsewhere',
        retryAfterMs: 7,
        leader: nodeId(3),
        leaderTerm: 4,
        maybeLogged: true,
      },
    ]
    for (const response of responses) {
      const frame = encodeMessage(wire.ForwardReply, encodeForwardResponse(9, response))
      assert.deepEqual(decodeForwardResponse(wire.ForwardReply.decode(frame)), response)
    }
  })

  it('treat a response of an unknown kind as inconclusive', () => {
    const response = decodeForwardResponse({ id: 1 })
    assert.ok(response.kind === 'error' && response.maybeLogged)
  })
})
