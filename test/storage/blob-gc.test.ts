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
 * Returns the compactions run on a database whose SSTables are spread evenly over the key space.
 * Sizes are in MiB.
 */
async function movesIn(
  given: readonly File[],
  { tables = 1, free = 1e6, isStuck = false, isOverlapped = true } = {},
): Promise<string[]> {
  let numbers = 0
  const numbered = (file: File) => ({ ...file, number: ++numbers, bytes: file.mib * MIB })
  let files = given.map(numbered)
  const moves: string[] = []
  const placeOf = (key: Buffer, ofEmpty: number): number => (key[0] ?? ofEmpty) / 256
  const database: BlobDatabase = {
    sizes: () =>
      Promise.resolve({
        tables: tables * MIB,
        blobs: sum(files, 'mib') * MIB,
        dead: sum(files, 'dead') * MIB,
        blobFiles: files.length,
      }),
    files: () => Promise.resolve(files),
    freeBytes: () => Promise.resolve(free * MIB),
    tableBytes: (gte, lt) => Promise.resolve((placeOf(lt, 256) - placeOf(gte, 0)) * tables * MIB),
    moveValues: (gte, lt, share, rewritesLastLevel) => {
      if (!isOverlapped && !rewritesLastLevel) return Promise.resolve()
      const oldest = files.slice(0, Math.floor(share * files.length))
      moves.push(
        `${placeOf(gte, 0)} to ${placeOf(lt, 256)}: ${oldest.length} files${rewritesLastLevel ? ', forced' : ''}`,
      )
      const moved = numbered({ mib: sum(oldest, 'mib') - sum(oldest, 'dead'), dead: 0 })
      if (lt.length === 0 && !isStuck) files = [...files.slice(oldest.length), moved]
      return Promise.resolve()
    },
  }
  await freeBlobSpace(database)
  return moves
}

describe('blob garbage collection', () => {
  const HALF_DEAD = some(32, 16, 8)

  it('does not run while the garbage is small, in absolute or relative terms', async () => {
    assert.deepEqual(await movesIn(some(1, 3, 3)), [])
    assert.deepEqual(await movesIn(some(32, 16, 5)), [])
    assert.deepEqual(await movesIn(HALF_DEAD, { tables: 5000 }), [])
  })

  it('frees a few files at a time until little garbage remains', async () => {
    assert.deepEqual(await movesIn(HALF_DEAD), ['0 to 1: 8 files', '0 to 1: 8 files'])
  })

  it('limits a pass by bytes, even if the oldest files are the largest', async () => {
    assert.equal(
      (await movesIn([...some(20, 64, 40), ...some(900, 0.01, 0)]))[0],
      '0 to 1: 2 files',
    )
  })

  it('uses no more than the free disk space allows', async () => {
    assert.equal((await movesIn(HALF_DEAD, { free: 88 }))[0], '0 to 1: 1 files')
    assert.deepEqual(await movesIn(HALF_DEAD, { free: 40 }), [])
  })

  it('stops when a pass frees nothing', async () => {
    assert.deepEqual(await movesIn(HALF_DEAD, { isStuck: true }), [
      '0 to 1: 8 files',
      '0 to 1: 8 files, forced',
    ])
  })

  it('also frees the values of tables that no newer one overlaps', async () => {
    assert.deepEqual(await movesIn(HALF_DEAD, { isOverlapped: false }), [
      '0 to 1: 8 files, forced',
      '0 to 1: 8 files, forced',
    ])
  })

  it('compacts in slices that cover every key', async () => {
    assert.deepEqual(await movesIn(some(32, 16, 12), { tables: 512 }), [
      '0 to 0.5: 32 files, forced',
      '0.5 to 1: 32 files, forced',
    ])
  })

  it('merges many small files even without garbage', async () => {
    assert.deepEqual(await movesIn(some(1100, 0.01, 0)), ['0 to 1: 1100 files'])
  })
})
