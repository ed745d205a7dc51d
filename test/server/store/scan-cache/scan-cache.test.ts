import assert from 'node:assert/strict'
import sinon from 'sinon'
import { SeededRandom } from '../../../../src/base/random.ts'
import { ScanCache } from '../../../../src/server/store/scan-cache/scan-cache.ts'
import {
  openScratchFile,
  ScratchRing,
} from '../../../../src/server/store/scan-cache/scratch-ring.ts'
import { rowsOf } from '../../../../src/server/store/replica/read/scan-page.ts'
import { IndexTable } from '../../../../src/shard/rows/index-rows.ts'
import { headKey, tableBounds } from '../../../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { ScanCacheCheck } from '../../../cluster/rig/checked-scan-cache.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { MemoryDisk } from '../../../storage/memory/memory-files.ts'

const TABLES = [new IndexTable(), new IndexTable(7)]
const KEYSPACES = [1, 2]
const KEYS = Array.from({ length: 24 }, (_, i) => `k${String(i).padStart(2, '0')}`)
const ROOMY = { memoryBytes: 1 << 20, diskBytes: 1 << 20, blockRows: 4 }

/** A cache on an engine, and a model: by keyspace and key, the head and the fields of its row. */
class Rig {
  readonly listed = { hit: 0, miss: 0 }
  readonly disk = { freeBytes: 2 ** 40, reserveBytes: 1000 }
  readonly files = new MemoryDisk().mount()
  readonly warnings = []
  model = new Map()
  nowMs = 0
  openFiles = 0
  writes = 0
  readonly cache
  readonly engine

  constructor(limits = ROOMY, wrap = (file) => file) {
    this.cache = new ScanCache({
      limits,
      openFile: async () => {
        await this.files.makeDirectory('/data')
        const file = wrap(await openScratchFile(this.files, '/data'))
        const close = file.close.bind(file)
        this.openFiles++
        return Object.assign(file, { close: () => close().finally(() => this.openFiles--) })
      },
      disk: () => this.disk,
      newSchedule: () => (read) => read(),
      listed: this.listed,
      clock: { monotonicMs: () => this.nowMs },
      log: (_, message) => this.warnings.push(message),
    })
    this.engine = this.cache.observe(new MemoryStore().open())
  }

  /** Like a shard, it writes only the index rows that change. Undefined fields delete the key. */
  async write(keyspace, keys, fields) {
    const [batch, model] = [new WriteBatch(), new Map(this.model)]
    for (const key of keys) {
      const [name, place] = [`${keyspace}/${key}`, { keyspace, key, token: 5 }]
      const [old, head] = [model.get(name), `head ${++this.writes}`]
      if (old && old.fields !== fields) TABLES[1].delete(batch, 3, { ...place, fields: old.fields })
      if (fields === undefined) {
        TABLES[0].delete(batch.delete(headKey(3, keyspace, 5, key)), 3, place)
        model.delete(name)
        continue
      }
      batch.put(headKey(3, keyspace, 5, key), Buffer.from(head))
      if (!old) TABLES[0].put(batch, 3, place)
      if (old?.fields !== fields) TABLES[1].put(batch, 3, { ...place, fields })
      model.set(name, { keyspace, key, fields, head })
    }
    await this.engine.write(batch)
    this.model = model
  }

  /** Deletes the heads as a range, or else the rows of both indexes. */
  async deleteRanges(areHeads) {
    const batch = new WriteBatch()
    const ranges = areHeads ? [tableBounds('heads')] : TABLES.map(({ bounds }) => bounds)
    for (const { gte, lt } of ranges) batch.deleteRange(gte, lt)
    await this.engine.write(batch)
    const entries = areHeads ? [...this.model] : []
    this.model = new Map(entries.map(([name, row]) => [name, { ...row, head: undefined }]))
  }

  /** Takes a snapshot. Returns a function that does the next read of a page; true = it is done. */
  start({
    keyspace = 1,
    byFields = false,
    start = '',
    end = 'z',
    reverse = false,
    limit = 99,
  } = {}) {
    const [snapshot, index] = [this.engine.snapshot(), this.cache.open(keyspace)]
    const positionOf = ({ fields, key }) => `${byFields ? fields : ''}${key}`
    const all = [...this.model.values()]
      .filter((row) => row.keyspace === keyspace && positionOf(row) >= start)
      .filter((row) => positionOf(row) < end)
      .sort((a, b) => (positionOf(a) < positionOf(b) !== reverse ? -1 : 1))
    const bounds = TABLES[Number(byFields)].between(keyspace, start, end)
    const reads = index.page(function* (list) {
      const { rows, hasMore } = yield* list({ ...bounds, reverse, limit, maxBytes: 1 << 20 })
      const found = []
      for (const row of rows) {
        const keys = [headKey(3, keyspace, 5, row.key)]
        const fetched = row.head === undefined ? (yield { keys })[0][0]?.value : undefined
        if ('fetched' in row) row.fetched = fetched
        found.push([positionOf(row), row.head ?? fetched?.toString()])
      }
      const wanted = all.map((row) => [positionOf(row), row.head])
      assert.deepEqual(
        found,
        hasMore ? wanted.slice(0, Math.max(1, limit - 1, rows.length)) : wanted,
      )
    })
    let step = reads.next()
    return async () => {
      if (!step.done) step = reads.next(await rowsOf(snapshot, step.value))
      return step.done
    }
  }

  /** Returns whether blocks had all its rows. */
  async read(options) {
    const { miss } = this.listed
    for (const next = this.start(options); !(await next()););
    await new Promise((resolve) => setImmediate(resolve))
    return this.listed.miss === miss
  }

  static async warm(...options) {
    const rig = new Rig(...options)
    await rig.write(1, KEYS, 'a')
    assert.deepEqual([await rig.read(), await rig.read()], [false, false])
    return rig
  }
}

async function interleave(seed) {
  const random = new SeededRandom(seed)
  const pick = (values) => values[random.integer(0, values.length - 1)]
  const check = new ScanCacheCheck(random.fork())
  const rig = new Rig(check.limits, (file) => check.faulty(file))
  const writeChance = pick([0.01, 0.05])
  const running = new Set()
  for (const keyspace of KEYSPACES) await rig.write(keyspace, KEYS, 'b')
  for (let step = 0; step < 600; step++) {
    if (random.float() < 0.002) {
      await rig.deleteRanges(random.float() < 0.5)
    } else if (random.float() < writeChance) {
      await rig.write(
        pick(KEYSPACES),
        new Set([pick(KEYS), pick(KEYS)]),
        pick(['a', 'b', undefined]),
      )
    } else if (running.size < 3) {
      const byFields = random.float() < 0.5
      const bound = () => `${byFields ? pick(['a', 'b']) : ''}${pick(KEYS)}`
      const [start, end] = [pick(['', bound()]), pick(['z', bound()])]
      const order = { reverse: random.float() < 0.3, limit: pick([1, 4, 12]) }
      running.add(rig.start({ keyspace: pick(KEYSPACES), byFields, start, end, ...order }))
    } else {
      // The oldest page is the slowest, so that writes and other pages overtake it.
      const next = pick([...running])
      const steps = next === running.values().next().value ? 1 : 20
      for (let i = 0; i < steps && running.has(next); i++) if (await next()) running.delete(next)
    }
    rig.cache.poll()
    assert(rig.cache.memoryBytes <= check.limits.memoryBytes)
  }
  await rig.cache.stop()
  assert.equal(rig.openFiles, 0)
  return rig.listed
}

describe('the scan cache', () => {
  it('lists the rows and heads of each snapshot, among writes, other pages and faults', async () => {
    let hits = 0
    for (let seed = 0; seed < 40; seed++) hits += (await interleave(seed)).hit
    assert(hits > 1000, `only ${hits} rows were from blocks`)
  })

  it('stores a range on its second read, in a file without a name', async () => {
    const rig = new Rig()
    await rig.write(1, KEYS, 'a')
    assert.deepEqual([await rig.read(), rig.cache.diskBytes], [false, 0])
    assert.deepEqual([await rig.read(), await rig.read()], [false, true])
    assert(await rig.read({ reverse: true, start: 'k05', limit: 7 }))
    assert.deepEqual([rig.openFiles, await rig.files.list('/data')], [1, []])
  })

  it('keeps a block through overwrites, new keys and deletions', async () => {
    const rig = await Rig.warm()
    await rig.write(1, ['k03', 'k03+'], 'a')
    await rig.write(1, ['k09'], undefined)
    assert(await rig.read())
  })

  it('drops a block in which too many rows have changed', async () => {
    const rig = await Rig.warm()
    const added = Array.from({ length: 40 }, (_, i) => `k00+${i}`)
    await rig.write(1, added, 'a')
    assert(!(await rig.read()))
  })

  it('does not give a page a block from a later snapshot', async () => {
    const rig = await Rig.warm()
    await rig.write(1, ['k20'], 'a')
    await rig.read({ byFields: true, start: 'ak00', end: 'ak04' })
    await rig.read({ byFields: true, start: 'ak00', end: 'ak04' })
    const next = rig.start({ byFields: true, start: 'ak00' })
    await rig.write(1, ['k20'], 'a')
    for (let i = 0; i < 2; i++) await rig.read({ byFields: true, start: 'ak00' })
    while (!(await next()));
  })

  it('stores no block that a write has overtaken', async () => {
    const rig = new Rig()
    await rig.write(1, KEYS, 'a')
    await rig.read()
    const next = rig.start()
    await rig.write(1, ['k03+'], 'a')
    while (!(await next()));
    assert(!(await rig.read()))
  })

  for (const areHeads of [true, false]) {
    it(`is emptied by a range deletion of ${areHeads ? 'heads' : 'index rows'}`, async () => {
      const rig = await Rig.warm()
      await rig.deleteRanges(areHeads)
      await rig.read()
      assert.equal(rig.openFiles, 0)
    })
  }

  it('reads the engine if the file returns other bytes', async () => {
    const rig = await Rig.warm(ROOMY, (file) => {
      const read = file.read.bind(file)
      const damaged = async (into, position) => {
        const count = await read(into, position)
        into.write('HEAD', into.indexOf('head'))
        return count
      }
      return Object.assign(file, { read: damaged })
    })
    assert(!(await rig.read()))
  })

  it('joins the blocks that wait for a write, and syncs them in small amounts', async () => {
    const file = { write: sinon.stub().resolves(), sync: sinon.stub().resolves() }
    const ring = new ScratchRing(() => Promise.resolve(file), 8 << 20)
    const write = (...sizes) =>
      Promise.all(sizes.map((size) => ring.append([Buffer.alloc(size)])[0].written))
    await write(100, 100, 100)
    assert.deepEqual([file.write.callCount, file.sync.callCount], [1, 0])
    await write(1 << 20)
    assert.deepEqual([file.write.callCount, file.sync.callCount], [2, 1])
  })

  it('warns once if it cannot write its file', async () => {
    const failing = (file) => Object.assign(file, { write: () => Promise.reject(new Error('EIO')) })
    const rig = await Rig.warm(ROOMY, failing)
    for (let i = 0; i < 6; i++) {
      assert(!(await rig.read()))
      if (i % 2 === 0) rig.cache.poll()
    }
    assert.equal(rig.warnings.length, 1)
  })

  it('frees its file and memory after an idle hour', async () => {
    const rig = await Rig.warm()
    const bytesAt = (nowMs) => {
      rig.nowMs = nowMs
      rig.cache.poll()
      return rig.cache.diskBytes + rig.cache.memoryBytes
    }
    assert(bytesAt(3_599_000) > 0)
    assert.equal(bytesAt(3_600_000), 0)
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(rig.openFiles, 0)
  })

  it('gives up its space before the reserve is touched', async () => {
    const rig = await Rig.warm()
    rig.disk.freeBytes = 2 * rig.disk.reserveBytes
    rig.cache.poll()
    assert.deepEqual([rig.cache.diskBytes, rig.cache.open(1)], [0, undefined])
  })

  it('evicts the blocks that exceed its memory', async () => {
    const rig = await Rig.warm({ ...ROOMY, memoryBytes: 2048 })
    assert(!(await rig.read()))
    assert(rig.cache.memoryBytes <= 2048)
  })
})
