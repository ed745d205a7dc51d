import assert from 'node:assert/strict'
import { freeBlobSpace } from '../../src/storage/blob-space.ts'

const MIB = 2 ** 20

/** What is moved in a database of so many MiB whose tables lie evenly over all keys. */
async function movesIn(
  tables: number,
  blobs: number,
  dead: number,
  freedByMove = 0,
): Promise<string[]> {
  const moves: string[] = []
  const placeOf = (key: Buffer, ofEmpty: number): number => (key[0] ?? ofEmpty) / 256
  await freeBlobSpace({
    sizes: () => {
      const left = dead - freedByMove * moves.length
      return Promise.resolve({ tables: tables * MIB, blobs: blobs * MIB, dead: left * MIB })
    },
    tableBytes: (gte, lt) => Promise.resolve((placeOf(lt, 256) - placeOf(gte, 0)) * tables * MIB),
    moveValues: (gte, lt, share) => {
      moves.push(`${placeOf(gte, 0)} to ${placeOf(lt, 256)}: ${share}`)
      return Promise.resolve()
    },
  })
  return moves
}

describe('the space of dead values in blob files', () => {
  it('is left alone while it is little, or little beside the rest', async () => {
    assert.deepEqual(await movesIn(0, 3, 3), [])
    assert.deepEqual(await movesIn(1, 1024, 300), [])
    assert.deepEqual(await movesIn(5000, 1024, 1000), [])
  })

  it('is freed a few files at a time, until it is little', async () => {
    assert.deepEqual(await movesIn(1, 1024, 600, 200), ['0 to 1: 0.25', '0 to 1: 0.25'])
  })

  it('is given up when every file has had its turn', async () => {
    assert.equal((await movesIn(1, 1024, 600)).length, 4)
  })

  it('is freed in slices that leave no key out', async () => {
    assert.deepEqual(await movesIn(512, 1024, 600, 200), ['0 to 0.5: 0.5', '0.5 to 1: 0.5'])
  })
})
