import assert from 'node:assert/strict'
import { ByteBudget } from '../../../src/base/byte-budget.ts'
import { systemClock, systemScheduler } from '../../../src/base/clock.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { kvService } from '../../../src/net/session/kv-service.ts'
import type { SessionHandler } from '../../../src/net/session/request-handler.ts'
import { RawClient } from '../../e2e/harness/raw-client.ts'
import { listen, newServer } from '../support.ts'

describe('client traffic', () => {
  it('counts the bytes of sessions and unary calls, and what admission control rejects', async () => {
    const handler: SessionHandler = {
      opened: () => undefined,
      closed: () => undefined,
      request: (from, { id }) =>
        from.respond(id, { get: { row: { value: { string: 'x'.repeat(5_000) } } } }),
    }
    const bytes = { received: 0, sent: 0 }
    const rejections: string[] = []
    const budget = new ByteBudget(10_000)
    // An empty budget admits a request of any size.
    budget.take(1)
    const server = newServer()
    const service = kvService(handler, {
      ...{ clock: systemClock, scheduler: systemScheduler, budget },
      clockReading: () => 1,
      log: () => undefined,
      traffic: { bytes, rejected: (body, code) => rejections.push(`${body ?? 'none'} ${code}`) },
    })
    server.addService(KV_SERVICE, service)
    const client = new RawClient(await listen(server))
    const session = client.session().hello()
    try {
      const [small, large] = [{ key: Buffer.alloc(1_000) }, { key: Buffer.alloc(20_000) }]
      await session.request({ get: small })
      await client.call(KV_SERVICE.Get, small)
      assert.deepEqual(
        [bytes.received, bytes.sent].map((n) => Math.floor(n / 100)),
        [20, 100],
      )
      await session.request({ get: large })
      await session.request({})
      await assert.rejects(client.call(KV_SERVICE.Get, large))
      assert.deepEqual(rejections, ['get OVERLOADED', 'none UNIMPLEMENTED', 'get OVERLOADED'])
    } finally {
      session.close()
      client.close()
      server.forceShutdown()
    }
  })
})
