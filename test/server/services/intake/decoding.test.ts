import assert from 'node:assert/strict'
import type { Server } from '@grpc/grpc-js'
import { addCheckedService } from '../../../../src/net/grpc/checked-service.ts'
import { ADMIN_SERVICE, KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { WaitingPool } from '../../../../src/server/flow/memory/pool.ts'
import { ELEMENT_BYTES } from '../../../../src/server/flow/memory/pools.ts'
import { kvService } from '../../../../src/server/services/grpc/kv-service.ts'
import type { Intake } from '../../../../src/server/services/intake/intake.ts'
import { waitOptions } from '../../../flow/waiting.ts'
import { errorOf, RawClient, type RawSession } from '../../../e2e/harness/raw-client.ts'
import { listen, newServer, until } from '../../../net/support.ts'
import { serviceOptions, testIntake, testPools } from './support.ts'

const KEYS = 300
const CHARGE = KEYS * ELEMENT_BYTES
const batchGet = { keys: new Array<Buffer>(KEYS).fill(Buffer.from('k')) }

describe('the charge for the elements of a request', () => {
  let server: Server
  let client: RawClient
  let session: RawSession
  let intake: Intake
  let elements: WaitingPool
  /** The responses of the requests that have been decoded. */
  let held: (() => void)[]

  beforeEach(async () => {
    held = []
    elements = new WaitingPool(waitOptions(), CHARGE)
    intake = testIntake({ pools: testPools({ elements }) })
    const options = serviceOptions(intake)
    const { checks } = options
    const kv = kvService(
      {
        opened: () => undefined,
        closed: () => undefined,
        request: (from, { id, get }) => {
          if (get) from.respond(id, { get: {} })
          else held.push(() => from.respond(id, { batchGet: {} }))
        },
      },
      options,
    )
    server = newServer()
    addCheckedService(server, KV_SERVICE, kv, checks.kv)
    const AddUser = (_call: unknown, callback: (error: null, response: object) => void) =>
      held.push(() => callback(null, {}))
    const admin = { AddUser: ADMIN_SERVICE.AddUser }
    addCheckedService(server, admin, { AddUser }, checks.admin)
    client = new RawClient(await listen(server))
    session = client.session().hello()
  })

  afterEach(() => {
    session.close()
    client.close()
    server.forceShutdown()
  })

  const senders = {
    'a session': () => session.request({ batchGet }),
    'a unary call': () => client.call(KV_SERVICE.BatchGet, batchGet),
    'an admin call': () =>
      client.call(ADMIN_SERVICE.AddUser, { roles: new Array<string>(KEYS).fill('r') }),
  }
  for (const [path, send] of Object.entries<() => Promise<unknown>>(senders)) {
    it(`makes ${path} wait, encoded, until earlier requests have their responses`, async () => {
      const first = send()
      await until(() => held.length === 1)
      assert.equal(elements.usedBytes, CHARGE)
      const { requests } = intake.pools
      const before = requests.usedBytes
      const second = send()
      await until(() => requests.usedBytes > before)
      // A small request overtakes it.
      assert.equal(errorOf(await session.request({ get: { key: Buffer.from('k') } })), undefined)
      assert.deepEqual([held.length, elements.usedBytes], [1, CHARGE])
      held[0]!()
      await until(() => held.length === 2)
      assert.equal(elements.usedBytes, CHARGE)
      held[1]!()
      await Promise.all([first, second])
      await until(() => elements.usedBytes + requests.usedBytes === 0)
    })
  }

  it('lets a moderate request use the half of the pool for which large ones wait', async () => {
    elements.hold(elements, 0.6 * CHARGE)
    const moderate = session.request({ batchGet: { keys: batchGet.keys.slice(KEYS * 0.6) } })
    await until(() => held.length === 1)
    held[0]!()
    assert.equal(errorOf(await moderate), undefined)
  })

  it('refuses a request that finds no room within half of its timeout', async () => {
    elements.hold(elements, CHARGE)
    assert.equal(errorOf(await session.request({ batchGet, timeoutMs: 20 })), 'OVERLOADED')
    elements.release(elements)
    assert.deepEqual([held.length, elements.usedBytes, intake.pools.requests.usedBytes], [0, 0, 0])
  })
})
