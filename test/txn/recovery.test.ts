import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import { rejection, TIMING } from './commit-model.ts'
import { committed, GONE, list, listOf, prepared, RecoveryScript } from './script.ts'

const PAIR = list(2)
const FENCED = { kind: 'rejected', rejection: rejection('RETRY', 'fenced') } as const

describe('recovery', () => {
  it('queries all participants, and commits at the highest timestamp if all are prepared', () => {
    const script = new RecoveryScript(PAIR)
    assert.deepEqual(script.take(), ['resolve 0 [0 1]', 'resolve 1 [0 1]'])
    assert.deepEqual(script.respond(0, prepared(20, PAIR)), [])
    assert.deepEqual(script.respond(1, prepared(10, PAIR)), [
      'decided committed at 20',
      'commit 0 at 20',
      'commit 1 at 20',
    ])
  })

  it('aborts on an abort record, and drops the prepare records of the others', () => {
    const script = new RecoveryScript(list(3))
    script.respond(0, prepared(20, list(3)))
    const reported = script.respond(1, FENCED)
    assert.deepEqual(reported.slice(-3), [
      'decided aborted RETRY',
      'abort 0 [0 1 2] RETRY',
      'abort 2 [0 1 2] RETRY',
    ])
    script.respond(2, FENCED)
    assert.deepEqual(script.respond(0, FENCED), ['done'])
  })

  it('commits if any participant has committed, regardless of the other responses', () => {
    const script = new RecoveryScript(list(3))
    script.respond(0, GONE)
    script.respond(1, prepared(20, list(3)))
    const reported = script.respond(2, committed(25, list(3)))
    assert.ok(reported.includes('decided committed at 25'))
    assert.ok(reported.includes('commit 1 at 25'))
  })

  describe('when a participant has no record, past expiry or below the mark', () => {
    it('reports aborted only after an abort has found a prepare record', () => {
      const script = new RecoveryScript(PAIR)
      script.respond(0, GONE)
      assert.deepEqual(script.respond(1, prepared(20, PAIR)), ['abort 1 [0 1] RETRY'])
      assert.deepEqual(script.respond(1, FENCED), ['decided aborted RETRY', 'done'])
    })

    it('reports committed if the abort finds a commit that was not yet forgotten', () => {
      const script = new RecoveryScript(PAIR)
      script.respond(0, GONE)
      script.respond(1, prepared(20, PAIR))
      script.take()
      assert.deepEqual(script.respond(1, committed(20, PAIR)), [
        'decided committed at 20',
        'commit 0 at 20',
        'commit 1 at 20',
      ])
    })

    it('reports expired if the abort finds no record either', () => {
      const script = new RecoveryScript(PAIR)
      script.respond(0, GONE)
      script.respond(1, prepared(20, PAIR))
      assert.deepEqual(script.respond(1, GONE), ['decided expired', 'done'])
    })

    it('does not mistake a response to an abort for an acknowledgment of the later commit', () => {
      const script = new RecoveryScript(list(3))
      script.respond(0, GONE)
      script.respond(1, prepared(20, list(3)))
      script.respond(2, prepared(21, list(3)))
      const ticketOfAbort = script.ticketOf(1)
      script.respond(2, committed(21, list(3)))
      for (const index of [0, 2]) script.machine.acknowledged(0, script.ticketOf(index))
      script.take()
      script.machine.acknowledged(0, ticketOfAbort)
      assert.deepEqual(script.take(), [])
      script.machine.acknowledged(0, script.ticketOf(1))
      assert.deepEqual(script.take(), ['done'])
    })

    it('waits for all responses before it treats a missing record as a no vote', () => {
      const script = new RecoveryScript(list(3))
      script.take()
      script.respond(0, GONE)
      assert.deepEqual(script.respond(1, prepared(20, list(3))), [])
    })

    it('reports expired, never aborted, if no participant has a record', () => {
      const script = new RecoveryScript(PAIR)
      script.take()
      assert.deepEqual(script.respond(0, GONE), [])
      assert.deepEqual(script.respond(1, GONE), ['decided expired', 'done'])
    })

    it('reports aborted if another participant has an abort record', () => {
      const script = new RecoveryScript(PAIR)
      script.respond(0, GONE)
      assert.deepEqual(script.respond(1, FENCED).slice(-2), ['decided aborted RETRY', 'done'])
    })

    it('treats a commit as delivered where it was applied and forgotten', () => {
      const script = new RecoveryScript(PAIR)
      script.respond(0, committed(20, PAIR))
      script.take()
      script.respond(0, committed(20, PAIR))
      assert.deepEqual(script.respond(1, GONE), ['done'])
    })
  })

  describe('with another list', () => {
    it('does not count its vote, and restarts with that list', () => {
      const script = new RecoveryScript(PAIR)
      script.respond(0, prepared(20, PAIR))
      script.take()
      const other = listOf(1, 2)
      assert.deepEqual(script.respond(1, { kind: 'other-list', participants: other }), [
        'resolve 1 [1 2]',
        'resolve 2 [1 2]',
      ])
      script.respond(1, prepared(30, other))
      assert.equal(script.respond(2, prepared(31, other))[0], 'decided committed at 31')
    })

    it('ignores late votes of the old list, but not a commit', () => {
      const script = new RecoveryScript(PAIR)
      const oldTicket = script.ticketOf(0)
      const other = listOf(1, 2)
      script.respond(1, { kind: 'other-list', participants: other })
      assert.deepEqual(script.respond(0, prepared(20, PAIR), oldTicket), [])
      assert.deepEqual(script.respond(0, FENCED, oldTicket), [])
      const reported = script.respond(0, committed(44, PAIR), oldTicket)
      assert.deepEqual(reported, ['decided committed at 44', 'commit 0 at 44', 'commit 1 at 44'])
    })

    it('aborts records whose lists exclude each other, each under its own list', () => {
      const [first, second] = [listOf(0, 1), listOf(0, 1, 2)]
      const script = new RecoveryScript(first)
      script.respond(1, { kind: 'other-list', participants: second })
      script.take()
      const seen = script.respond(0, { kind: 'other-list', participants: first })
      assert.ok(seen.includes('abort 0 [0 1] RETRY'))
      assert.ok(seen.includes('abort 1 [0 1 2] RETRY'))
      assert.equal(script.outcome, undefined)
      assert.deepEqual(script.respond(0, FENCED), ['decided aborted RETRY'])
      script.respond(1, FENCED)
      // Participants that are only in the first list may also have a record.
      assert.deepEqual(script.respond(2, FENCED), ['abort 0 [0 1] RETRY', 'abort 1 [0 1] RETRY'])
      script.respond(0, FENCED)
      assert.deepEqual(script.respond(1, FENCED), ['done'])
    })

    for (const length of [3, 20]) {
      for (const lookupBy of ['list', 'keys'] as const) {
        it(`gives up on a cycle of ${length} lists by ${lookupBy}, and aborts only those it has left`, () => {
          const listAt = (at: number) => listOf(at % length, (at + 1) % length)
          const script = new RecoveryScript(listAt(0), lookupBy)
          const left = new Set<string>()
          let due: string[] = []
          for (let at = 0; script.outcome === undefined; at++) {
            assert.ok(at < 20, 'the recovery never ends')
            if (at > 0 || lookupBy === 'list') left.add(`[${at % length} ${(at + 1) % length}]`)
            script.take()
            const other = { kind: 'other-list', participants: listAt(at + 1) } as const
            due = script.respond((at + 1) % length, other)
          }
          assert.equal(due.shift(), 'decided unknown')
          const aborted = new Set<string>()
          while (!script.machine.isDone) {
            const [, shard, under] = /^abort (\d+) (\[.*\]) RETRY$/.exec(due.shift()!)!
            aborted.add(under!)
            due.push(...script.respond(Number(shard), FENCED))
          }
          assert.deepEqual([...aborted], [...left].slice(0, aborted.size))
          assert.ok(aborted.size >= Math.min(length, 6), `${aborted.size} lists`)
        })
      }
    }
  })

  describe('for a client that resolves by keys', () => {
    it('sends no list, and recovers by the list of a record that it finds', () => {
      const script = new RecoveryScript(listOf(1), 'keys')
      assert.deepEqual(script.take(), ['resolve 1 []'])
      assert.deepEqual(script.respond(1, prepared(20, PAIR)), [
        'resolve 0 [0 1]',
        'resolve 1 [0 1]',
      ])
      script.respond(0, prepared(21, PAIR))
      assert.equal(script.respond(1, prepared(20, PAIR))[0], 'decided committed at 21')
    })

    it("restarts with a record's list even if it has the same shards as the keys", () => {
      const script = new RecoveryScript(PAIR, 'keys')
      script.take()
      assert.deepEqual(script.respond(0, prepared(20, PAIR)), [
        'resolve 0 [0 1]',
        'resolve 1 [0 1]',
      ])
    })

    it('prefers a real record to a fence at a key given by mistake', () => {
      const script = new RecoveryScript(listOf(0, 7), 'keys')
      script.take()
      assert.deepEqual(script.respond(7, FENCED), [])
      assert.deepEqual(script.respond(0, committed(20, PAIR)), [
        'decided committed at 20',
        'commit 0 at 20',
        'commit 1 at 20',
      ])
    })

    it('reports aborted if all are fenced, and has nothing to clean up', () => {
      const script = new RecoveryScript(PAIR, 'keys')
      script.respond(0, FENCED)
      assert.deepEqual(script.respond(1, FENCED).slice(-2), ['decided aborted RETRY', 'done'])
    })

    it('reports expired if no record is found past expiry', () => {
      const script = new RecoveryScript(listOf(0), 'keys')
      assert.deepEqual(script.respond(0, GONE).slice(-2), ['decided expired', 'done'])
    })

    it('accepts the outcome of a single-shard operation', () => {
      const script = new RecoveryScript(listOf(0), 'keys')
      assert.deepEqual(script.respond(0, committed(20, [])).slice(-2), [
        'decided committed at 20',
        'done',
      ])
    })
  })

  describe('of a transaction that was sent twice and chose two branches', () => {
    it('releases what was prepared under the list that can never commit', () => {
      const [stray, first] = [listOf(0, 2), listOf(0, 1)]
      const script = new RecoveryScript(stray)
      assert.deepEqual(script.respond(0, committed(20, first)).slice(-3), [
        'decided committed at 20',
        'commit 0 at 20',
        'commit 1 at 20',
      ])
      script.respond(0, committed(20, first))
      assert.deepEqual(script.respond(1, committed(20, first)), [
        'abort 0 [0 2] RETRY',
        'abort 2 [0 2] RETRY',
      ])
      script.respond(0, committed(20, first))
      assert.deepEqual(script.respond(2, FENCED), ['done'])
    })

    it("sends no commit to the other branch's participants if a single entry committed", () => {
      const script = new RecoveryScript(PAIR)
      assert.deepEqual(script.respond(0, committed(20, [])).slice(-3), [
        'decided committed at 20',
        'abort 0 [0 1] RETRY',
        'abort 1 [0 1] RETRY',
      ])
      script.respond(0, committed(20, []))
      assert.deepEqual(script.respond(1, FENCED), ['done'])
    })

    it("leaves a prepare at the client's other keys to a recovery by its own list", () => {
      const script = new RecoveryScript(listOf(0, 2), 'keys')
      script.respond(0, committed(20, PAIR))
      script.respond(0, committed(20, PAIR))
      script.take()
      assert.deepEqual(script.respond(1, committed(20, PAIR)), ['done'])
    })

    it('does not abort a list for a commit outside it, which a reused id can leave', () => {
      const script = new RecoveryScript(PAIR)
      const oldTicket = script.ticketOf(0)
      script.respond(1, { kind: 'other-list', participants: listOf(1, 2) })
      script.take()
      assert.deepEqual(script.respond(0, committed(20, []), oldTicket), [
        'decided committed at 20',
        'abort 0 [0 1] RETRY',
        'abort 1 [0 1] RETRY',
      ])
      script.respond(0, committed(20, []))
      const other = { kind: 'other-list', participants: listOf(1, 2) } as const
      assert.deepEqual(script.respond(1, other), ['done'])
    })

    it('does not report aborted if one key has forgotten the id and another is fenced', () => {
      const script = new RecoveryScript(PAIR, 'keys')
      script.respond(0, GONE)
      assert.deepEqual(script.respond(1, FENCED).slice(-2), ['decided expired', 'done'])
    })
  })

  it('computes the earliest expiry as the coordinator does', () => {
    const script = new RecoveryScript(PAIR)
    script.respond(0, prepared(20, PAIR, 25))
    assert.equal(script.respond(1, prepared(25, PAIR)).at(-3), 'decided aborted RETRY')
  })

  it('resends after timeouts and failures, and tolerates duplicate responses', () => {
    const script = new RecoveryScript(PAIR)
    script.respond(0, prepared(20, PAIR))
    script.take()
    assert.deepEqual(script.wake(), ['resolve 1 [0 1]'])
    const failedAtMs = script.nowMs
    script.machine.failed(failedAtMs, script.ticketOf(1))
    assert.deepEqual(script.wake(), ['resolve 1 [0 1]'])
    assert.ok(script.nowMs - failedAtMs <= 2 * TIMING.retryMinMs)
    script.respond(0, prepared(20, PAIR))
    script.respond(1, { kind: 'stale-epoch' })
    assert.deepEqual(script.wake(), ['resolve 1 [0 1]'])
    assert.equal(script.respond(1, prepared(9, PAIR))[0], 'decided committed at 20')
  })

  it('redelivers a known commit without querying, and forgets it once all have applied it', () => {
    const script = new RecoveryScript(PAIR, 'list', (machine) =>
      machine.deliver(0, { at: timestamp(20), succeeded: true }),
    )
    assert.deepEqual(script.take(), ['decided committed at 20', 'commit 0 at 20', 'commit 1 at 20'])
    script.machine.acknowledged(0, script.ticketOf(1))
    script.machine.failed(0, script.ticketOf(0))
    assert.deepEqual(script.wake(), ['commit 0 at 20'])
    script.machine.acknowledged(script.nowMs, script.ticketOf(0))
    assert.deepEqual(script.take(), ['applied [0 1]', 'done'])
  })

  it('reports unknown at the deadline and finishes some time later', () => {
    const script = new RecoveryScript(PAIR)
    const seen = script.wakeToTheEnd()
    assert.deepEqual(
      seen.filter((text) => !text.startsWith('resolve')),
      ['decided unknown', 'done'],
    )
    assert.equal(script.nowMs, 5_000 + TIMING.giveUpAfterMs)
  })
})
