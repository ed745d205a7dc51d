/** What takes months or an upgrade: the expiry of receipts, and creation times. */
import assert from 'node:assert/strict'
import { keyOfText, keyspaceId, timestamp } from '../../src/base/ids.ts'
import type { Command, WriteOperation } from '../../src/shard/messages/command.ts'
import { encodeContext } from '../../src/versions/context.ts'
import { offlineBaseOf } from '../../src/versions/offline-base.ts'
import type { OfflineWrite } from '../../src/versions/offline-write.ts'
import {
  commit,
  increment,
  int,
  KEYSPACE,
  operationId,
  outlined,
  prepare,
  prepareTimestampOf,
  put,
  remove,
  RULES,
  SECOND,
  TestShard,
  write,
} from './replica.ts'

const DAY = 86_400 * SECOND
const COMPANION = keyspaceId(KEYSPACE + 2 ** 31)
const WRITER = 'w'.repeat(16)

let shard: TestShard
let sequence: number

const nextId = () => ({ ...operationId(++sequence), expiry: timestamp(shard.now + 60 * SECOND) })
const createdAt = () =>
  shard.machine.internals.heads.peek(KEYSPACE, keyOfText('k'))!.version!.recreatedAt

function resultOf(command: Command): string {
  const reply = shard.one(command)
  if (reply.kind === 'written') return reply.result.outcome
  assert(reply.kind === 'rejected', reply.kind)
  return reply.rejection.conflicts[0]?.conflict.reason ?? reply.rejection.code
}

const run = (operation: WriteOperation) => resultOf(write(nextId(), operation))

/** An offline increment by 1 of the key's current value. */
function edit(more: Partial<OfflineWrite> = {}, parts = {}): WriteOperation {
  const { context, value: base, expiry } = shard.row('k')
  const value = int(Number(base?.value ?? 0) + 1)
  const offline = {
    edits: [{ writer: WRITER, first: 1, last: 1 }],
    date: shard.now,
    since: shard.now,
    start: 'same',
    relative: true,
    ownAt: 0,
    createdBy: 0,
    tests: [],
    ...offlineBaseOf(base, value, true),
    ...more,
  } as const
  return put('k', value, { context, expiry, keepExpiry: true, offline, ...parts })
}

function start(): void {
  shard = new TestShard()
  shard.batchFields = { keyspaces: [RULES, { ...RULES, id: COMPANION }] }
  sequence = 0
}

describe('a receipt in a shard', () => {
  beforeEach(start)

  it('refuses its edit for 90 days, after which the edit is too old, and its row is deleted', () => {
    const once = edit()
    const [startedAt, rows] = [
      shard.now,
      () => shard.replica.engine.stored().filter(({ key }) => key.includes(WRITER)),
    ]
    assert.equal(run(once), 'APPLIED')
    shard.restart()
    shard.now = startedAt + 90 * DAY
    assert.equal(run(once), 'ALREADY_STORED')
    assert.equal(rows().length, 1)
    shard.now += DAY
    assert.equal(run(once), 'RECEIPT_EXPIRED')
    shard.collect(COMPANION)
    shard.replica.flush()
    while (shard.replica.sweep() > 0) shard.replica.flush()
    assert.deepEqual([rows(), shard.value('k')], [[], '1'])
  })

  it('is read with its value if that is in a large row', () => {
    shard.machine.storeLargeAs(outlined(4))
    const once = edit()
    assert.equal(run(once), 'APPLIED')
    shard.restart()
    assert.equal(shard.replica.engine.stored().filter(({ key }) => key.includes(WRITER)).length, 2)
    assert.equal(run(once), 'ALREADY_STORED')
  })

  it('refuses with messages that are stored, and so never change', () => {
    const messageOf = (operation: WriteOperation): string | false => {
      const reply = shard.one(write(nextId(), operation))
      return reply.kind === 'rejected' && reply.rejection.message
    }
    assert.deepEqual([edit({ since: 1 }), edit(), edit()].map(messageOf), [
      'key "k": its edits are over 90 days old, and an earlier commit may have stored them',
      false,
      'key "k": an earlier commit has stored one of its edits',
    ])
  })

  it('outlasts an edit whose time came from a clock that is ahead', () => {
    const since = shard.now + SECOND / 5
    const once = edit({ since })
    run(once)
    shard.now = since + 90 * DAY
    assert.equal(run(once), 'ALREADY_STORED')
  })

  it('is not needed by an edit that is younger than 90 days, or of unknown age', () => {
    const late = edit()
    const undated = edit({ since: 0, edits: [{ writer: WRITER, first: 2, last: 2 }] })
    shard.now += 90 * DAY
    assert.equal(run(late), 'APPLIED')
    shard.now += 90 * DAY
    assert.equal(run(undated), 'MERGED')
  })

  it('lives from the commit of a transaction that was prepared long before', () => {
    const [once, id] = [edit({ since: 0 }), nextId()]
    const preparedAt = prepareTimestampOf(shard.one(prepare(id, [once])))
    shard.restart()
    shard.one(commit(id, preparedAt + DAY))
    shard.now = preparedAt + 91 * DAY
    assert.equal(run(once), 'ALREADY_STORED')
  })

  it('can be stored alone, and then excludes other writes of its key until its commit', () => {
    run(put('k', int(1)))
    const alone = (last: number) => {
      const edits = [{ writer: WRITER, first: 1, last }]
      return { ...remove('k'), offline: edit({ edits, receiptsOnly: true }).offline }
    }
    const [before, id] = [shard.row('k'), nextId()]
    const preparedAt = prepareTimestampOf(shard.one(prepare(id, [alone(2)])))
    for (const other of [alone(1), edit()])
      assert.equal(shard.one(write(nextId(), other)).kind, 'locked')
    shard.one(commit(id, preparedAt))
    assert.deepEqual([run(alone(1)), run(edit())], ['ALREADY_STORED', 'ALREADY_STORED'])
    const edits = [{ writer: WRITER, first: 3, last: 3 }]
    const next = { ...alone(3), offline: { ...alone(3).offline, edits } }
    assert.deepEqual([run(next), run(next), shard.row('k')], ['LOST', 'ALREADY_STORED', before])
  })

  it('is not left by a conflict, which is explained even with the greatest counter', () => {
    run(put('k', int(1)))
    const clock = { actors: ['ada'], counters: [Number.MAX_SAFE_INTEGER], dropped: 0 }
    const seen = {
      incarnation: shard.machine.descriptor.incarnation,
      timestamp: timestamp(shard.now),
      clock,
    }
    const forged = edit(
      {},
      { context: encodeContext(KEYSPACE, keyOfText('k'), seen), policy: 'abort' },
    )
    assert.equal(run(forged), 'POLICY_ABORT')
    shard.restart()
    assert.equal(run(edit()), 'APPLIED')
  })

  it('is prepared only for a commit before the value that was edited expires', () => {
    const expiry = timestamp(shard.now + 10 * SECOND)
    run(put('k', int(1), { expiry }))
    const prepared = shard.one(
      prepare(nextId(), [edit({}, { policy: 'lww', keepExpiry: undefined, expiry: 0 })]),
    )
    assert(prepared.kind === 'participant' && prepared.response.kind === 'prepared')
    assert.equal(prepared.response.leastExpiry, expiry)
  })
})

describe('the creation time of a value', () => {
  const atEvaluation = (evaluationVersion: number): void => {
    shard.batchFields = { ...shard.batchFields, evaluationVersion }
  }
  beforeEach(start)

  for (const author of ['', 'ada', 'a'.repeat(200)]) {
    it(`is kept by every kind of write of an author of ${author.length} bytes`, () => {
      const as = (operation: WriteOperation) =>
        shard.one({ ...write(nextId(), operation), author } as Command)
      as(put('k', int(1)))
      const { timestamp: first } = shard.row('k')
      for (const next of [
        () => put('k', int(2)),
        () => increment('k'),
        () => put('k', int(3), { context: shard.row('k').context }),
        () => put('k', 'x'.repeat(5_000)),
        () => put('k', 'y'),
      ]) {
        shard.collect()
        as(next())
        assert.equal(createdAt(), first)
      }
      as(remove('k'))
      as(put('k', int(1)))
      assert.equal(createdAt(), shard.row('k').timestamp)
    })
  }

  it('is in older entries only after a deletion that the GC point has not passed', () => {
    atEvaluation(10)
    run(put('k', 'first'))
    run(put('k', 'second'))
    assert.equal(createdAt(), undefined)
    run(remove('k'))
    run(put('k', 'third'))
    const { timestamp: again } = shard.row('k')
    run(put('k', 'fourth'))
    assert.equal(createdAt(), again)
    shard.collect()
    run(put('k', 'fifth'))
    assert.equal(createdAt(), undefined)
  })

  it('is not missed by an edit of a value from before the upgrade', () => {
    atEvaluation(10)
    run(put('k', int(10)))
    shard.collect()
    atEvaluation(11)
    const offline = edit()
    run(put('k', int(20)))
    shard.collect()
    assert.deepEqual([run(offline), shard.value('k')], ['MERGED', '21'])
  })

  it('is not missed by an online merge whose base is still in history', () => {
    atEvaluation(10)
    run(put('k', 'read'))
    const { context } = shard.row('k')
    shard.collect()
    run(put('k', 'other'))
    atEvaluation(11)
    run(put('k', 'read'))
    assert.equal(run(put('k', 'mine', { context })), 'MERGED')
  })

  for (const isOverwritten of [false, true]) {
    it(`is unknown after a collected deletion before the upgrade${isOverwritten ? ', and a put' : ''}`, () => {
      atEvaluation(10)
      run(put('k', int(10)))
      const offline = edit()
      run(remove('k'))
      shard.collect()
      run(put('k', int(1)))
      atEvaluation(11)
      if (isOverwritten) run(put('k', int(2)))
      assert.equal(run(offline), isOverwritten ? 'INCOMPATIBLE' : 'BASE_GONE')
    })
  }

  it('tells a value that the same actor created again from the one that was read', () => {
    run(edit({ edits: [{ writer: 'a'.repeat(16), first: 1, last: 1 }] }))
    const stale = edit()
    run(remove('k'))
    shard.collect()
    run(edit({ edits: [{ writer: 'b'.repeat(16), first: 1, last: 1 }], date: 1 }))
    assert.equal(run(stale), 'INCOMPATIBLE')
  })

  it('does not make the base a head that another commit has changed', () => {
    const both = edit({}, { value: int(5) })
    run(both)
    const { timestamp: ownAt } = shard.row('k')
    const edits = [{ writer: WRITER, first: 2, last: 2 }]
    const next = { edits, ownAt, createdBy: ownAt, ...offlineBaseOf(int(1), int(2), true) }
    assert.equal(run(edit(next, { value: int(2), context: new Uint8Array(0) })), 'MERGED')
    assert.equal(shard.value('k'), '6')
  })
})
