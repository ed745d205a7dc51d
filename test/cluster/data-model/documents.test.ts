/** JSON documents through the SDK, on three nodes. */
import assert from 'node:assert/strict'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { AnyOperation } from '../../../src/client/api/writes/operations.ts'
import { describeConflict, json, OfflineSession } from '../../../src/client/index.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import { exportAll, rigTransport } from '../rig/rig-backup.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { splitShard } from '../rig/split-shard.ts'

const COUNT = [{ op: 'increment', path: '/n', value: 1 }] as const
const item = (id: string, qty = 1) => ({ id, qty })

let cluster: RigCluster
let sdk: RigSdk
let kv: Client

const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
const codeOf = async (call: Promise<unknown>) => (await sdk.errorOf(call)).code

async function start(): Promise<void> {
  cluster = await RigCluster.started({ nodes: 3, seed: 51 })
  sdk = new RigSdk(cluster)
  kv = await sdk.connect('ada')
}

/** Stores a document, and returns an offline session that has fetched it. */
async function sessionWith(key: string, document: object): Promise<OfflineSession> {
  await run(kv.put(key, document))
  const wallMicros = () => cluster.node(1).node.clock.peek()
  const session = new OfflineSession({ actor: 'ada', wallMicros })
  await run(session.fetch(kv, [key]))
  return session
}

describe('documents', () => {
  before(() => start())
  afterEach(() => cluster.assertHealthy())

  it('are returned by every kind of read', async () => {
    const first = { price: 19.99, big: 2n ** 62n, ['__proto__']: [true, null, 'é😀'] }
    const { timestamp: at } = await run(kv.put('read:a', first))
    await run(kv.batchPut([{ key: 'read:a', value: json(19.99) }]))
    assert.equal(await run(kv.getJson('read:a')), 19.99)
    assert.deepEqual(await run(kv.getJson('read:a', { at })), first)
    assert.deepEqual((await run(kv.getMany(['read:a'])))[0]!.value, json(19.99))
    assert.deepEqual((await run(kv.scan({ prefix: 'read:' }).next())).value!.value, json(19.99))
    const { versions } = await run(kv.history('read:a'))
    assert.deepEqual(
      versions.map(({ value }) => value),
      [json(19.99), first],
    )
    await run(
      kv.patch('read:a', [{ op: 'replace', path: '', value: { n: 1 } }], { omitValue: true }),
    )
    const watch = kv.watch({ key: 'read:a', from: at - 1 })
    for (const value of [first, json(19.99), { n: 1 }]) {
      assert.deepEqual(((await run(watch.next())).value as { value: unknown }).value, value)
    }
    await run(watch.return())
  })

  it('merge by field under the rules of the write, and log the merge', async () => {
    const { context } = await run(kv.put('cart', { items: [item('tea')], at: 1 }))
    await run(
      kv.put('cart', { items: [item('tea', 2), item('jam')], at: 3 }, { context: context! }),
    )
    const merge = { '/items/*/qty': 'counter', '/at': 'max' } as const
    const mine = { items: [item('tea', 3)], at: 2, note: 'ring' }
    const { outcome, value } = await run(kv.put('cart', mine, { context: context!, merge }))
    const expected = { items: [item('tea', 4), item('jam')], at: 3, note: 'ring' }
    assert.deepEqual([outcome, value], ['MERGED', expected])
    assert.deepEqual((await run(kv.conflicts('cart'))).conflicts[0]!.merged!.value, expected)
  })

  it('name a conflicting field in the error and in the conflict log, however large they are', async () => {
    const pad = 'é'.repeat(100_000)
    const { context } = await run(kv.put('price', { pad, price: 1999 }))
    await run(kv.put('price', { pad, price: 999 }, { context: context! }))
    const put = { op: 'put', key: 'price', value: { pad, price: 999 }, context: context! } as const
    const others = [...keysOfShards(cluster).values()].map(
      (key) => ({ op: 'delete', key }) as const,
    )
    const fields = [{ path: '/price', base: 1999, theirs: 999, mine: 999, truncated: false }]
    for (const write of [
      () => kv.put('price', put.value, { context: context! }),
      () => kv.transactOnce({ then: [put, ...others] }),
    ]) {
      const error = await sdk.errorOf(write())
      assert.match(error.message, /conflicts with what is stored at "\/price"/)
      const [conflict] = await sdk.conflictsOf(Promise.reject(error))
      assert.deepEqual([conflict!.reason, conflict!.fields], ['OVERLAPPING_EDITS', fields])
      assert.match(describeConflict(conflict!), /"\/price": base 1999, theirs 999, mine 999/)
    }
    assert.deepEqual((await run(kv.conflicts('price'))).conflicts[0]!.fields, fields)
  })

  it('are not among the conflicts that an SDK of an earlier release decodes', async () => {
    await run(kv.put('newer', {}))
    const client = cluster.client(1)
    const put = { header: client.header(), key: Buffer.from('newer'), value: { string: 'a' } }
    const { error } = await run(client.exchange({ put: { ...put, ifAbsent: true } }))
    assert.deepEqual([error!.name, error!.conflicts], ['CONFLICT', []])
    assert.equal(error!.documentConflicts![0]!.theirs!.value!.json, '{}')
  })

  it('keep the policies lww and abort, and the rules for deletions and other types', async () => {
    const { context } = await run(kv.put('policy', { a: 1 }))
    const put = (onConflict: 'auto' | 'lww' | 'abort') =>
      kv.put('policy', { a: 1, b: 1 }, { context: context!, onConflict })
    const reasonOf = async (write: Promise<unknown>) => (await sdk.conflictsOf(write))[0]!.reason
    await run(kv.patch('policy', COUNT))
    assert.equal(await reasonOf(put('abort')), 'POLICY_ABORT')
    assert.equal((await run(put('lww'))).outcome, 'WON')
    assert.deepEqual(await run(kv.getJson('policy')), { a: 1, b: 1 })
    await run(kv.put('policy', '{"a":1}'))
    assert.equal(await reasonOf(put('auto')), 'INCOMPATIBLE_TYPES')
    await run(kv.delete('policy'))
    assert.equal(await reasonOf(put('auto')), 'INCOMPATIBLE')
  })

  it('are patched from {} if they are missing or expired, and keep their expiry', async () => {
    await run(kv.put('brief', { old: true }, { ttlMs: 1_000 }))
    const { expiry } = (await run(kv.get('brief')))!
    assert.deepEqual((await run(kv.mergePatch('brief', { old: null, a: 1 }))).value, { a: 1 })
    assert.equal((await run(kv.get('brief')))!.expiry, expiry)
    await cluster.time.pass(1_100)
    assert.deepEqual((await run(kv.patch('brief', COUNT))).value, { n: 1 })
    assert.equal((await run(kv.get('brief')))!.expiry, 0)
  })

  it('are unchanged by bad input', async () => {
    await run(kv.put('text', 'abc'))
    const { timestamp } = await run(kv.put('kept', { pad: 'x'.repeat(600_000) }))
    const raw = (text: string) => {
      const client = cluster.client(2)
      return client.ask({
        put: { header: client.header(), key: Buffer.from('kept'), value: { json: text } },
      })
    }
    for (const [code, call] of [
      ['PATCH_FAILED', () => kv.patch('kept', [...COUNT, { op: 'remove', path: '/none' }])],
      ['VALUE_TOO_LARGE', () => kv.patch('kept', [{ op: 'copy', from: '/pad', path: '/b' }])],
      ['VALUE_TOO_LARGE', () => kv.put('kept', { pad: 'x'.repeat(1 << 20) })],
      ['INVALID_ARGUMENT', () => kv.patch('kept', [{ op: 'remove', path: 'pad' }])],
      ['INVALID_ARGUMENT', () => kv.patch('kept', COUNT, { ttlMs: 1 } as never)],
      ['INVALID_ARGUMENT', () => kv.mergePatch('kept', COUNT)],
      ['INVALID_ARGUMENT', () => kv.put('kept', 1n, { merge: { '': 'max' } })],
      ['INVALID_ARGUMENT', () => kv.put('kept', {}, { merge: { qty: 'max' } })],
      ['INVALID_ARGUMENT', () => raw('{"a":1,"a":2}')],
      ['INVALID_ARGUMENT', () => raw('')],
      [
        'INVALID_ARGUMENT',
        () => kv.transactOnce({ compare: [{ key: 'kept', is: '<', value: {} }], then: [] }),
      ],
      ['TYPE_MISMATCH', () => kv.increment('kept')],
      ['TYPE_MISMATCH', () => kv.listAppend('kept', ['a'])],
      ['TYPE_MISMATCH', () => kv.getString('kept')],
      ['TYPE_MISMATCH', () => kv.patch('text', COUNT)],
      ['TYPE_MISMATCH', () => kv.getJson('text')],
    ] as const) {
      assert.equal(await codeOf(call()), code, call.toString())
    }
    assert.equal((await run(kv.get('kept')))!.timestamp, timestamp)
  })

  for (const shards of [1, 2]) {
    it(`are compared, patched and read in a one-shot transaction on ${shards} shards`, async () => {
      const [key, far] = [...keysOfShards(cluster, `once${shards}`).values()] as [string, string]
      const other = shards === 1 ? `{${key}}n` : far
      await run(kv.put(key, { a: 1, n: 1 }))
      const compare = [{ key, is: '=', value: { n: 1n, a: 1 } }] as const
      const then: AnyOperation[] = [
        { op: 'patch', key, patch: COUNT },
        { op: 'mergePatch', key, patch: { a: null }, omitValue: true },
        { op: 'get', key },
        { op: 'patch', key: other, patch: COUNT },
      ]
      const { results } = await run(kv.transactOnce({ compare, then }))
      assert.deepEqual(
        results!.map((each) => (each.kind === 'read' ? each.entry!.value : each.value)),
        [{ a: 1, n: 2 }, undefined, { n: 2 }, { n: 1 }],
      )
      assert.equal((await run(kv.transactOnce({ compare, then }))).succeeded, false)
      const failing: AnyOperation = {
        op: 'patch',
        key,
        patch: [{ op: 'test', path: '/n', value: 0 }],
      }
      assert.equal(await codeOf(kv.transactOnce({ then: [then[3]!, failing] })), 'PATCH_FAILED')
      assert.deepEqual(await run(kv.getJson(other)), { n: 1 })
    })
  }

  it('are copied and overlaid by an interactive transaction', async () => {
    const seen = await run(
      kv.transact((tx) => {
        const value = { n: 1, big: 2n ** 60n }
        tx.put('own', value)
        value.n = 100
        tx.patch('own', COUNT)
        tx.mergePatch('own', { a: 1 })
        return tx.getJson('own')
      }),
    )
    assert.deepEqual(seen, { n: 2, a: 1, big: 2n ** 60n })
    assert.deepEqual(await run(kv.getJson('own')), seen)
  })

  it('take every one of many concurrent patches, over several entries', async () => {
    await run(kv.put('large', { pad: 'x'.repeat(1_000_000) }))
    const [far] = [...keysOfShards(cluster, 'far').values()].filter(
      (key) => cluster.node(1).shardOf(key) !== cluster.node(1).shardOf('large'),
    )
    const patch = { op: 'patch', key: 'large', patch: COUNT, omitValue: true } as const
    const patches = Array.from({ length: 20 }, (_, i) =>
      i === 9
        ? kv.transactOnce({ then: [patch, { op: 'delete', key: far! }] })
        : kv.patch('large', COUNT, { omitValue: true }),
    )
    await run(Promise.all(patches))
    assert.equal((await run(kv.getJson<{ n: number }>('large')))!.n, 20)
  })

  it('are edited offline, exported, and merged under their rules exactly once', async () => {
    await run(kv.put('offline', { n: 1, tags: ['a'] }, { ttlMs: 600_000 }))
    const session = new OfflineSession({
      actor: 'ada',
      wallMicros: () => cluster.node(1).node.clock.peek(),
    })
    await run(session.fetch(kv, ['offline']))
    session.patch('offline', [...COUNT, { op: 'include', path: '/tags', value: 'é' }], {
      merge: { '/n': 'counter' },
    })
    session.mergePatch('offline', { big: 2n ** 60n })
    assert.deepEqual(session.getJson('offline'), { n: 2, tags: ['a', 'é'], big: 2n ** 60n })
    await run(kv.patch('offline', COUNT))
    const { expiry } = (await run(kv.get('offline')))!
    for (let commits = 0; commits < 2; commits++)
      await run(OfflineSession.import(session.export()).commit(kv))
    const entry = (await run(kv.get('offline')))!
    assert.deepEqual(
      [entry.value, entry.expiry],
      [{ n: 3, tags: ['a', 'é'], big: 2n ** 60n }, expiry],
    )
  })

  it('reject equal numbers in a new field, unless it has the rule counter', async () => {
    const merge = { '/n': 'counter' } as const
    const { context } = await run(kv.read('created'))
    await run(kv.put('created', { n: 1 }, { context }))
    await assert.rejects(run(kv.put('created', { n: 1 }, { context })), { code: 'CONFLICT' })
    await run(kv.put('created', { n: 1 }, { context, merge }))
    assert.deepEqual(await run(kv.getJson('created')), { n: 2 })

    const session = await sessionWith('patched', {})
    session.patch('patched', COUNT, { merge })
    await run(kv.patch('patched', COUNT))
    await run(session.commit(kv))
    assert.deepEqual(await run(kv.getJson('patched')), { n: 2 })
  })

  it('are merged under the rules of all offline edits, the later ones first', async () => {
    const session = await sessionWith('rules', { n: 1, a: 1, b: { c: 1 } })
    const merge = { '/n': 'counter', '/a': 'atomic', '/*/c': 'atomic' } as const
    session.patch('rules', COUNT, { merge })
    session.mergePatch('rules', { a: 5, b: { c: 5 } }, { merge: { '/a': 'max', '/b/*': 'max' } })
    const many = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`/${i}`, 'max'] as const))
    assert.throws(() => session.patch('rules', COUNT, { merge: many }), /at most 32 merge rules/)
    await run(kv.put('rules', { n: 2, a: 7, b: { c: 3 } }))
    await run(OfflineSession.import(session.export()).commit(kv))
    assert.deepEqual(await run(kv.getJson('rules')), { n: 3, a: 7, b: { c: 5 } })
  })

  it('are not committed if an offline test no longer holds', async () => {
    for (const onConflict of ['auto', 'lww'] as const) {
      const session = await sessionWith('tested', { state: 'draft' })
      await run(kv.put('tested', { state: 'public' }))
      await cluster.time.pass(50)
      session.patch('tested', [{ op: 'test', path: '/state', value: 'draft' }, ...COUNT])
      const [conflict] = await sdk.conflictsOf(session.commit(kv, { onConflict }))
      assert.equal(conflict!.reason, 'TEST_FAILED')
      assert.equal((await sdk.errorOf(session.redo(kv, ['tested']))).code, 'PATCH_FAILED')
      assert.deepEqual(await run(kv.getJson('tested')), { state: 'public' })
    }
  })

  it('are patched again on top of the stored version when an offline conflict is rebased', async () => {
    await run(kv.put('rebased', { n: 1 }))
    const session = new OfflineSession({
      actor: 'ada',
      wallMicros: () => cluster.node(1).node.clock.peek(),
    })
    await run(session.fetch(kv, ['rebased']))
    session.patch('rebased', COUNT, { merge: { '/n': 'atomic' } })
    await run(kv.mergePatch('rebased', { n: 5 }))
    assert.equal((await sdk.conflictsOf(session.commit(kv)))[0]!.fields![0]!.path, '/n')
    await run(session.redo(kv, ['rebased']))
    await run(session.commit(kv))
    assert.deepEqual(await run(kv.getJson('rebased')), { n: 6 })
  })

  it('are imported only as canonical text', async () => {
    const { timestamp: asOf } = await run(kv.put('imported', { a: 1, b: 2 }))
    const backup = new BackupClient([rigTransport(() => cluster.node(1))])
    const rows = await run(exportAll(backup, { keyspace: 1, after: asOf - 1, at: asOf }))
    const rules = { ...DEFAULT_KEYSPACE_SPEC, label: 'import', asOf, lastSourceId: 1 }
    const { keyspace } = await run(backup.beginImport(rules))
    const unsorted = Buffer.from(rows[0]!.toString('latin1').replace('"a"', '"c"'), 'latin1')
    await assert.rejects(run(backup.importRows(keyspace, unsorted)), /not canonical/)
    await run(backup.importRows(keyspace, rows[0]!))
  })
})

describe('the explanation of a conflict of documents', () => {
  before(() => start())

  async function explain(key: string, base: object | undefined, theirs: object, mine: object) {
    if (base !== undefined) await run(kv.put(key, base))
    const { context } = await run(kv.read(key))
    await run(kv.put(key, theirs))
    await sdk.conflictsOf(kv.put(key, mine, { context }))
    return describeConflict((await run(kv.conflicts(key))).conflicts[0]!)
  }

  it('gives the size of a long field only if it was not truncated', async () => {
    const cut = await explain('cut', { a: '' }, { a: 'é'.repeat(400) }, { a: 'x' })
    assert.match(cut, /field +"\/a": base "", theirs "é+…, mine "x" \(truncated\)\n/)
    const whole = await explain('whole', { a: '' }, { a: 'é'.repeat(50) }, { a: 'x' })
    assert.match(whole, /theirs "é+… \(102 bytes total\), mine "x"\n/)
  })

  it('advises the rule counter only where it would merge a field', async () => {
    assert.match(await explain('sum', { n: 1 }, { n: 2 }, { n: 3 }), /"counter"/)
    assert.match(await explain('new', {}, { n: 2 }, { n: 3 }), /"counter"/)
    for (const [index, theirs] of [{}, { n: 1.5 }, { n: '2' }].entries())
      assert.doesNotMatch(await explain(`other:${index}`, { n: 1 }, theirs, { n: 3 }), /counter/)
  })

  it('advises rules that merge the write, and never the policy lww', async () => {
    const cart = (qty: number, note: string) => ({ items: [item('a', qty)], 'é/"': note })
    await run(kv.put('advised', cart(1, '')))
    const { context } = await run(kv.read('advised'))
    await run(kv.put('advised', { ...cart(2, 'theirs'), kept: true }))
    const [conflict] = await sdk.conflictsOf(kv.put('advised', cart(3, 'mine'), { context }))
    const advice = describeConflict(conflict!)
    assert.doesNotMatch(advice, /onConflict/)
    const merge = JSON.parse(/merge: (.*)/.exec(advice)![1]!)
    assert.deepEqual(merge, { '/items/*/qty': 'counter', '/é~1"': 'lww' })
    const { value } = await run(kv.put('advised', cart(3, 'mine'), { context, merge }))
    assert.deepEqual(value, { ...cart(4, 'mine'), kept: true })
  })

  it('shows the base of two creations as absent', async () => {
    assert.match(await explain('fields', undefined, { n: 2 }, { n: 3 }), /base {4}\(absent\)/)
    assert.match(await explain('types', undefined, { n: 2 }, ['a']), /base {4}\(absent\)/)
    const { context } = await run(kv.read('merged'))
    for (const value of [{ a: 1 }, { b: 1 }]) await run(kv.put('merged', value, { context }))
    const { conflicts } = await run(kv.conflicts('merged'))
    assert.match(describeConflict(conflicts[0]!), /base {4}\(absent\)/)
  })
})

describe('a write of a document that is sent again', () => {
  it('has the same response and no effect after a leader change and a split', async () => {
    await start()
    const key = Buffer.from('doc')
    const pad = 'x'.repeat(70_000)
    const { context } = await run(kv.put('doc', { pad }))
    const client = cluster.client(1, 7)
    const jsonPatch = JSON.stringify(COUNT)
    const merge = [{ path: '/n', rule: 'counter' }]
    const everywhere = [...keysOfShards(cluster).values()].map((name) => ({
      patch: { key: Buffer.from(name), jsonPatch },
    }))
    const requests = [
      { patch: { header: client.header(), key, jsonPatch } },
      {
        put: {
          header: client.header(),
          key,
          value: { json: JSON.stringify({ pad, n: 10 }) },
          context: context!,
          merge,
        },
      },
      {
        transact: {
          header: client.header(),
          then: [{ patch: { key, jsonPatch } }, ...everywhere],
          returnContexts: true,
        },
      },
    ]
    const send = async (node: number) => {
      const responses = []
      for (const request of requests) {
        const { written, transact } = await run(cluster.client(node, 7).ask(request))
        const result = written ?? transact!.results![0]!.written!
        assert(result.context!.length > 0 && result.value!.json!.length > pad.length)
        responses.push(Buffer.from(encodeMessage(wire.WriteResponse, result)))
      }
      return Buffer.concat(responses)
    }
    const first = await send(1)
    await run(kv.patch('doc', COUNT))
    const shard = cluster.node(1).shardOf('doc')
    const { id } = cluster.leader(shard).node
    cluster.crash(id)
    assert((await send((id % 3) + 1)).equals(first))
    await cluster.start(id)
    await cluster.ready()
    await splitShard(cluster, shard)
    assert((await send(id)).equals(first))
    assert.equal((await run(kv.getJson<{ n: number }>('doc')))!.n, 13)
    await cluster.assertEqualReplicas(cluster.node(1).shardOf('doc'))
    cluster.assertHealthy()
  })
})
