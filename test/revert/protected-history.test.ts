import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RingKvError } from '../../src/base/errors.ts'
import { withProtectedHistory } from '../../src/revert/protected-history.ts'
import { fakeAdmin } from '../client/fake-admin.ts'

describe('the protected timestamp of a revert', () => {
  afterEach(() => sinon.restore())

  it('is renewed despite transient errors, aborts the work once lapsed, and is released', async () => {
    const clock = sinon.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    const renewHold = sinon.stub().resolves({})
    renewHold.onCall(1).rejects(new RingKvError('NO_QUORUM', 'no leader'))
    renewHold.onCall(3).rejects(new RingKvError('NOT_FOUND', 'expired'))
    const takeHold = sinon.stub().resolves({ id: 7 })
    const releaseHold = sinon.stub().resolves()
    const abort = new AbortController()
    const work = async (): Promise<void> => {
      await clock.tickAsync(180_000)
      assert.equal(abort.signal.aborted, false)
      await clock.tickAsync(60_000)
      abort.signal.throwIfAborted()
    }
    const admin = fakeAdmin({ TakeHold: takeHold, RenewHold: renewHold, ReleaseHold: releaseHold })
    await assert.rejects(withProtectedHistory(admin, { keyspace: 'a', at: 5 }, abort, work), {
      code: 'NOT_FOUND',
    })
    sinon.assert.calledOnceWithMatch(takeHold, { keyspace: 'a', readAt: 5 })
    sinon.assert.calledOnceWithExactly(releaseHold, { id: 7 })
    assert.equal(clock.countTimers(), 0)
  })
})
