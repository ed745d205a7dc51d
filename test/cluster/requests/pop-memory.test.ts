/** Large pops wait for the memory of their responses before they take anything. */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { Ticket } from '../../../src/server/services/intake/ticket.ts'
import { testIntake } from '../../server/services/intake/support.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const LISTS = ['a', 'b', 'c', 'd']
const ELEMENT_BYTES = 100_000
const ELEMENTS = 6
const LIST_BYTES = ELEMENTS * ELEMENT_BYTES

let cluster: RigCluster

/** Sends a request through an intake. Its response keeps its memory until `release`. */
function ask({ node }: RigNode, request: wire.Request.$Properties) {
  const { clock, scheduler } = node.environment
  const asked = {
    response: undefined as wire.Response.$Properties | undefined,
    release: () => (ticket as Ticket).release(),
  }
  const ticket = testIntake({ clock, scheduler, pools: node.pools }).admit(
    {
      client: '',
      actor: '',
      peer: 'test',
      connected: true,
      respond: (_id, response) => void (asked.response = response),
      requestFailed: () => assert.fail('the request threw'),
    },
    0,
  )
  assert(ticket instanceof Ticket)
  const encoded = wire.Request.encode({ id: 1, timeoutMs: 4_000, ...request }).finish()
  ticket.submit(node.requests.gateway, wire.Request.decode(encoded))
  return asked
}

/** Returns a gateway that leads nothing, and has room for one list. */
async function start(isCached: boolean): Promise<RigNode> {
  cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
  const settings = [{ name: 'valueBytes', value: 64 << 20 }]
  const change = new wire.ChangeSettingsRequest({ settings })
  await cluster.waitFor(changeSettings(cluster.node(1).node, change))
  const kv = await new RigSdk(cluster).connect('ada')
  const elements = Array.from({ length: ELEMENTS }, () => Buffer.alloc(ELEMENT_BYTES))
  for (const key of LISTS) await cluster.waitFor(kv.put(key, ['first', ...elements]))
  await cluster.time.pass(10_000)
  if (!isCached) {
    for (const { node } of cluster.all) await cluster.waitFor(node.environment.engine.flush())
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    const hasMap = ({ node }: RigNode): boolean => node.cluster.limits.valueBytes === 64 << 20
    await cluster.time.until(() => cluster.all.every(hasMap), 'the settings on every node')
  }
  const gateway = cluster.all.find((node) => node !== cluster.leader(cluster.shards[0]!).node)!
  const { responses } = gateway.node.pools
  responses.limitTo(LIST_BYTES / responses.limit)
  return gateway
}

const popOf = (key: string, count: number) => ({ key: Buffer.from(key), count })

describe('concurrent large pops', () => {
  afterEach(() => cluster.assertHealthy())

  for (const isCached of [true, false]) {
    it(`of lists ${isCached ? 'in the cache' : 'on disk'} run one at a time, also in transactions`, async () => {
      const gateway = await start(isCached)
      const pops = LISTS.map((key, i) => {
        const listPop = popOf(key, 100)
        return ask(gateway, i % 2 === 0 ? { listPop } : { transact: { then: [{ listPop }] } })
      })
      for (let finished = 1; finished <= pops.length; finished++) {
        await cluster.time.pass(200)
        const done = pops.filter(({ response }) => response !== undefined)
        assert.equal(done.length, finished)
        const { usedBytes } = gateway.node.pools.responses
        assert(usedBytes >= LIST_BYTES && usedBytes < 1.01 * LIST_BYTES, `${usedBytes} bytes`)
        for (const { response, release } of done) {
          assert.equal(response!.error, undefined)
          release()
        }
      }
    })
  }

  it('delay no small pop of a large list, and take nothing if they are refused', async () => {
    const gateway = await start(true)
    const holding = ask(gateway, { listPop: popOf('a', 100) })
    await cluster.time.pass(100)
    const [large, small] = [popOf('b', 100), popOf('c', 1)].map((listPop) =>
      ask(gateway, { listPop }),
    )
    await cluster.time.pass(100)
    assert.equal(small!.response?.written?.value?.list?.elements?.[0]?.string, 'first')
    await cluster.time.until(() => large!.response !== undefined, 'the refusal', 4_000)
    assert.equal(large!.response!.error?.name, 'OVERLOADED')
    holding.release()
    const kv = await new RigSdk(cluster, 4).connect('bob')
    assert.equal(await cluster.waitFor(kv.listLength('b')), ELEMENTS + 1)
  })
})
