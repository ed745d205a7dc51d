/**
 * An exception in the gateway, the router or a read fails one request, and the node keeps serving.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { AssertionError } from '../../../src/base/assert.ts'
import { FatalError } from '../../../src/base/errors.ts'
import type { ShardId } from '../../../src/base/ids.ts'
import { runInScope } from '../../../src/flow/request-scope.ts'
import { Ticket, type TicketOwner } from '../../../src/server/services/intake/ticket.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { ShardMachine } from '../../../src/shard/machine.ts'
import { Coordinator } from '../../../src/txn/coordinator.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { testIntake } from '../../server/services/intake/support.ts'

const BUG = new AssertionError('a bug in the gateway')

describe('an exception while a request is served', () => {
  let cluster: RigCluster
  let shard: ShardId
  let keys: string[]
  let leader: RigNode
  let logged: unknown[]

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 10, settings: { initialShards: 2 } })
    shard = [...keysOfShards(cluster).keys()][0]!
    keys = [...keysOfShards(cluster).values()]
    leader = cluster.leader(shard).node
    logged = []
  })

  afterEach(() => sinon.restore())

  /** A unary call whose response, if it gets that far, throws. Returns the error that it gets. */
  function send(node: RigNode, body: wire.Request.$Properties): Promise<wire.Error.$Properties> {
    const request = wire.Request.decode(encodeMessage(wire.Request, { ...body, id: 1 }))
    const failure = new Promise<wire.Error.$Properties>((resolve) => {
      const intake = testIntake({ log: (event) => logged.push('error' in event && event.error) })
      const from: TicketOwner = {
        client: '',
        actor: '',
        peer: 'test',
        connected: true,
        requestFailed: (_ticket, error) => resolve(error),
        respond: () => {
          throw BUG
        },
      }
      new Ticket(intake, from, 0).submit(node.node.requests.gateway, request)
    })
    return cluster.waitFor(failure)
  }

  const put = (key: string) => ({ put: { key: Buffer.from(key), value: { string: 'new' } } })
  const get = (key: string) => cluster.waitFor(cluster.client(1).get(key))

  it('gives a write an unknown outcome with its id, at the leader and through another node', async () => {
    for (const node of cluster.all) {
      const { name, id } = await send(node, put(keys[0]!))
      assert.equal(name, 'OUTCOME_UNKNOWN')
      const resolve = { id: id!, keys: [{ key: Buffer.from(keys[0]!) }] }
      const response = await cluster.waitFor(cluster.client(1).ask({ resolve }))
      assert.equal(response.resolve!.outcome, wire.ResolveResponse.Outcome.OUTCOME_COMMITTED)
    }
    assert.deepEqual(logged, [BUG, BUG, BUG])
    cluster.assertHealthy()
  })

  it('gives INTERNAL to reads, also after they have waited for a keyspace', async () => {
    const key = Buffer.from(keys[0]!)
    for (const node of cluster.all) {
      for (const body of [{ get: { key } }, { scan: {} }, { get: { keyspace: 'none', key } }]) {
        assert.equal((await send(node, body)).name, 'INTERNAL')
      }
    }
  })

  it('gives INTERNAL to a read that fails in the replica after waiting', async () => {
    const error = new TypeError('a bug in a read')
    sinon.stub(ShardMachine.prototype, 'planScan').throws(error)
    assert.equal(
      (await send(leader, { scan: { partitionOf: Buffer.from(keys[0]!) } })).name,
      'INTERNAL',
    )
    assert.deepEqual(logged, [error])
    cluster.assertHealthy()
  })

  it('leaves a transaction whose coordinator fails to recovery, which commits it everywhere', async () => {
    sinon.stub(Coordinator.prototype, 'onResponse').throws(BUG)
    const { name } = await send(leader, { transact: { then: keys.map(put) } })
    assert.equal(name, 'OUTCOME_UNKNOWN')
    for (const key of keys) assert.equal(await get(key), 'new')
    assert.equal(leader.node.requests.transactions.committing, 0)
    cluster.assertHealthy()
  })

  it('ends the node when an assertion fails in a replica', async () => {
    sinon.stub(ShardMachine.prototype, 'getNewest').throws(BUG)
    await send(leader, { get: { key: Buffer.from(keys[0]!) } })
    assert(leader.failures.includes(BUG))
  })

  it('is not confined to the request if the environment has failed', () => {
    const failure = new FatalError('engine-failed', 'the disk is gone')
    const scope = { commandSent: () => undefined, failed: () => assert.fail('it was confined') }
    const run = (): never => {
      throw failure
    }
    assert.throws(() => runInScope(scope, run), failure)
  })
})
