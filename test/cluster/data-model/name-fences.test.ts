/** Nodes that have missed a change of a keyspace's name, after the change has returned. */
import assert from 'node:assert/strict'
import { nodeId, type Key } from '../../../src/base/ids.ts'
import { tokenOf } from '../../../src/model/token.ts'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { rigTransport } from '../rig/rig-backup.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { beginSplit } from '../rig/split-shard.ts'

type Body = wire.Request.$Properties

/** It has no placement replica, so it gets the map over the network. */
const LAGGING = 4
const keyspace = 'shop'
const value = { string: 'v' }
const KEYS = Array.from({ length: 24 }, (_, i) => Buffer.from(`k${i}`))
const COLLECTION = { name: 'c', prefix: Buffer.from('o'), indexes: [{ name: 'n', fields: ['/n'] }] }
const SCANS: Body[] = [
  { scan: { keyspace } },
  { scan: { keyspace, keyOrder: true } },
  { scan: { keyspace, keyOrder: true, reverse: true } },
  { count: { keyspace } },
  { count: { keyspace, collection: 'c', index: 'n' } },
  { query: { keyspace, collection: 'c', index: 'n' } },
]

describe('a node that has missed the change of a name', () => {
  let cluster: RigCluster
  let admin: RigAdmin
  let stale: RigClient
  let fresh: RigClient

  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
  const put = (key: Buffer, name = keyspace): Body => ({
    put: { header: stale.header(), keyspace: name, key, value },
  })
  const keysIn = async (name: string): Promise<string[]> => {
    const { scan } = await run(fresh.ask({ scan: { keyspace: name } }))
    return scan!.rows!.map(({ key }) => String(key)).sort()
  }

  /** The error code of each response, or of the first put in a batch that has none. */
  async function errorsOf(bodies: readonly Body[], timeoutMs = 1_000): Promise<unknown[]> {
    const responses = await run(
      Promise.all(bodies.map((it) => stale.exchange({ ...it, timeoutMs }))),
    )
    return responses.flatMap((it) => (it.batchPut?.results ?? [it]).map(({ error }) => error?.name))
  }

  async function start(replicas: number): Promise<void> {
    // The affected node must lead some shards, and follow others.
    cluster = await RigCluster.started({
      nodes: 4,
      spreadLeaders: true,
      settings: { initialShards: 8, replicas },
    })
    admin = new RigAdmin(cluster)
    ;[stale, fresh] = [cluster.client(LAGGING), cluster.client(1)]
    await run(admin.call('CreateKeyspace', { name: keyspace }))
    await run(admin.call('DefineCollection', { keyspace, ...COLLECTION }))
    await run(stale.ask(put(Buffer.from('old'))))
    assert(cluster.shards.some((shard) => cluster.leader(shard).node.id === LAGGING))
  }

  function withholdMaps(): void {
    cluster.network.tap = ({ kind, to }) =>
      kind === 'map-update' && to === LAGGING ? 'hold' : 'pass'
  }

  function deliverMaps(): void {
    cluster.network.tap = () => 'pass'
    cluster.network.release()
  }

  /** Returns the step that swaps the keyspaces. */
  async function loadRestore(): Promise<() => Promise<unknown>> {
    const backup = new BackupClient([rigTransport(() => cluster.node(1))])
    const source = { label: 'import', asOf: cluster.node(1).node.clock.now(), lastSourceId: 1 }
    const { keyspace: id } = await run(backup.beginImport({ ...DEFAULT_KEYSPACE_SPEC, ...source }))
    const { finishedAt } = await run(backup.finishImport(id))
    return () =>
      run(
        backup.call('PublishImports', {
          keyspaces: [{ keyspace: id, name: keyspace, replacedName: 'old', finishedAt }],
        }),
      )
  }

  const CHANGES: Record<string, () => Promise<() => Promise<unknown>>> = {
    'a restore': loadRestore,
    'a rename': () =>
      Promise.resolve(async () => {
        assert.equal(
          (await run(admin.call('RenameKeyspace', { name: keyspace, newName: 'old' }))).unfenced,
          false,
        )
        await run(admin.call('CreateKeyspace', { name: keyspace }))
      }),
    'a drop': () =>
      Promise.resolve(async () => {
        assert.equal((await run(admin.call('DropKeyspace', { name: keyspace }))).unfenced, false)
        await run(admin.call('CreateKeyspace', { name: keyspace }))
      }),
  }

  function writesOf(key: Buffer): Body[] {
    const header = () => stale.header()
    const both = [key, Buffer.from('other')].map((each) => ({
      put: { keyspace, key: each, value },
    }))
    return [
      put(key),
      { batchPut: { puts: [put(key).put!, put(key).put!] } },
      { delete: { header: header(), keyspace, key } },
      { deleteRange: { header: header(), keyspace, partitionOf: key } },
      { transact: { header: header(), then: both.slice(0, 1) } },
      { transact: { header: header(), then: both, reserve: true } },
      { commit: { header: header(), writes: both } },
    ]
  }

  afterEach(() => cluster.assertHealthy())

  for (const [title, prepare] of Object.entries(CHANGES)) {
    it(`neither writes nor reads the former keyspace after ${title}, even as a leader`, async () => {
      await start(3)
      const change = await prepare()
      assert.deepEqual(new Set(await errorsOf(SCANS)), new Set([undefined]))
      withholdMaps()
      await change()
      await cluster.time.pass(3_000)
      const reads = KEYS.flatMap((key): Body[] => [
        { get: { keyspace, key } },
        {
          get: {
            keyspace,
            key,
            consistency: wire.Consistency.CONSISTENCY_STALE,
            maxStalenessMs: 2_000,
          },
        },
        { batchGet: { keyspace, keys: [key] } },
        { transact: { header: stale.header(), then: [{ get: { keyspace, key } }] } },
      ])
      const requests = [...KEYS.flatMap(writesOf), ...reads, ...SCANS]
      assert(!(await errorsOf(requests)).includes(undefined), 'a request succeeded')
      const elsewhere = await errorsOf(KEYS.map((key) => put(key, 'default')))
      assert.deepEqual(new Set(elsewhere), new Set([undefined]))

      // These are under way when the map arrives.
      const late = errorsOf([...KEYS.flatMap(writesOf), ...SCANS], 5_000)
      deliverMaps()
      assert(!(await late).includes(undefined), 'a request succeeded')
      await run(stale.ask(put(Buffer.from('new'))))
      assert.deepEqual(await keysIn(keyspace), ['new'])
      if (title !== 'a drop') assert.deepEqual(await keysIn('old'), ['old'])
    })
  }

  it('stores every write that it acknowledges after a pause during a restore', async () => {
    await start(3)
    const swap = await loadRestore()
    const { time } = cluster.node(LAGGING)
    withholdMaps()
    time.pause()
    await swap()
    const sent = KEYS.map(
      (key) =>
        new Promise<wire.Response>((resolve) =>
          time.arrive(() => resolve(stale.exchange(put(key)))),
        ),
    )
    time.resume()
    await cluster.time.pass(500)
    deliverMaps()
    for (const { error } of await run(Promise.all(sent))) assert(error, 'a write succeeded')
    assert.deepEqual(await keysIn('old'), ['old'])
  })

  it('is refused by the halves of a split, and by shards that were restarted', async () => {
    await start(3)
    const swap = await loadRestore()
    withholdMaps()
    await swap()
    const others = cluster.running.filter(({ id }) => id !== LAGGING)
    const child = await beginSplit(cluster, cluster.shards[0]!)
    const halves = () => others.flatMap(({ node }) => node.store.replica(child) ?? [])
    await cluster.time.until(() => halves().length > 1, 'the split')
    await cluster.time.pass(5_000)
    for (const { id } of others) cluster.crash(id)
    for (const { id } of others) await cluster.start(id)
    await cluster.time.pass(5_000)
    assert(halves().every(({ machine }) => machine.nameFences.length === 1))
    assert(
      !(await errorsOf(KEYS.map((key) => put(key)))).includes(undefined),
      'a request succeeded',
    )
  })

  it('does not read the former keyspace when one map brings the swap and a split', async () => {
    await start(3)
    const swap = await loadRestore()
    const lagging = cluster.node(LAGGING)
    const shard = cluster.shards.find((each) => lagging.node.store.replica(each) === undefined)!
    const { cluster: map } = lagging.node
    const { id, partition } = map.keyspace(keyspace)!
    const keys = Array.from({ length: 200 }, (_, i) => `k${i}` as Key)
      .filter((key) => map.view.shards.byToken(tokenOf(id, key, partition))!.shard === shard)
      .map((key) => Buffer.from(key))
    withholdMaps()
    await swap()
    await beginSplit(cluster, shard)
    await cluster.time.pass(3_000)
    const late = errorsOf([{ batchGet: { keyspace, keys } }], 5_000)
    deliverMaps()
    assert.deepEqual(await late, ['STALE_EPOCH'])
  })

  it('lets the SDK complete its writes in the new keyspace', async () => {
    await start(3)
    const swap = await loadRestore()
    const kv = await new RigSdk(cluster).connect('ada')
    withholdMaps()
    await swap()
    const writes = Promise.all(KEYS.map((key) => kv.increment(key, 1n, { keyspace })))
    await cluster.time.pass(500)
    deliverMaps()
    assert.deepEqual(new Set((await run(writes)).map((it) => it.value)), new Set([1n]))
    assert.equal((await keysIn(keyspace)).length, KEYS.length)
    assert.deepEqual(await keysIn('old'), ['old'])
  })

  it('never reports a write to the new keyspace as aborted', async () => {
    await start(3)
    const swap = await loadRestore()
    withholdMaps()
    await swap()
    const twin = cluster.client(LAGGING, 99)
    const writer = cluster.client(1, 99)
    const answers = []
    for (const key of KEYS) {
      const [header, second] = [writer.header(), writer.header()]
      const then = [key, Buffer.from('other')].map((each) => ({
        put: { keyspace, key: each, value },
      }))
      await run(writer.ask({ put: { header, keyspace, key, value } }))
      await run(writer.ask({ transact: { header: second, then } }))
      answers.push({ resolve: { id: header.id!, keys: [{ keyspace, key }] } })
      answers.push({ transact: { header: { ...second, resent: true }, then } })
    }
    const asked = Promise.all(answers.map((body) => twin.exchange(body)))
    await cluster.time.pass(500)
    deliverMaps()
    for (const { resolve, transact, error } of await run(asked)) {
      const isCommitted = resolve?.outcome === wire.ResolveResponse.Outcome.OUTCOME_COMMITTED
      assert(isCommitted || transact || error?.name === 'OUTCOME_UNKNOWN', error?.name ?? 'aborted')
    }
  })

  it('delivers no event of the former keyspace to a watch', async () => {
    await start(3)
    const swap = await loadRestore()
    withholdMaps()
    await swap()
    const { watch } = await run(stale.ask({ watch: { keyspace } }))
    const polled = stale.exchange({
      watch: { keyspace, watch: watch!.watch!, token: watch!.token! },
      timeoutMs: 2_000,
    })
    await run(fresh.ask({ put: { header: fresh.header(), keyspace: 'old', key: KEYS[0]!, value } }))
    assert.deepEqual((await run(polled)).watch?.events ?? [], [])
  })

  it('reports a shard that has not confirmed the change, and fences it when it returns', async () => {
    await start(1)
    const swap = await loadRestore()
    cluster.network.isolate(nodeId(LAGGING))
    await assert.rejects(swap(), { code: 'NO_QUORUM', message: /not confirmed the swap/ })
    assert.equal(
      (await run(admin.call('RenameKeyspace', { name: 'old', newName: 'older' }))).unfenced,
      true,
    )
    withholdMaps()
    cluster.network.heal()
    await cluster.time.pass(5_000)
    assert(
      !(await errorsOf(KEYS.map((key) => put(key)))).includes(undefined),
      'a request succeeded',
    )
    await swap()
  })

  for (const [what, lost] of [
    ['request', 'forward'],
    ['response', 'forward-answer'],
  ]) {
    it(`sends a fence again if its ${what} is lost and the leader stays`, async () => {
      await start(3)
      cluster.network.tap = ({ kind }) => (kind === lost ? 'drop' : 'pass')
      const renamed = await run(admin.call('RenameKeyspace', { name: keyspace, newName: 'old' }))
      assert.equal(renamed.unfenced, true)
      cluster.network.tap = () => 'pass'
      await cluster.time.pass(10_000)
      for (const { node } of cluster.running) {
        for (const { machine } of node.store.replicas()) assert.equal(machine.nameFences.length, 1)
        assert.deepEqual([...node.requests.router.waiting.awaitedPeers().keys()], [])
      }
    })
  }
})
