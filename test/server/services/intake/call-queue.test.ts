import assert from 'node:assert/strict'
import { once } from 'node:events'
import {
  connect,
  constants,
  sensitiveHeaders,
  type ClientHttp2Session,
  type IncomingHttpHeaders,
} from 'node:http2'
import type { Server } from '@grpc/grpc-js'
import sinon from 'sinon'
import { systemClock, systemScheduler } from '../../../../src/base/clock.ts'
import { KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { FixedPool } from '../../../../src/server/flow/memory/pool.ts'
import { limitPools } from '../../../../src/server/flow/memory/pools.ts'
import { kvService } from '../../../../src/server/services/grpc/kv-service.ts'
import type { Requester } from '../../../../src/net/session/request-handler.ts'
import { GrpcStreams } from '../../../../src/server/services/grpc/grpc-streams.ts'
import { ERROR_TRAILER } from '../../../../src/net/wire/error-codec.ts'
import { encodeMessage, wire } from '../../../../src/net/wire/protobuf.ts'
import { Meters } from '../../../../src/metrics/meters.ts'
import { NodeLoad } from '../../../../src/server/flow/signals/node-load.ts'
import { EventLoop } from '../../../../src/server/flow/signals/event-loop.ts'
import { listen, newServer, RecordingLog, until } from '../../../net/support.ts'
import { serviceOptions, testConnections, testIntake, testPools } from './support.ts'
import { FakeTime } from '../../../client/fake-time.ts'
import { testWork } from '../../flow/scheduling/support.ts'

const MIB = 2 ** 20

/** Admission control with a clock and turns that the test drives. */
function manual(bytesMax = 32 * MIB, { isBusy = false, log = new RecordingLog().log } = {}) {
  let due: (() => void)[] = []
  const state = {
    nowMs: 0,
    wasOverloaded: false,
    started: [] as number[],
    refused: [] as number[],
    finishers: [] as (() => void)[],
  }
  const later = (run: () => void) => {
    due.push(run)
    return { cancel: () => undefined }
  }
  const clock = { monotonicMs: () => state.nowMs }
  /** Every turn is so long that the scheduler skips none. */
  let readings = 0
  const longTurns = { monotonicMs: () => (readings += 100) }
  const idleMs = () => (isBusy ? 0 : state.nowMs)
  const eventLoop = new EventLoop(clock, idleMs)
  const load = new NodeLoad({ clock, loop: eventLoop, meters: new Meters(), holdMs: 2000 })
  const intake = testIntake({
    clock: { ...systemClock, ...clock },
    scheduler: { ...systemScheduler, endOfTurn: later, after: (_ms, run) => later(run) },
    work: testWork({ clock: longTurns, scheduler: { afterTurn: later } }),
    load,
    pools: testPools({ calls: new FixedPool(bytesMax) }),
    log,
  })
  const admission = intake.queue
  let id = 0
  return Object.assign(state, {
    intake,
    admission,
    submit(count: number, { timeoutMs = 60_000, isWrite = true } = {}) {
      for (let i = 0; i < count; i++) {
        const own = id++
        admission.submit({
          admissionClass: isWrite ? 'write' : 'read',
          timeoutMs,
          refuse: () => state.refused.push(own),
          start: () => {
            state.started.push(own)
            state.finishers.push(admission.run())
          },
        })
      }
    },
    turns(count: number) {
      for (let i = 0; i < count; i++) {
        const now = due
        due = []
        eventLoop.recordTick(0)
        for (const run of now) run()
        state.wasOverloaded ||= load.isOverloaded
      }
    },
    finishAll: () => state.finishers.splice(0).forEach((finish) => finish()),
  })
}

describe('the queue of calls', () => {
  it('starts a write ahead of the reads that wait', () => {
    const node = manual()
    node.submit(500, { isWrite: false })
    node.submit(1)
    assert.equal(node.started.at(-1), 500)
  })

  it('absorbs a burst, and starts it in order over several turns', () => {
    const node = manual()
    node.submit(3000)
    for (let before = 0; before < 3000;) {
      assert.equal(node.started.length, Math.min(3000, before + 64))
      before = node.started.length
      node.finishAll()
      node.nowMs += 50
      node.turns(1)
    }
    assert.deepEqual([node.refused, node.started], [[], Array.from({ length: 3000 }, (_, i) => i)])
  })

  it('refuses what exceeds the rate of service, and keeps the delay short', () => {
    const node = manual()
    // In each turn of 20 ms, four times as many calls arrive as can start.
    for (let turn = 0; turn < 200; turn++) {
      node.submit(256)
      node.turns(1)
      node.finishAll()
      node.nowMs += 20
    }
    assert.ok(node.started.length >= 200 * 64)
    assert.ok(node.admission.waiting <= 4096)
    assert.equal(node.started.length + node.refused.length + node.admission.waiting, 200 * 256)
    assert.ok(node.started.at(-1)! >= (200 - 500 / 20) * 256, 'it has waited for at most 500 ms')
  })

  it('refuses the oldest call of a long queue once it is slow, but none of a short one', () => {
    const node = manual(32 * MIB, { isBusy: true })
    node.submit(1024 + 1000)
    node.turns(40)
    node.nowMs += 300
    node.submit(24)
    node.turns(1)
    assert.deepEqual([node.started.length, node.refused], [1024, []])
    node.submit(1)
    node.turns(1)
    assert.deepEqual(node.refused, [1024])
  })

  it('spreads the refusals of a long queue over several turns', () => {
    const node = manual(32 * MIB, { isBusy: true })
    node.submit(2048)
    node.turns(40)
    node.nowMs += 300
    node.submit(300)
    const refused = [1, 2, 3].map(() => (node.turns(1), node.refused.length))
    assert.deepEqual([refused, node.admission.waiting], [[128, 256, 300], 1024])
  })

  it('refuses within the timeout, however much memory it has for waiting calls', () => {
    const node = manual(256 * MIB, { isBusy: true })
    for (let turn = 0; turn < 200; turn++) {
      node.submit(256, { timeoutMs: 2000 })
      node.turns(1)
      node.finishAll()
      node.nowMs += 100
    }
    assert.ok(node.admission.waiting <= 2048, `${node.admission.waiting} calls`)
    assert.ok(node.refused.at(-1)! >= (200 - 10) * 256, 'it has waited for at most a second')
  })

  it('reports saturation for many calls with short timeouts, but not for a few', () => {
    const saturations = [1, 200].map((count) => {
      const node = manual(32 * MIB, { isBusy: true })
      for (let turn = 0; turn < 100; turn++) {
        node.submit(64)
        node.submit(count, { timeoutMs: 10 })
        node.finishAll()
        node.nowMs += 20
        node.turns(2)
      }
      assert.ok(node.refused.length >= 100)
      return node.wasOverloaded
    })
    assert.deepEqual(saturations, [false, true])
  })

  describe('on a node that finishes 400 calls a second', () => {
    function runTenSeconds(node: ReturnType<typeof manual>, arrivalsPerTurn: number): void {
      for (let turn = 0; turn < 200; turn++) {
        node.finishers.splice(0, 20).forEach((finish) => finish())
        node.submit(arrivalsPerTurn)
        node.turns(1)
        node.nowMs += 50
      }
    }

    it('reports saturation only if it both refuses calls and is busy', () => {
      const reports = (isBusy: boolean, arrivalsPerTurn: number): boolean => {
        const node = manual(32 * MIB, { isBusy })
        runTenSeconds(node, arrivalsPerTurn)
        assert.equal(node.refused.length > 0, arrivalsPerTurn > 20)
        return node.wasOverloaded
      }
      assert.deepEqual(
        [reports(true, 80), reports(false, 80), reports(true, 20)],
        [true, false, false],
      )
    })
  })

  it('refuses a call that would wait, or has waited, for half of its timeout', () => {
    const node = manual()
    node.submit(1024)
    node.turns(40)
    node.submit(1, { timeoutMs: 400 })
    node.nowMs += 100
    node.submit(1, { timeoutMs: 150 })
    assert.deepEqual(node.refused, [1025])
    node.nowMs += 101
    node.turns(2)
    assert.deepEqual(node.refused, [1025, 1024])
  })

  it('refuses nothing while 5,000 calls a second wait for a leader or a lock', () => {
    const node = manual(128 * MIB)
    for (let turn = 0; turn < 200; turn++) {
      node.submit(50, { timeoutMs: 500 })
      node.turns(1)
      node.nowMs += 10
    }
    assert.deepEqual([node.started.length, node.refused.length], [10_000, 0])
  })

  it('does not take slow calls for stuck ones while its event loop is busy', () => {
    const node = manual(128 * MIB, { isBusy: true })
    for (let turn = 0; turn < 150; turn++) {
      node.submit(50)
      node.turns(1)
      node.nowMs += 10
    }
    assert.equal(node.started.length, 1024)
    assert.ok(node.refused.length > 5000)
  })

  it('starts a lease renewal within 100 ms of a burst of calls that wait for its lock', () => {
    const node = manual()
    node.submit(2000)
    node.turns(40)
    node.submit(1, { timeoutMs: 250 })
    node.nowMs += 100
    node.turns(40)
    assert.deepEqual([node.started.at(-1), node.refused], [2000, []])
  })

  it('lets calls past those that are stuck, as far as its memory allows', () => {
    const node = manual(2500 * 8192)
    for (const expected of [1024, 2048, 2500, 2500]) {
      node.submit(1024)
      node.turns(40)
      assert.equal(node.started.length, expected)
      node.nowMs += 2000
    }
  })

  it('holds a burst of 3,400 calls whatever the other pools hold, and refuses the newest', () => {
    const pools = testPools()
    pools.watchers.force(pools.watchers.limit)
    limitPools(pools, 1 / 8)
    const node = manual(pools.calls.limit)
    node.submit(64 + 3400)
    assert.equal(node.refused.length, 0)
    node.submit(100)
    assert.equal(node.refused.at(-1), 64 + 3499)
  })
})

describe('admission control of unary gRPC calls', () => {
  let server: Server
  let session: ClientHttp2Session
  let control: ReturnType<typeof manual>
  let handled: wire.Request[]
  let rejected: string[]
  /** The most calls that have arrived in one turn. */
  let mostInTurn: number
  const recorded = new RecordingLog()

  beforeEach(async () => {
    control = manual(32 * MIB, { log: recorded.log })
    handled = []
    rejected = []
    mostInTurn = 0
    server = newServer()
    const request = (from: Requester, given: wire.Request) => {
      handled.push(given)
      from.respond(given.id, { written: {}, listWait: {} })
    }
    const { intake } = control
    const handler = { opened: () => undefined, closed: () => undefined, request }
    server.addService(KV_SERVICE, kvService(handler, serviceOptions(intake)))
    const address = await listen(server)
    let inTurn = 0
    intake.rejected = (body, code) => {
      rejected.push(`${body} ${code}`)
      if (inTurn++ === 0) setImmediate(() => (inTurn = 0))
      mostInTurn = Math.max(mostInTurn, inTurn)
    }
    new GrpcStreams(server, {
      // The queue follows the turns of the test, and the sockets those of the event loop.
      intake: Object.create(intake, { options: { value: { scheduler: systemScheduler } } }),
      connections: testConnections(),
      clusterId: 'c',
      timeoutMs: 60_000,
      background: new FakeTime(),
    })
    session = connect(`http://${address}`, {
      peerMaxConcurrentStreams: 10_000,
      maxSessionMemory: 1000,
    })
    await once(session, 'remoteSettings')
    control.submit(1024)
    control.turns(20)
  })

  afterEach(() => {
    session.destroy()
    server.forceShutdown()
    assert.deepEqual(recorded.events, [])
  })

  function call({ path = KV_SERVICE.Put.path, timeout = '1M', value = 'a' } = {}) {
    const message = encodeMessage(
      wire.PutRequest,
      path === KV_SERVICE.Put.path ? { value: { string: value } } : {},
    )
    const prefix = Buffer.alloc(5)
    prefix.writeUInt32BE(message.length, 1)
    const stream = session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      'grpc-timeout': timeout,
    })
    stream
      .on('error', () => undefined)
      .resume()
      .end(Buffer.concat([prefix, message]))
    const ended = new Promise<IncomingHttpHeaders>((resolve) => {
      stream
        .on('trailers', resolve)
        .on('response', (headers) => 'grpc-status' in headers && resolve(headers))
    })
    return { stream, ended }
  }

  it('serves a call that has waited with its whole message and the rest of its timeout', async () => {
    const value = 'a'.repeat(200_000)
    const [canceled, served] = [call(), call({ value })]
    await until(() => control.admission.waiting === 2)
    canceled.stream.close(constants.NGHTTP2_CANCEL)
    assert.equal((await call({ path: KV_SERVICE.ListWait.path }).ended)['grpc-status'], '0')
    control.nowMs += 20_000
    control.turns(2)
    assert.equal((await served.ended)['grpc-status'], '0')
    const { put, timeoutMs } = handled.find(({ put }) => put?.value?.string === value)!
    assert.ok(put && timeoutMs <= 40_000, `${timeoutMs} ms`)
  })

  it('refuses with the usual error, whether or not the call has waited', async () => {
    const waiting = call({ timeout: '100m', value: 'a'.repeat(200_000) })
    await until(() => control.admission.waiting === 1)
    control.nowMs += 60
    const late = await call({ timeout: '100m' }).ended
    control.turns(2)
    for (const headers of [late, await waiting.ended]) {
      const error = wire.Error.decode(Buffer.from(String(headers[ERROR_TRAILER]), 'base64'))
      assert.deepEqual(
        [headers['grpc-status'], headers['ringkv-cluster-id'], error.name],
        ['8', 'c', 'OVERLOADED'],
      )
      assert.ok(error.retryAfterMs > 0)
    }
    assert.deepEqual([handled, rejected], [[], ['put OVERLOADED', 'put OVERLOADED']])
    await until(() => waiting.stream.closed)
  })

  it('does not count calls whose message never arrives', async () => {
    control.finishAll()
    for (let i = 0; i < 1100; i++) {
      const headers = {
        ':method': 'POST',
        ':path': KV_SERVICE.Put.path,
        'content-type': 'application/grpc',
      }
      session.request(headers).on('error', () => undefined)
    }
    const { ended } = call()
    await until(() => {
      control.turns(1)
      return handled.length === 1
    })
    assert.equal((await ended)['grpc-status'], '0')
  })

  it('takes a flood from one connection over several turns', async () => {
    control.submit(1024)
    control.nowMs += 300
    // Socket buffers may spread the flood too, so check that the node itself stops reading.
    const { _handle: socket } = session.socket as unknown as { _handle: object }
    const readStop = sinon.spy(Object.getPrototypeOf(socket), 'readStop')
    const padding = { 'x-padding': 'a'.repeat(100), [sensitiveHeaders]: ['x-padding'] }
    const streams = Array.from({ length: 4000 }, () =>
      session
        .request(
          { ':method': 'POST', ':path': KV_SERVICE.Put.path, 'grpc-timeout': '100m', ...padding },
          { endStream: true },
        )
        .resume(),
    )
    await Promise.all(streams.map((stream) => once(stream, 'response')))
    readStop.restore()
    assert.equal(rejected.length, 4000)
    assert.ok(readStop.called || mostInTurn <= 1024, `${mostInTurn} calls in one turn`)
    // The last read of a turn has up to 64 KiB.
    assert.ok(mostInTurn < 2000, `${mostInTurn} calls in one turn`)
  })
})
