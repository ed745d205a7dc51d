/** Offline sessions: edits made without a connection and committed to a cluster later. */
import assert from 'node:assert/strict'
import { Client, OfflineSession } from '../../../src/client/api/client.ts'
import type { Value } from '../../../src/client/wire/values.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace, dropKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { runDemo } from '../../../examples/offline-shopping-list.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

let cluster: RigCluster
let sdk: RigSdk
let home: Client
let line: Client

const waitFor = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)

async function start(nodes = 3): Promise<void> {
  cluster = await RigCluster.started({ nodes, seed: 9 })
  sdk = new RigSdk(cluster)
  home = await sdk.connect('home')
  line = await sdk.connect('tablet')
}

const wallMicros = (): number => cluster.time.nowMs * 1000

async function session(...keys: string[]): Promise<OfflineSession> {
  const made = new OfflineSession({ actor: 'tablet', wallMicros })
  await waitFor(made.fetch(line, keys))
  return made
}

const stored = async (key: string): Promise<Value | undefined> =>
  (await waitFor(home.get(key)))?.value

/**
 * Commits, but loses the session before the response arrives. Returns a session restored from an
 * earlier export.
 */
async function commitWithLostResponse(edits: OfflineSession): Promise<void> {
  await waitFor(edits.commit(line))
}

describe('an offline session', () => {
  it('checks out more data than fits in one response', async () => {
    await start()
    const keys = Array.from({ length: 20 }, (_, index) => `large:${index}`)
    const value = 'x'.repeat(1_000_000)
    for (const key of keys) await waitFor(home.put(key, value))
    const edits = await session(...keys)
    for (const key of keys) assert.equal((edits.get(key) as string).length, value.length)
  })

  it('checks out more keys than fit in one request', async () => {
    await start()
    await waitFor(home.put('11000', 'last'))
    const edits = await session(...Array.from({ length: 11_001 }, (_, index) => `${index}`))
    assert.equal(edits.get('11000'), 'last')
  })

  it('commits edits of many keys atomically, merged with concurrent writes', async () => {
    await start()
    const [first, second, third] = [...keysOfShards(cluster).values()]
    await waitFor(home.put(first!, ['milk', 'eggs']))
    await waitFor(home.put(second!, 10n))
    const edits = await session(first!, second!, third!)
    edits.listAppend(first!, ['flour'])
    edits.increment(second!, -2n)
    edits.put(third!, 'new')
    assert.deepEqual(edits.get(first!), ['milk', 'eggs', 'flour'])
    await waitFor(home.listRemove(first!, ['milk']))
    await waitFor(home.increment(second!, 5n))
    const results = await waitFor(edits.commit(line))
    assert.deepEqual(
      results.map(({ key, outcome, value }) => [key, outcome, value]),
      [
        [first, 'MERGED', ['eggs', 'flour']],
        [second, 'MERGED', 13n],
        [third, 'APPLIED', 'new'],
      ],
    )
    assert.deepEqual(await stored(first!), ['eggs', 'flour'])
    assert.equal(await stored(second!), 13n)
    assert.deepEqual(edits.pending, [])
    assert.deepEqual(await waitFor(edits.commit(line)), [])
    cluster.assertHealthy()
  })

  it('commits more keys than one transaction holds, some at a time', async () => {
    await start(1)
    const edits = await session()
    for (let at = 0; at < 1_100; at++) edits.put(Uint8Array.of(255, at >> 8, at), at)
    edits.put('last', 'one')
    await waitFor(edits.fetch(line, ['clean']))
    const { code, message } = await sdk.errorOf(edits.commit(line))
    assert.deepEqual([code, message.includes('commit(kv, { keys })')], ['TXN_TOO_LARGE', true])
    const [only, ...others] = await waitFor(edits.commit(line, { keys: ['last', 'last', 'clean'] }))
    assert.deepEqual([only!.key, others, edits.pending.length], ['last', [], 1_100])
    assert.deepEqual(await waitFor(edits.commit(line, { keys: [] })), [])
    while (edits.pending.length > 0)
      await waitFor(edits.commit(line, { keys: edits.pending.slice(0, 600) }))
    assert.equal(await waitFor(home.getInt(Uint8Array.of(255, 4, 75))), 1_099n)
  })

  it('aborts entirely if a key cannot be merged, and explains each such key', async () => {
    await start()
    const [first, second, third] = [...keysOfShards(cluster).values()]
    for (const key of [first!, second!]) await waitFor(home.put(key, 'base'))
    await waitFor(home.put(third!, 1n))
    const edits = await session(first!, second!, third!)
    edits.put(first!, 'mine')
    edits.put(second!, 'mine')
    edits.increment(third!)
    for (const key of [first!, second!]) await waitFor(home.put(key, 'theirs'))
    const conflicts = await sdk.conflictsOf(edits.commit(line))
    assert.deepEqual(conflicts.map(({ key }) => key).sort(), [first, second].sort())
    for (const { relation, reason, base, theirs, mine } of conflicts) {
      assert.deepEqual([relation, reason], ['CONCURRENT', 'INCOMPATIBLE'])
      assert.deepEqual([base?.value, theirs?.value, mine.value], ['base', 'theirs', 'mine'])
      assert.equal(mine.author, 'tablet')
      assert.ok('tablet' in mine.clock)
    }
    assert.equal(await stored(third!), 1n)
    assert.equal(edits.pending.length, 3)
    assert.ok(edits.pending.every(({ inDoubt }) => !inDoubt))
    // One key takes the stored value; the other is decided by the edit times.
    await waitFor(edits.takeTheirs(line, [first!]))
    const results = await waitFor(edits.commit(line, { onConflict: 'lww' }))
    assert.deepEqual(
      results.map(({ key, outcome, value }) => [key, outcome, value]),
      [
        [second, 'LOST', 'theirs'],
        [third, 'APPLIED', 2n],
      ],
    )
    assert.equal(edits.get(second!), 'theirs')
  })

  it('redoes its edits on top of the stored values', async () => {
    await start(1)
    await waitFor(home.put('list', ['a', 'b']))
    const edits = await session('list')
    edits.put('list', ['a', 'mine'])
    edits.listAppend('list', ['c'])
    await waitFor(home.put('list', ['theirs', 'a', 'b']))
    await sdk.conflictsOf(edits.commit(line, { onConflict: 'abort' }))
    await waitFor(edits.redo(line, ['list']))
    assert.deepEqual(edits.get('list'), ['theirs', 'a', 'mine', 'c'])
    const [result] = await waitFor(edits.commit(line))
    assert.equal(result?.outcome, 'APPLIED')
    assert.deepEqual(await stored('list'), ['theirs', 'a', 'mine', 'c'])
  })

  it('survives a program restart with its uncommitted edits', async () => {
    await start(1)
    await waitFor(home.put('n', 5n))
    await waitFor(home.put('list', ['x', Uint8Array.of(1, 255), 7n]))
    const before = await session('n', 'list')
    before.increment('n', 3n)
    before.listPrepend('list', ['y'])
    before.put('note', 'brand new', { onConflict: 'text' })
    const after = OfflineSession.import(before.export(), { wallMicros })
    assert.equal(after.export(), before.export())
    assert.deepEqual(
      after.pending,
      before.pending.map((edit) => ({ ...edit, inDoubt: true })),
    )
    after.increment('n', 1n)
    await waitFor(home.increment('n', 10n))
    const results = await waitFor(after.commit(line))
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ['MERGED', 'APPLIED', 'APPLIED'],
    )
    assert.equal(await stored('n'), 19n)
    assert.deepEqual(await stored('list'), ['y', 'x', Uint8Array.of(1, 255), 7n])
  })

  it('can be committed again after an unknown outcome without applying anything twice', async () => {
    await start(3)
    const [first, second] = [...keysOfShards(cluster).values()]
    await waitFor(home.put(first!, 10n))
    await waitFor(home.put(second!, ['a']))
    const edits = await session(first!, second!)
    edits.increment(first!, 5n)
    edits.listAppend(second!, ['b'])
    const kept = edits.export()
    await waitFor(home.increment(first!, 100n))
    await commitWithLostResponse(edits)
    // The program crashed before the response. It restarts from its saved session, after other
    // clients have written.
    await waitFor(home.increment(first!, 1000n))
    const again = OfflineSession.import(kept, { wallMicros })
    const results = await waitFor(again.commit(line))
    assert.deepEqual(
      results.map(({ value }) => value),
      [1115n, ['a', 'b']],
    )
    assert.equal(await stored(first!), 1115n)
    assert.deepEqual(await stored(second!), ['a', 'b'])
  })

  it('is in doubt after a commit without a response, and says to commit again', async () => {
    await start(1)
    await waitFor(home.put('n', 10n))
    const edits = await session('n')
    edits.increment('n', 5n)
    await waitFor(edits.commit(line))
    edits.increment('n', 2n)
    const imported = OfflineSession.import(edits.export(), { wallMicros })
    cluster.crash(1)
    const { code, message } = await sdk.errorOf(edits.commit(line, { timeoutMs: 500 }))
    assert.deepEqual([code, edits.pending[0]!.inDoubt], ['OUTCOME_UNKNOWN', true])
    assert.match(message, /may not have happened\. Commit again/)
    // It could not read its receipts.
    assert.equal((await sdk.errorOf(imported.commit(line, { timeoutMs: 500 }))).code, 'RETRY')
    await cluster.start(1)
    await cluster.ready()
    for (const each of [edits, imported]) await waitFor(each.commit(line))
    assert.equal(await stored('n'), 17n)
  })

  it('continues after a commit that it has not seen, as the only writer or after a merge', async () => {
    await start(1)
    for (const [others, outcome] of [
      [0n, 'APPLIED'],
      [100n, 'MERGED'],
    ] as const) {
      await waitFor(home.put('n', 10n))
      const edits = await session('n')
      edits.increment('n', 5n)
      const kept = edits.export()
      if (others > 0n) await waitFor(home.increment('n', others))
      await commitWithLostResponse(edits)
      const again = OfflineSession.import(kept, { wallMicros })
      again.increment('n', 2n)
      const [result] = await waitFor(again.commit(line))
      assert.deepEqual([result!.outcome, result!.value], [outcome, 17n + others])
    }
  })

  it('recognizes its redone edits in a commit that arrives late', async () => {
    await start(1)
    await waitFor(home.put('n', 10n))
    const edits = await session('n')
    edits.increment('n', 5n)
    const inFlight = edits.export()
    await waitFor(home.increment('n', 100n))
    await waitFor(edits.redo(line, ['n']))
    await commitWithLostResponse(OfflineSession.import(inFlight, { wallMicros }))
    edits.increment('n', 2n)
    await waitFor(edits.commit(line))
    assert.equal(await stored('n'), 117n, 'the five once')
  })

  it('commits edits that a fast clock dated in the future, which then outrank no later edit', async () => {
    await start(1)
    await waitFor(home.put('n', 1n))
    let ahead = 0
    const edits = new OfflineSession({ actor: 'tablet', wallMicros: () => wallMicros() + ahead })
    await waitFor(edits.fetch(line, ['n']))
    ahead = 3_600_000_000
    edits.increment('n', 1n)
    const [result] = await waitFor(edits.commit(line))
    assert.deepEqual([result?.outcome, result?.value], ['APPLIED', 2n])
    edits.put('n', 3n, { onConflict: 'lww' })
    await cluster.time.pass(100)
    await waitFor(home.put('n', 4n))
    assert.equal((await waitFor(edits.commit(line)))[0]?.outcome, 'LOST')
  })

  it('redoes only the edits that no commit has stored', async () => {
    await start(1)
    const keys = ['from', 'to']
    for (const key of keys) await waitFor(home.put(key, 100n))
    const edits = await session(...keys)
    edits.increment('from', -7n)
    edits.increment('to', 7n)
    const kept = edits.export()
    await commitWithLostResponse(edits)
    for (const key of keys) await waitFor(home.put(key, 0n))
    const next = OfflineSession.import(kept, { wallMicros })
    next.increment('from', -1n)
    next.increment('to', 1n)
    await waitFor(next.redo(line, keys))
    assert.deepEqual([next.get('from'), next.get('to')], [-1n, 1n])
    await waitFor(next.commit(line))
    assert.deepEqual(await Promise.all(keys.map(stored)), [-1n, 1n])
  })

  it('tracks a deleted key, and can delete and recreate it', async () => {
    await start(1)
    await waitFor(home.put('k', 'x'))
    await waitFor(home.delete('k'))
    const edits = await session('k')
    assert.equal(edits.get('k'), undefined)
    edits.put('k', 'again')
    assert.equal((await waitFor(edits.commit(line)))[0]?.outcome, 'APPLIED')
    edits.delete('k')
    assert.equal((await waitFor(edits.commit(line)))[0]?.outcome, 'APPLIED')
    assert.equal(await stored('k'), undefined)
  })

  it('takes the keyspace of the client that creates it, and fails if it has none and its client has another', async () => {
    await start(1)
    const { node } = cluster.node(1)
    const clientIn = async (keyspace: string): Promise<Client> => {
      await waitFor(createKeyspace(node, new wire.CreateKeyspaceRequest({ name: keyspace })))
      return new Client(line.core.dispatcher, { ...line.core.defaults, keyspace })
    }
    const [shop, depot] = [await clientIn('shop'), await clientIn('depot')]
    const commit = async (edits: OfflineSession, kv: Client): Promise<string> => {
      edits.put(`key-${cluster.time.nowMs}`, 1n)
      const restored = OfflineSession.import(edits.export(), { wallMicros })
      return (await waitFor(restored.commit(kv)))[0]!.keyspace
    }
    const unnamed = () => new OfflineSession({ actor: 'tablet', wallMicros })
    const named = new OfflineSession({ actor: 'tablet', keyspace: 'default', wallMicros })
    assert.equal(await commit(shop.offlineSession({ wallMicros }), shop), 'shop')
    assert.equal(await commit(named, shop), 'default')
    assert.equal(await commit(unnamed(), line), 'default')
    await waitFor(unnamed().fetch(shop, ['a'], { keyspace: 'shop' }))
    const refusal = { code: 'INVALID_ARGUMENT', message: /client uses .*kv\.offlineSession/ }
    await assert.rejects(waitFor(unnamed().fetch(shop, ['a'])), refusal)
    for (const kv of [shop, depot]) await assert.rejects(commit(unnamed(), kv), refusal)

    const early = unnamed()
    early.put('implied', 1n)
    early.put('explicit', 1n, { keyspace: 'default' })
    await assert.rejects(waitFor(early.commit(shop)), refusal)
    const moved = OfflineSession.import(early.export(), { keyspace: 'shop', wallMicros })
    const results = await waitFor(moved.commit(shop))
    assert.deepEqual(
      results.map(({ keyspace, key }) => `${keyspace} ${key}`),
      ['shop implied', 'default explicit'],
    )
    assert.throws(() => OfflineSession.import(moved.export(), { keyspace: 'depot' }), /not "depot"/)
  })

  it('shares no object with the program', () => {
    const edits = new OfflineSession({ actor: 'tablet', wallMicros: () => 1 })
    const [bytes, merge] = [Buffer.of(1), { '/n': 'max' } as Record<string, 'max'>]
    edits.put('bytes', bytes)
    edits.put('list', [bytes])
    edits.listAppend('list', [bytes])
    edits.put('document', { n: 1 }, { merge })
    const before = edits.export()
    const read = [edits.get('bytes'), edits.get('list'), edits.pending[0]!.value]
    for (const each of [bytes, ...read.flat()]) (each as Uint8Array).fill(9)
    delete merge['/n']
    assert.equal(edits.export(), before)
  })

  it('works in a given keyspace, also across restarts', async () => {
    await start(1)
    const { node } = cluster.node(1)
    await waitFor(createKeyspace(node, new wire.CreateKeyspaceRequest({ name: 'notes' })))
    const keyspace = 'notes'
    await waitFor(home.put('n', 1n, { keyspace }))
    const first = new OfflineSession({ actor: 'tablet', keyspace, wallMicros })
    await waitFor(first.fetch(line, ['n']))
    const edits = OfflineSession.import(first.export(), { wallMicros })
    edits.increment('n', 1n)
    edits.put('n', 'elsewhere', { keyspace: 'default' })
    const results = await waitFor(edits.commit(line))
    assert.deepEqual(
      results.map((result) => [result.keyspace, result.outcome, result.value]),
      [
        ['notes', 'APPLIED', 2n],
        ['default', 'APPLIED', 'elsewhere'],
      ],
    )
    assert.equal((await waitFor(home.get('n', { keyspace })))?.value, 2n)
  })

  it('discards edits without a connection, and those of a keyspace that was dropped', async () => {
    await start(1)
    const { node } = cluster.node(1)
    const coupons = { keyspace: 'coupons' }
    await waitFor(createKeyspace(node, new wire.CreateKeyspaceRequest({ name: 'coupons' })))
    await waitFor(home.put('n', 10n))
    const edits = await session('n')
    edits.increment('n', 5n)
    edits.put('new', 'one')
    edits.discard(['n', 'new'])
    assert.deepEqual([edits.get('n'), edits.get('new'), edits.pending], [10n, undefined, []])
    edits.increment('n', -1n)
    edits.put('winter', 1n, coupons)
    await waitFor(dropKeyspace(node, new wire.DropKeyspaceRequest({ name: 'coupons' })))
    await cluster.time.pass(1_000)
    assert.equal((await sdk.errorOf(edits.commit(line))).code, 'KEYSPACE_UNKNOWN')
    const misspelled = edits.takeTheirs(line, ['winter'], { keyspace: 'cupons' })
    assert.equal((await sdk.errorOf(misspelled)).code, 'KEYSPACE_UNKNOWN')
    await waitFor(edits.takeTheirs(line, ['winter'], coupons))
    await waitFor(edits.commit(line))
    assert.equal(await stored('n'), 9n)
  })

  it('refuses edits that are older than receipts, until a redo is forced', async () => {
    await start(1)
    await waitFor(home.put('n', 10n))
    const edits = await session('n')
    edits.increment('n')
    const since = (days: number): OfflineSession => {
      const older = (_: string, micros: string) => `"since":${Number(micros) - days * 864e8}`
      return OfflineSession.import(edits.export().replace(/"since":(\d+)/, older), { wallMicros })
    }
    const [old, recent] = [since(91), since(89)]
    for (const call of [() => old.commit(line), () => old.redo(line, ['n'])]) {
      const { code, details } = await sdk.errorOf(call())
      assert.deepEqual([code, details.keys.map(({ key }) => key)], ['RECEIPT_EXPIRED', ['n']])
    }
    await waitFor(old.redo(line, ['n'], { force: true }))
    for (const each of [old, recent, since(91)]) await waitFor(each.commit(line))
    assert.equal(await stored('n'), 11n)
  })

  it('keeps edits made during a commit for the next commit', async () => {
    await start(1)
    await waitFor(home.put('n', 1n))
    const edits = await session('n')
    edits.increment('n', 1n)
    const committing = edits.commit(line)
    edits.increment('n', 10n)
    const [result] = await waitFor(committing)
    assert.deepEqual([result!.value, await stored('n'), edits.get('n')], [2n, 2n, 12n])
    assert.equal(edits.pending.length, 1)
    await waitFor(edits.commit(line))
    assert.equal(await stored('n'), 12n)
  })

  it('rejects another actor, a key that was not checked out, and malformed input', async () => {
    await start(1)
    await waitFor(home.put('n', 1n))
    const edits = await session('n')
    edits.increment('n')
    assert.match(
      (await sdk.errorOf(edits.commit(home))).message,
      /has actor "home": connect with actor/,
    )
    for (const options of [{ keys: 'n' }, { keys: null }, { keyspace: 'default' }])
      assert.equal((await sdk.errorOf(edits.commit(line, options))).code, 'INVALID_ARGUMENT')
    assert.throws(() => edits.increment('other'), /was not fetched/)
    assert.throws(() => edits.listAppend('n', ['a']), { code: 'TYPE_MISMATCH' })
    assert.throws(() => edits.increment('n', 2n ** 63n - 1n), { code: 'OVERFLOW' })
    assert.throws(() => new OfflineSession({ actor: '@store' }), { code: 'INVALID_ARGUMENT' })
    const text = edits.export()
    const damages = [
      ...['', '{}', text.slice(0, -5), text.replace('"by":"1"', '"by":"1.5"')],
      text.replace('"by":"1"', `"by":"${2n ** 63n - 1n}"`),
      text.replace('"int":"1"', '"string":"\\ud800"'),
      text.replace('"op":"increment","by":"1"', '"op":"put","delta":[[0,3]]'),
      text.replace('"op":"increment","by":"1"', '"op":"put","digest":"0123456789abcdef"'),
      text.replace(/"writer":"../, '"writer":"'),
    ]
    for (const damaged of damages) {
      assert.notEqual(damaged, text)
      assert.throws(() => OfflineSession.import(damaged), { code: 'INVALID_ARGUMENT' })
    }
    assert.equal(edits.get('n'), 2n)
    assert.equal(await stored('n'), 1n)
  })
})

describe('the example of two tablets and one shopping list', () => {
  it('ends as documented: merged, rejected as a whole, resolved', async () => {
    await start(3)
    const lines: string[] = []
    await waitFor(
      runDemo(
        (actor) => sdk.dial(actor),
        (said) => lines.push(said),
      ),
    )
    const output = lines.join('\n')
    assert.match(
      output,
      /hall +shopping:list MERGED, shopping:stock:oats MERGED\n +list: candles, eggs, bread, flour +stock of oats: 14/,
    )
    assert.match(output, /rejected: the write of key "shopping:list" conflicts with what is stored/)
    assert.match(output, /OVERLAPPING_EDITS: both sides changed the same part/)
    assert.deepEqual(await stored('shopping:list'), ['candles', 'ten eggs', 'bread', 'flour'])
    assert.equal(await stored('shopping:stock:oats'), 17n)
  })
})
