/** Exceptions in later callbacks of a request, on unary calls, streams and sessions. */
import assert from 'node:assert/strict'
import type { Server } from '@grpc/grpc-js'
import { systemScheduler } from '../../../../src/base/clock.ts'
import { RingKvError } from '../../../../src/base/errors.ts'
import { currentScope, scopedScheduler } from '../../../../src/flow/request-scope.ts'
import { KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { kvService } from '../../../../src/server/services/grpc/kv-service.ts'
import type { Intake } from '../../../../src/server/services/intake/intake.ts'
import type { Requester } from '../../../../src/net/session/request-handler.ts'
import { encodeError } from '../../../../src/net/wire/error-codec.ts'
import { errorOf, RawClient } from '../../../e2e/harness/raw-client.ts'
import { listen, newServer, RecordingLog } from '../../../net/support.ts'
import { serviceOptions, testIntake } from './support.ts'

const timers = scopedScheduler(systemScheduler)
const fail = (): never => {
  throw new TypeError('bug')
}

describe('a request that fails in a later callback', () => {
  let server: Server
  let client: RawClient
  let log: RecordingLog
  let intake: Intake
  /** Runs in a timer of the request. */
  let later: (from: Requester, id: number) => void

  beforeEach(async () => {
    log = new RecordingLog()
    intake = testIntake({ log: log.log })
    server = newServer()
    const service = kvService(
      {
        opened: () => undefined,
        closed: () => undefined,
        request: (from, { id, body }) => {
          if (body === 'put') currentScope()!.commandSent(undefined)
          timers.after(0, () => later(from, id))
        },
      },
      serviceOptions(intake),
    )
    server.addService(KV_SERVICE, service)
    client = new RawClient(await listen(server))
  })

  afterEach(() => {
    client.close()
    server.forceShutdown()
  })

  async function assertErrors(): Promise<void> {
    await assert.rejects(client.call(KV_SERVICE.Get, {}), { code: 'INTERNAL' })
    await assert.rejects(client.call(KV_SERVICE.Put, {}), { code: 'OUTCOME_UNKNOWN' })
    await assert.rejects(client.readStream(KV_SERVICE.Scan, {}), { code: 'INTERNAL' })
    const session = client.session().hello()
    assert.equal(errorOf(await session.request({ get: {} })), 'INTERNAL')
    assert.equal(errorOf(await session.request({ put: {} })), 'OUTCOME_UNKNOWN')
    assert.equal(intake.tickets, 0)
  }

  it('gets INTERNAL, or an unknown outcome if it may have been logged', async () => {
    later = fail
    await assertErrors()
    assert.equal(log.events.length, 5)
  })

  it('gets the same when its response cannot be encoded', async () => {
    const broken = {}
    for (const name of ['row', 'rows', 'timestamp'])
      Object.defineProperty(broken, name, { get: fail })
    later = (from, id) => from.respond(id, { get: broken, written: broken, scan: broken })
    await assertErrors()
    assert.equal(log.events.length, 5)
  })

  it('gets the same when the gateway reports the failure itself', async () => {
    const error = encodeError(new RingKvError('INTERNAL', 'a bug'))
    later = (from, id) => from.respond(id, { error })
    await assertErrors()
  })

  it('ends the session when a watch fails between two requests', async () => {
    later = (from, id) => {
      from.respond(id, { watch: {} })
      timers.after(0, fail)
    }
    const session = client.session().hello()
    assert.equal(errorOf(await session.request({ watch: {} })), undefined)
    assert.match((await session.ended).details, /a watch failed/)
  })
})
