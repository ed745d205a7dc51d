import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { keyspaceId } from '../../../src/base/ids.ts'
import {
  hasFenceAfter,
  isFenced,
  NO_FENCES,
  withFences,
} from '../../../src/shard/state/name-fences.ts'
import { runs } from '../../properties.ts'

describe('name fences', () => {
  it('stay few, and never admit a map from before a change, in any order of delivery', async () => {
    const aChange = fc.tuple(
      fc.integer({ min: 1, max: 40 }).map(keyspaceId),
      fc.integer({ min: 1, max: 60 }),
    )
    const property = fc.property(
      fc.array(aChange, { minLength: 1, maxLength: 80, size: 'max' }),
      (changes) => {
        const fences = changes.reduce(
          (all, [id, version]) => withFences(all, [id], version),
          NO_FENCES,
        )
        assert(fences.length <= 16)
        const newest = Math.max(...changes.map(([, version]) => version))
        assert(hasFenceAfter(fences, newest - 1) && !hasFenceAfter(fences, newest))
        for (const [id, version] of changes) assert(isFenced(fences, id, version - 1))
      },
    )
    await fc.assert(property, runs(100))
  })

  it('do not concern other keyspaces while there are few', () => {
    assert(!isFenced(withFences(NO_FENCES, [keyspaceId(2)], 9), keyspaceId(3), 1))
  })
})
