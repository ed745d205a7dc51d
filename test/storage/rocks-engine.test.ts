import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import sinon from 'sinon'
import { FatalError } from '../../src/base/errors.ts'
import { nodeFileSystem } from '../../src/storage/node-files.ts'
import { spaceToCompact } from '../../src/storage/rocks-compaction.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { reserveBytes, spaceOfTablesFrom } from '../../src/storage/rocks-reserve.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { bytes, describeEngine } from './engine-suite.ts'
import { TemporaryDirectory } from './temporary-directory.ts'

const directories = new TemporaryDirectory()
after(() => directories.removeAll())

describeEngine('rocksdb', () =>
  openRocksEngine({ path: directories.make(), createIfMissing: true }),
)

/** Total bytes of the SSTable and blob files. */
function tableBytes(path: string): number {
  const files = readdirSync(path).filter((name) => /\.(sst|blob)$/.test(name))
  return files.reduce((sum, name) => {
    return sum + (statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0)
  }, 0)
}

function fatal(kind: string): (error: unknown) => boolean {
  return (error) => error instanceof FatalError && error.kind === kind
}

describe('the space that a compaction needs', () => {
  const MIB = 2 ** 20
  const needed = (all: number, inRange: number, liveShare: number, hasFailed = false): number =>
    spaceToCompact({ all: all * MIB, inRange: inRange * MIB, liveShare, hasFailed }) / MIB

  it('is its live rows and the neighboring tables, up to one step of RocksDB', () => {
    assert.deepEqual(
      [needed(100, 100, 0.5), needed(9000, 1000, 0), needed(9000, 8000, 1)],
      [50, 128, 1728],
    )
  })

  it('exceeds twice its whole input after a background error', () => {
    assert.equal(needed(100, 100, 0, true), 456)
  })
})

describe('the disk reserve', () => {
  const MIB = 2 ** 20
  const reserve = (configured: number, tables: number, taken = 0): number =>
    reserveBytes(configured * MIB, tables * MIB, taken * MIB) / MIB

  it('grows with the tables until it holds the largest step of a compaction', () => {
    const reserves = [0, 64, 400, 1600, 90_000].map((tables) => reserve(256, tables))
    assert.deepEqual(reserves, [256, 256, 592, 1792, 1792])
    assert.equal(reserve(4096, 90_000), 4096)
  })

  it('stays at a setting below the default', () => {
    assert.deepEqual([reserve(0, 400), reserve(255, 400)], [0, 255])
  })

  it('omits what a running compaction has already taken', async () => {
    assert.deepEqual([reserve(256, 400, 100), reserve(256, 400, 450)], [492, 256])
    const path = directories.make()
    for (const name of ['000009.sst', '000010.sst', '000011.blob'])
      writeFileSync(join(path, name), randomBytes(MIB))
    assert.equal(Math.round((await spaceOfTablesFrom(path, 10)) / MIB), 1)
  })
})

describe('rocks engine', () => {
  afterEach(() => sinon.restore())

  it('compacts at a lower CPU priority than it flushes, however many databases are open', async function () {
    if (process.platform !== 'linux') this.skip()
    const own = getPriority()
    const open = () => openRocksEngine({ path: directories.make(), createIfMissing: true })
    const engines = [await open(), await open()]
    const priorityOf: Record<string, number> = {}
    for (const thread of readdirSync('/proc/self/task')) {
      try {
        const name = readFileSync(`/proc/self/task/${thread}/comm`, 'utf8').trim()
        priorityOf[name] = getPriority(Number(thread))
      } catch {
        // The thread has ended since it was listed, which those of RocksDB's pools never do.
      }
    }
    await Promise.all(engines.map((engine) => engine.close()))
    assert.deepEqual(
      [priorityOf['rocksdb:low'], priorityOf['rocksdb:high'], getPriority()],
      [Math.min(own + 10, 19), own, own],
    )
  })

  it('reads about one block per get from a table whose filter is too large to cache', async function () {
    if (process.platform !== 'linux') this.skip()
    // 10 bits per key exceed a shard of the block cache, 512 KiB, from 420,000 keys on.
    const rows = 500_000
    const key = (row: number): Buffer => bytes(row.toString(36).padStart(4, '0'))
    const options = { path: directories.make(), createIfMissing: true, writeBufferBytes: 64 << 20 }
    const engine = await openRocksEngine(options)
    const value = bytes('v')
    for (let row = 0; row < rows;) {
      const batch = new WriteBatch()
      while (batch.size < 5_000) batch.put(key(row++), value)
      await engine.write(batch)
    }
    await engine.flush()
    const bytesRead = () => Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))![1])
    const before = bytesRead()
    for (let get = 0; get < 100; get++) assert.deepEqual(await engine.get(key(get * 4_999)), value)
    const perGet = (bytesRead() - before) / 100
    await engine.close()
    assert(perGet < 32_768, `a get read ${perGet} bytes`)
  })

  it('syncs its write-ahead files without a flush, and flushes if that fails', async () => {
    const path = directories.make()
    const engine = await openRocksEngine({ path, createIfMissing: true })
    await engine.write(new WriteBatch().put(bytes('k'), bytes('the value')))
    const file = await nodeFileSystem.open(join(path, 'CURRENT'))
    await file.close()
    const sync = sinon.stub(Object.getPrototypeOf(file), 'sync').callThrough()
    const syncDirectory = sinon.spy(nodeFileSystem, 'syncDirectory')
    await engine.sync()
    assert(sync.thisValues.some((synced) => readFileSync(synced.path).includes('the value')))
    sinon.assert.calledOnceWithExactly(syncDirectory, path)
    assert.equal(tableBytes(path), 0)
    sync.rejects(new Error('EIO'))
    await engine.sync()
    assert(tableBytes(path) > 0)
    await engine.close()
    await assert.rejects(engine.sync(), { code: 'SHUTTING_DOWN' })
  })

  it('holds writes back itself, since a write that RocksDB stalls blocks recovery from a full disk', async () => {
    const options = { path: directories.make(), createIfMissing: true, writeBufferBytes: 1 << 20 }
    const engine = await openRocksEngine(options)
    const value = randomBytes(1 << 20)
    const WRITERS = 4
    let fullMemtablesMax = 0
    const writer = async (_: unknown, id: number) => {
      for (let count = 0; count < 20; count++) {
        await engine.write(new WriteBatch().put(bytes(`${id}-${count}`), value))
        const full = Number(await engine.property('rocksdb.num-immutable-mem-table'))
        fullMemtablesMax = Math.max(fullMemtablesMax, full)
      }
    }
    await Promise.all(Array.from({ length: WRITERS }, writer))
    const stalls = await engine.property('rocksdb.cf-write-stall-stats')
    await engine.close()
    assert.match(stalls!, /memtable-limit-delays: 0, memtable-limit-stops: 0,/)
    assert(fullMemtablesMax <= 1 + WRITERS, `${fullMemtablesMax} memtables were full`)
  })

  it('compacts a range only if its live rows fit in the free space', async () => {
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    const batch = new WriteBatch()
    for (let i = 0; i < 1_000; i++) batch.put(bytes(`k${i}`), randomBytes(1_000))
    await engine.write(batch)
    await engine.flush()
    sinon.stub(nodeFileSystem, 'freeBytes').resolves(500_000)
    const compacted = async (liveShare: number) => [
      await engine.compact(bytes('a'), bytes('z'), liveShare),
      await engine.property('rocksdb.num-files-at-level0'),
    ]
    assert.deepEqual(await compacted(1), [false, '1'])
    assert.deepEqual(await compacted(0.1), [true, '0'])
    await engine.close()
  })

  it('has all flushed data in its table files, without the unsynced write-ahead log', async () => {
    const path = directories.make()
    const engine = await openRocksEngine({ path, createIfMissing: true })
    await engine.write(
      new WriteBatch().put(bytes('small'), bytes('1')).put(bytes('large'), Buffer.alloc(20_000, 5)),
    )
    await engine.flush()
    await engine.write(new WriteBatch().put(bytes('later'), bytes('2')))
    // What a power failure may leave: everything fsynced, nothing else.
    const copy = join(directories.make(), 'kv')
    cpSync(path, copy, { recursive: true })
    for (const name of readdirSync(copy)) {
      if (name.endsWith('.log')) rmSync(join(copy, name))
    }
    await engine.close()
    const restored = await openRocksEngine({ path: copy, createIfMissing: false })
    assert.equal((await restored.get(bytes('small')))?.toString(), '1')
    assert.deepEqual(await restored.get(bytes('large')), Buffer.alloc(20_000, 5))
    assert.equal(await restored.get(bytes('later')), undefined)
    await restored.close()
  })

  for (const { size, valueBytes } of [
    { size: 'small', valueBytes: 1_000 },
    { size: 'large', valueBytes: 8_000 },
  ]) {
    it(`reclaims the space of deleted rows with ${size} values on a manual compaction`, async () => {
      const path = directories.make()
      const engine = await openRocksEngine({ path, createIfMissing: true })
      const rows = 8_000_000 / valueBytes
      const key = (i: number) => bytes(`row-${String(i).padStart(6, '0')}`)
      const deleted = new WriteBatch()
      for (let from = 0; from < rows; from += rows / 8) {
        const written = new WriteBatch()
        for (let i = from; i < from + rows / 8; i++) {
          written.put(key(i), randomBytes(valueBytes))
          if (i % 20 > 0) deleted.delete(key(i))
        }
        await engine.write(written)
        await engine.flush()
      }
      await engine.write(deleted)
      await engine.flush()
      assert(tableBytes(path) > 7_000_000, 'RocksDB does it by itself')
      await engine.compact(bytes('row'), bytes('rox'))
      await eventually('the space is back', () => tableBytes(path) < 1_000_000)
      assert.equal((await engine.get(key(20)))?.length, valueBytes)
      await engine.close()
    })
  }

  it('reclaims dead values on a nearly full disk, without rewriting the tables of other rows', async () => {
    const MIB = 2 ** 20
    const path = directories.make()
    const options = { path, createIfMissing: true, diskReserveBytes: 256 * MIB }
    const engine = await openRocksEngine(options)
    const write = async (count: number, add: (batch: WriteBatch, i: number) => unknown) => {
      const batch = new WriteBatch()
      for (let i = 0; i < count; i++) add(batch, i)
      await engine.write(batch)
      await engine.flush()
    }
    const record = randomBytes(2_000)
    for (const table of ['a', 'b', 'c']) {
      await write(13_000, (batch, i) => batch.put(bytes(`${table}${i}`), record))
      await engine.compact(bytes(table), bytes(`${table}~`))
    }
    const records = readdirSync(path).filter((name) => name.endsWith('.sst'))
    const recordBytes = tableBytes(path)
    assert.equal(await engine.reserveBytes!(), recordBytes + 192 * MIB)
    // Less than a third of the database becomes garbage, and the tables take a third of the space.
    sinon.stub(nodeFileSystem, 'freeBytes').resolves(200 * MIB)
    const large = randomBytes(40_000)
    for (const file of ['x', 'y'])
      await write(200, (batch, i) => batch.put(bytes(`${file}${i}`), large))
    for (const file of ['x', 'y'])
      await write(200, (batch, i) => i % 10 > 0 && batch.delete(bytes(`${file}${i}`)))
    assert(await engine.compact(bytes('x'), bytes('z'), 0.1))
    await eventually('the space is back', () => tableBytes(path) < recordBytes + 2 * MIB)
    assert.deepEqual(
      records.filter((name) => readdirSync(path).includes(name)),
      records,
    )
    assert.deepEqual(await engine.multiGet([bytes('x10'), bytes('y11')]), [large, undefined])
    await engine.close()
  })

  it('has the block cache of the memory budget, and the table format of RocksDB 10', async () => {
    const path = directories.make()
    const engine = await openRocksEngine({ path, createIfMissing: true })
    await engine.write(new WriteBatch().put(bytes('k'), bytes('1')))
    await engine.flush()
    assert.equal(await engine.property('rocksdb.block-cache-capacity'), String(32 * 2 ** 20))
    await engine.close()
    const table = readFileSync(
      join(
        path,
        readdirSync(path).find((name) => name.endsWith('.sst'))!,
      ),
    )
    // A table ends with its format version (u32) and a magic number (u64).
    assert.equal(table.readUInt32LE(table.length - 12), 6)
  })

  it('starts no compaction after stopCompactions, and still serves writes', async () => {
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    engine.stopCompactions!()
    await engine.write(new WriteBatch().put(bytes('k'), bytes('1')))
    await engine.flush()
    await assert.rejects(engine.compact(bytes('a'), bytes('z')), { code: 'SHUTTING_DOWN' })
    assert.equal(await engine.property('rocksdb.num-files-at-level0'), '1')
    assert.deepEqual(await engine.get(bytes('k')), bytes('1'))
    await engine.close()
  })

  it('does not compact beyond the end of the range', async () => {
    const path = directories.make()
    const engine = await openRocksEngine({ path, createIfMissing: true })
    await engine.write(new WriteBatch().put(bytes('z'), bytes('1')))
    await engine.flush()
    await engine.compact(bytes('a'), bytes('b'))
    assert.equal(await engine.property('rocksdb.num-files-at-level0'), '1')
    await engine.close()
  })

  it('does not rewrite large values while none is dead', async () => {
    const path = directories.make()
    const engine = await openRocksEngine({ path, createIfMissing: true })
    const blobFiles = (): string[] => readdirSync(path).filter((name) => name.endsWith('.blob'))
    const written = new Set<string>()
    const value = randomBytes(8_000)
    for (let i = 0; i < 10; i++) {
      await engine.write(new WriteBatch().put(bytes(`a${i}`), value).put(bytes(`b${i}`), value))
      await engine.flush()
      for (const name of blobFiles()) written.add(name)
    }
    await engine.compact(bytes('a'), bytes('c'))
    await engine.close()
    assert.deepEqual([written.size, new Set(blobFiles())], [10, written])
  })

  it('keeps values readable after the database is closed', async () => {
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    await engine.write(new WriteBatch().put(bytes('k'), Buffer.alloc(10_000, 3)))
    const value = await engine.get(bytes('k'))
    await engine.close()
    assert.deepEqual(value, Buffer.alloc(10_000, 3))
  })

  it('reports that the directory is in use while another engine holds its lock', async () => {
    const path = directories.make()
    const engine = await openRocksEngine({ path, createIfMissing: true })
    await assert.rejects(
      openRocksEngine({ path, createIfMissing: true }),
      fatal('data-directory-locked'),
    )
    await engine.close()
    await (await openRocksEngine({ path, createIfMissing: false })).close()
  })

  it('does not create a database in place of a missing or corrupt one', async () => {
    await assert.rejects(
      openRocksEngine({ path: join(directories.make(), 'kv'), createIfMissing: false }),
      fatal('engine-failed'),
    )
    const path = directories.make()
    await (await openRocksEngine({ path, createIfMissing: true })).close()
    writeFileSync(join(path, 'CURRENT'), 'nonsense\n')
    await assert.rejects(openRocksEngine({ path, createIfMissing: true }), fatal('engine-failed'))
  })

  it('fails permanently when a table file is corrupt', async () => {
    const path = directories.make()
    const engine = await openRocksEngine({ path, createIfMissing: true })
    const batch = new WriteBatch()
    for (let i = 0; i < 500; i++) batch.put(bytes(`k${i}`), Buffer.alloc(100, i))
    await engine.write(batch)
    await engine.flush()
    await engine.close()
    for (const name of readdirSync(path)) {
      if (name.endsWith('.sst')) writeFileSync(join(path, name), Buffer.alloc(100), { flag: 'r+' })
    }
    const again = await openRocksEngine({ path, createIfMissing: false })
    await assert.rejects(again.get(bytes('k1')), fatal('engine-failed'))
    await assert.rejects(again.write(new WriteBatch()), fatal('engine-failed'))
    await again.close()
  })
})
