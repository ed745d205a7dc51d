import assert from 'node:assert/strict'
import { freeBlobSpace, type BlobDatabase } from '../../src/storage/blob-gc.ts'

const MIB = 2 ** 20

interface File {
  readonly mib: number
  readonly dead: number
}

const some = (count: number, mib: number, dead: number): File[] =>
  Array.from({ length: count }, () => ({ mib, dead }))
const sum = (files: readonly File[], of: keyof File): number =>
  files.reduce((all, file) => all + file[of], 0)

/**
 * Returns the compactions that are run. Sizes are in MiB. Each of the `referring` SSTables has
 * values in every blob file, and one more has none.
 */
async function movesIn(
  given: readonly File[],
  { tables = 1, referring = 1, spare = 1e6, isShort = false, isStuck = false, fits = true } = {},
): Promise<string[]> {
  let numbers = 0
  const numbered = (file: File) => ({ ...file, number: ++numbers })
  let files = given.map(numbered)
  const ssts = Array.from({ length: referring + 1 }, (_, index) => ({
    number: ++numbers,
    bytes: index === 0 ? tables * MIB : 0,
    level: 6,
    firstKey: Buffer.of(index),
    lastKey: Buffer.of(index),
    oldestBlob: index === 0 ? Infinity : 1,
  }))
  const moves: string[] = []
  const database: BlobDatabase = {
    sizes: () =>
      Promise.resolve({
        tables: tables * MIB,
        blobs: sum(files, 'mib') * MIB,
        dead: sum(files, 'dead') * MIB,
        blobFiles: files.length,
      }),
    layout: () =>
      Promise.resolve({
        tables: ssts.map((table) => ({ ...table })),
        blobFiles: files.map(({ number, mib, dead }) => ({
          number,
          liveBytes: (mib - dead) * MIB,
        })),
      }),
    room: () => Promise.resolve({ spareBytes: spare * MIB, isShort }),
    moveValues: ({ firstKey: [index] }, share) => {
      const oldest = files.slice(0, Math.floor(share * files.length))
      moves.push(`table ${index}: ${oldest.length} files`)
      const table = ssts[index!]!
      if (!fits) return Promise.resolve(false)
      table.number = ++numbers
      if (isStuck) return Promise.resolve(true)
      table.oldestBlob = files[oldest.length]?.number ?? numbers + 1
      if (ssts.some(({ oldestBlob }) => oldestBlob <= oldest.at(-1)!.number))
        return Promise.resolve(true)
      const moved = numbered({ mib: sum(oldest, 'mib') - sum(oldest, 'dead'), dead: 0 })
      files = [...files.slice(oldest.length), moved]
      return Promise.resolve(true)
    },
  }
  await freeBlobSpace(database)
  return moves
}

describe('blob garbage collection', () => {
  const HALF_DEAD = some(64, 16, 8)

  it('does not run while the garbage is small, in absolute or relative terms', async () => {
    assert.deepEqual(await movesIn(some(1, 3, 3)), [])
    assert.deepEqual(await movesIn(some(32, 16, 5)), [])
    assert.deepEqual(await movesIn(HALF_DEAD, { tables: 5000 }), [])
    assert.deepEqual(await movesIn(some(32, 16, 1), { isShort: true }), [])
  })

  it('frees a few files at a time until little garbage remains', async () => {
    assert.deepEqual(await movesIn(HALF_DEAD), ['table 1: 16 files', 'table 1: 16 files'])
  })

  it('runs on a disk that is short of space, however large the tables are', async () => {
    const moves = await movesIn(some(8, 16, 8), { tables: 5000, isShort: true })
    assert.deepEqual(moves, ['table 1: 8 files'])
  })

  it('limits a pass by live bytes, even if the oldest files are the largest', async () => {
    const [first] = await movesIn([...some(20, 64, 32), ...some(900, 0.01, 0)])
    assert.equal(first, 'table 1: 4 files')
  })

  it('moves as many files as the spare space allows, and at least one', async () => {
    assert.equal((await movesIn(HALF_DEAD, { spare: 100 }))[0], 'table 1: 2 files')
    assert.equal((await movesIn(HALF_DEAD, { spare: -1000 }))[0], 'table 1: 1 files')
  })

  it('stops when a table does not fit, or a pass frees nothing', async () => {
    assert.deepEqual(await movesIn(HALF_DEAD, { fits: false, referring: 3 }), ['table 1: 16 files'])
    assert.equal((await movesIn(HALF_DEAD, { isStuck: true })).length, 2)
  })

  it('rewrites each table that refers to the files, and no other', async () => {
    assert.deepEqual(await movesIn(some(32, 16, 12), { referring: 2 }), [
      'table 1: 32 files',
      'table 2: 32 files',
    ])
  })

  it('merges many small files even without garbage', async () => {
    assert.deepEqual(await movesIn(some(1100, 0.01, 0)), ['table 1: 1100 files'])
  })
})
