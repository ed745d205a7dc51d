import assert from 'node:assert/strict'
import { Meters } from '../../src/metrics/meters.ts'

describe('the request meters', () => {
  it('count a refused probe as an error, but not as a failure of the cluster', () => {
    const { requests } = new Meters()
    requests.countError('begin', 'NO_QUORUM')
    assert.deepEqual([requests.errors, requests.failures], [1, 0])
    requests.countError('put', 'NO_QUORUM')
    assert.deepEqual([requests.errors, requests.failures], [2, 1])
  })
})
