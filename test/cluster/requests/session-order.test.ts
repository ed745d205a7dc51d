/** Requests that a session sends together reach the router in their order, whatever their kinds. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { Coordinator } from '../../../src/txn/coordinator.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

type Body = wire.Request.$Properties

describe('the requests of one session', () => {
  let cluster: RigCluster
  let client: RigClient

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 3, settings: { initialShards: 2 } })
    client = cluster.client(1)
  })

  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  /** Each kind of write to one key, twice, so that each is both before and after every other. */
  function writesTo(keyspace: string): Body[] {
    const put = (n: number) => ({ keyspace, key: Buffer.from('k'), value: { string: `${n}` } })
    const kinds = [
      (n: number) => ({ transact: { header: client.header(), then: [{ put: put(n) }] } }),
      (n: number) => ({ commit: { header: client.header(), writes: [{ put: put(n) }] } }),
      (n: number) => ({ batchPut: { puts: [{ header: client.header(), ...put(n) }] } }),
      (n: number) => ({ put: { header: client.header(), ...put(n) } }),
    ]
    return [...kinds, ...kinds].map((kind, n) => kind(n))
  }

  /** The values that the key has had, oldest first. */
  async function valuesIn(keyspace: string): Promise<string> {
    const history = { keyspace, key: Buffer.from('k') }
    const { rows } = (await cluster.waitFor(client.ask({ history }))).history!
    return rows!.reduce((values, { value }) => value!.string! + values, '')
  }

  it('write one key in their order', async () => {
    await cluster.waitFor(Promise.all(writesTo('').map((body) => client.ask(body))))
    assert.equal(await valuesIn(''), '01234567')
  })

  it('keep their order while they wait for a new keyspace', async () => {
    // A batch does not wait: each of its puts reports the unknown keyspace.
    const bodies = writesTo('new').filter(({ batchPut }) => !batchPut)
    const responses = Promise.all(bodies.map((body) => client.ask(body)))
    const created = new wire.CreateKeyspaceRequest({ name: 'new' })
    await cluster.waitFor(createKeyspace(cluster.node(2).node, created))
    await cluster.waitFor(responses)
    assert.equal(await valuesIn('new'), '013457')
  })

  it('start to read or prepare before the next one arrives', async () => {
    const keys = [...keysOfShards(cluster).values()].map((key) => Buffer.from(key))
    const key = keys[0]!
    const writes = keys.map((each) => ({ put: { key: each, value: { string: 'v' } } }))
    const { router } = cluster.node(1).node.requests
    const spies = [sinon.spy(router, 'read'), sinon.spy(Coordinator.prototype, 'start')]
    const started = () => spies[0]!.callCount + spies[1]!.callCount
    const bodies: Body[] = [
      { get: { key } },
      { batchGet: { keys } },
      { batchGet: { keys, inTransaction: true } },
      { listLength: { key } },
      { history: { key } },
      { scan: {} },
      { count: {} },
      { deleteRange: { header: client.header(), partitionOf: key } },
      { transact: { header: client.header(), then: writes } },
      { commit: { header: client.header(), writes } },
    ]
    for (const body of bodies) {
      const before = started()
      const response = client.ask(body)
      assert(started() > before, Object.keys(body)[0])
      await cluster.waitFor(response)
    }
  })
})
