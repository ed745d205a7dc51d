import assert from 'node:assert/strict'
import sinon from 'sinon'
import { freeBlobSpace } from '../../src/storage/blob-gc.ts'
import { nodeFileSystem } from '../../src/storage/node-files.ts'
import { CallGate } from '../../src/storage/rocks-call-gate.ts'
import { blobsOf } from '../../src/storage/rocks-compaction.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { parseLayout } from '../../src/storage/rocks-layout.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { TemporaryDirectory } from './temporary-directory.ts'

const MIB = 2 ** 20

describe('the layout of a RocksDB database', () => {
  const directories = new TemporaryDirectory()
  after(() => directories.removeAll())

  it('has the level and the keys of each table', async () => {
    const engine = await openRocksEngine({ path: directories.make(), createIfMissing: true })
    const key = (text: string) => Buffer.from(text)
    await engine.write(new WriteBatch().put(key('a'), key('1')).put(key('m'), Buffer.alloc(4000)))
    await engine.compact(key('a'), key('z'))
    await engine.write(new WriteBatch().deleteRange(key('x'), key('y')).put(key('c'), key('1')))
    await engine.flush()
    const { tables, blobFiles } = parseLayout((await engine.property('rocksdb.sstables'))!)
    await engine.close()
    assert.deepEqual(
      tables.map((t) => [t.level, String(t.firstKey), String(t.lastKey), t.oldestBlob]),
      [
        [0, 'c', 'y', Infinity],
        [6, 'a', 'm', blobFiles[0]!.number],
      ],
    )
  })
})

describe('blob GC of a table that overlaps others', () => {
  afterEach(() => sinon.restore())

  /** Whether it compacts a table of keys 0 to `last`, above 16 one-key tables of 64 MiB. */
  async function compacts(last: number, freeMib: number, errors = 0): Promise<boolean> {
    const hex = (key: number) => Buffer.of(key).toString('hex').toUpperCase()
    const table = (number: number, mib: number, from: number, to: number) =>
      ` ${number}:${mib * MIB}[0 .. 0]['${hex(from)}' seq:0, type:1 .. '${hex(to)}' seq:0, type:1]`
    const sstables = [
      '--- level 0 --- version# 1 ---',
      `${table(30, 1, 0, last)} blob_file:29(0)`,
      '--- level 1 --- version# 1 ---',
      ...Array.from({ length: 16 }, (_, key) => table(key + 1, 64, key, key)),
      `blob_file_number: 29 x total_blob_bytes: ${64 * MIB} x garbage_blob_bytes: ${32 * MIB}`,
    ]
    const properties: Record<string, number | string> = {
      sstables: sstables.join('\n'),
      'live-sst-files-size': 1025 * MIB,
      'live-blob-file-size': 64 * MIB,
      'live-blob-file-garbage-size': 32 * MIB,
      'num-blob-files': 1,
      'background-errors': errors,
    }
    const database = {
      getProperty: (name: string) => Promise.resolve(String(properties[name.split('.')[1]!])),
      approximateSize: () => Promise.resolve(0),
      compactRange: sinon.stub().resolves(),
    }
    sinon.restore()
    sinon.stub(nodeFileSystem, 'freeBytes').resolves(freeMib * MIB)
    await freeBlobSpace(blobsOf(database as never, new CallGate(), 256 * MIB))
    return database.compactRange.callCount > 0
  }

  it('starts only if the disk holds all that it rewrites', async () => {
    assert.deepEqual(
      [await compacts(0, 300), await compacts(15, 300), await compacts(15, 1100)],
      [true, false, true],
    )
  })

  it('never has an input above the free space once RocksDB has run out of space', async () => {
    assert.deepEqual([await compacts(0, 900, 1), await compacts(15, 900, 1)], [true, false])
  })
})
