import assert from 'node:assert/strict'
import sinon from 'sinon'
import { systemClock, systemScheduler } from '../../../../src/base/clock.ts'
import { errorCodeOfWire } from '../../../../src/base/errors.ts'
import { keyOfText, keyspaceId, nodeId, shardId, timestamp } from '../../../../src/base/ids.ts'
import { runInScope } from '../../../../src/flow/request-scope.ts'
import { WaitQueue } from '../../../../src/flow/wait-queue.ts'
import type { Waiter } from '../../../../src/flow/waiter.ts'
import type { ForwardResponse, ForwardRequest } from '../../../../src/net/peer/transport.ts'
import type { CommandCall, ReadCall } from '../../../../src/server/common/calls/calls.ts'
import type { KnownLeader } from '../../../../src/server/common/cluster/leader-table.ts'
import { ForwardHandler } from '../../../../src/server/common/routing/forward-handler.ts'
import { encodeCommand } from '../../../../src/shard/entries/command-codec.ts'
import { encodeRead } from '../../../../src/shard/messages/request-codec.ts'
import { waitOptions } from '../../../flow/waiting.ts'
import { ManualLoop } from '../../flow/scheduling/support.ts'

const TIMEOUT_MS = 2_000
const UNREACHED = nodeId(3)

describe('the handler for forwarded requests', () => {
  let clock: sinon.SinonFakeTimers
  let calls: (CommandCall | ReadCall)[]
  let responses: ForwardResponse[]
  let handler: ForwardHandler
  let loop: ManualLoop
  let leader: KnownLeader | undefined
  let passedOn: { readonly to: number; readonly request: ForwardRequest }[]

  beforeEach(() => {
    clock = sinon.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
    loop = new ManualLoop()
    calls = []
    responses = []
    leader = undefined
    passedOn = []
    const park = (_shard: number, call: CommandCall | ReadCall) => void calls.push(call)
    handler = new ForwardHandler({
      self: nodeId(1),
      shards: { submit: park, read: park },
      clock: systemClock,
      scheduler: systemScheduler,
      work: loop.work,
      reportFromMs: Infinity,
      leaderOf: () => leader,
      isReachable: (node) => node !== UNREACHED,
      transport: {
        forward: (to, request, done) => {
          passedOn.push({ to, request })
          done({ kind: 'reply', reply: Buffer.from('done'), leaderTerm: 4 })
        },
      },
    })
  })
  afterEach(() => {
    handler.close()
    clock.restore()
  })

  function ask(parts: Pick<ForwardRequest, 'command' | 'read'>, relay = false): void {
    const shard = shardId(1)
    const request = {
      shard,
      rangeEpoch: 1,
      mapVersion: 1,
      timeoutMs: TIMEOUT_MS,
      log: false,
      relay,
      ...parts,
    }
    handler.handle(request, (response) => responses.push(response))
  }

  const read = encodeRead({
    kind: 'get',
    keyspace: keyspaceId(1),
    keys: [keyOfText('k')],
    at: timestamp(0),
  })
  const command = encodeCommand({ kind: 'forget', ids: [] })

  it('starts reads as the scheduler has room, and spends none on those that have expired', async () => {
    for (let i = 0; i < 1000; i++) ask({ read })
    const started = calls.length
    assert(started > 64 && started <= 128, `${started}`)
    clock.tick(TIMEOUT_MS)
    for (let i = 0; i < 10; i++) ask({ read })
    await loop.turn(2)
    assert.deepEqual([responses.length, calls.length], [1000, started + 10])
  })

  it('repeats a read whose reply had no room, unless half of its time has passed', () => {
    const queue = new WaitQueue(waitOptions(), () => calls.length === 0)
    const scope = {
      commandSent: () => undefined,
      failed: assert.ifError,
      admitsReply: (_bytes: number, waiter: Waiter) => (queue.add(waiter), false),
    }
    for (let i = 0; i < 2; i++) runInScope(scope, () => ask({ command: undefined, read }))
    const reply = { kind: 'rows', rows: [], readAt: timestamp(1) } as const
    for (const call of calls.splice(0) as ReadCall[]) call.onReadOutcome({ kind: 'read', reply })
    queue.serve()
    assert.deepEqual([calls.length, responses.length], [1, 0])
    clock.tick(TIMEOUT_MS / 2)
    queue.serve()
    const codes = responses.map((it) => it.kind === 'error' && errorCodeOfWire(it.code))
    assert.deepEqual([calls.length, codes], [1, ['OVERLOADED']])
  })

  it('relays a request to a leader that the sender cannot reach, over one hop only', () => {
    leader = { node: nodeId(2), term: 4 }
    ask({ command, read: undefined }, true)
    assert.deepEqual(
      passedOn.map(({ to, request }) => [to, request.relay]),
      [[2, false]],
    )
    assert.equal(responses.length, 1)
    assert.equal(calls.length, 0)
    ask({ command, read: undefined })
    leader = { node: UNREACHED, term: 5 }
    ask({ command, read: undefined }, true)
    leader = { node: nodeId(1), term: 6 }
    ask({ command, read: undefined }, true)
    assert.equal(passedOn.length, 1)
    assert.equal(calls.length, 3, 'the others are handled locally')
  })

  it('responds before the sender’s deadline, and reports commands as possibly logged', () => {
    ask({ command: undefined, read })
    ask({ command, read: undefined })
    // The margin is 5% of two seconds; 4 ms is the granularity of deadlines.
    clock.tick(TIMEOUT_MS - 100 - 4)
    assert.equal(responses.length, 0)
    clock.tick(8)
    assert.deepEqual(
      responses.map((response) => response.kind === 'error' && errorCodeOfWire(response.code)),
      ['DEADLINE', 'DEADLINE'],
    )
    assert.deepEqual(
      responses.map((response) => response.kind === 'error' && response.maybeLogged),
      [false, true],
    )
  })

  it('rejects a request that has neither a command nor a read', () => {
    ask({ command: undefined, read: undefined })
    const [response] = responses
    assert(response?.kind === 'error')
    assert.equal(errorCodeOfWire(response.code), 'INVALID_ARGUMENT')
    assert.equal(calls.length, 0)
  })

  it('responds once, drops a late reply from the shard and leaves nothing pending', () => {
    ask({ command, read: undefined })
    const [call] = calls
    assert.ok(call && 'onOutcome' in call)
    call.onOutcome({ kind: 'reply', reply: { kind: 'done' } })
    clock.tick(2 * TIMEOUT_MS)
    call.onOutcome({ kind: 'reply', reply: { kind: 'stale-epoch' } })
    assert.deepEqual(
      responses.map(({ kind }) => kind),
      ['reply'],
    )
    assert.equal(clock.countTimers(), 0)
  })
})
