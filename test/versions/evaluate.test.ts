import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import { evaluateWrite, type Evaluation } from '../../src/versions/evaluate.ts'
import { NEWEST_RULES } from '../../src/versions/evaluation-rules.ts'
import { redateVersion } from '../../src/versions/store-version.ts'
import { counterOf } from '../../src/versions/vector-clock.ts'
import {
  AS_COUNTER,
  assertSame,
  binary,
  clockOf,
  contextOf,
  explanationOf,
  int,
  KeyModel,
  list,
  text,
} from './support.ts'

const STORE = '@f00d'

/** A key that was written once, and the context that a client then read. */
function readOnce(value = text('base'), options = {}) {
  const model = new KeyModel(options)
  model.written({ value, author: 'ada' })
  return { life: model, context: model.context() }
}

function assertUnknown(evaluation: Evaluation, cause: string): void {
  const { relation, reason, detail } = explanationOf(evaluation)
  assert.deepEqual([relation, reason], ['UNKNOWN', 'UNKNOWN_CONTEXT'])
  assert.deepEqual(detail, { kind: 'unknown', cause })
}

describe('a write without a context', () => {
  it('is the first version of an absent key, with one event of the store', () => {
    const model = new KeyModel()
    const { version, storeDot, outcome } = model.written({ value: int(1), author: 'ada' })
    assert.equal(outcome, 'APPLIED')
    assert.equal(storeDot, true)
    assertSame(version.clock, clockOf({ [STORE]: model.now }))
    assertSame({ dot: version.dot }, { dot: { actor: STORE, counter: model.now } })
    assert.equal(version.author, 'ada')
  })

  it('overwrites the current value and keeps the clock of the key', () => {
    const { life: model } = readOnce()
    model.written({
      value: text('offline'),
      context: model.context(),
      actor: 'tablet',
      ownDots: [1011],
    })
    const { version } = model.written({ value: binary(1) })
    assert.deepEqual(version.clock, clockOf({ [STORE]: model.now, tablet: 1011 }))
  })

  it('never grows the clock, however many authors write', () => {
    const model = new KeyModel()
    for (let i = 0; i < 1000; i++) model.written({ value: int(i), author: `client-${i}` })
    assertSame(model.head!.clock, clockOf({ [STORE]: model.now }))
  })

  it('gets a counter above everything in the clock, including a future-dated edit', () => {
    const { life: model } = readOnce()
    const ahead = model.now + 400
    model.written({ value: text('a'), context: model.context(), actor: 'tablet', ownDots: [ahead] })
    const { version } = model.written({ value: text('b') })
    assert.equal(version.dot.counter, ahead + 1)
    assert.equal(version.timestamp, model.now)
  })

  it('ignores the policy, because it cannot conflict', () => {
    const { life: model } = readOnce(text('x'), { policy: 'abort' })
    assert.equal(model.written({ value: text('y') }).outcome, 'APPLIED')
  })

  it('deletes with a tombstone that continues the clock', () => {
    const { life: model } = readOnce()
    const before = counterOf(model.head!.clock, STORE)
    const deleted = model.written({ expiry: timestamp(99) }).version
    assert.deepEqual([deleted.value, deleted.expiry], [undefined, 0])
    const again = model.written({ value: text('new') }).version
    assert.ok(counterOf(again.clock, STORE) > counterOf(deleted.clock, STORE))
    assert.ok(counterOf(deleted.clock, STORE) > before)
  })

  it("fails an assertion for a write timestamp at or below the head's", () => {
    const { life: model } = readOnce()
    assert.throws(() => model.evaluate({ value: int(1) }, model.now), /not above the head/)
  })
})

describe('a write with the newest context', () => {
  it('is applied, and its clock is the context with one more event', () => {
    const { life: model, context } = readOnce()
    const { outcome, version, conflict } = model.written({ value: text('next'), context })
    assert.equal(outcome, 'APPLIED')
    assert.equal(conflict, undefined)
    assertSame(version.clock, clockOf({ [STORE]: model.now }))
    assert.deepEqual(model.fetched, [], 'history is not read')
  })

  it('is applied under every policy', () => {
    for (const policy of ['auto', 'lww', 'abort', 'text'] as const) {
      const { life: model, context } = readOnce(text('x'), { policy })
      assert.equal(model.written({ value: text('y'), context }).outcome, 'APPLIED')
    }
  })

  it('may re-create a key whose tombstone was read', () => {
    const { life: model } = readOnce()
    model.written({})
    assert.equal(model.written({ value: int(1), context: model.context() }).outcome, 'APPLIED')
  })
})

describe('an offline edit on the newest context', () => {
  it('is applied with its own dot and without a dot of the store', () => {
    const { life: model, context } = readOnce()
    const edit = { value: text('edit'), context, actor: 'tablet', ownDots: [1011] }
    const { version, storeDot } = model.written(edit)
    assert.equal(storeDot, false)
    assert.deepEqual(version.dot, { actor: 'tablet', counter: 1011 })
    assert.deepEqual(version.clock, clockOf({ [STORE]: 1010, tablet: 1011 }))
  })

  it('is reported as applied, without effect, when it is retried', () => {
    const { life: model, context } = readOnce()
    const edit = { value: text('edit'), context, actor: 'tablet', ownDots: [1011] }
    const { version } = model.written(edit)
    assert.deepEqual(model.write(edit), { kind: 'duplicate', version })
  })

  it('is recognized as a duplicate before a failed precondition or another incarnation', () => {
    const model = new KeyModel()
    const create = { value: text('edit'), actor: 'tablet', ownDots: [900], ifAbsent: true }
    model.written(create)
    assert.equal(model.write(create).kind, 'duplicate')
    const context = { ...contextOf(model.head!), incarnation: 'other' }
    assert.equal(model.write({ ...create, context }).kind, 'duplicate')
  })

  it('is still a duplicate after later writes by others', () => {
    const { life: model, context } = readOnce()
    const edit = { value: text('edit'), context, actor: 'tablet', ownDots: [1011] }
    model.written(edit)
    model.written({ value: text('other') })
    assert.equal(model.write(edit).kind, 'duplicate')
  })

  it('follows its own earlier edits of the same chain', () => {
    const { life: model, context } = readOnce()
    const actor = 'tablet'
    model.written({ value: text('1'), context, actor, ownDots: [1011] })
    const { outcome } = model.written({ value: text('2'), context, actor, ownDots: [1011, 1012] })
    assert.equal(outcome, 'APPLIED')
    assert.deepEqual(model.head!.dot, { actor, counter: 1012 })
  })

  it('may carry a whole chain of which no edit has arrived before', () => {
    const { life: model, context } = readOnce()
    model.written({ value: text('3'), context, actor: 'tablet', ownDots: [1011, 1012, 1013] })
    assert.equal(counterOf(model.head!.clock, 'tablet'), 1013)
  })

  it('creates a key that does not exist', () => {
    const model = new KeyModel()
    model.written({ value: text('new'), actor: 'tablet', ownDots: [5] })
    assert.deepEqual(model.head!.clock, clockOf({ tablet: 5 }))
  })
})

describe("a context that cannot be matched to the key's history", () => {
  it('is reported if it is corrupt or belongs to another key', () => {
    const { life: model } = readOnce()
    assertUnknown(model.write({ value: text('x'), context: 'invalid' }), 'MALFORMED')
  })

  it('is reported if it belongs to another incarnation', () => {
    const { life: model } = readOnce()
    const context = { ...contextOf(model.head!), incarnation: 'before-restore' }
    assertUnknown(model.write({ value: text('x'), context }), 'OTHER_INCARNATION')
  })

  it('is reported if it has events that the key never had', () => {
    const { life: model } = readOnce()
    const { head } = model
    const ahead = contextOf({ ...head!, timestamp: timestamp(head!.timestamp + 5) })
    assertUnknown(model.write({ value: text('x'), context: ahead }), 'AHEAD')
    const foreign = contextOf({ ...head!, clock: clockOf({ [STORE]: 1010, phone: 1 }) })
    assertUnknown(model.write({ value: text('x'), context: foreign }), 'AHEAD')
    model.written({ value: text('later') })
    assertUnknown(model.write({ value: text('x'), context: foreign }), 'AHEAD')
  })

  it('is reported if it is ahead for another actor, with or without own dots', () => {
    const { life: model } = readOnce()
    const context = contextOf({ ...model.head!, clock: clockOf({ [STORE]: 1010, phone: 1 }) })
    const edit = { value: text('x'), context, actor: 'tablet', ownDots: [1011] }
    assertUnknown(model.write(edit), 'AHEAD')
  })

  it('is reported if the head lacks one of its events, also under lww, which reads no base', () => {
    const { life, context } = readOnce()
    life.written({ value: text('theirs') })
    const forged = { ...context, clock: clockOf({ [STORE]: 1010, phone: 1005 }) }
    assertUnknown(life.evaluate({ value: text('mine'), context: forged, policy: 'lww' }), 'AHEAD')
  })

  it('is reported if its clock differs from that of its version', () => {
    const { life: model } = readOnce()
    const forged = contextOf({ ...model.head!, clock: clockOf({ [STORE]: 1009 }) })
    model.written({ value: text('later') })
    assertUnknown(model.write({ value: text('x'), context: forged }), 'AHEAD')
  })

  it('is reported if it lacks a previous dot of its actor', () => {
    const { life: model, context } = readOnce()
    model.written({ value: text('1'), context, actor: 'tablet', ownDots: [1011] })
    const lost = { value: text('2'), context, actor: 'tablet', ownDots: [1012] }
    assertUnknown(model.write(lost), 'PREVIOUS_DOT_MISSING')
    for (const policy of ['lww', 'text', 'abort'] as const) {
      assertUnknown(model.write({ ...lost, policy }), 'PREVIOUS_DOT_MISSING')
    }
  })

  it("is reported if its own dot is below the actor's newest", () => {
    const { life: model, context } = readOnce()
    model.written({ value: text('2'), context, actor: 'tablet', ownDots: [1013] })
    const late = { value: text('1'), context, actor: 'tablet', ownDots: [1012] }
    assertUnknown(model.write(late), 'OWN_DOT_OLD')
  })

  it('is reported if it is at or below the GC point of a key without a version', () => {
    const { life: model, context } = readOnce()
    model.written({})
    model.collect()
    assert.equal(model.head, undefined)
    assertUnknown(model.write({ value: text('x'), context }), 'COLLECTED')
    const edit = { value: text('x'), actor: 'tablet', ownDots: [model.gcPoint] }
    assertUnknown(model.write(edit), 'COLLECTED')
    model.written({ ...edit, ownDots: [model.gcPoint + 1] })
  })

  it('is reported if it refers to a version but the key has none', () => {
    const { context } = readOnce()
    assertUnknown(new KeyModel().write({ value: text('x'), context }), 'AHEAD')
  })

  it('is rejected under every policy, and never merged', () => {
    for (const policy of ['auto', 'lww', 'abort', 'text'] as const) {
      const { life: model } = readOnce(int(1), { policy })
      assertUnknown(model.write({ value: int(2), context: 'invalid' }), 'MALFORMED')
    }
  })

  it('is reported if an own dot is at or below the greatest pruned counter', () => {
    const model = new KeyModel({ clockActors: 2 })
    const first = model.context()
    for (const [actor, dot] of [
      ['a', 1001],
      ['b', 1002],
      ['c', 1003],
    ] as const) {
      model.written({ value: text(actor), context: model.context(), actor, ownDots: [dot] })
    }
    assert.equal(model.head!.clock.dropped, 1002)
    const old = { value: text('d'), context: first, actor: 'd', ownDots: [1002] }
    assertUnknown(model.write(old), 'PRUNED')
  })

  it('is reported if part of its chain is at or below the greatest pruned counter', () => {
    const model = new KeyModel({ clockActors: 2 })
    const chain = { actor: 'b', ownDots: [1001, 1005] }
    model.written({ value: text('b'), ...chain })
    model.written({ value: text('a'), context: model.context(), actor: 'a', ownDots: [1006] })
    model.written({ value: text('b'), context: model.context(), actor: 'b', ownDots: [1007] })
    assert.deepEqual(model.head!.clock, clockOf({ b: 1007 }, 1006))
    const next = { value: text('c'), actor: 'b', ownDots: [1001, 1005, 1007, 1008] }
    assertUnknown(model.write(next), 'PRUNED')
  })
})

describe('invalid own dots', () => {
  const rejected: [string, object, RegExp][] = [
    ['no actor', { actor: '', ownDots: [1011] }, /must name its actor/],
    ['the name of the store', { actor: STORE, ownDots: [1011] }, /must not begin with @/],
    ['a name of 65 bytes', { actor: 'ä'.repeat(33), ownDots: [1011] }, /at most 64 bytes/],
    ['a name that is not Unicode', { actor: '\ud800', ownDots: [1011] }, /well-formed/],
    ['dots that fall', { actor: 'a', ownDots: [1012, 1011] }, /rising/],
    ['dots that repeat', { actor: 'a', ownDots: [1011, 1011] }, /rising/],
    ['a dot of zero', { actor: 'a', ownDots: [0] }, /rising positive/],
    ['a fractional dot', { actor: 'a', ownDots: [1011.5] }, /integers/],
    ['a dot not above its context', { actor: 'a', ownDots: [1010] }, /above every counter/],
  ]
  for (const [what, part, message] of rejected) {
    it(`are rejected as malformed: ${what}`, () => {
      const { life: model, context } = readOnce()
      const evaluation = model.write({ value: text('x'), context, ...part })
      assert.equal(evaluation.kind, 'reject')
      assert.equal(evaluation.code, 'INVALID_ARGUMENT')
      assert.match(evaluation.message, message)
    })
  }

  it('are rejected if dated further ahead than the limit, and accepted just below it', () => {
    const { life: model, context } = readOnce()
    const edit = (ahead: number) => ({
      value: text('x'),
      context,
      actor: 'tablet',
      ownDots: [model.now + 1 + ahead],
    })
    const rejection = model.evaluate(edit(501))
    assert.ok(rejection.kind === 'reject' && rejection.code === 'CLOCK_AHEAD')
    assert.equal(model.evaluate(edit(500)).kind, 'write')
  })
})

describe('a stale or concurrent write', () => {
  it('is STALE without own dots and CONCURRENT with them', () => {
    const { life: model, context } = readOnce()
    model.written({ value: text('theirs'), author: 'bob' })
    const stale = explanationOf(model.write({ value: text('mine'), context, author: 'ada' }))
    assert.equal(stale.relation, 'STALE')
    assert.equal(stale.reason, 'INCOMPATIBLE')
    const edit = { value: text('mine'), context, actor: 'tablet', ownDots: [1011] }
    assert.equal(explanationOf(model.write(edit)).relation, 'CONCURRENT')
  })

  it('is explained with base, theirs and mine', () => {
    const { life: model, context } = readOnce()
    model.written({ value: text('theirs'), author: 'bob' })
    const edit = { value: text('mine'), context, actor: 'tablet', ownDots: [1011] }
    const { base, theirs, mine } = explanationOf(model.write(edit))
    assertSame(base, {
      timestamp: 1010,
      clock: clockOf({ [STORE]: 1010 }),
      value: text('base'),
      author: 'ada',
    })
    assert.deepEqual([theirs?.value, theirs?.author], [text('theirs'), 'bob'])
    assert.deepEqual(mine.clock, clockOf({ [STORE]: 1010, tablet: 1011 }))
    assert.deepEqual([mine.value, mine.author, mine.timestamp], [text('mine'), 'tablet', model.now])
  })

  it('requests its base once, by the timestamp of the context', () => {
    const { life: model, context } = readOnce(int(1))
    model.written({ value: int(5) })
    model.write({ value: int(2), context })
    assert.deepEqual(model.fetched, [1010])
  })

  it('merges into a version whose clock covers both sides', () => {
    const { life: model, context } = readOnce(int(10))
    model.written({ value: int(15) })
    const edit = { value: int(12), context, actor: 'tablet', ownDots: [1011], keepExpiry: true }
    const { outcome, version, storeDot, conflict } = model.written(edit)
    assert.equal(outcome, 'MERGED')
    assert.deepEqual(version.value, int(17))
    assert.equal(storeDot, true)
    assert.deepEqual(version.clock, clockOf({ [STORE]: model.now, tablet: 1011 }))
    assert.deepEqual([conflict?.relation, conflict?.reason], ['CONCURRENT', 'RESOLVED'])
    assert.deepEqual(conflict?.base?.value, int(10))
    assert.equal(model.write(edit).kind, 'duplicate')
  })

  it('takes the incoming expiry when it merges', () => {
    const { life: model, context } = readOnce(int(10))
    model.written({ value: int(15), expiry: timestamp(5000) })
    const merge = { value: int(12), context, expiry: timestamp(7000), mergeRules: AS_COUNTER }
    assert.equal(model.written(merge).version.expiry, 7000)
  })

  it('is not resolved under abort, not even when both sides are equal', () => {
    const { life: model, context } = readOnce(text('base'), { policy: 'abort' })
    model.written({ value: text('same') })
    const { reason, base } = explanationOf(model.write({ value: text('same'), context }))
    assert.equal(reason, 'POLICY_ABORT')
    assert.deepEqual(base?.value, text('base'))
  })

  it('merges a delete with an unchanged value, but no put with a deletion', () => {
    const { life: model, context } = readOnce()
    model.written({ value: text('base') })
    assert.equal(model.evaluate({ context }).kind, 'write')
    model.written({ value: text('changed') })
    assert.equal(explanationOf(model.write({ context })).reason, 'INCOMPATIBLE')
    model.written({})
    for (const value of [text('base'), text('mine')]) {
      assert.equal(explanationOf(model.write({ value, context })).reason, 'INCOMPATIBLE')
    }
  })

  it('aborts when a type changed', () => {
    const { life: model, context } = readOnce(int(1))
    model.written({ value: text('one') })
    assert.equal(
      explanationOf(model.write({ value: int(2), context })).reason,
      'INCOMPATIBLE_TYPES',
    )
  })

  it('aborts when the sum does not fit', () => {
    const { life: model, context } = readOnce(int(0))
    model.written({ value: int(2n ** 63n - 1n) })
    const count = { value: int(1), context, mergeRules: AS_COUNTER }
    assert.equal(explanationOf(model.write(count)).reason, 'OVERFLOW')
  })

  it('aborts when both changed the same elements, and reports which', () => {
    const { life: model, context } = readOnce(list('a', 'b', 'c'))
    model.written({ value: list('a', 'x', 'c') })
    const { reason, detail } = explanationOf(model.write({ value: list('a', 'y', 'c'), context }))
    assert.equal(reason, 'OVERLAPPING_EDITS')
    assert.deepEqual(detail, { kind: 'overlap', start: 1, end: 2 })
  })

  it('aborts when the merged value would be too large', () => {
    const { life: model, context } = readOnce(list('a'), { valueByteLimit: 12 })
    model.written({ value: list('a', 'bbb') })
    const { reason } = explanationOf(model.write({ value: list('a', 'ccc'), context }))
    assert.equal(reason, 'WORK_BOUND')
  })

  it('with a collected base resolves equal texts and nothing else', () => {
    const { life: model, context } = readOnce(text('base'))
    model.written({ value: text('theirs') })
    model.collect()
    const { reason, base } = explanationOf(model.write({ value: text('mine'), context }))
    assert.deepEqual([reason, base], ['BASE_GONE', undefined])
    assert.deepEqual(model.fetched, [], 'superseded at the GC point by the head at the latest')
    assert.equal(model.written({ value: text('theirs'), context }).outcome, 'MERGED')
    for (const [theirs, mine] of [
      [int(5), int(5)],
      [list('a'), list('a')],
    ] as const) {
      const other = readOnce(theirs)
      other.life.written({ value: theirs })
      other.life.collect()
      const rejection = explanationOf(other.life.write({ value: mine, context: other.context }))
      assert.equal(rejection.reason, 'BASE_GONE')
    }
  })

  it('is not merged if its base is missing from history', () => {
    const { life: model, context } = readOnce(int(1))
    model.written({ value: int(5) })
    model.history.length = 0
    assert.equal(explanationOf(model.write({ value: int(2), context })).reason, 'BASE_GONE')
  })

  it('is not merged if an earlier edit of its chain was already applied', () => {
    const { life: model, context } = readOnce(int(10))
    const actor = 'tablet'
    model.written({ value: int(11), context, actor, ownDots: [1011] })
    model.written({ value: int(50) })
    const second = { value: int(12), context, actor, ownDots: [1011, 1012] }
    const { reason, base } = explanationOf(model.write(second))
    assert.equal(reason, 'BASE_GONE')
    assert.deepEqual(base?.value, int(10), 'the base is there to be shown')
    const online = { value: int(12), context, author: actor, actor }
    assert.equal(explanationOf(model.write(online)).reason, 'BASE_GONE')
    const other = { value: int(12), context, actor: 'phone', ownDots: [1012], keepExpiry: true }
    assert.deepEqual(model.written(other).version.value, int(52))
  })

  it('is not merged with a base that its writer may have seen expired', () => {
    const model = new KeyModel()
    model.written({ value: int(10), expiry: timestamp(1015) })
    const context = model.context()
    model.written({ value: int(7) })
    assert.ok(model.now >= 1015)
    assert.equal(explanationOf(model.write({ value: int(1), context })).reason, 'BASE_GONE')
  })

  it('does not merge two creations of a counter, but two equal texts', () => {
    const model = new KeyModel()
    model.written({ value: int(5) })
    const create = { actor: 'tablet', ownDots: [900] }
    const { reason, relation } = explanationOf(model.write({ value: int(5), ...create }))
    assert.deepEqual([relation, reason], ['CONCURRENT', 'INCOMPATIBLE'])
    model.written({ value: text('same') })
    assert.equal(model.written({ value: text('same'), ...create }).outcome, 'MERGED')
  })
})

describe('last write wins', () => {
  it('picks the later edit by when it was made, not when it arrived', () => {
    const { life: model, context } = readOnce(text('base'), { policy: 'lww' })
    model.written({ value: text('phone'), context, actor: 'phone', ownDots: [1015] })
    const early = { value: text('tablet'), context, actor: 'tablet', ownDots: [1012] }
    const { outcome, version, storeDot, conflict } = model.written(early)
    assert.equal(outcome, 'LOST')
    assert.deepEqual(version.value, text('phone'))
    assert.deepEqual(version.dot, { actor: 'phone', counter: 1015 })
    assert.equal(version.author, 'phone')
    assert.equal(version.timestamp, model.now, 'a new version all the same: its clock is new')
    assert.deepEqual(version.clock, clockOf({ [STORE]: 1010, phone: 1015, tablet: 1012 }))
    assert.equal(storeDot, false)
    assert.deepEqual(conflict?.mine.value, text('tablet'), 'the loser is kept in the log')
    assert.deepEqual(model.fetched, [], 'the base does not matter')
  })

  it('keeps the dot of an offline edit that wins', () => {
    const { life: model, context } = readOnce(text('base'), { policy: 'lww' })
    model.written({ value: text('tablet'), context, actor: 'tablet', ownDots: [1012] })
    const late = { value: text('phone'), context, actor: 'phone', ownDots: [1015] }
    const { outcome, version, storeDot } = model.written(late)
    assert.equal(outcome, 'WON')
    assert.deepEqual(version.dot, { actor: 'phone', counter: 1015 })
    assert.equal(storeDot, false)
  })

  it("breaks ties between equal counters by the actor's bytes", () => {
    // In UTF-16 the emoji sorts below U+FF5E, in UTF-8 above it.
    for (const [first, second] of [
      ['a', 'b'],
      ['\uff5e', '😀'],
    ] as const) {
      const { life: model, context } = readOnce(text('base'), { policy: 'lww' })
      model.written({ value: text(first), context, actor: first, ownDots: [1012] })
      const other = { value: text(second), context, actor: second, ownDots: [1012] }
      assert.equal(model.written(other).outcome, 'WON')
    }
  })

  it('lets a stale online write win, because it is made now', () => {
    const { life: model, context } = readOnce(text('base'), { policy: 'lww' })
    model.written({ value: text('theirs') })
    const { outcome, version, storeDot } = model.written({ value: text('mine'), context })
    assert.deepEqual([outcome, version.value, storeDot], ['WON', text('mine'), true])
  })

  it('lets a deletion win like any other edit', () => {
    const { life: model, context } = readOnce(text('base'), { policy: 'lww' })
    model.written({ value: text('theirs') })
    assert.equal(model.written({ context }).version.value, undefined)
  })
})

describe('ifAbsent', () => {
  it('rejects a live key under every policy', () => {
    for (const policy of ['auto', 'lww', 'abort', 'text'] as const) {
      const { life: model, context } = readOnce(text('x'), { policy })
      for (const part of [{}, { context }]) {
        const { relation, reason, theirs } = explanationOf(
          model.write({ value: text('x'), ifAbsent: true, ...part }),
        )
        assert.deepEqual([relation, reason], ['EXISTS', 'EXISTS'])
        assert.deepEqual(theirs?.value, text('x'))
      }
    }
  })

  it('accepts an absent key, and a tombstone on which the clock continues', () => {
    const model = new KeyModel({ policy: 'abort' })
    assert.equal(model.written({ value: int(1), ifAbsent: true }).outcome, 'APPLIED')
    const old = model.context()
    const { version } = model.written({})
    const create = { value: int(2), ifAbsent: true, context: old }
    const again = model.written(create)
    assert.equal(again.outcome, 'APPLIED')
    assert.ok(counterOf(again.version.clock, STORE) > counterOf(version.clock, STORE))
  })

  it('accepts an offline creation on a tombstone, with its own dot', () => {
    const { life: model } = readOnce()
    model.written({})
    const create = { value: int(2), ifAbsent: true, actor: 'tablet', ownDots: [900] }
    const { version, storeDot } = model.written(create)
    assert.equal(storeDot, false)
    assert.deepEqual(version.clock, clockOf({ [STORE]: 1020, tablet: 900 }))
  })

  it('still rejects an unknown context', () => {
    const { life: model } = readOnce()
    model.written({})
    const create = { value: int(2), ifAbsent: true, context: 'invalid' as const }
    assertUnknown(model.write(create), 'MALFORMED')
  })
})

describe('the version of a transaction at commit', () => {
  const at = timestamp(2000)

  it("moves the store's dot to the commit timestamp", () => {
    const { life: model } = readOnce()
    const { version, storeDot } = model.written({ value: int(1), author: 'ada' })
    const moved = redateVersion(version, at, storeDot, 'f00d')
    assertSame(moved, {
      ...version,
      timestamp: at,
      clock: clockOf({ [STORE]: 2000 }),
      dot: { actor: STORE, counter: 2000 },
    })
  })

  it('equals the version that would have been created at that timestamp', () => {
    const { life: model, context } = readOnce()
    model.written({ value: int(1), context, actor: 'tablet', ownDots: [1400] })
    for (const commit of [1300, 1500]) {
      const prepared = model.evaluate({ value: int(2) }, 1200)
      const direct = model.evaluate({ value: int(2) }, commit)
      assert.ok(prepared.kind === 'write' && direct.kind === 'write')
      const moved = redateVersion(prepared.version, timestamp(commit), true, 'f00d')
      assert.deepEqual(moved, direct.version)
    }
  })

  it('keeps a dot that the writer supplied', () => {
    const { life: model, context } = readOnce()
    const edit = { value: int(1), context, actor: 'tablet', ownDots: [1011] }
    const { version, storeDot } = model.written(edit)
    assert.deepEqual(redateVersion(version, at, storeDot, 'f00d'), { ...version, timestamp: at })
  })

  it('never moves to an earlier timestamp', () => {
    const { life: model } = readOnce()
    assert.throws(
      () => redateVersion(model.head!, timestamp(5), true, 'f00d'),
      /commit timestamp 5 /,
    )
  })
})

describe('evaluation', () => {
  it('throws if the base is not the version that was requested', () => {
    const { life: model, context } = readOnce(int(1))
    model.written({ value: int(5) })
    const input = {
      evaluation: NEWEST_RULES,
      current: model.head,
      incoming: {
        value: int(2),
        expiry: timestamp(0),
        context,
        actor: '',
        ifAbsent: false,
        author: '',
      },
      policy: 'auto' as const,
      writeTimestamp: timestamp(5000),
      incarnation: 'f00d',
      clockActors: 64,
      valueByteLimit: 1000,
      gcPoint: timestamp(0),
      base: 'unfetched' as const,
    }
    assert.deepEqual(evaluateWrite(input), { kind: 'need-base', timestamp: 1010 })
    const wrong = { ...input, base: model.head! }
    assert.throws(() => evaluateWrite(wrong), /another version was passed/)
  })
})
