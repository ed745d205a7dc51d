import assert from 'node:assert/strict'
import sinon from 'sinon'
import { MalformedBytes } from '../../../../src/base/bytes.ts'
import { keyOfText, keyspaceId, segment, timestamp } from '../../../../src/base/ids.ts'
import { joinedEngine } from '../../../../src/server/store/engine/joined-engine.ts'
import { headKey, largeKeyFor, tableBounds } from '../../../../src/shard/rows/keys.ts'
import { encodeHeadPointer } from '../../../../src/shard/rows/large-rows.ts'
import { decodeHead } from '../../../../src/shard/rows/rows.ts'
import { scanPages, type Engine, type Row } from '../../../../src/storage/engine.ts'
import { openRocksEngine } from '../../../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { describeEngine } from '../../../storage/engine-suite.ts'
import { TemporaryDirectory } from '../../../storage/temporary-directory.ts'

const BYTES = 10_000
const directories = new TemporaryDirectory()
after(() => directories.removeAll())

const open = (): Promise<Engine> =>
  openRocksEngine({ path: directories.make(), createIfMissing: true })
const keyOf = (name: string): Buffer => headKey(segment(1), keyspaceId(1), 0, keyOfText(name))
const valueAt = (at: number): Buffer => Buffer.alloc(BYTES + 9, at)

function pointing(name: string, at: number): WriteBatch {
  return new WriteBatch()
    .put(keyOf(name), encodeHeadPointer({ at: timestamp(at), bytes: BYTES }))
    .put(largeKeyFor(keyOf(name), timestamp(at)), valueAt(at))
}

describeEngine('joined', async () => joinedEngine(await open()))

describe('the joined engine, for rows with large values', () => {
  let stored: Engine
  let engine: Engine

  beforeEach(async () => {
    stored = await open()
    engine = joinedEngine(stored)
  })
  afterEach(() => engine.close())

  it('limits a page by the joined size, and reads no further rows', async () => {
    for (let at = 1; at <= 5; at++) await engine.write(pointing(`k${at}`, at))
    const gets = sinon.spy(stored, 'multiGet')
    const scans = sinon.spy(stored, 'iterate')
    const pages: Buffer[][] = []
    for await (const rows of scanPages(engine, { ...tableBounds('heads'), maxBytes: 2 * BYTES })) {
      pages.push(rows.map(({ value }) => value))
    }
    assert.deepEqual(
      pages,
      [[1, 2], [3, 4], [5]].map((page) => page.map(valueAt)),
    )
    assert.deepEqual(
      gets.args.map(([keys]) => keys.length),
      [2, 2, 1],
    )
    assert.deepEqual(
      (await Promise.all(scans.returnValues)).map(({ length }) => length),
      [2, 2, 1],
    )
  })

  it('fills a page with further rows in place of a value that is lost', async () => {
    for (let at = 1; at <= 5; at++) await engine.write(pointing(`k${at}`, at))
    await engine.write(new WriteBatch().delete(largeKeyFor(keyOf('k2'), timestamp(2))))
    const keysOf = async (limit?: number): Promise<Buffer[]> => {
      const rows = await engine.iterate({ ...tableBounds('heads'), maxBytes: 2 * BYTES, limit })
      return rows.map(({ key }) => key)
    }
    assert.deepEqual(await keysOf(), ['k1', 'k2', 'k3'].map(keyOf))
    assert.deepEqual(await keysOf(2), ['k1', 'k2'].map(keyOf))
  })

  it('neither reads nor counts a large value that the scan does not need', async () => {
    for (let at = 1; at <= 5; at++) await engine.write(pointing(`k${at}`, at))
    const gets = sinon.spy(stored, 'multiGet')
    const needsValue = (key: Buffer): boolean => key.equals(keyOf('k4'))
    const range = { ...tableBounds('heads'), maxBytes: BYTES, needsValue }
    const pages: Row[][] = []
    for await (const rows of scanPages(engine, range)) pages.push(rows)
    assert.deepEqual(
      pages.map(({ length }) => length),
      [4, 1],
    )
    assert.deepEqual(pages[0]![3]!.value, valueAt(4))
    assert.deepEqual(gets.args, [[[largeKeyFor(keyOf('k4'), timestamp(4))]]])
  })

  for (const [name, read] of Object.entries({
    get: () => engine.get(keyOf('k')),
    scan: async () => (await engine.iterate(tableBounds('heads')))[0]?.value,
  })) {
    const first = largeKeyFor(keyOf('k'), timestamp(1))

    it(`retries a ${name} if the large row is deleted between its two reads`, async () => {
      await engine.write(pointing('k', 1))
      const multiGet = stored.multiGet.bind(stored)
      stored.multiGet = async (keys) => {
        if (keys[0]!.equals(first)) await stored.write(pointing('k', 2).delete(first))
        return multiGet(keys)
      }
      assert.deepEqual(await read(), valueAt(2))
    })

    it(`returns a corrupt row from a ${name}, not a missing one, if the large row is lost`, async () => {
      await engine.write(pointing('k', 1).delete(first))
      const value = await read()
      assert.throws(() => decodeHead(value!, ''), MalformedBytes)
    })
  }
})
