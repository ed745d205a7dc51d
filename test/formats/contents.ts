/**
 * The data of a format fixture. `writeContents` and `readContents` use only what RingKV 0.1.0
 * offered, so that they run with the SDK and the kvctl of every release.
 */
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import type * as Sdk from '../../src/client/index.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import type { SavedByClient } from './fixture.ts'

/** Runs kvctl and returns its standard output. Rejects when it fails. */
export type Kvctl = (...args: string[]) => Promise<string>

const DAY_MS = 86_400_000
const SOLD = Array.from({ length: 8 }, (_, at) => `sold:${at}`)
const FILLER_KEYS = 200
/** Above the size from which a value gets a row of its own. */
const LARGE_BYTES = 100_000
/** Values that get rows of their own from format 15 on, by key. */
const MEDIUM_BYTES = { 'medium-small': 2_100, medium: 16_000, 'medium-large': 60_000 }
const KEYS_WITH_HISTORY = ['doc', 'counter', 'list', 'deleted', 'large', 'expiring']
/** Their keys, and their numbers of elements. */
const LONG_LISTS = { 'long-list': 5, 'large-list': 70 }
/** Their keys, and their sizes in bytes. */
const LONG_DOCUMENTS = { 'long-document': 5_000, 'large-document': LARGE_BYTES }
const DOCUMENTS = ['cart', ...Object.keys(LONG_DOCUMENTS)]

/** @param restart stops one node cleanly and starts it again, so that it has a checkpoint */
export async function writeContents(
  sdk: typeof Sdk,
  kv: Sdk.RingKvClient,
  kvctl: Kvctl,
  restart: () => Promise<void>,
): Promise<SavedByClient> {
  const rules = ['--partition', 'first:2', '--policy', 'text', '--retention', '7d']
  await kvctl('keyspace', 'create', 'users', ...rules, '--quota', '10MiB')
  await kvctl('keyspace', 'create', 'dropped')
  await kv.put('gone', 'with its keyspace', { keyspace: 'dropped' })
  await kv.put('user:1:name', 'Ada', { keyspace: 'users' })
  await kv.put('user:1:bio', 'first line\nsecond line\n', { keyspace: 'users' })
  await kv.batchPut(
    Array.from({ length: FILLER_KEYS }, (_, index) => ({
      key: `n:${index}`,
      value: BigInt(index),
    })),
  )
  await kv.put(Uint8Array.of(0, 255, 1), Uint8Array.of(1, 2, 3))
  await kv.put('text', 'grüße 🌍')
  await kv.put('large', 'a'.repeat(LARGE_BYTES))
  await kv.put('expiring', 'for a month', { ttlMs: 30 * DAY_MS })
  await kv.put('expired', 'for a moment', { ttlMs: 1000 })
  await kv.put('deleted', 'for a while')
  await kv.put('list', ['milk', 2n])
  await kv.put('counter', 10n)
  await kv.put('doc', 'one')
  const [counter, doc] = await kv.getMany(['counter', 'doc'])
  await kvctl('shard', 'split', '1')

  await restart()

  await kv.put('large', 'b'.repeat(LARGE_BYTES))
  await kv.delete('deleted')
  await kv.increment('counter', 5n)
  assert.equal((await kv.put('counter', 10n, { context: counter!.context })).outcome, 'MERGED')
  await kv.increment('counter', 1n)
  await kv.put('doc', 'two')
  await assert.rejects(kv.put('doc', 'three', { context: doc!.context }), { code: 'CONFLICT' })
  await kv.transact((transaction) => {
    for (let index = 0; index < 8; index++) transaction.put(`account:${index}`, 100n)
  })
  const offline = new sdk.OfflineSession({ actor: 'tablet' })
  await offline.fetch(kv, ['list'])
  offline.listAppend('list', ['flour'])
  await kv.listPrepend('list', ['candles'])
  const watchToken = await tokenAfterFirstEvent(kv)
  await kv.put('watched:2', 'after the token')
  await kvctl('keyspace', 'drop', 'dropped', '--yes')
  await kvctl('keyspace', 'create', 'late')
  await kvctl('shard', 'split', '2')
  await kv.put('last', 'write', { keyspace: 'late' })
  return {
    context: Buffer.from(counter!.context).toString('base64'),
    watchToken: Buffer.from(watchToken).toString('base64'),
    offlineSession: offline.export(),
  }
}

/** From format 7 on: lists whose older versions are deltas, below a small and a large head. */
export async function writeListDeltas(kv: Sdk.RingKvClient): Promise<void> {
  const job = (n: number): string => `job ${n}`.padEnd(1000, '.')
  for (const [key, length] of Object.entries(LONG_LISTS)) {
    await kv.put(
      key,
      Array.from({ length }, (_, n) => job(n)),
    )
    for (let n = 0; n < 4; n++) {
      await kv.listAppend(key, [job(length + n)])
      assert.equal(await kv.listPop(key), job(n))
    }
  }
}

/** From format 9 on: documents with deltas, a merge, a conflict, and each new kind of operation. */
export async function writeDocuments(kv: Sdk.RingKvClient): Promise<void> {
  const { context } = await kv.read('cart')
  const cart = (qty: number, note: string) => ({ items: [{ id: 'thé', qty }], note })
  await kv.put('cart', { ...cart(1, 'ring'), price: 19.99, big: 2n ** 62n }, { context })
  const merge = { '/items/*/qty': 'counter', '/items': 'key:id' } as const
  assert.equal((await kv.put('cart', cart(2, 'ring'), { context, merge })).outcome, 'MERGED')
  await assert.rejects(kv.put('cart', cart(1, 'knock'), { context }), { code: 'CONFLICT' })
  const count = [{ op: 'increment', path: '/views', value: 1 }] as const
  for (const [key, bytes] of Object.entries(LONG_DOCUMENTS)) {
    await kv.put(key, { text: 'd'.repeat(bytes) })
    await kv.patch(key, count)
    await kv.mergePatch(key, { draft: false }, { omitValue: true })
  }
  await kv.transact((transaction) => {
    for (const key of DOCUMENTS) transaction.patch(key, count)
  })
  await assert.rejects(kv.patch('cart', [{ op: 'remove', path: '/none' }]), {
    code: 'PATCH_FAILED',
  })
  await kv.increment('window', 1n, { ttlMs: 30 * DAY_MS, actor: 'limiter' })
}

/** From format 10 on: an offline commit with the times of its edits, which a rule compares. */
export async function writeOfflineEdits(kv: Sdk.RingKvClient): Promise<void> {
  await kv.put('ticket', { state: 'new', notes: '' })
  const session = kv.offlineSession()
  await session.fetch(kv, ['ticket'])
  session.mergePatch('ticket', { state: 'open' })
  await setTimeout(100)
  await kv.mergePatch('ticket', { state: 'done' })
  await setTimeout(100)
  session.mergePatch('ticket', { notes: 'called' })
  await session.commit(kv, { merge: { '/state': 'lww' } })
  assert.deepEqual(await kv.getJson('ticket'), { state: 'done', notes: 'called' })
}

/** From format 12 on: pages of pruned clock entries, and a key that was created again. */
export async function writeLateEdits(
  kv: Sdk.RingKvClient,
  kvctl: Kvctl,
  connect: (actor: string) => Promise<Sdk.RingKvClient>,
): Promise<void> {
  await kvctl('config', 'set', 'clockActors=2')
  await setTimeout(1000)
  await kv.put('poll', 0n)
  const votes = []
  for (let number = 1; number <= 8; number++) {
    const device = await connect(`device-${number}`)
    const session = device.offlineSession()
    await session.fetch(device, ['poll'])
    session.increment('poll', 1n)
    votes.push(() => session.commit(device).finally(() => device.close()))
  }
  for (const commit of votes.toReversed()) await commit()
  await kv.put('account', { owner: 'ada' })
  await kv.delete('account')
  await kv.put('account', { owner: 'bob' })
}

/** Sends edits of the first versions. Only the pruned entries show who has edited since. */
export async function assertLateEdits(kv: Sdk.RingKvClient): Promise<void> {
  const first = async (key: string) =>
    kv.read(key, { at: (await kv.history(key)).versions.at(-1)!.timestamp })
  assert.equal(await kv.getInt('poll'), 8n)
  const { context } = await first('poll')
  const vote = (actor: string) => kv.put('poll', 1n, { context, actor, merge: { '': 'counter' } })
  for (let device = 1; device <= 8; device++)
    await assert.rejects(vote(`device-${device}`), { code: 'CONFLICT' })
  assert.equal((await vote('device-9')).value, 9n)
  const stale = { context: (await first('account')).context }
  await assert.rejects(kv.put('account', { owner: 'ada', admin: true }, stale), {
    code: 'CONFLICT',
  })
}

/** From format 13 on: a tombstone that removed nothing, and an offline delete and put. */
export async function writeDeletions(kv: Sdk.RingKvClient): Promise<void> {
  await kv.put('draft', 'first')
  await kv.delete('draft')
  await kv.delete('draft')
  await kv.put('seat', { owner: 'ada' })
  const session = kv.offlineSession()
  await session.fetch(kv, ['seat'])
  session.delete('seat')
  session.put('seat', { owner: 'bob' })
  await session.commit(kv)
}

export async function assertDeletions(kv: Sdk.RingKvClient): Promise<void> {
  const contextAt = async (key: string, index: number) => {
    const at = (await kv.history(key)).versions[index]!.timestamp
    return { context: (await kv.read(key, { at })).context }
  }
  assert.equal((await kv.put('draft', 'second', await contextAt('draft', 1))).outcome, 'APPLIED')
  const form = kv.put('seat', { owner: 'ada', window: true }, await contextAt('seat', 1))
  await assert.rejects(form, { code: 'CONFLICT' })
}

/** From format 14 on: the last low-water marks of a client, as commands in the log. */
export async function writeAndClose(kv: Sdk.RingKvClient): Promise<void> {
  await Promise.all(Array.from({ length: 40 }, (_, at) => kv.put(`visit:${at % 2}`, 'seen')))
  await kv.close()
}

/**
 * From format 15 on: receipts, of a commit across shards and of one with a single key. The exports
 * from before those commits are stored too.
 */
export async function writeReceipts(kv: Sdk.RingKvClient): Promise<void> {
  const exports = []
  for (const keys of [SOLD, SOLD.slice(0, 1)]) {
    const session = kv.offlineSession()
    await session.fetch(kv, keys)
    for (const key of keys) session.increment(key, 1n)
    exports.push(session.export())
    await session.commit(kv)
  }
  await kv.put('sold:exports', exports)
}

/** From format 15 on: outlines of each type, with an expiry and a clock, and their predecessors. */
export async function writeOutlines(kv: Sdk.RingKvClient): Promise<void> {
  for (const [key, bytes] of Object.entries(MEDIUM_BYTES)) await kv.put(key, 'm'.repeat(bytes))
  // The first versions reach the engine as heads.
  await setTimeout(5_000)
  const session = kv.offlineSession()
  await session.fetch(kv, ['medium'])
  session.put('medium', Buffer.alloc(MEDIUM_BYTES.medium, 7))
  await session.commit(kv)
  await kv.put('medium-small', 'é'.repeat(MEDIUM_BYTES['medium-small']), { ttlMs: 30 * DAY_MS })
  await kv.put('medium-large', { text: 'n'.repeat(MEDIUM_BYTES['medium-large']) })
}

/** From format 16 on: the rule `position`, a kept expiry, and a conflict with an expired side. */
export async function writeTimeSheets(kv: Sdk.RingKvClient): Promise<void> {
  const merge = { '/hours': 'position' } as const
  await kv.defineCollection('sheets', { prefix: 'sheet:', merge })
  const { context } = await kv.put('sheet:1', { hours: [8, 8, 8] })
  await kv.put('sheet:1', { hours: [0, 8, 8] }, { ttlMs: 30 * DAY_MS })
  const { stored } = await kv.put('sheet:1', { hours: [8, 4, 8] }, { context, merge })
  await kv.put('sheet:1', { hours: [0, 4, 6] }, { context: stored!.context })

  const draft = await kv.put('sheet:2', { hours: [8] })
  await kv.put('sheet:2', { hours: [4] }, { ttlMs: 1 })
  await eventually('the sheet has expired', async () => (await kv.get('sheet:2')) === undefined)
  const late = kv.put('sheet:2', { hours: [6] }, { context: draft.context })
  await assert.rejects(late, { code: 'CONFLICT' })
}

export async function assertTimeSheets(kv: Sdk.RingKvClient): Promise<void> {
  const { context, value, expiry } = await kv.read('sheet:1')
  assert.deepEqual([value, expiry > 0], [{ hours: [0, 4, 6] }, true])
  await kv.put('sheet:1', { hours: [4, 4, 6] })
  const merged = await kv.put('sheet:1', { hours: [0, 6, 6] }, { context })
  assert.deepEqual(merged.value, { hours: [4, 6, 6] })
  const [conflict] = (await kv.conflicts('sheet:2')).conflicts
  assert(conflict!.theirs!.expiredAt! > conflict!.theirs!.timestamp)
}

/** From format 17 on: a receipt without a version of its key, and an export with a redo. */
export async function writeAnswers(kv: Sdk.RingKvClient): Promise<void> {
  await kv.batchPut(
    ['answer:kept', 'answer:redone'].map((key) => ({ key, value: { n: 1, s: '' } })),
  )
  const session = kv.offlineSession()
  await session.fetch(kv, ['answer:kept', 'answer:redone'])
  const count = { op: 'increment', path: '/n', value: 1 } as const
  for (const key of ['answer:kept', 'answer:redone']) {
    await kv.put(key, { n: 10, s: 'theirs' })
    session.patch(key, [count, { op: 'add', path: '/s', value: 'mine' }])
  }
  await session.redo(kv, ['answer:redone'])
  session.patch('answer:redone', [count])
  await kv.put('answer:export', session.export())
  await session.commit(kv, { keys: ['answer:kept'], resolve: () => ({ action: 'theirs' }) })
}

export async function assertAnswers(
  kv: Sdk.RingKvClient,
  sessions: typeof Sdk.OfflineSession,
): Promise<void> {
  const results = await sessions.import((await kv.getString('answer:export'))!).commit(kv)
  assert.deepEqual(
    results.map(({ value }) => value),
    [
      { n: 10, s: 'theirs' },
      { n: 12, s: 'mine' },
    ],
  )
}

/** Commits those exports again. Only the receipts keep their edits from counting twice. */
export async function assertReceipts(
  kv: Sdk.RingKvClient,
  sessions: typeof Sdk.OfflineSession,
): Promise<void> {
  const exports = (await kv.get('sold:exports'))!.value as readonly string[]
  assert.equal(exports.length, 2)
  for (const saved of exports) await sessions.import(saved).commit(kv)
  const sold = await Promise.all(SOLD.map((key) => kv.getInt(key)))
  assert.deepEqual(sold, [2n, ...SOLD.slice(1).map(() => 1n)])
}

/** From format 10 on: a collection, with index rows from its build and from later writes. */
export async function writeCollection(kv: Sdk.RingKvClient): Promise<void> {
  await kv.put('task:1', { owner: 'ada', rank: 2, votes: 0, tags: ['a', 'b'] })
  const tasks = await kv.defineCollection('tasks', {
    prefix: 'task:',
    merge: { '/votes': 'counter' },
    indexes: { byOwner: ['/owner', '/rank'], byTag: ['/tags/*'] },
  })
  await tasks.put('2', { owner: 'bob', rank: 1.5, tags: ['b'] })
  await tasks.put('2', { owner: 'ada', rank: 1.5, tags: ['b'] })
  await eventually('the indexes are built', () => tasks.count('byOwner'))
}

export async function assertCollection(kv: Sdk.RingKvClient): Promise<void> {
  const tasks = await kv.collection('tasks')
  const page = await eventually('a query succeeds', () =>
    tasks.query('byOwner', { equals: ['ada'] }),
  )
  assert.deepEqual(
    page.rows.map(({ key }) => key),
    ['task:2', 'task:1'],
  )
  assert.equal(await tasks.count('byTag', { equals: ['b'] }), 2)
  const { context, value } = (await kv.get('task:1'))!
  const vote = () => kv.put('task:1', { ...(value as object), votes: 1 }, { context })
  await vote()
  await vote()
  assert.deepEqual(await kv.getJson('task:1'), { ...(value as object), votes: 2 })
}

/** From format 6 on: a repository's protected timestamp, imported rows and a renamed keyspace. */
export async function writeRestoredKeyspace(kvctl: Kvctl, repository: string): Promise<void> {
  await kvctl('backup', 'create', repository)
  await kvctl('restore', repository, '--keyspace', 'default', '--into', 'restored')
  await kvctl('keyspace', 'rename', 'restored', 'renamed')
}

async function tokenAfterFirstEvent(kv: Sdk.RingKvClient): Promise<Uint8Array> {
  const { timestamp } = await kv.put('watched:1', 'before the token')
  for await (const { token } of kv.watch({ prefix: 'watched:', from: timestamp - 1 })) return token
  throw new Error('the watch ended without an event')
}

/** Everything that a user can read, as plain JSON. */
export async function readContents(kv: Sdk.RingKvClient, kvctl: Kvctl): Promise<unknown> {
  const rows: Record<string, Sdk.KeyedEntry[]> = {}
  const keyspaces = await listed(kvctl, 'keyspace', KEYSPACE_FIELDS)
  for (const keyspace of keyspaces.map(({ name }) => String(name))) {
    const found: Sdk.KeyedEntry[] = (rows[keyspace] = [])
    for await (const row of kv.scan({ keyspace })) found.push(row)
  }
  const present = (keys: string[]) =>
    keys.filter((key) => rows.default!.some((row) => row.key === key))
  const later = present([
    ...Object.keys(LONG_LISTS),
    ...DOCUMENTS,
    'ticket',
    ...Object.keys(MEDIUM_BYTES),
  ])
  const history = await Promise.all([...KEYS_WITH_HISTORY, ...later].map((key) => kv.history(key)))
  const conflicts = await Promise.all(
    ['counter', 'doc', ...present(['cart'])].map((key) => kv.conflicts(key)),
  )
  const contents = {
    rows,
    // The releases that wrote the fixtures did not report the clocks of a history.
    history: history.map(({ versions }) =>
      versions.map(({ timestamp, value, author, expiry }) => ({
        timestamp,
        value,
        author,
        expiry,
      })),
    ),
    conflicts: conflicts.map((log) => log.conflicts),
    keyspaces,
    shards: await listed(kvctl, 'shard', SHARD_FIELDS),
  }
  return JSON.parse(JSON.stringify(contents, toJson))
}

const KEYSPACE_FIELDS = ['id', 'name', 'partition', 'policy', 'retentionMs', 'quotaBytes']
const SHARD_FIELDS = ['shard', 'start', 'end', 'replicas']

async function listed(
  kvctl: Kvctl,
  noun: string,
  fields: readonly string[],
): Promise<Record<string, unknown>[]> {
  const items = JSON.parse(await kvctl(noun, 'list', '-o', 'json')) as Record<string, unknown>[]
  return items.map((item) => {
    for (const field of fields) assert.ok(field in item, `${field} in ${JSON.stringify(item)}`)
    return Object.fromEntries(fields.map((field) => [field, item[field]]))
  })
}

/** `this[name]`, because a Buffer has turned itself into an object before a replacer sees it. */
function toJson(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const original = this[name]
  if (original instanceof Uint8Array) return `bytes:${Buffer.from(original).toString('hex')}`
  return typeof value === 'bigint' ? `int:${value}` : value
}
