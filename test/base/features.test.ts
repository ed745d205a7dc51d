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
    assert.deepEqual(
      [14, 15, 16].map((number) => hasFeature(at(number), 'offlineReceipts')),
      [false, true, true],
    )
    requireFeature(at(15), 'offlineReceipts')
    assert.throws(() => requireFeature(at(14), 'offlineReceipts', 'a read of receipts'), {
      code: 'UNIMPLEMENTED',
      message: /^a read of receipts requires cluster version 15, but the cluster is at version 14/,
    })
  })
})
