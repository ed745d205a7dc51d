import assert from 'node:assert/strict'
import { RingKvError } from '../../src/base/errors.ts'
import { Cached } from '../../src/console/server/cached.ts'

describe('console cache', () => {
  function setUp() {
    const state = { nowMs: 0, calls: 0, error: undefined as Error | undefined }
    const clock = { monotonicMs: () => state.nowMs, wallMicros: () => 1000 * state.nowMs }
    const query = () => {
      state.calls++
      return state.error ? Promise.reject(state.error) : Promise.resolve(state.calls)
    }
    return { state, cached: new Cached(() => 100, query, clock) }
  }

  it('shares one query among callers until the result expires', async () => {
    const { state, cached } = setUp()
    await Promise.all([cached.get(), cached.get()])
    state.nowMs = 99
    assert.equal((await cached.get()).data, 1)
    state.nowMs = 100
    assert.equal((await cached.get()).data, 2)
  })

  it('keeps the last result during an outage, and clears the failure afterwards', async () => {
    const { state, cached } = setUp()
    await cached.get()
    Object.assign(state, { nowMs: 100, error: new RingKvError('NO_QUORUM', 'down') })
    const failure = { code: 'NO_QUORUM', message: 'down' }
    assert.deepEqual(await cached.get(), { data: 1, readAt: 0, failure })
    Object.assign(state, { nowMs: 200, error: undefined })
    assert.deepEqual(await cached.get(), { data: 3, readAt: 200_000 })
  })

  for (const code of ['PERMISSION_DENIED', 'UNAUTHENTICATED'] as const) {
    it(`discards the last result after ${code}`, async () => {
      const { state, cached } = setUp()
      await cached.get()
      Object.assign(state, { nowMs: 100, error: new RingKvError(code, 'no') })
      assert.deepEqual(await cached.get(), { failure: { code, message: 'no' } })
    })
  }
})
