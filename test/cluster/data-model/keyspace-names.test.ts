/** Requests that are under way while their keyspace's name passes to another keyspace. */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { formerHolders } from '../../../src/placement/map/name-history.ts'
import {
  createKeyspace,
  dropKeyspace,
  renameKeyspace,
} from '../../../src/server/services/admin/keyspaces.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import { rigTransport } from '../rig/rig-backup.ts'

const keyspace = 'shop'
const { OUTCOME_COMMITTED, OUTCOME_ABORTED } = wire.ResolveResponse.Outcome

type Header = wire.WriteHeader.$Properties
type Write = (header: Header, key: Buffer) => wire.Request.$Properties

const value = { string: 'v' }
const increments = (key: Buffer) =>
  [key, Buffer.from(`${key.toString()}+`)].map((each) => ({
    increment: { keyspace, key: each, by: 1n },
  }))

const WRITES = {
  put: (header, key) => ({ put: { header, keyspace, key, value } }),
  batchPut: (header, key) => ({ batchPut: { puts: [{ header, keyspace, key, value }] } }),
  delete: (header, key) => ({ delete: { header, keyspace, key } }),
  increment: (header, key) => ({ increment: { header, keyspace, key, by: 1n } }),
  append: (header, key) => ({ listAppend: { header, keyspace, key, elements: [value] } }),
  deleteRange: (header, key) => ({ deleteRange: { header, keyspace, partitionOf: key } }),
  transact: (header, key) => ({ transact: { header, then: increments(key) } }),
  commit: (header, key) => ({ commit: { header, writes: increments(key) } }),
} satisfies Record<string, Write>

const timestampOf = ({ written, transact, rangeDeleted, batchPut }: wire.Response) =>
  (written ?? transact ?? rangeDeleted ?? batchPut!.results![0]!.written)!.timestamp

describe('a name that passes to another keyspace', () => {
  let cluster: RigCluster
  let client: RigClient

  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
  const ask = (body: wire.Request.$Properties) => run(client.ask(body))
  const create = (name: string, rules: wire.CreateKeyspaceRequest.$Properties = {}) =>
    run(createKeyspace(cluster.node(1).node, new wire.CreateKeyspaceRequest({ name, ...rules })))
  const rename = (name: string, newName: string) =>
    run(renameKeyspace(cluster.node(1).node, new wire.RenameKeyspaceRequest({ name, newName })))
  const drop = (name: string) =>
    run(dropKeyspace(cluster.node(1).node, new wire.DropKeyspaceRequest({ name })))
  const resolve = async ({ id }: Header, key: Buffer, more: wire.ResolveRequest.$Properties = {}) =>
    (await ask({ resolve: { id: id!, keys: [{ keyspace, key }], ...more } })).resolve!
  const rowCount = async (name: string) =>
    (await ask({ scan: { keyspace: name } })).scan!.rows!.length
  /** Enough keys that some stay in their shard and others do not. */
  const keysOf = (prefix: string) => [0, 1, 2, 3, 4, 5].map((i) => Buffer.from(`${prefix}${i}`))

  async function start(options: Partial<RigOptions> = {}): Promise<void> {
    cluster = await RigCluster.started({
      nodes: 1,
      settings: { initialShards: 4, replicas: 1 },
      ...options,
    })
    client = cluster.client(1)
    await create(keyspace)
  }

  async function swap(): Promise<void> {
    await rename(keyspace, 'old')
    await create(keyspace)
  }

  afterEach(() => cluster.assertHealthy())

  const CHANGES = {
    'a swap': swap,
    'two swaps and a drop': async () => {
      await swap()
      await drop('old')
      await swap()
    },
    'a drop and another partition rule': async () => {
      await drop(keyspace)
      await create(keyspace, { partition: { kind: wire.PartitionRule.Kind.KIND_ALL } })
    },
  }

  for (const [title, change] of Object.entries(CHANGES)) {
    it(`deduplicates and resolves every kind of write after ${title}`, async () => {
      await start()
      const sent = []
      for (const [kind, write] of Object.entries<Write>(WRITES)) {
        for (const key of keysOf(kind)) {
          const header = client.header()
          sent.push({ write, key, header, at: timestampOf(await ask(write(header, key))) })
        }
      }
      await change()
      for (const { write, key, header, at } of sent) {
        const again = await ask(write({ ...header, resent: true }, key))
        assert.equal(timestampOf(again), at, key.toString())
        const { outcome, timestamp } = await resolve(header, key)
        assert.deepEqual([outcome, timestamp], [OUTCOME_COMMITTED, at], key.toString())
      }
      assert.equal(await rowCount(keyspace), 0)
    })
  }

  it('deduplicates unary calls that are repeated without the resent flag', async () => {
    await start()
    const named = Buffer.from(client.client, 'hex')
    Object.assign(client, { client: '' })
    const requests = (round: string) =>
      Object.entries<Write>(WRITES).flatMap(([kind, write]) =>
        keysOf(round + kind).map((key) =>
          write({ id: { ...client.header().id, client: named } }, key),
        ),
      )
    const send = async (all: wire.Request.$Properties[]) =>
      (await run(Promise.all(all.map((request) => client.ask(request))))).map(timestampOf)
    const [before, after] = [requests('before'), requests('after')]
    const first = await send(before)
    await swap()
    assert.deepEqual(await send(before), first)
    assert.equal(await rowCount(keyspace), 0)
    assert.deepEqual(await send(after), await send(after))
  })

  it('returns the elements that a pop took from the former keyspace', async () => {
    await start()
    const pops = keysOf('queue').map((key, i) => ({
      keyspace,
      key,
      header: client.header(),
      taken: i < 4 ? ['v'] : [],
    }))
    for (const listPop of pops) {
      if (listPop.taken.length > 0) await ask(WRITES.append(client.header(), listPop.key))
      await ask({ listPop })
    }
    await swap()
    for (const { taken, header, ...pop } of pops) {
      const { written } = await ask({ listPop: { ...pop, header: { ...header, resent: true } } })
      const { popped } = await resolve(header, pop.key, { pop })
      for (const list of [written!.value!.list!, popped!])
        assert.deepEqual(
          list.elements!.map(({ string }) => string),
          taken,
        )
    }
  })

  it('repeats the results of a transaction, whichever keyspace it committed in', async () => {
    await start()
    const commitAll = async (prefix: string) => {
      const sent = []
      for (const key of keysOf(prefix)) {
        await ask(WRITES.append(client.header(), key))
        const then = [
          { listPop: { keyspace, key: Buffer.from('empty') } },
          { get: { keyspace, key } },
          { listPop: { keyspace, key } },
        ]
        const header = client.header()
        const first = (await ask({ transact: { header, then } })).transact!
        sent.push({ transact: { header: { ...header, resent: true }, then }, first })
      }
      return sent
    }
    const before = await commitAll('before')
    await swap()
    const after = await commitAll('after')
    for (const { transact, first } of [...before, ...after]) {
      assert.equal(first.results!.length, 3)
      assert.deepEqual((await ask({ transact })).transact, first)
    }
    await drop('old')
    for (const { transact } of before) assert((await ask({ transact })).transact!.resultsForgotten)
    for (const { transact, first } of after)
      assert.deepEqual((await ask({ transact })).transact, first)
  })

  it('applies a retry whose first attempt is delayed, and fences that attempt', async () => {
    await start()
    await swap()
    for (const key of keysOf('n')) {
      const header = client.header()
      const { written } = await ask(WRITES.increment({ ...header, resent: true }, key))
      assert.equal(written!.value!.int, 1n)
      await run(client.exchange({ increment: { header, keyspace: 'old', key, by: 1n } }))
      assert.equal((await resolve(header, key)).outcome, OUTCOME_COMMITTED)
    }
    assert.equal(await rowCount('old'), 0)
  })

  it('resolves by a name that no keyspace has any more', async () => {
    await start()
    const [header, key] = [client.header(), Buffer.from('k')]
    await ask(WRITES.put(header, key))
    await rename(keyspace, 'old')
    assert.equal((await resolve(header, key)).outcome, OUTCOME_COMMITTED)
    assert.equal((await resolve(client.header(), key)).outcome, OUTCOME_ABORTED)
  })

  it('stops a range delete between two batches', async () => {
    await start()
    const kv = await new RigSdk(cluster).connect('ada')
    const { limits } = cluster.node(1).node.cluster
    const rows = Array.from({ length: limits.transactionOperations + 1 }, (_, i) => ({
      key: `k${i}`,
      value: 'v',
    }))
    for (const name of ['a', 'b'])
      await create(name, { partition: { kind: wire.PartitionRule.Kind.KIND_ALL } })
    await run(kv.batchPut(rows, { keyspace: 'a' }))
    await run(kv.put('z', 'kept', { keyspace: 'b' }))
    // From the second batch on, the name means the other keyspace.
    const submit = kv.dispatcher.submit.bind(kv.dispatcher)
    let requests = 0
    kv.dispatcher.submit = (init) => {
      const { deleteRange } = init.request
      if (deleteRange && ++requests > 2) deleteRange.keyspace = 'b'
      return submit(init)
    }
    await assert.rejects(run(kv.deleteRange({ keyspace: 'a', partitionOf: 'k' })), {
      code: 'KEYSPACE_UNKNOWN',
    })
    assert.equal(await rowCount('b'), 1)
  })

  it('fails a waiting pop when its keyspace is renamed', async () => {
    await start()
    const kv = await new RigSdk(cluster).connect('ada')
    const failure = assert.rejects(kv.listPop('jobs', { keyspace, waitMs: 60_000 }), {
      code: 'KEYSPACE_UNKNOWN',
    })
    await cluster.time.pass(500)
    await rename(keyspace, 'old')
    await cluster.waitFor(failure, 1000)
  })

  it('moves a waiting pop to the keyspace that a restore puts in its place', async () => {
    await start()
    const kv = await new RigSdk(cluster).connect('ada')
    const waiting = kv.listPop('jobs', { keyspace, waitMs: 60_000 })
    await cluster.time.pass(500)
    const backup = new BackupClient([rigTransport(() => cluster.node(1))])
    const source = { label: 'import', asOf: cluster.node(1).node.clock.now(), lastSourceId: 1 }
    const { keyspace: id } = await run(backup.beginImport({ ...DEFAULT_KEYSPACE_SPEC, ...source }))
    const { finishedAt } = await run(backup.finishImport(id))
    await run(
      backup.call('PublishImports', {
        keyspaces: [{ keyspace: id, name: keyspace, replacedName: 'old', finishedAt }],
      }),
    )
    await run(kv.listAppend('jobs', ['resize'], { keyspace }))
    assert.equal(await cluster.waitFor(waiting, 1000), 'resize')
    assert.equal(formerHolders(cluster.node(1).node.cluster.view).get(keyspace)?.length, 1)
  })
})
