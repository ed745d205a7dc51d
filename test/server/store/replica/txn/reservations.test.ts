import assert from 'node:assert/strict'
import { keyOfText, timestamp } from '../../../../../src/base/ids.ts'
import {
  RESERVATION_LEASE_MS,
  STARVATION_MICROS,
} from '../../../../../src/base/reservation-limits.ts'
import { tokenOf } from '../../../../../src/model/token.ts'
import type { Command, WriteOperation } from '../../../../../src/shard/messages/command.ts'
import type { ReservedKey } from '../../../../../src/shard/messages/request.ts'
import type { ReadCheck } from '../../../../../src/txn/types.ts'
import {
  abort,
  commit,
  KEYSPACE,
  operationId,
  plain,
  prepare,
  prepareTimestampOf,
  put,
  readCheck,
  resolve,
  RULES,
  write,
} from '../../../../shard/replica.ts'
import { outcomeOf, TestLeader, type TestCall, type TestRead } from '../test-leader.ts'

const K = { keyspace: KEYSPACE, key: keyOfText('k') }
const WAIT_MS = 400

function reserve(led: TestLeader, sequence: number, key: Partial<ReservedKey> = {}): TestRead {
  return led.read({
    kind: 'reserve',
    id: operationId(sequence),
    age: led.clock.now(),
    isOrdered: true,
    isLast: true,
    waitMs: WAIT_MS,
    keys: [{ ...K, mode: 'update', withRow: true, ...key }],
  })
}

function replyOf(call: TestRead) {
  const [outcome] = call.onReadOutcome.firstCall.args
  assert(outcome.kind === 'read' && outcome.reply.kind === 'reserved', outcomeOf(call))
  return outcome.reply
}

const valueOf = (call: TestRead) => plain(replyOf(call).rows[0]?.value)

function readOf(call: TestRead): ReadCheck {
  const { rows, readAt } = replyOf(call)
  return readCheck('k', rows[0]!.timestamp, readAt)
}

function transact(sequence: number, reads: ReadCheck[], ...then: WriteOperation[]): Command {
  const identity = { id: operationId(sequence), lowWater: 0, author: '' }
  return { kind: 'transact', ...identity, reads, ranges: [], compares: [], then, otherwise: [] }
}

function settle(led: TestLeader): void {
  for (let round = 0; round < 3; round++) {
    led.turn()
    led.commit()
  }
}

async function pass(led: TestLeader, ms: number): Promise<void> {
  await led.time.pass(ms)
  led.leader.tick(led.time.monotonicMs())
  settle(led)
}

function votedAt(call: TestCall) {
  const [outcome] = call.onOutcome.firstCall.args
  assert(outcome.kind === 'reply', outcomeOf(call))
  return prepareTimestampOf(outcome.reply)
}

describe('reservations of ranges on a leader', () => {
  const partition = keyOfText('{p}')
  const token = tokenOf(KEYSPACE, partition, { kind: 'key' })
  const rangeOf = (start: string, end: string) => {
    return {
      keyspace: KEYSPACE,
      token,
      start: keyOfText(`{p}${start}`),
      end: keyOfText(`{p}${end}`),
    }
  }
  const reserveRange = (
    led: TestLeader,
    sequence: number,
    [start, end]: string,
    mode: ReservedKey['mode'] = 'update',
  ) =>
    reserve(led, sequence, { key: partition, mode, withRow: false, range: rangeOf(start!, end!) })
  const insert = (sequence: number, key: string) => transact(sequence, [], put(key, 'x'))

  it('queue if they overlap, unless both only read', () => {
    const led = new TestLeader()
    const calls = [
      reserveRange(led, 10, 'ad'),
      reserveRange(led, 11, 'ce'),
      reserveRange(led, 12, 'mo', 'read'),
      reserveRange(led, 13, 'np', 'read'),
      reserveRange(led, 14, 'op'),
      reserveRange(led, 15, 'pz'),
    ]
    const waits = () => calls.map((call) => outcomeOf(call) === 'open')
    assert.deepEqual(waits(), [false, true, false, false, true, false])
    led.submit(insert(10, '{p}c'))
    led.turn()
    assert.equal(outcomeOf(calls[1]!), 'open', "granted before the holder's write is applied")
    const { writeTimestamp } = led.raft.entries[0]!.batch
    led.commit()
    assert(replyOf(calls[1]!).readAt >= writeTimestamp)
  })

  it('make writes into the range wait, and no others', async () => {
    const led = new TestLeader()
    reserveRange(led, 10, 'bd', 'read')
    const calls = ['{p}b', '{p}a', '{p}d', '{q}c'].map((key, at) =>
      led.submit(insert(20 + at, key)),
    )
    settle(led)
    assert.deepEqual(calls.map(outcomeOf), ['open', 'transacted', 'transacted', 'transacted'])
    await pass(led, RESERVATION_LEASE_MS)
    assert.equal(outcomeOf(calls[0]!), 'transacted')
  })

  it('turn away a commit that has scanned the range and writes into it', () => {
    const led = new TestLeader()
    const { readAt } = replyOf(reserveRange(led, 10, 'bd'))
    const ranges = [{ ...rangeOf('a', 'z'), readAt, rows: [] }]
    assert.equal(outcomeOf(led.submit({ ...insert(11, '{p}c'), ranges } as Command)), 'RETRY')
  })

  it('turn away only the younger holder of a key, and none that they wait for', () => {
    const led = new TestLeader()
    reserve(led, 10, { key: keyOfText('older') })
    reserveRange(led, 11, 'bd')
    reserve(led, 12, { key: keyOfText('younger') })
    reserve(led, 13)
    const turnedAway = led.submit(insert(12, '{p}c'))
    const older = led.submit(insert(10, '{p}c'))
    reserve(led, 11)
    const awaited = led.submit(insert(13, '{p}c'))
    settle(led)
    assert.deepEqual([turnedAway, older, awaited].map(outcomeOf), [
      'RETRY',
      'transacted',
      'transacted',
    ])
  })

  it('are granted only after a prepared write into the range is committed', () => {
    const led = new TestLeader()
    const prepared = led.submit(prepare(operationId(10), [put('{p}c', 'x')]))
    settle(led)
    const granted = reserveRange(led, 11, 'bd')
    assert.equal(outcomeOf(granted), 'open')
    const at = timestamp(votedAt(prepared) + 50)
    led.submit(commit(operationId(10), at))
    settle(led)
    assert(replyOf(granted).readAt >= at)
  })
})

describe('reservations on a leader', () => {
  it("pass to the next transaction, with the new row, once the holder's commit is applied", () => {
    const led = new TestLeader()
    const [first, second] = [reserve(led, 10), reserve(led, 11)]
    assert.deepEqual([valueOf(first), outcomeOf(second)], ['first', 'open'])
    const committed = led.submit(transact(10, [readOf(first)], put('k', 'second')))
    led.turn()
    assert.equal(outcomeOf(second), 'open')
    led.commit()
    assert.deepEqual([outcomeOf(committed), valueOf(second)], ['transacted', 'second'])
  })

  it('are granted without waiting for writes of other keys', () => {
    const led = new TestLeader()
    const other = led.submit(write(operationId(2), put('other', 'x')))
    led.turn()
    const granted = reserve(led, 10)
    assert.deepEqual([valueOf(granted), outcomeOf(other)], ['first', 'open'])
    const { writeTimestamp } = led.raft.entries[0]!.batch
    assert(replyOf(granted).readAt < writeTimestamp, 'the snapshot is below the open write')
  })

  it('do not take the commit of an earlier use of the id for that of the holder', () => {
    const led = new TestLeader()
    const command = prepare(operationId(10), [put('k', 'undecided')])
    const prepared = led.submit({ ...command, requestHash: 7 })
    settle(led)
    led.submit(commit(operationId(10), votedAt(prepared) - 1))
    assert.equal(outcomeOf(reserve(led, 11)), 'open')
  })

  it('pass on with the row of a decided commit, whose entry the next prepare shares', () => {
    const led = new TestLeader()
    const prepareBy = (sequence: number, held: TestRead) =>
      led.submit(
        prepare(operationId(sequence), [put('k', `by ${sequence}`)], { reads: [readOf(held)] }),
      )
    const prepared = prepareBy(10, reserve(led, 10))
    const second = reserve(led, 11)
    settle(led)
    assert.equal(outcomeOf(second), 'open')
    // Another participant has voted later.
    const at = timestamp(votedAt(prepared) + 50)
    led.submit(commit(operationId(10), at))
    assert.deepEqual([valueOf(second), replyOf(second).readAt >= at], ['by 10', true])
    const next = prepareBy(11, second)
    settle(led)
    assert.deepEqual([outcomeOf(next), led.raft.batches.at(-1)!.commands.length], ['prepared', 2])
    const stored = led.machine.getAt({ kind: 'get', ...K, keys: [K.key], at }, RULES)
    assert.deepEqual(stored, { kind: 'rows', rows: replyOf(second).rows })
  })

  it('never pass on the row of a transaction that aborts', () => {
    const led = new TestLeader()
    led.submit(prepare(operationId(10), [put('k', 'aborted')]))
    settle(led)
    const granted = reserve(led, 11)
    led.submit(abort(operationId(10)))
    settle(led)
    assert.equal(valueOf(granted), 'first')
  })

  it('let a fence wait for the entry of their holder', () => {
    const led = new TestLeader()
    const held = reserve(led, 10)
    led.submit(resolve(operationId(2), []))
    led.turn()
    led.submit(transact(10, [readOf(held)], put('k', 'x')))
    led.turn()
    assert.deepEqual(
      led.raft.entries.map(({ batch }) => batch.commands.length),
      [2],
    )
  })

  it('wait for a transaction that was prepared without one', () => {
    const led = new TestLeader()
    const prepared = led.submit(prepare(operationId(10), [put('k', 'two-phase')]))
    settle(led)
    const granted = reserve(led, 11)
    led.submit(commit(operationId(10), votedAt(prepared) + 50_000))
    settle(led)
    assert.equal(valueOf(granted), 'two-phase')
  })

  it('let a lock queue move on when they reject the prepare at its head', () => {
    const led = new TestLeader()
    const age = led.clock.now()
    const prepareAt = (sequence: number, at: number) =>
      led.submit(prepare(operationId(sequence), [put('k', 'x')], { age: at }))
    const locking = prepareAt(10, age)
    settle(led)
    const queued = [prepareAt(11, age - 1), prepareAt(12, age - 2)]
    const granted = reserve(led, 13)
    led.submit(commit(operationId(10), votedAt(locking)))
    settle(led)
    assert.deepEqual([...queued, granted].map(outcomeOf), ['RETRY', 'RETRY', 'reserved'])
  })

  it('end when the prepare of their holder is rejected', () => {
    const led = new TestLeader()
    reserve(led, 10)
    const next = reserve(led, 11)
    led.submit(prepare(operationId(10), [put('k', 'x')], { reads: [readCheck('k', 1, 2)] }))
    settle(led)
    assert.equal(valueOf(next), 'first')
  })

  it('make plain writes wait their turn, and never plain reads', () => {
    const led = new TestLeader()
    reserve(led, 10)
    const token = tokenOf(K.keyspace, K.key, RULES.partition)
    const range = { ...K, token, partition: K.key, start: keyOfText(''), end: keyOfText('') }
    const writes = [
      led.submit({ kind: 'delete-range', id: operationId(2), lowWater: 0, author: '', ...range }),
      led.submit(write(operationId(3), put('k', 'plain'))),
      led.submit(transact(4, [], put('k', 'blind'))),
    ]
    const next = reserve(led, 11)
    settle(led)
    assert.deepEqual([...writes, led.read()].map(outcomeOf), ['open', 'open', 'open', 'rows'])
    led.read({ kind: 'release', id: operationId(10) })
    settle(led)
    assert.deepEqual(writes.map(outcomeOf), ['range-deleted', 'written', 'transacted'])
    assert.equal(valueOf(next), 'blind')
  })

  it('keep the writes that wait in their order of arrival', () => {
    const led = new TestLeader()
    reserve(led, 2)
    for (const sequence of [9, 10, 11])
      led.submit(write(operationId(sequence), put('k', `${sequence}`)))
    led.read({ kind: 'release', id: operationId(2) })
    const next = reserve(led, 3)
    settle(led)
    assert.equal(valueOf(next), '11')
  })

  it('of blind writers let other writes through', () => {
    const led = new TestLeader()
    const before = led.submit(write(operationId(2), put('k', 'before')))
    assert.equal(replyOf(reserve(led, 10, { mode: 'write', withRow: false })).isHeld, true)
    const after = led.submit(write(operationId(3), put('k', 'after')))
    settle(led)
    assert.deepEqual([before, after].map(outcomeOf), ['written', 'written'])
  })

  it('never make a plain write miss its deadline', async () => {
    const led = new TestLeader()
    reserve(led, 10)
    const nowMs = led.time.monotonicMs()
    const [urgent, patient] = [80, 800].map((timeoutMs, i) =>
      led.submit(write(operationId(2 + i), put('k', 'x')), { deadlineMs: nowMs + timeoutMs }),
    )
    await pass(led, 550)
    assert.deepEqual([urgent!, patient!].map(outcomeOf), ['written', 'open'])
    await pass(led, 50)
    assert.equal(outcomeOf(patient!), 'written')
  })

  it('reject an optimistic commit of the key, unless it may be logged or has been starving', () => {
    const led = new TestLeader()
    const reads = [readOf(reserve(led, 10))]
    const age = led.clock.peek()
    const old = age - 2 * STARVATION_MICROS
    const calls = [
      led.submit(transact(2, reads, put('k', 'x'))),
      led.submit(prepare(operationId(3), [put('k', 'x')], { age })),
      led.submit(transact(4, reads, put('k', 'resent')), { mustLog: true }),
      led.submit(transact(4, reads, put('k', 'resent'))),
      led.submit(transact(5, reads, put('k', 'x')), { age: old }),
      led.submit(prepare(operationId(6), [put('k', 'x')], { age: old })),
    ]
    settle(led)
    const expected = ['RETRY', 'RETRY', 'transacted', 'recorded', 'rejected', 'prepared']
    assert.deepEqual(calls.map(outcomeOf), expected)
  })

  it('do not replace validation: a holder whose key was written anyway loses', async () => {
    const led = new TestLeader()
    const held = reserve(led, 10)
    const late = led.submit(write(operationId(2), put('k', 'meanwhile')))
    await pass(led, RESERVATION_LEASE_MS)
    const committed = led.submit(transact(10, [readOf(held)], put('k', 'lost')))
    settle(led)
    assert.deepEqual([late, committed].map(outcomeOf), ['written', 'rejected'])
    assert.equal(led.environment.meters.expiredReservations, 1)
  })

  it('tell a waiting request to ask again, and refuse the id of a finished transaction', async () => {
    const led = new TestLeader()
    reserve(led, 10)
    const waiting = reserve(led, 11)
    await pass(led, WAIT_MS)
    assert.equal(replyOf(waiting).isHeld, false)
    assert.equal(outcomeOf(reserve(led, 1, { key: keyOfText('free') })), 'RETRY')
  })

  it('serve rows only at or above the minimum timestamp', () => {
    const led = new TestLeader()
    led.submit(write(operationId(2), put('other', 'x')))
    led.turn()
    const at = timestamp(led.clock.now() + 10)
    const keys = [{ ...K, mode: 'update', withRow: true } as const]
    const terms = { isOrdered: true, isLast: true, waitMs: WAIT_MS }
    const granted = led.read({ kind: 'reserve', id: operationId(10), age: at, at, keys, ...terms })
    assert.equal(replyOf(granted).readAt, at)
  })

  it('end with the term, and keep the shard awake until then', async () => {
    const led = new TestLeader()
    reserve(led, 10)
    const calls = [reserve(led, 11), led.submit(write(operationId(2), put('k', 'x')))]
    await pass(led, 1)
    led.leader.canHibernate()
    assert.equal(led.leader.canHibernate(), false)
    led.depose()
    assert.deepEqual(calls.map(outcomeOf), ['NOT_LEADER', 'NOT_LEADER'])
  })
})
