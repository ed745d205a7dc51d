import assert from 'node:assert/strict'
import { FEATURES, hasFeature, requireFeature } from '../../src/base/features.ts'
import { OLDEST_SERVED, RELEASE } from '../../src/base/release.ts'

const at = (number) => ({ clusterVersion: { number } })

describe('the feature table', () => {
  it('has no gate that every served cluster has passed, or that none can pass', () => {
    for (const [name, since] of Object.entries(FEATURES))
      assert(since > OLDEST_SERVED && since <= RELEASE.supported.newest, name)
  })

  it('enables a feature from its version, and names both versions below it', () => {
    for (const [name, since] of Object.entries(FEATURES)) {
      const around = [since - 1, since, since + 1]
      assert.deepEqual(
        around.map((number) => hasFeature(at(number), name as never)),
        [false, true, true],
      )
      requireFeature(at(since), name as never)
      assert.throws(() => requireFeature(at(since - 1), name as never, 'a call'), {
        code: 'UNIMPLEMENTED',
        message: new RegExp(
          `^a call requires cluster version ${since}, .* at version ${since - 1}:`,
        ),
      })
    }
  })
})
