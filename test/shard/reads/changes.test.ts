/** The catch-up search over garbage lists: what it finds, and how much it reads. */
import assert from 'node:assert/strict'
import { timestamp, TOKEN_END, type Key } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { readChangePage } from '../../../src/server/store/replica/read/changes-page.ts'
import { ExportSearches } from '../../../src/server/store/replica/read/export-searches.ts'
import type { Command } from '../../../src/shard/messages/command.ts'
import type { ChangesFilter, ChangesPosition } from '../../../src/shard/reads/changes.ts'
import { isHeadKey, TABLE } from '../../../src/shard/rows/keys.ts'
import { decodeGarbageList } from '../../../src/shard/state/garbage-lists.ts'
import { decodeMeta } from '../../../src/shard/state/meta-row.ts'
import { metaUnder } from '../../../src/shard/snapshot.ts'
import type { EngineSnapshot, Row } from '../../../src/storage/engine.ts'
import {
  commit,
  KEYSPACE,
  operationId,
  ORDERED,
  plain,
  prepare,
  prepareTimestampOf,
  outlined,
  put,
  remove,
  SECOND,
  split,
  T0,
  TestShard,
  write,
} from '../replica.ts'
import { tokenOf } from '../../../src/model/token.ts'

const ALL: ChangesFilter = {
  keyspace: KEYSPACE,
  range: { start: 0, end: TOKEN_END },
  start: '' as Key,
  end: '' as Key,
}

/** Each test shard stands for a node of its own. */
const caches = new WeakMap<TestShard, ExportSearches>()

let sequence = 0
const id = () => operationId(++sequence, T0 + 100_000 * SECOND)
const putting = (key: string, value = 'v', parts = {}): Command =>
  write(id(), put(key, value, parts), sequence)

/** Stores keys in batches, as the write-behind would. */
function load(shard: TestShard, count: number, parts = {}): void {
  for (let first = 0; first < count; first += 500) {
    const length = Math.min(500, count - first)
    shard.run(...Array.from({ length }, (_, i) => putting(`key-${first + i}`, 'v', parts)))
    shard.replica.flush()
  }
}

/** A paged search that counts the rows and the list entries that it reads. */
class Search {
  readonly found: string[] = []
  examined = 0
  scannedHeads = 0
  private readonly shard: TestShard
  private readonly since: number
  private readonly filter: ChangesFilter
  private from: ChangesPosition | undefined

  constructor(shard: TestShard, since: number, filter = ALL) {
    this.shard = shard
    this.since = since
    this.filter = filter
  }

  /** Returns whether another page follows. */
  async page(maxBytes: number): Promise<boolean> {
    const { from } = this
    // Like an export, which has no other record of where its range began.
    const range = { ...this.filter.range, start: from?.token ?? this.filter.range.start }
    const filter = { ...this.filter, range }
    const query = { filter, since: timestamp(this.since), from, maxBytes }
    const engine = { snapshot: () => this.snapshot() }
    const searches = caches.get(this.shard) ?? new ExportSearches()
    caches.set(this.shard, searches)
    const page = await readChangePage(this.shard.machine, engine, searches, query)
    if (page.kind !== 'page') assert.fail('the history is too old')
    for (const { key, version } of page.changes) this.found.push(`${key}=${plain(version.value)}`)
    this.from = page.next
    return page.next !== undefined
  }

  async rest(maxBytes = 2 ** 20): Promise<this> {
    while (await this.page(maxBytes));
    return this
  }

  /** Nothing is written during a page, so the engine itself can serve as its snapshot. */
  private snapshot(): EngineSnapshot {
    const { engine } = this.shard.replica
    return {
      get: () => assert.fail('reads are batched'),
      multiGet: (keys) => {
        this.examined += keys.length
        return Promise.resolve(keys.map((key) => engine.get(key)))
      },
      iterate: ({ reverse, limit, ...bounds }) => {
        const rows = reverse
          ? engine.read(bounds).reverse().slice(0, limit)
          : engine.read(bounds, limit)
        for (const row of rows) this.count(row)
        return Promise.resolve(rows)
      },
      close: () => Promise.resolve(),
    }
  }

  private count({ key, value }: Row): void {
    this.examined += key[0] === TABLE.garbage ? decodeGarbageList(value).length : 1
    if (isHeadKey(key)) this.scannedHeads++
  }
}

describe('a catch-up search', () => {
  /** Overwrites, deletes and creates 100 keys among `stored`, and searches for those changes. */
  async function hundredChanges(shard: TestShard, stored: number, parts = {}): Promise<Search> {
    load(shard, stored, parts)
    const since = shard.machine.lastTimestamp
    for (let i = 0; i < 100; i++) {
      if (i % 4 === 0) shard.one(write(id(), remove(`key-${i}`)))
      else shard.one(putting(i % 4 === 1 ? `new-${i}` : `key-${i}`))
      if (i % 10 === 9) shard.replica.flush()
    }
    const search = await new Search(shard, since).rest(4096)
    assert.equal(search.found.length, 100)
    return search
  }

  for (const [kind, parts] of [
    ['keys', {}],
    ['keys with a TTL', { expiry: timestamp(T0 + 86_400 * SECOND) }],
  ] as const) {
    it(`examines at most twice as many entries for 100 changes among ten times as many ${kind}`, async () => {
      const few = await hundredChanges(new TestShard(), 1_000, parts)
      const many = await hundredChanges(new TestShard(), 10_000, parts)
      assert.ok(many.examined <= 2 * few.examined, `${few.examined}, then ${many.examined}`)
      assert.ok(many.examined <= 400, `${many.examined} entries for 100 changes`)
    })
  }

  it('scans for times before lists were lost, and uses the lists for later ones', async () => {
    const shard = new TestShard()
    shard.one(putting('old'))
    shard.replica.flush()
    const between = shard.machine.lastTimestamp
    shard.machine.garbage.listsLost()
    shard.one(putting('new'))
    shard.restart()
    const all = await new Search(shard, 1).rest()
    assert.deepEqual([all.found.sort(), all.scannedHeads], [['new=v', 'old=v'], 2])
    const { found, scannedHeads } = await new Search(shard, between).rest()
    assert.deepEqual({ found, scannedHeads }, { found: ['new=v'], scannedHeads: 0 })
  })

  it('finds more changed keys than it holds at once, each once', async () => {
    const shard = new TestShard()
    load(shard, 9_000)
    const { found, scannedHeads } = await new Search(shard, 1).rest(2 ** 18)
    assert.deepEqual([found.length, new Set(found).size, scannedHeads], [9_000, 9_000, 0])
  })

  it('scans instead when the lists are much longer than the keyspace', async () => {
    const shard = new TestShard()
    for (let round = 0; round < 90; round++) load(shard, 100)
    const filter = { ...ALL, start: 'key-7' as Key, end: 'key-70' as Key }
    const { found, scannedHeads } = await new Search(shard, 1, filter).rest()
    assert.deepEqual([found.length, scannedHeads], [90, 100])
  })

  it('reads only the first page of a large partition, and then the lists', async () => {
    const shard = new TestShard()
    load(shard, 5_000, { keyspace: ORDERED })
    const since = shard.machine.lastTimestamp
    for (const key of ['a', 'z']) shard.one(putting(key, 'v', { keyspace: ORDERED }))
    shard.replica.flush()
    const start = tokenOf(ORDERED, '' as Key, { kind: 'all' })
    const filter = { ...ALL, keyspace: ORDERED, range: { start, end: start + 1 } }
    const { found, scannedHeads } = await new Search(shard, since, filter).rest()
    assert.deepEqual({ found, scannedHeads }, { found: ['a=v', 'z=v'], scannedHeads: 512 })
  })

  it('finds a transaction that commits between two pages at an earlier timestamp', async () => {
    const shard = new TestShard()
    const transaction = id()
    const late = Array.from({ length: 8 }, (_, i) => put(`late-${i}`, 'v'))
    const at = prepareTimestampOf(shard.one(prepare(transaction, late)))
    load(shard, 50)
    const search = new Search(shard, 1)
    await search.page(1)
    shard.one(commit(transaction, at))
    shard.replica.flush()
    const { found } = await search.rest()
    assert.deepEqual(found, (await new Search(shard, 1).rest()).found)
    assert.equal(found.length, 58)
  })

  it('finds a key whose tombstone was collected before the batch that recreates it', async () => {
    const shard = new TestShard()
    shard.one(putting('a', '1'))
    shard.one(write(id(), remove('a')))
    shard.collect()
    const since = shard.machine.lastTimestamp
    shard.one(putting('a', '2'))
    shard.replica.flush()
    assert.deepEqual((await new Search(shard, since).rest()).found, ['a=2'])
  })

  it('scans in a right-hand shard that has not copied its lists', async () => {
    const shard = new TestShard()
    load(shard, 40)
    shard.one(split(shard.machine, 2 ** 31))
    const child = new TestShard()
    child.replica = shard.replica.childReplica()
    const counts = []
    for (const half of [shard, child]) {
      const { range } = half.machine.descriptor
      counts.push((await new Search(half, 1, { ...ALL, range }).rest()).found.length)
    }
    assert.equal(counts[0]! + counts[1]!, 40)
    const sent = decodeMeta(metaUnder(child.machine.metaBytes(), child.machine.segment))
    assert.equal(
      sent.listedSince,
      sent.lastTimestamp,
      'nor does a snapshot of it claim to have them',
    )
  })

  it('finds exactly the written versions, whenever batches, sweeps and restarts happen', async () => {
    for (let seed = 1; seed <= 16; seed++) {
      const random = new SeededRandom(seed)
      const shard = new TestShard()
      if (seed % 2 === 0) shard.machine.storeLargeAs(outlined(8))
      const written: { at: number; key: string; text: string }[] = []
      const step = (): void => {
        const key = `k${random.integer(0, 25)}`
        const draw = random.float()
        shard.machine.watch((entry, { timestamp: at, value }) =>
          written.push({ at, key: entry.key, text: `${entry.key}=${plain(value)}` }),
        )
        const expiry = timestamp(draw < 0.2 ? shard.now + random.integer(1, 50) : 0)
        if (draw < 0.6)
          shard.one(putting(key, `${sequence}`.repeat(1 + (sequence % 3)), { expiry }))
        else if (draw < 0.8) shard.one(write(id(), remove(key)))
        else if (draw < 0.95) shard.replica.flush()
        else if (draw < 0.98) shard.replica.sweep()
        else shard.restart()
      }
      for (let i = 0; i < 60; i++) step()
      shard.collect()
      const collected = shard.machine.lastTimestamp
      for (let i = 0; i < 120; i++) step()
      const since = random.integer(collected, shard.machine.lastTimestamp)
      const until = shard.machine.lastTimestamp
      const search = new Search(shard, since)
      while (await search.page(random.integer(1, 600))) for (let i = 0; i < 3; i++) step()
      assert.equal(search.scannedHeads, 0)
      for (const name of new Set(written.map(({ key }) => key))) {
        const versions = written.filter(({ key, at }) => key === name && at > since)
        const found = search.found.filter((text) => text.startsWith(`${name}=`))
        const certain = versions.filter(({ at }) => at <= until).length
        const expected = versions.slice(0, Math.max(certain, found.length)).map(({ text }) => text)
        assert.deepEqual(found, expected, `seed ${seed}`)
      }
    }
  })
})
