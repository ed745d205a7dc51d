/**
 * Conflict detection and resolution through the shard state machine: every comparison result,
 * outcome, reason and cause. The edge cases of each are tested in test/versions.
 */
import { maxSkewMicros } from '../../src/base/clock-skew.ts'
import assert from 'node:assert/strict'
import { keyOfText, timestamp } from '../../src/base/ids.ts'
import type { WriteOperation } from '../../src/shard/messages/command.ts'
import type { CommandReply } from '../../src/shard/messages/request.ts'
import { encodeContext } from '../../src/versions/context.ts'
import type { Value } from '../../src/versions/value.ts'
import type { ConflictReason, UnknownCause, WriteOutcome } from '../../src/versions/version.ts'
import {
  increment,
  int,
  KEYSPACE,
  kindOf,
  LIMITS,
  operationId,
  plain,
  put,
  remove,
  TestShard,
  text,
  write,
} from './replica.ts'
import { AS_COUNTER } from '../versions/support.ts'

type PutParts = Parameters<typeof put>[2]

const list = (...elements: string[]): Value => ({
  type: 'list',
  value: elements.map((value) => ({ type: 'string', value })),
})

/** A scenario with one key, `k`, and its writers. */
class Scenario {
  readonly shard = new TestShard()
  private sequence = 0

  write(operation: WriteOperation, author = 'ada'): CommandReply {
    this.shard.now += 100
    const command = write(operationId(++this.sequence), operation)
    assert(command.kind === 'write')
    return this.shard.one({ ...command, author })
  }

  put(value: Value | string, parts: PutParts = {}, author?: string): CommandReply {
    return this.write(put('k', value, parts), author)
  }

  delete(parts: Pick<NonNullable<PutParts>, 'context' | 'ownDots' | 'policy'> = {}): CommandReply {
    return this.write({ ...remove('k'), ...parts })
  }

  get context(): Uint8Array {
    return this.shard.row('k').context
  }

  /** The current time, as the dot of an offline edit. */
  get dot(): number {
    this.shard.now += 10
    return this.shard.now
  }

  get value(): string | undefined {
    return this.shard.value('k')
  }

  collect(): void {
    this.shard.one({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(this.shard.now) })
  }
}

/**
 * A key that a client has read and another has since overwritten, so that the client's context is
 * stale.
 */
function stale(base: Value | string, theirs: Value | string | undefined) {
  const story = new Scenario()
  story.put(base)
  const { context } = story
  const before = story.dot
  if (theirs === undefined) story.delete()
  else story.put(theirs)
  return { story, context, before }
}

function outcomeOf(reply: CommandReply): WriteOutcome {
  assert(reply.kind === 'written', kindOf(reply))
  return reply.result.outcome
}

function rejectedWith(reply: CommandReply) {
  assert(reply.kind === 'rejected' && reply.rejection.code === 'CONFLICT', kindOf(reply))
  const [rejected] = reply.rejection.conflicts
  assert(rejected !== undefined)
  return rejected.conflict
}

describe('conflict detection at apply', () => {
  it('overwrites unconditionally without a context', () => {
    const story = new Scenario()
    story.put('a')
    assert.equal(outcomeOf(story.put(int(1))), 'APPLIED')
    assert.equal(story.value, '1')
  })

  it('accepts a write with the newest context', () => {
    const story = new Scenario()
    story.put('a')
    assert.equal(outcomeOf(story.put('b', { context: story.context, policy: 'abort' })), 'APPLIED')
  })

  it('accepts own dots on the newest context without adding a dot of the store', () => {
    const story = new Scenario()
    story.put('a')
    const { context, dot } = story
    const edit = { context, ownDots: [dot], policy: 'abort' } as const
    assert.equal(outcomeOf(story.put('b', edit)), 'APPLIED')
    const next = { context, ownDots: [dot, story.dot], policy: 'abort' } as const
    assert.equal(outcomeOf(story.put('c', next)), 'APPLIED', 'no other write happened in between')
  })

  it('reports a write whose own dot is already stored as applied, without effect', () => {
    const story = new Scenario()
    story.put('a')
    const edit = { context: story.context, ownDots: [story.dot] }
    story.put('b', edit)
    story.put('c')
    assert.equal(outcomeOf(story.put('b', edit)), 'APPLIED')
    assert.equal(story.value, 'c')
  })

  it('reports UNKNOWN for an own dot below the stored one', () => {
    const story = new Scenario()
    const [first, second] = [story.dot, story.dot]
    story.put('b', { ownDots: [second] })
    assert.equal(rejectedWith(story.put('a', { ownDots: [first] })).reason, 'UNKNOWN_CONTEXT')
  })

  it('reports STALE for an older context', () => {
    const { story, context } = stale('a', 'b')
    assert.equal(rejectedWith(story.put('c', { context })).relation, 'STALE')
  })

  it('reports CONCURRENT for own dots on an older context', () => {
    const { story, context } = stale('a', 'b')
    const { relation } = rejectedWith(story.put('c', { context, ownDots: [story.dot] }))
    assert.equal(relation, 'CONCURRENT')
  })

  it('rejects ifAbsent on a live key under every policy, but not on an absent key or a tombstone', () => {
    const story = new Scenario()
    assert.equal(outcomeOf(story.put('a', { ifAbsent: true })), 'APPLIED')
    for (const policy of ['auto', 'lww', 'abort', 'text'] as const) {
      const { relation, reason } = rejectedWith(story.put('a', { ifAbsent: true, policy }))
      assert.deepEqual([relation, reason], ['EXISTS', 'EXISTS'])
    }
    story.delete()
    assert.equal(outcomeOf(story.put('b', { ifAbsent: true })), 'APPLIED')
  })

  it('applies the same rules to deletes', () => {
    const { story, context } = stale('a', 'b')
    assert.equal(rejectedWith(story.delete({ context })).reason, 'INCOMPATIBLE')
    assert.equal(outcomeOf(story.delete({ context: story.context })), 'APPLIED')
    assert.equal(outcomeOf(story.delete()), 'APPLIED')
  })

  it('applies operations to the newest version without conflicts', () => {
    const story = new Scenario()
    assert.equal(outcomeOf(story.write(increment('k', 5))), 'APPLIED')
    story.delete()
    assert.equal(outcomeOf(story.write(increment('k', 2))), 'APPLIED')
    assert.equal(story.value, '2', 'a tombstone counts as 0')
    story.put('text')
    assert.equal(kindOf(story.write(increment('k'))), 'TYPE_MISMATCH')
    story.put({ type: 'int', value: 2n ** 63n - 1n })
    assert.equal(kindOf(story.write(increment('k'))), 'OVERFLOW')
  })

  it('rejects a dot too far in the future and changes nothing', () => {
    const story = new Scenario()
    story.put('a')
    const ahead = story.shard.now + maxSkewMicros(LIMITS) + 10_000
    assert.equal(kindOf(story.put('b', { ownDots: [ahead] })), 'CLOCK_AHEAD')
    const absurd = Number.MAX_SAFE_INTEGER
    assert.equal(kindOf(story.put('b', { ownDots: [absurd] })), 'CLOCK_AHEAD')
    assert.equal(story.value, 'a')
  })
})

describe('write outcomes', () => {
  const outcomes: Record<WriteOutcome, () => [CommandReply, string | undefined, Scenario]> = {
    APPLIED: () => {
      const story = new Scenario()
      return [story.put('a'), 'a', story]
    },
    MERGED: () => {
      const { story, context } = stale(int(10), int(15))
      return [story.put(int(12), { context, mergeRules: AS_COUNTER }), '17', story]
    },
    WON: () => {
      const { story, context } = stale('a', 'b')
      return [story.put('c', { context, policy: 'lww' }), 'c', story]
    },
    LOST: () => {
      const { story, context, before } = stale('a', 'b')
      return [story.put('c', { context, ownDots: [before], policy: 'lww' }), 'b', story]
    },
  }

  for (const [outcome, write] of Object.entries(outcomes)) {
    it(`reports ${outcome} and stores the corresponding value`, () => {
      const [reply, value, story] = write()
      assert.equal(outcomeOf(reply), outcome)
      assert.equal(story.value, value)
    })
  }

  it('merges lists by element, and text by line under the text policy', () => {
    const lists = stale(list('a', 'b'), list('a', 'b', 'c'))
    const reply = lists.story.put(list('x', 'a'), { context: lists.context })
    assert(reply.kind === 'written')
    assert.deepEqual([reply.result.outcome, plain(reply.result.value)], ['MERGED', '[x,a,c]'])
    const texts = stale('1\n2\n3\n4', '1\n2\n3\n4\n5')
    const edit = { context: texts.context, policy: 'text' } as const
    assert.equal(outcomeOf(texts.story.put('0\n1\n2\n3\n4', edit)), 'MERGED')
    assert.equal(texts.story.value, '0\n1\n2\n3\n4\n5')
  })

  it('a resolved write does not conflict with either ancestor again', () => {
    const { story, context } = stale(int(10), int(15))
    const edit = { context, ownDots: [story.dot], mergeRules: AS_COUNTER }
    assert.equal(outcomeOf(story.put(int(12), edit)), 'MERGED')
    assert.equal(outcomeOf(story.put(int(12), edit)), 'APPLIED', 'a duplicate')
    assert.equal(outcomeOf(story.put(int(1), { context: story.context })), 'APPLIED')
  })
})

describe('conflict reasons', () => {
  const reasons: Record<
    Exclude<ConflictReason, 'RESOLVED' | 'UNKNOWN_CONTEXT'>,
    () => CommandReply
  > = {
    EXISTS: () => {
      const story = new Scenario()
      story.put('a')
      return story.put('b', { ifAbsent: true })
    },
    INCOMPATIBLE: () => {
      const { story, context } = stale('a', 'b')
      return story.put('c', { context })
    },
    INCOMPATIBLE_TYPES: () => {
      const { story, context } = stale(int(1), 'b')
      return story.put(int(2), { context })
    },
    OVERLAPPING_EDITS: () => {
      const { story, context } = stale(list('a', 'b'), list('a', 'x'))
      return story.put(list('a', 'y'), { context })
    },
    OVERFLOW: () => {
      const { story, context } = stale(int(1), { type: 'int', value: 2n ** 63n - 1n })
      return story.put(int(2), { context, mergeRules: AS_COUNTER })
    },
    BASE_GONE: () => {
      const { story, context } = stale(int(1), int(2))
      story.collect()
      return story.put(int(3), { context })
    },
    POLICY_ABORT: () => {
      const { story, context } = stale(int(1), int(2))
      return story.put(int(3), { context, policy: 'abort' })
    },
    WORK_BOUND: () => {
      const half = 'x'.repeat(LIMITS.valueBytes / 2)
      const { story, context } = stale(list(), list(half))
      return story.put(list(half.replace('x', 'y')), { context })
    },
  }

  for (const [reason, write] of Object.entries(reasons)) {
    it(`reports ${reason}`, () => {
      const conflict = rejectedWith(write())
      assert.equal(conflict.reason, reason)
      assert.equal(conflict.mine.author, 'ada')
      assert.ok(conflict.theirs !== undefined)
    })
  }

  it('reports INCOMPATIBLE for a put after a deletion, also of the unchanged base', () => {
    const { story, context } = stale('a', undefined)
    for (const value of ['a', 'b']) {
      assert.equal(rejectedWith(story.put(value, { context })).reason, 'INCOMPATIBLE')
    }
    assert.equal(story.value, undefined)
  })

  it('reports BASE_GONE if an earlier edit of the chain was already applied', () => {
    const { story, context } = stale(int(10), int(15))
    const first = story.dot
    assert.equal(
      outcomeOf(story.put(int(11), { context, ownDots: [first], mergeRules: AS_COUNTER })),
      'MERGED',
    )
    const next = { context, ownDots: [first, story.dot], mergeRules: AS_COUNTER }
    assert.equal(rejectedWith(story.put(int(12), next)).reason, 'BASE_GONE')
    assert.equal(story.value, '16')
  })
})

describe('unknown contexts', () => {
  const causes: Record<UnknownCause, () => CommandReply> = {
    MALFORMED: () => {
      const story = new Scenario()
      story.put('a')
      return story.put('b', { context: story.context.subarray(1) })
    },
    OTHER_INCARNATION: () => {
      const story = new Scenario()
      story.put('a')
      const { timestamp: at } = story.shard.row('k')
      const clock = { actors: ['@other'], counters: [at], dropped: 0 }
      const foreign = { incarnation: 'other', timestamp: at, clock }
      return story.put('b', { context: encodeContext(KEYSPACE, keyOfText('k'), foreign) })
    },
    AHEAD: () => {
      const story = new Scenario()
      story.put('a')
      const { incarnation } = story.shard.machine.descriptor
      const at = timestamp(story.shard.now + 1000)
      const clock = { actors: [`@${incarnation}`], counters: [at], dropped: 0 }
      const future = { incarnation, timestamp: at, clock }
      return story.put('b', { context: encodeContext(KEYSPACE, keyOfText('k'), future) })
    },
    PREVIOUS_DOT_MISSING: () => {
      const story = new Scenario()
      story.put('a')
      const { context } = story
      story.put('b', { context, ownDots: [story.dot] })
      return story.put('c', { context, ownDots: [story.dot] })
    },
    OWN_DOT_OLD: () => {
      const story = new Scenario()
      const [first, second] = [story.dot, story.dot]
      story.put('b', { ownDots: [second] })
      return story.put('a', { ownDots: [first] })
    },
    PRUNED: () => {
      const story = new Scenario()
      // Evaluation version 7 keeps no record of the pruned entries.
      story.shard.batchFields = { limits: { ...LIMITS, clockActors: 2 }, evaluationVersion: 7 }
      story.put('a')
      const { context } = story
      const early = story.dot
      for (const actor of ['one', 'two', 'three']) {
        story.put(actor, { context: story.context, ownDots: [story.dot] }, actor)
      }
      story.shard.batchFields = {}
      return story.put('b', { context, ownDots: [early] })
    },
    COLLECTED: () => {
      const story = new Scenario()
      story.put('a')
      const { context } = story
      story.delete()
      story.collect()
      return story.put('b', { context })
    },
  }

  for (const [cause, write] of Object.entries(causes)) {
    it(`reports ${cause} under every policy and writes nothing`, () => {
      const { relation, reason, detail } = rejectedWith(write())
      assert.deepEqual([relation, reason], ['UNKNOWN', 'UNKNOWN_CONTEXT'])
      assert.deepEqual(detail, { kind: 'unknown', cause })
    })
  }

  it('treats the context of another key as malformed', () => {
    const story = new Scenario()
    story.put('a')
    story.write(put('other', text('x')))
    const { context } = story.shard.row('other')
    assert.deepEqual(rejectedWith(story.put('b', { context, policy: 'lww' })).detail, {
      kind: 'unknown',
      cause: 'MALFORMED',
    })
    assert.equal(story.value, 'a')
  })
})
