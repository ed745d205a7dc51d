import assert from 'node:assert/strict'
import { keyOfText } from '../../../../src/base/ids.ts'
import { DEFAULT_SETTINGS } from '../../../../src/placement/state/settings.ts'
import { withReservations } from '../../../../src/server/gateway/txn/one-shot-reservations.ts'
import { ContendedKeys } from '../../../../src/server/gateway/shared/contended-keys.ts'
import { reservedReply } from '../../../../src/server/store/replica/txn/reservation-grants.ts'
import type { RoutedRequest } from '../../../../src/server/common/routing/routed-request.ts'
import type { ReserveRead } from '../../../../src/shard/messages/request.ts'
import { KEYSPACE, operationId } from '../../../shard/replica.ts'
import { fakeRouter } from '../fake-router.ts'

/**
 * Starts a transaction on two shards, at a leader that never grants its keys. Like a real one, the
 * leader responds when the request's wait is over, which may be at once.
 */
async function startWithin(timeoutMs: number) {
  let nowMs = 0
  const waits: number[] = []
  const runs: number[] = []
  const send = (request: RoutedRequest) => {
    const { waitMs } = request.read as ReserveRead
    assert.ok(waits.push(waitMs) < 100, 'the gateway keeps asking')
    nowMs += waitMs
    const outcome = reservedReply(false)
    assert(outcome.kind === 'read')
    request.done(outcome.reply)
  }
  const context = {
    router: fakeRouter(send),
    contended: new ContendedKeys({ monotonicMs: () => nowMs }),
    shards: { slotOf: (token: number) => token },
    tokenOf: (_keyspace: number, key: string) => (key === 'a' ? 0 : 1),
    cluster: {
      limits: { transactionParticipants: 2 },
      view: { settings: DEFAULT_SETTINGS, clusterVersion: { number: 17 } },
    },
    options: { access: { isSecure: false } },
    get nowMs() {
      return nowMs
    },
  }
  const then = ['a', 'b'].map((key) => ({ kind: 'get', keyspace: KEYSPACE, key: keyOfText(key) }))
  const call = {
    context,
    client: { from: {} },
    remainingMs: timeoutMs,
    transaction: { compares: [], then, otherwise: [] },
    tokens: [0, 1],
    age: 1,
    writeIdentity: { id: operationId(1), resent: false },
  }
  const run = () => Promise.resolve(runs.push(nowMs))
  await withReservations(call as never, true, run)
  return { waits, runs }
}

describe('a one-shot transaction whose keys stay reserved', () => {
  it('runs without them when its time to wait is over', async () => {
    assert.deepEqual(await startWithin(1000), { waits: [400, 275], runs: [675] })
  })

  it('asks only once if it has no time to wait', async () => {
    assert.deepEqual(await startWithin(80), { waits: [0], runs: [0] })
  })
})
