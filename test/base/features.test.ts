import assert from 'node:assert/strict'
import { FEATURES, hasFeature, requireFeature } from '../../src/base/features.ts'
import { featuresAt, RELEASE } from '../../src/base/release.ts'

const at = (number) => ({ clusterVersion: { number } })

describe('the feature table', () => {
  it('gives a feature that changes apply a cluster version with a new evaluation version', () => {
    for (const [name, row] of Object.entries(FEATURES)) {
      assert(row.since <= RELEASE.supported.newest, name)
      if (!('evaluation' in row)) continue
      assert.equal(row.evaluation, featuresAt(RELEASE, row.since - 1).evaluation + 1, name)
    }
  })

  it('enables a feature from its version, and names both versions below it', () => {
    assert.deepEqual(
      [6, 7, 8].map((number) => hasFeature(at(number), 'reverseScans')),
      [false, true, true],
    )
    requireFeature(at(7), 'reverseScans')
    assert.throws(() => requireFeature(at(6), 'reverseScans', 'a reverse scan'), {
      code: 'UNIMPLEMENTED',
      message: /^a reverse scan requires cluster version 7, but the cluster is at version 6/,
    })
  })
})
