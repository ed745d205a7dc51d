import assert from 'node:assert/strict'
import { RequestPool } from '../../../../src/server/flow/memory/request-pool.ts'
import { KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { kvService } from '../../../../src/server/services/grpc/kv-service.ts'
import type { SessionHandler } from '../../../../src/net/session/request-handler.ts'
import { RawClient } from '../../../e2e/harness/raw-client.ts'
import { listen, newServer } from '../../../net/support.ts'
import { serviceOptions, testIntake, testPools } from './support.ts'

describe('client traffic', () => {
  it('counts the bytes of sessions and unary calls, and what admission control rejects', async () => {
    const handler: SessionHandler = {
      opened: () => undefined,
      closed: () => undefined,
      request: (from, { id }) =>
        from.respond(id, { get: { row: { value: { string: 'x'.repeat(5_000) } } } }),
    }
    const rejections: string[] = []
    const budget = new RequestPool(10_000)
    // An empty budget admits a request of any size.
    budget.take(1)
    const server = newServer()
    const intake = testIntake({ pools: testPools({ requests: budget }) })
    const { bytes } = intake
    intake.rejected = (body, code) => rejections.push(`${body ?? 'none'} ${code}`)
    const service = kvService(handler, serviceOptions(intake))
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
