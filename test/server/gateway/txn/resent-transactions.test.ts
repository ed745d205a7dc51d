/**
 * A cross-shard transaction that is marked as resent is resolved instead of prepared. If no
 * participant has prepared it, this fences it and it never commits. For unmarked duplicates see
 * sent-twice.test.ts.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { createKeyspace, dropKeyspace } from '../../../../src/server/services/admin/keyspaces.ts'
import { TransactionRunner } from '../../../../src/server/gateway/shared/transaction-runner.ts'
import type { RigClient } from '../../../cluster/rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'

describe('a cross-shard transaction that is marked as resent', () => {
  let cluster: RigCluster
  let keys: readonly Buffer[]

  beforeEach(async () => {
    // The participants of a transaction must be on different nodes.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 11 })
    keys = [...keysOfShards(cluster).values()].slice(0, 2).map((key) => Buffer.from(key))
  })

  const puts = () => keys.map((key) => ({ put: { key, value: { string: 'written' } } }))

  const assertNothingWritten = async (): Promise<void> => {
    const reader = cluster.client(3)
    for (const key of keys) {
      assert.equal(await cluster.waitFor(reader.get(key.toString())), undefined)
    }
    cluster.assertHealthy()
  }

  it('is not prepared by the second gateway if it is interactive', async () => {
    const client = cluster.client(2)
    const commit = { header: { ...client.header(), resent: true }, writes: puts() }
    await assert.rejects(cluster.waitFor(client.ask({ commit })), { code: 'RETRY' })
    await assertNothingWritten()
  })

  it('is not prepared by the second gateway if it is a one-shot', async () => {
    const client = cluster.client(2)
    const transact = { header: { ...client.header(), resent: true }, then: puts() }
    await assert.rejects(cluster.waitFor(client.ask({ transact })), { code: 'RETRY' })
    await assertNothingWritten()
  })

  it('has the outcome of the first copy', async () => {
    const client = cluster.client(1)
    const header = client.header()
    await cluster.waitFor(client.ask({ commit: { header, writes: puts() } }))
    const again = cluster.client(2)
    const id = { ...header.id!, client: Buffer.from(client.client, 'hex') }
    const commit = { header: { ...header, id, resent: true }, writes: puts() }
    const response = await cluster.waitFor(again.ask({ commit }))
    assert.equal(response.transact!.succeeded, true)
    for (const key of keys) {
      assert.equal(await cluster.waitFor(again.get(key.toString())), 'written')
    }
    cluster.assertHealthy()
  })
})

const { WRITE_OUTCOME_APPLIED: APPLIED } = wire.WriteOutcome

describe('the response to a resent transaction', () => {
  let cluster: RigCluster
  let client: RigClient

  const waitFor = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 12 })
    client = cluster.client(1)
  })

  /** Returns a key's context after overwriting the key. */
  async function stale(key: string, base: bigint, theirs: bigint): Promise<Uint8Array> {
    const write = (int: bigint): Promise<wire.Response> =>
      waitFor(
        client.ask({ put: { header: client.header(), key: Buffer.from(key), value: { int } } }),
      )
    await write(base)
    const read = await waitFor(client.ask({ get: { key: Buffer.from(key) } }))
    await write(theirs)
    return read.get!.row!.context!
  }

  for (const policy of ['CONFLICT_POLICY_AUTO', 'CONFLICT_POLICY_LWW'] as const) {
    it(`has the expiry that a put has kept under ${policy}`, async () => {
      const [key, other] = [...keysOfShards(cluster).values()].map((name) => Buffer.from(name))
      const [read, stored] = [1_800_000_000_000_000, 1_900_000_000_000_000]
      const put = (json: string, expiry: number) => ({ key: key!, value: { json }, expiry })
      await waitFor(client.ask({ put: { ...put('{}', read), header: client.header() } }))
      const { context } = (await waitFor(client.ask({ get: { key: key! } }))).get!.row!
      await waitFor(client.ask({ put: { ...put('{"a":1}', stored), header: client.header() } }))
      const onConflict = wire.ConflictPolicy[policy]
      const then = [
        { put: { ...put('{"b":1}', read), context: context!, onConflict } },
        { get: { key: key! } },
        { increment: { key: other!, by: 1n } },
      ]
      const header = client.header()
      for (const resent of [false, true]) {
        const { transact } = await waitFor(
          client.ask({ transact: { header: { ...header, resent }, then } }),
        )
        assert.equal(transact!.results![1]!.row!.expiry, stored)
      }
    })
  }

  it('is a success without results if its keyspace is dropped while it is resolved', async () => {
    const { node } = cluster.node(1)
    const keyspace = 'brief'
    await waitFor(createKeyspace(node, new wire.CreateKeyspaceRequest({ name: keyspace })))
    const then = []
    for (const key of 'abcdefgh'.split('').map((name) => Buffer.from(name))) {
      const put = { keyspace, key, value: { int: 1n } }
      await waitFor(client.ask({ put: { ...put, header: client.header() } }))
      const { context } = (await waitFor(client.ask({ get: { keyspace, key } }))).get!.row!
      then.push({ put: { ...put, context: context! } })
    }
    const header = client.header()
    const first = await waitFor(client.ask({ transact: { header, then } }))
    const recover = sinon.stub(TransactionRunner.prototype, 'recover')
    recover.callsFake(async function (this: TransactionRunner, ...args) {
      recover.restore()
      const outcome = await this.recover(...args)
      await dropKeyspace(node, new wire.DropKeyspaceRequest({ name: keyspace }))
      return outcome
    })
    const resent = { header: { ...header, resent: true }, then }
    const { transact } = await waitFor(client.ask({ transact: resent }))
    const { timestamp } = first.transact!
    assert.partialDeepStrictEqual(transact, { succeeded: true, resultsForgotten: true, timestamp })
  })

  /** The per-operation results of both responses. */
  async function twice(
    then: readonly wire.Operation.$Properties[],
    meanwhile: () => Promise<unknown> = () => Promise.resolve(),
  ): Promise<[unknown[], unknown[]]> {
    const header = client.header()
    const reported = async (resent: boolean): Promise<unknown[]> => {
      const transact = { header: { ...header, resent }, then: [...then] }
      const response = await waitFor(client.ask({ transact }))
      assert.equal(response.transact!.succeeded, true)
      return (response.transact!.results ?? []).map(({ written, row }) =>
        written
          ? [written.outcome, written.timestamp, plain(written.value)]
          : ['row', plain(row?.value)],
      )
    }
    const first = await reported(false)
    await waitFor(meanwhile())
    return [first, await reported(true)]
  }

  const plain = (value: wire.Value.$Properties | null | undefined): unknown =>
    value?.int ?? value?.string ?? value?.list?.elements?.map(({ string }) => string)

  const operationsOn = (keys: readonly Buffer[], context: Uint8Array) => [
    {
      put: { key: keys[0]!, value: { int: 12n }, context, merge: [{ path: '', rule: 'counter' }] },
    },
    { increment: { key: keys[1]!, by: 5n } },
    { listAppend: { key: keys[2]!, elements: [{ string: 'x' }] } },
    { get: { key: keys[2]! } },
    { get: { key: keys[3]! } },
  ]

  for (const [where, together] of [
    ['in one shard', true],
    ['over several shards', false],
  ] as const) {
    it(`has the same operation results despite later writes, ${where}`, async () => {
      const names = together
        ? ['{t}a', '{t}b', '{t}c', '{t}d']
        : [...keysOfShards(cluster).values()].slice(0, 4)
      const keys = names.map((name) => Buffer.from(name))
      const context = await stale(names[0]!, 10n, 15n)
      await waitFor(client.put(names[3]!, 'there'))
      const operations = operationsOn(keys, context)
      const [first, again] = await twice(operations, async () => {
        for (const key of keys.slice(1, 3)) {
          await client.ask({ delete: { header: client.header(), key } })
        }
        await client.put(names[3]!, 'changed')
      })
      const { WRITE_OUTCOME_MERGED: MERGED } = wire.WriteOutcome
      const at = (first[0] as unknown[])[1]
      assert.deepEqual(first, [
        [MERGED, at, 17n],
        [APPLIED, at, 5n],
        [APPLIED, at, ['x']],
        ['row', ['x']],
        ['row', 'there'],
      ])
      assert.deepEqual(again, first)
    })
  }

  it('computes the value of a write that the same transaction overwrote', async () => {
    const key = Buffer.from('n')
    const increments = [1n, 10n].map((by) => ({ increment: { key, by } }))
    const [first, again] = await twice([{ get: { key } }, ...increments])
    const at = (first[1] as unknown[])[1]
    assert.deepEqual(first, [
      ['row', undefined],
      [APPLIED, at, 1n],
      [APPLIED, at, 11n],
    ])
    assert.deepEqual(again, first)
  })

  it('has no results if a get was between two writes of its key', async () => {
    const key = Buffer.from('n')
    const increment = { increment: { key, by: 1n } }
    const [first, again] = await twice([increment, { get: { key } }, increment])
    assert.equal(first.length, 3)
    assert.deepEqual(again, [])
  })
})
