import assert from 'node:assert/strict'
import sinon from 'sinon'
import { keyOfText, keyspaceId, nodeId, timestamp, TOKEN_END } from '../../../../../src/base/ids.ts'
import { tokenOf } from '../../../../../src/model/token.ts'
import type { ReadRow } from '../../../../../src/shard/messages/request.ts'
import {
  descriptorOf,
  KEYSPACE,
  operationId,
  put,
  readCheck,
  RULES,
  scanOf,
  SECOND,
  split,
  write,
} from '../../../../shard/replica.ts'
import { promisesSettle } from '../../../promises.ts'
import { outcomeOf, SETTINGS, TestLeader, type TestRead } from '../test-leader.ts'

const DROPPED = keyspaceId(5)

function rowOf(parts: Partial<ReadRow> = {}): ReadRow {
  return {
    key: keyOfText('k'),
    timestamp: timestamp(1),
    value: undefined,
    expiry: timestamp(0),
    author: '',
    context: new Uint8Array(0),
    ...parts,
  }
}

/** Requests a split that leaves `k` in this shard. The next turn proposes it. */
async function requestSplit(led: TestLeader): Promise<void> {
  led.submit(
    split(led.machine, (tokenOf(KEYSPACE, keyOfText('k'), RULES.partition) + TOKEN_END) / 2),
  )
  await promisesSettle()
}

/** Proposes a write of `k` behind the entry that is in flight. */
function proposeBehind(led: TestLeader): void {
  led.conditions.pipelining = { entriesInFlightMax: 2, slowLinkMicros: 0 }
  led.submit(write(operationId(3), put('k', 'behind')))
  led.turn()
}

describe('reads on a leader', () => {
  let led: TestLeader

  beforeEach(() => {
    led = new TestLeader()
  })

  afterEach(() => sinon.assert.notCalled(led.fatal))

  describe('while a split is proposed and not applied', () => {
    it('are not served, because the right-hand shard may already have changed the data', async () => {
      await requestSplit(led)
      led.turn()
      const { readBound } = led.machine
      const calls = [led.read(), led.read({ at: readBound })]
      assert.deepEqual(calls.map(outcomeOf), ['open', 'open'])
      assert.equal(led.leader.canHibernate(), false)
      led.commit()
      assert.deepEqual(calls.map(outcomeOf), ['rows', 'rows'])
    })

    it('are not served from rows that were loaded earlier', async () => {
      await requestSplit(led)
      const call = led.read({ keys: [keyOfText('k'), keyOfText('not cached')] })
      led.turn()
      await promisesSettle()
      assert.equal(outcomeOf(call), 'open')
      led.commit()
      await promisesSettle()
      assert.notEqual(outcomeOf(call), 'open')
    })

    it('are redirected if leadership is lost in the meantime', async () => {
      await requestSplit(led)
      led.turn()
      const call = led.read()
      led.depose()
      assert.equal(outcomeOf(call), 'NOT_LEADER')
    })
  })

  describe('of the newest versions', () => {
    it('check the lease after the value was read', () => {
      const getNewest = sinon.spy(led.machine, 'getNewest')
      const hasLease = sinon.spy(led.raft, 'hasLease')
      assert.equal(outcomeOf(led.read()), 'rows')
      sinon.assert.callOrder(getNewest, hasLease)
    })

    it('return no stale data if the process pauses between the read and the lease check', () => {
      // Simulates the pause: the lease has expired by the time the value is read.
      sinon.stub(led.machine, 'getNewest').callsFake(() => {
        led.raft.isLeased = false
        return { kind: 'rows', rows: [rowOf()] }
      })
      led.wake.resetHistory()
      const call = led.read()
      assert.equal(outcomeOf(call), 'open')
      sinon.assert.called(led.wake)
      led.turn()
      assert.equal(led.raft.rounds.length, 1)
    })

    it('also check the lease after loading rows from the engine', async () => {
      const getNewest = sinon.spy(led.machine, 'getNewest')
      const fill = sinon.spy(led.machine.internals.heads, 'fill')
      const hasLease = sinon.spy(led.raft, 'hasLease')
      const call = led.read({ keys: [keyOfText('not cached')] })
      sinon.assert.notCalled(hasLease)
      led.raft.isLeased = false
      await promisesSettle()
      assert.equal(outcomeOf(call), 'open')
      sinon.assert.callOrder(getNewest, fill, getNewest, hasLease)
    })

    it('are rejected before loading everything if they exceed the memory limit', async () => {
      const keys = Array.from({ length: 1000 }, (_, i) => keyOfText(`${i}`))
      const value = Buffer.alloc(1_000_000)
      const multiGet = sinon
        .stub(led.engine, 'multiGet')
        .callsFake((some) => Promise.resolve(some.map(() => value)))
      const fill = sinon.spy(led.machine.internals.heads, 'fill')
      const call = led.read({ keys })
      await promisesSettle()
      assert.equal(outcomeOf(call), 'ANSWER_TOO_LARGE')
      sinon.assert.notCalled(fill)
      sinon.assert.calledOnce(multiGet)
    })

    it('charge values that are far above the mean size after loading a few of them', async () => {
      const { reads } = led.environment.pools
      const value = Buffer.alloc(1_000_000)
      let [loaded, uncharged] = [0, 0]
      sinon.stub(led.engine, 'multiGet').callsFake((some, maxBytes = Infinity) => {
        const values = some.slice(0, Math.ceil(maxBytes / value.length)).map(() => value)
        loaded += values.length * value.length
        uncharged = Math.max(uncharged, loaded - reads.usedBytes)
        return Promise.resolve(values)
      })
      const call = led.read({ keys: Array.from({ length: 60 }, (_, i) => keyOfText(`${i}`)) })
      await promisesSettle()
      assert.equal(outcomeOf(call), 'ANSWER_TOO_LARGE')
      assert(uncharged <= 3 * value.length, `${uncharged} bytes were loaded without a charge`)
    })

    it('are rejected if their rows exceed the response limit, even by repeating one key', () => {
      const value = { type: 'bytes', value: Buffer.alloc(1_000_000) } as const
      const rows = new Array<ReadRow>(17).fill(rowOf({ value }))
      sinon.stub(led.machine, 'getNewest').returns({ kind: 'rows', rows })
      assert.equal(outcomeOf(led.read()), 'ANSWER_TOO_LARGE')
    })

    it('share one ReadIndex round per turn without a lease, and are evaluated again once it is confirmed and applied', () => {
      led.raft.isLeased = false
      const calls = [led.read(), led.read()]
      led.turn()
      led.turn()
      assert.equal(led.raft.rounds.length, 1)
      const getNewest = sinon.spy(led.machine, 'getNewest')
      led.submit(write(operationId(2), put('a', 'x')))
      led.turn()
      led.confirmRound(led.raft.lastIndex)
      assert.deepEqual(calls.map(outcomeOf), ['open', 'open'])
      sinon.assert.notCalled(getNewest)
      led.commit()
      assert.deepEqual(calls.map(outcomeOf), ['rows', 'rows'])
      sinon.assert.calledTwice(getNewest)
    })

    it('are not confirmed by a round that started before they arrived', () => {
      led.raft.isLeased = false
      led.read()
      led.turn()
      const late = led.read()
      led.confirmRound()
      assert.equal(outcomeOf(late), 'open')
      led.turn()
      assert.equal(led.raft.rounds.length, 2)
    })

    it('need no clock in read-index mode', () => {
      led = new TestLeader({ readMode: 'read-index' })
      const hasLease = sinon.spy(led.raft, 'hasLease')
      const call = led.read()
      assert.equal(outcomeOf(call), 'open')
      led.turn()
      led.confirmRound()
      assert.equal(outcomeOf(call), 'rows')
      sinon.assert.notCalled(hasLease)
    })

    it('are redirected if the Raft core does not start a round', () => {
      led.raft.isLeased = led.raft.acceptsRounds = false
      const call = led.read()
      led.turn()
      assert.equal(outcomeOf(call), 'NOT_LEADER')
    })

    it('wait for the read-timestamp bound to pass a version’s expiry, and then read again', async () => {
      const expiry = timestamp(led.clock.peek() + SECOND)
      led.submit(write(operationId(2), put('k', 'x', { expiry })))
      led.turn()
      led.commit()
      await led.time.pass(2_000)
      const call = led.read()
      assert.equal(outcomeOf(call), 'open')
      led.turn()
      led.commit()
      assert.equal(outcomeOf(call), 'rows')
      assert(led.machine.readBound > expiry)
    })

    it('are rejected for a dropped keyspace or a key that has moved to another shard', () => {
      led.conditions.settings = { ...SETTINGS, wasDropped: (id) => id === DROPPED }
      assert.equal(outcomeOf(led.read({ keyspace: DROPPED })), 'KEYSPACE_UNKNOWN')
      sinon.stub(led.machine, 'getNewest').returns({ kind: 'stale-epoch' })
      assert.equal(outcomeOf(led.read()), 'STALE_EPOCH')
    })

    it('are rejected as retryable for a keyspace that this node does not know yet', () => {
      assert.equal(outcomeOf(led.read({ keyspace: keyspaceId(9) })), 'STALE_EPOCH')
    })
  })

  describe('at a timestamp', () => {
    it('wait for a near-future timestamp and reject a distant one, so that readers cannot move the clock', async () => {
      const before = led.clock.peek()
      const soon = led.read({ at: timestamp(before + 0.8 * SECOND) })
      const never = led.read({ at: timestamp(before + 3600 * SECOND) })
      assert.deepEqual([soon, never].map(outcomeOf), ['open', 'CLOCK_AHEAD'])
      assert.equal(led.clock.peek(), before)
      await led.time.pass(200)
      led.leader.tick(led.time.monotonicMs())
      led.turn()
      assert.equal(led.raft.entries.length, 0, 'nothing is proposed until the timestamp is near')
      await led.time.pass(200)
      led.leader.tick(led.time.monotonicMs())
      led.turn()
      led.commit()
      assert.equal(outcomeOf(soon), 'rows')
    })

    it('wait for a read-timestamp bound at or above it', () => {
      const at = timestamp(led.machine.readBound + 1)
      const call = led.read({ at })
      assert.equal(outcomeOf(call), 'open')
      led.turn()
      assert(led.raft.batches.at(-1)!.readBound >= at)
      led.commit()
      assert.equal(outcomeOf(call), 'rows')
    })

    it('wait until all earlier proposals are applied', () => {
      led.submit(write(operationId(2), put('k', 'x')))
      led.turn()
      const call = led.read({ at: led.machine.readBound })
      assert.equal(outcomeOf(call), 'open')
      led.raft.lastIndex++
      led.commit()
      assert.equal(outcomeOf(call), 'rows')
    })

    it('push every later write timestamp above it', () => {
      const at = led.machine.readBound
      led.read({ at })
      assert(led.clock.now() > at)
    })

    it('wait for locks, and read again when they are released', () => {
      const release = led.lock()
      const call = led.read({ at: led.machine.readBound })
      led.submit(write(operationId(2), put('free', 'x')))
      led.turn()
      led.commit()
      assert.equal(outcomeOf(call), 'open')
      release()
      assert.equal(outcomeOf(call), 'rows')
    })

    it('need no lease, because the rows can no longer change', () => {
      led.raft.isLeased = false
      assert.equal(outcomeOf(led.read({ at: led.machine.readBound })), 'rows')
    })

    it('are rejected below the GC point', () => {
      sinon.stub(led.machine, 'getAt').returns({ kind: 'too-old', gcPoint: timestamp(5) })
      assert.equal(outcomeOf(led.read({ at: timestamp(4) })), 'SNAPSHOT_TOO_OLD')
    })
  })

  describe('of ranges', () => {
    it('are rejected for a dropped keyspace', () => {
      led.conditions.settings = { ...SETTINGS, wasDropped: (id) => id === DROPPED }
      assert.equal(outcomeOf(led.read(scanOf({ keyspace: DROPPED }))), 'KEYSPACE_UNKNOWN')
    })

    it('are rejected if the shard split while they waited, since it ends earlier than the gateway expects', () => {
      led.lock()
      const call = led.read(scanOf())
      assert.equal(outcomeOf(call), 'open')
      const descriptor = { ...descriptorOf(), epoch: { config: 1, range: 2 } }
      sinon.stub(led.machine, 'descriptor').get(() => descriptor)
      led.leader.applied(true)
      assert.equal(outcomeOf(call), 'STALE_EPOCH')
    })

    it('of the latest versions check leadership after the page is read', async () => {
      led.raft.isLeased = false
      const planScan = sinon.spy(led.machine, 'planScan')
      const call = led.read(scanOf())
      led.turn()
      led.commit()
      await promisesSettle()
      assert.equal(outcomeOf(call), 'open')
      led.turn()
      led.confirmRound()
      await promisesSettle()
      assert.equal(outcomeOf(call), 'page')
      sinon.assert.calledTwice(planScan)
    })

    it('at a timestamp need no leadership check', async () => {
      led.raft.isLeased = false
      const call = led.read(scanOf({ at: led.machine.readBound }))
      await promisesSettle()
      assert.equal(outcomeOf(call), 'page')
    })

    it('report an engine failure as fatal instead of throwing into the code that resumed them', async () => {
      const failure = new Error('the engine has failed')
      sinon.stub(led.engine, 'snapshot').throws(failure)
      led.read(scanOf({ at: led.machine.readBound }))
      await promisesSettle()
      sinon.assert.calledOnceWithExactly(led.fatal, failure)
      led.fatal.resetHistory()
    })

    it('are redirected if leadership is lost while the page is read', async () => {
      const call = led.read(scanOf({ at: led.machine.readBound }))
      led.depose()
      await promisesSettle()
      assert.equal(outcomeOf(call), 'NOT_LEADER')
    })
  })

  describe('that validate a read set', () => {
    const confirmOf = (at: number) =>
      ({
        kind: 'confirm',
        reads: [readCheck('k', 1, 2)],
        ranges: [],
        at: timestamp(at),
      }) as const

    const changedOf = ({ onReadOutcome }: TestRead) => {
      sinon.assert.calledOnce(onReadOutcome)
      const [outcome] = onReadOutcome.firstCall.args
      assert(outcome.kind === 'read' && outcome.reply.kind === 'confirmed')
      return outcome.reply.changed
    }

    it('wait for the read-timestamp bound and writes of their keys, and advance the clock past the reads', () => {
      const confirm = sinon.stub(led.machine, 'confirm').returns({ kind: 'unchanged' })
      const at = led.machine.readBound + 10
      const call = led.read(confirmOf(at))
      assert(led.clock.peek() >= at, 'later timestamps are above the reads')
      led.turn()
      assert(led.raft.batches.at(-1)!.readBound >= at)
      proposeBehind(led)
      led.commit(1)
      sinon.assert.notCalled(confirm)
      led.commit()
      sinon.assert.calledOnce(confirm)
      assert(confirm.firstCall.args[3] >= at, 'expiry is evaluated again at that time or later')
      assert.equal(changedOf(call), undefined)
    })

    it('report which key has changed', () => {
      assert.equal(changedOf(led.read(confirmOf(led.machine.readBound))), keyOfText('k'))
    })

    it('wait for conflicting transactions, and then validate everything again', () => {
      const release = led.lock()
      const call = led.read(confirmOf(led.machine.readBound))
      assert.equal(outcomeOf(call), 'open')
      release()
      assert.equal(changedOf(call), keyOfText('k'))
    })

    it('check the lease last, and validate again after a ReadIndex round', () => {
      const confirm = sinon.stub(led.machine, 'confirm').returns({ kind: 'unchanged' })
      const hasLease = sinon.stub(led.raft, 'hasLease').returns(false)
      const call = led.read(confirmOf(led.machine.readBound))
      assert.equal(outcomeOf(call), 'open')
      sinon.assert.callOrder(confirm, hasLease)
      led.turn()
      confirm.returns({ kind: 'changed', key: keyOfText('k') })
      led.confirmRound()
      assert.equal(changedOf(call), keyOfText('k'), 'the second validation decides')
    })

    it('load uncached rows, and are redirected if the key is in another shard', async () => {
      const confirm = sinon.spy(led.machine, 'confirm')
      const reads = [readCheck('not cached', 0, 2)]
      const call = led.read({ ...confirmOf(led.machine.readBound), reads })
      await promisesSettle()
      sinon.assert.calledTwice(confirm)
      assert.equal(changedOf(call), undefined)
      confirm.restore()
      sinon.stub(led.machine, 'confirm').returns({ kind: 'stale-epoch' })
      assert.equal(outcomeOf(led.read(confirmOf(led.machine.readBound))), 'STALE_EPOCH')
    })
  })

  it('are all rejected once on loss of leadership, whatever they are waiting for', async () => {
    const release = led.lock()
    const forLock = led.read()
    led.raft.isLeased = false
    const inRound = led.read({ keys: [keyOfText('free')] })
    await promisesSettle()
    led.turn()
    const unconfirmed = led.read({ keys: [keyOfText('free')] })
    const { readBound } = led.machine
    const forReadBound = led.read({ at: timestamp(readBound + 1) })
    led.raft.lastIndex++
    const forIndex = led.read({ at: readBound })
    led.raft.lastIndex--
    const forRows = led.read({ keys: [keyOfText('not cached')] })
    const calls = [inRound, unconfirmed, forReadBound, forIndex, forLock, forRows]
    assert.deepEqual(new Set(calls.map(outcomeOf)), new Set(['open']))
    led.depose()
    await promisesSettle()
    assert.deepEqual(new Set(calls.map(outcomeOf)), new Set(['NOT_LEADER']))
    led.confirmRound()
    release()
    for (const { onReadOutcome } of calls) sinon.assert.calledOnce(onReadOutcome)
  })

  it('that wait for a lock fail at their deadline, and no earlier', () => {
    const release = led.lock()
    const call = led.read({}, 5_000)
    led.leader.tick(4_999)
    assert.equal(outcomeOf(call), 'open')
    led.leader.tick(5_000)
    assert.equal(outcomeOf(call), 'DEADLINE')
    release()
    assert.equal(outcomeOf(call), 'DEADLINE')
  })

  it('wait for their own log index, independently of other reads', () => {
    led.submit(write(operationId(2), put('k', 'x')))
    led.turn()
    proposeBehind(led)
    const stuck = led.read({ at: led.machine.readBound })
    led.raft.isLeased = false
    const confirmed = led.read()
    led.turn()
    led.confirmRound(led.raft.lastIndex - 1)
    assert.equal(outcomeOf(confirmed), 'open')
    led.commit(1)
    assert.deepEqual([stuck, confirmed].map(outcomeOf), ['open', 'rows'])
  })

  it('include a leader hint when they are redirected', () => {
    led.raft.isLeased = false
    const call = led.read()
    led.depose()
    const [outcome] = call.onReadOutcome.firstCall.args
    assert(outcome.kind === 'rejected' && outcome.leader === nodeId(2))
  })
})
