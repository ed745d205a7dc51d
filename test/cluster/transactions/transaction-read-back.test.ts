/** What a transaction reads back is what it commits. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { isConflict, json } from '../../../src/client/index.ts'
import type { AnyValueInput, PutOptions, Transaction } from '../../../src/client/index.ts'
import { alterKeyspace, createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { BEFORE } from '../rig/releases.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

interface Edits {
  /** Undefined = no value. */
  readonly base: AnyValueInput | undefined
  readonly theirs: AnyValueInput | undefined
  readonly mine: AnyValueInput | undefined
  readonly options?: PutOptions
  readonly then?: (tx: Transaction, key: string) => void
}

const LINES = { base: 'a\nb\nc\n', theirs: 'A\nb\nc\n', mine: 'a\nb\nC\n' }
const FIELDS = { base: { a: 1, b: 1 }, theirs: { a: 2, b: 1 }, mine: { a: 1, b: 2 } }
const COUNTER = { base: 10n, theirs: 12n, mine: 15n }
const LIST = { base: ['a'], theirs: ['a', 'b'], mine: ['c', 'a'] }

const EDITS: Record<string, Edits> = {
  counter: COUNTER,
  list: LIST,
  lines: LINES,
  bytes: { base: Uint8Array.of(1), theirs: Uint8Array.of(2), mine: Uint8Array.of(2) },
  fields: FIELDS,
  array: { base: json([{ id: 1 }]), theirs: json([{ id: 1 }, { id: 2 }]), mine: json([]) },
  rule: {
    base: { n: 1 },
    theirs: { n: 3 },
    mine: { n: 2 },
    options: { merge: { '/n': 'counter' } },
  },
  'same field': { base: { n: 1 }, theirs: { n: 3 }, mine: { n: 2 } },
  creations: { base: undefined, theirs: { a: 1 }, mine: { b: 1 } },
  deletions: { base: 'a', theirs: undefined, mine: undefined },
  'delete and edit': { base: 'a', theirs: 'b', mine: undefined },
  'own policy': { ...LINES, options: { onConflict: 'text' } },
  'then increment': { ...COUNTER, then: (tx, key) => tx.increment(key, 100n) },
  'then append': { ...LIST, then: (tx, key) => tx.listAppend(key, ['z']) },
  'then patch': { ...FIELDS, then: (tx, key) => tx.mergePatch(key, { c: 3 }) },
}

describe('reading back a write in a transaction', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 62 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  })
  afterEach(() => cluster.assertHealthy())

  /** Returns the stored value or the reason of the conflict, and what was read back. */
  async function save(client: Client, key: string, edits: Edits, readsBack: boolean) {
    const set = (value: AnyValueInput | undefined) =>
      value === undefined ? client.delete(key) : client.put(key, value)
    if (edits.base !== undefined) await set(edits.base)
    const { context } = await client.read(key)
    await set(edits.theirs)
    const options = { ...edits.options, context }
    try {
      const seen = await client.transact(async (tx) => {
        if (edits.mine === undefined) tx.delete(key, options)
        else tx.put(key, edits.mine, options)
        edits.then?.(tx, key)
        if (!readsBack) return []
        const [row] = await tx.scan({ partitionOf: key })
        return [row, await tx.get(key), ...(await tx.getMany([key]))].map((entry) => entry?.value)
      })
      const stored = (await client.get(key))?.value
      for (const value of seen) assert.deepEqual(value, stored, key)
      return { stored, logged: (await client.conflicts(key)).conflicts.map((it) => it.outcome) }
    } catch (error) {
      if (!isConflict(error)) throw error
      return { reasons: error.details.conflicts.map(({ reason }) => reason) }
    }
  }

  for (const policy of ['LWW', 'ABORT', 'TEXT', 'AUTO'] as const) {
    it(`returns what the shard makes of it under the policy ${policy}`, async () => {
      const request = { name: 'default', policy: wire.ConflictPolicy[`CONFLICT_POLICY_${policy}`] }
      await run(alterKeyspace(cluster.node(1).node, new wire.AlterKeyspaceRequest(request)))
      await cluster.time.pass(500)
      for (const [name, edits] of Object.entries(EDITS)) {
        const expected = await run(save(kv, `${policy} ${name} 1`, edits, false))
        assert.deepEqual(await run(save(kv, `${policy} ${name} 2`, edits, true)), expected, name)
      }
    })
  }

  it('shows the merge to list operations, and merges with earlier writes of the transaction', async () => {
    const { context } = await run(kv.put('list', ['a']))
    await run(kv.listAppend('list', ['b']))
    const seen = await run(
      kv.transact(async (tx) => {
        tx.listAppend('list', ['c'])
        tx.put('list', ['z', 'a'], { context: context! })
        return [await tx.listLength('list'), await tx.listPop('list', { from: 'back' })]
      }),
    )
    assert.deepEqual(seen, [4, 'c'])
    assert.deepEqual(await run(kv.getList('list')), ['z', 'a', 'b'])
  })

  it('returns the expiry that the value will have', async () => {
    const { context } = await run(kv.put('ttl', 1n))
    await run(kv.increment('ttl'))
    const expiry = 1_800_000_000_000_000
    const seen = await run(
      kv.transact((tx) => {
        tx.put('ttl', 5n, { context: context!, expiry, merge: { '': 'counter' } })
        tx.increment('ttl')
        return tx.get('ttl')
      }),
    )
    const stored = await run(kv.get('ttl'))
    assert.deepEqual([seen!.value, seen!.expiry], [7n, expiry])
    assert.deepEqual([stored!.value, stored!.expiry], [7n, expiry])
  })

  it('finds a base that was written before the retained history, many versions back', async () => {
    const keyspace = 'brief'
    const request = new wire.CreateKeyspaceRequest({ name: keyspace, retentionMs: 60_000 })
    await run(createKeyspace(cluster.node(1).node, request))
    await run(kv.put('old', 0n, { keyspace }))
    const { context } = await run(kv.put('old', 10n, { keyspace }))
    await cluster.time.pass(90_000)
    await assert.rejects(run(kv.get('old', { keyspace, at: 1 })), { code: 'SNAPSHOT_TOO_OLD' })
    await run(Promise.all(Array.from({ length: 150 }, () => kv.increment('old', 1, { keyspace }))))
    const seen = kv.transact((tx) => {
      tx.put('old', 11n, { keyspace, context: context!, merge: { '': 'counter' } })
      return tx.getInt('old', { keyspace })
    })
    assert.equal(await run(seen), 161n)
  })

  it('commits what it has read back in a cluster that merges by earlier rules', async () => {
    const older = await RigCluster.started({ nodes: 1, seed: 63, release: BEFORE })
    const client = await new RigSdk(older).connect('ada')
    const cases = Object.entries<Edits>({
      ...EDITS,
      'equal appends': { base: ['a'], theirs: ['a', 'b'], mine: ['a', 'b'] },
      'repeated elements': { base: ['a', 'a'], theirs: ['a'], mine: ['a', 'a', 'a'] },
      'counter under null': {
        base: { stats: null },
        theirs: { stats: { views: 1 } },
        mine: { stats: { views: 1 } },
        options: { merge: { '/stats/views': 'counter' } },
      },
    })
    const results = []
    for (const [name, edits] of cases)
      results.push(await older.waitFor(save(client, name, edits, true)))
    assert(results.some((result) => 'stored' in result))
    older.assertHealthy()
  })
})
