import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, timestamp } from '../../src/base/ids.ts'
import { NO_PLAN, type Rejection } from '../../src/txn/types.ts'
import type { ConflictSide } from '../../src/versions/version.ts'
import { rejection, TIMING } from './commit-model.ts'
import { committed, CoordinatorScript, GONE, list, listOf, prepared } from './script.ts'

const PAIR = list(2)
const SIDE: ConflictSide = {
  timestamp: timestamp(1),
  clock: { actors: [], counters: [], dropped: 0 },
  value: undefined,
  author: '',
}

describe('coordinator', () => {
  it('responds as soon as all have voted yes, at the highest prepare timestamp', () => {
    const script = new CoordinatorScript(2)
    assert.deepEqual(script.take(), ['prepare 0', 'prepare 1'])
    assert.deepEqual(script.respond(1, prepared(30, PAIR)), [])
    assert.deepEqual(script.respond(0, prepared(20, PAIR)), [
      'decided committed at 30',
      'commit 0 at 30',
      'commit 1 at 30',
    ])
    assert.equal(script.machine.results[1]![0]!.timestamp, 30)
  })

  it('finishes, and lets the id be forgotten, only when all have applied the commit', () => {
    const script = committing()
    script.machine.acknowledged(0, script.ticketOf(1))
    script.machine.acknowledged(0, script.ticketOf(1))
    assert.deepEqual(script.take(), [])
    assert.equal(script.machine.isDone, false)
    assert.deepEqual(script.respond(0, committed(30, PAIR)), ['applied [0 1]', 'done'])
    assert.equal(script.machine.wakeAtMs, Infinity)
  })

  it('resends a commit with increasing backoff until it is acknowledged', () => {
    const script = committing()
    script.machine.acknowledged(0, script.ticketOf(0))
    const times: number[] = []
    for (let attempt = 0; attempt < 4; attempt++) {
      assert.deepEqual(script.wake(), ['commit 1 at 30'])
      times.push(script.nowMs)
    }
    assert.ok(times[0]! >= TIMING.responseTimeoutMs)
    assert.ok(times[1]! - times[0]! > times[0]!)
    script.machine.failed(script.nowMs, script.ticketOf(1))
    assert.deepEqual(script.wake(), ['commit 1 at 30'])
    assert.deepEqual(script.respond(1, committed(30, PAIR)), ['applied [0 1]', 'done'])
  })

  it('leaves the commit to sweeps after a while, without letting it be forgotten', () => {
    const script = committing()
    const seen = script.wakeToTheEnd()
    assert.equal(script.nowMs, 5_000 + TIMING.giveUpAfterMs)
    assert.equal(seen.at(-1), 'done')
    assert.ok(!seen.some((text) => text.startsWith('applied')))
    assert.deepEqual(script.respond(0, committed(30, PAIR)), [])
  })

  describe('when a participant rejects with a conflict', () => {
    const conflict = (key: string): Rejection => ({
      ...rejection('CONFLICT'),
      conflicts: [
        {
          keyspace: DEFAULT_KEYSPACE,
          key: keyOfText(key),
          newest: new Uint8Array(0),
          conflict: {
            relation: 'STALE',
            reason: 'INCOMPATIBLE',
            base: SIDE,
            theirs: SIDE,
            mine: SIDE,
          },
        },
      ],
    })
    const keysOf = ({ machine }: CoordinatorScript): string[] =>
      machine.conflicts.map(({ key }) => key)

    it('waits for the other votes and reports all conflicts', () => {
      const script = new CoordinatorScript(3)
      script.take()
      assert.deepEqual(script.respond(1, { kind: 'rejected', rejection: conflict('b') }), [])
      assert.deepEqual(script.respond(0, prepared(20, list(3))), [])
      assert.deepEqual(script.respond(2, { kind: 'rejected', rejection: conflict('c') }), [
        'decided aborted CONFLICT',
        'abort 0 [0 1 2] CONFLICT',
      ])
      assert.deepEqual(keysOf(script), ['b', 'c'])
    })

    it('waits only briefly', () => {
      const script = new CoordinatorScript(3)
      script.take()
      script.respond(1, { kind: 'rejected', rejection: conflict('b') })
      script.respond(1, { kind: 'rejected', rejection: conflict('b') })
      const reported = script.wake()
      assert.ok(script.nowMs < TIMING.voteTimeoutMs, `${script.nowMs} ms`)
      assert.equal(reported[0], 'decided aborted CONFLICT')
      assert.deepEqual(keysOf(script), ['b'])
    })

    it('stops waiting when a participant responds with something other than a vote', () => {
      const script = new CoordinatorScript(2)
      script.take()
      script.respond(1, { kind: 'rejected', rejection: conflict('b') })
      script.machine.rejectedUnlogged(0, script.ticketOf(0), rejection('OVERLOADED'))
      assert.equal(script.take()[0], 'decided aborted CONFLICT')
    })
  })

  it('reports aborted with the reason of a logged rejection, and aborts the others', () => {
    const script = new CoordinatorScript(3)
    script.respond(0, prepared(20, list(3)))
    script.take()
    script.respond(1, { kind: 'rejected', rejection: rejection('CONFLICT') })
    assert.deepEqual(script.wake(), [
      'decided aborted CONFLICT',
      'abort 0 [0 1 2] CONFLICT',
      'abort 2 [0 1 2] CONFLICT',
    ])
    script.respond(0, { kind: 'rejected', rejection: rejection('CONFLICT') })
    assert.deepEqual(script.respond(2, GONE), ['done'])
  })

  describe('when a participant refuses a write', () => {
    const no = (code: Rejection['code']) =>
      ({ kind: 'rejected', rejection: rejection(code) }) as const

    it('counts on the locks of yes votes only if no other cause can have released them', () => {
      for (const [last, heldUntil] of [
        [prepared(20, list(3)), 90],
        [no('OVERFLOW'), 90],
        [no('NOT_FOUND'), undefined],
        [no('RETRY'), undefined],
        [prepared(20, list(3), 0, 7), undefined],
        [GONE, undefined],
      ] as const) {
        const script = new CoordinatorScript(3)
        script.respond(0, prepared(20, list(3), 90))
        script.respond(1, no('OVERFLOW'))
        assert.equal(script.machine.readsHeldUntil, undefined)
        assert.equal(script.respond(2, last)[0], 'decided aborted OVERFLOW')
        assert.equal(script.machine.readsHeldUntil, heldUntil)
      }
    })

    it('counts on the reads of a refuser only if its own prepare has validated them', () => {
      const said = (message: string) =>
        ({ kind: 'rejected', rejection: rejection('OVERFLOW', message) }) as const
      const yes = prepared(20, list(2))
      for (const [first, second, refusers] of [
        [said('a'), yes, [0]],
        [said('a'), said('b'), [0, 1]],
        [said('a'), no('NOT_FOUND'), [0]],
        [said('a'), said('a'), []],
        [said('a'.repeat(300)), said('a'.repeat(200)), []],
        [said('a'), GONE, []],
        [no('TXN_TOO_LARGE'), yes, []],
      ] as const) {
        const script = new CoordinatorScript(2)
        script.respond(0, first)
        assert.deepEqual(script.machine.validatedRejecters, [])
        script.respond(1, second)
        assert.deepEqual(script.machine.validatedRejecters, refusers)
      }
    })

    it('leaves a refusal of a branch to its own plan if a read may have expired', () => {
      for (const [latest, plan, reported, recorded] of [
        [89, NO_PLAN, 'OVERFLOW', 'OVERFLOW'],
        [89, 7, 'OVERFLOW', 'OVERFLOW'],
        [90, NO_PLAN, 'OVERFLOW', 'RETRY'],
        [90, 7, 'RETRY', 'RETRY'],
      ] as const) {
        const script = new CoordinatorScript(2, 0)
        script.latestTimestamp = latest
        script.respond(0, prepared(20, PAIR, 90, plan))
        assert.deepEqual(script.respond(1, no('OVERFLOW')), [
          `decided aborted ${reported}`,
          `abort 0 [0 1] ${recorded}`,
        ])
      }
    })

    it('reports and records that for a branch only if all other votes support it', () => {
      for (const [last, code, recorded] of [
        [prepared(20, list(3)), 'OVERFLOW', 'OVERFLOW'],
        [no('NOT_FOUND'), 'OVERFLOW', 'RETRY'],
        [no('RETRY'), 'RETRY', 'RETRY'],
        [undefined, 'RETRY', 'RETRY'],
      ] as const) {
        const script = new CoordinatorScript(3, 0)
        script.respond(0, prepared(20, list(3)))
        script.respond(1, no('OVERFLOW'))
        const reported = last === undefined ? script.wake() : script.respond(2, last)
        assert.deepEqual(reported.slice(0, 2), [
          `decided aborted ${code}`,
          `abort 0 [0 1 2] ${recorded}`,
        ])
        assert.equal(script.nowMs, last === undefined ? TIMING.voteTimeoutMs : 0)
      }
    })
  })

  it('ignores a yes vote that arrives after the decision to abort', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, { kind: 'rejected', rejection: rejection('RETRY') })
    assert.deepEqual(script.respond(1, prepared(20, PAIR)), [])
    assert.deepEqual(script.respond(0, prepared(20, PAIR)), [])
    assert.equal(script.machine.isDone, false)
  })

  it('fences after an unlogged rejection, and reports aborted only if the fence succeeds', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, prepared(20, PAIR))
    script.machine.rejectedUnlogged(0, script.ticketOf(1), rejection('TYPE_MISMATCH', 'not a list'))
    // This must be a resolve, not an abort: an earlier copy of the prepare may be in the log, and
    // then all have voted yes.
    assert.deepEqual(script.take(), ['resolve 1 [0 1]'])
    const reported = script.respond(1, {
      kind: 'rejected',
      rejection: rejection('RETRY', 'fenced'),
    })
    assert.deepEqual(reported, ['decided aborted TYPE_MISMATCH', 'abort 0 [0 1] TYPE_MISMATCH'])
  })

  it('commits if the fence after an unlogged rejection finds a yes vote', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, prepared(20, PAIR))
    script.machine.rejectedUnlogged(0, script.ticketOf(1), rejection('OVERLOADED'))
    script.take()
    const reported = script.respond(1, prepared(25, PAIR))
    assert.equal(reported[0], 'decided committed at 25')
  })

  it('keeps waiting for the other votes while it fences one participant', () => {
    const script = new CoordinatorScript(3)
    script.machine.rejectedUnlogged(0, script.ticketOf(1), rejection('OVERLOADED'))
    script.take()
    assert.deepEqual(script.respond(0, prepared(20, list(3))), [])
    assert.deepEqual(script.respond(1, prepared(21, list(3))), [])
    assert.equal(script.respond(2, prepared(22, list(3)))[0], 'decided committed at 22')
  })

  it('never advises retrying with an id that a fence has consumed', () => {
    const script = new CoordinatorScript(2)
    script.machine.rejectedUnlogged(0, script.ticketOf(1), rejection('OVERLOADED'))
    script.take()
    const reported = script.respond(1, {
      kind: 'rejected',
      rejection: rejection('RETRY', 'fenced'),
    })
    assert.equal(reported[0], 'decided aborted RETRY')
  })

  it('does not resend a prepare without a response, because it may be waiting for locks', () => {
    const script = new CoordinatorScript(2)
    script.take()
    script.machine.tick(TIMING.responseTimeoutMs + TIMING.responseTimeoutMs / 2)
    assert.deepEqual(script.take(), [])
  })

  it('recovers when a vote is late, instead of guessing', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, prepared(20, PAIR))
    assert.deepEqual(script.wake(), ['resolve 1 [0 1]'])
    assert.equal(script.nowMs, TIMING.voteTimeoutMs)
    assert.equal(script.respond(1, prepared(22, PAIR))[0], 'decided committed at 22')
  })

  it('resends an undelivered prepare a few times, then recovers', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, prepared(20, PAIR))
    script.take()
    const seen: string[] = []
    for (let attempt = 0; attempt < 4; attempt++) {
      script.machine.failed(script.nowMs, script.ticketOf(1))
      seen.push(...script.take(), ...(seen.includes('resolve 1 [0 1]') ? [] : script.wake()))
    }
    assert.deepEqual(seen.slice(0, 4), ['prepare 1', 'prepare 1', 'prepare 1', 'resolve 1 [0 1]'])
    assert.ok(script.nowMs < TIMING.voteTimeoutMs)
  })

  it('follows keys that moved together, under the same list', () => {
    const script = new CoordinatorScript(2)
    script.take()
    assert.deepEqual(script.respond(1, { kind: 'stale-epoch' }), ['reroute 1'])
    script.machine.rerouted(0, script.ticketOf(1), true)
    assert.deepEqual(script.take(), ['prepare 1'])
  })

  it('recovers when a split separates the keys, and commits if all had voted yes', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, prepared(20, PAIR))
    script.respond(1, { kind: 'stale-epoch' })
    script.machine.rerouted(0, script.ticketOf(1), false)
    assert.deepEqual(script.take(), ['resolve 1 [0 1]'])
    assert.equal(script.respond(1, prepared(22, PAIR))[0], 'decided committed at 22')
  })

  it('reports RETRY after a route change only when recovery ended in abort', () => {
    const script = new CoordinatorScript(2)
    script.machine.rerouted(0, script.ticketOf(1), false)
    script.take()
    const reported = script.respond(1, {
      kind: 'rejected',
      rejection: rejection('RETRY', 'fenced'),
    })
    assert.equal(reported[0], 'decided aborted RETRY')
  })

  it('recovers when a participant no longer retains the outcome', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, prepared(20, PAIR))
    script.take()
    const reported = script.respond(1, { kind: 'no-vote', code: 'ALREADY_ANSWERED' })
    assert.deepEqual(reported, ['abort 0 [0 1] RETRY'])
    assert.deepEqual(script.respond(0, committed(33, PAIR)).slice(0, 1), [
      'decided committed at 33',
    ])
  })

  it('reports expired when no participant has a record any more', () => {
    const script = new CoordinatorScript(2)
    assert.deepEqual(script.respond(0, { kind: 'no-vote', code: 'OUTCOME_EXPIRED' }).slice(-1), [
      'resolve 1 [0 1]',
    ])
    assert.deepEqual(script.respond(1, GONE), ['decided expired', 'done'])
  })

  it('adopts a recorded commit from an earlier recovery', () => {
    const script = new CoordinatorScript(2)
    script.take()
    assert.deepEqual(script.respond(0, committed(40, PAIR)), [
      'decided committed at 40',
      'commit 0 at 40',
      'commit 1 at 40',
    ])
  })

  it('aborts if the votes put the commit timestamp at or past the earliest expiry', () => {
    for (const [leastExpiry, verdict] of [
      [31, 'committed'],
      [30, 'aborted'],
      [29, 'aborted'],
    ] as const) {
      const script = new CoordinatorScript(2)
      script.respond(0, prepared(20, PAIR, leastExpiry))
      script.respond(1, prepared(30, PAIR))
      assert.equal(script.outcome?.kind, verdict, `least expiry ${leastExpiry}`)
    }
  })

  it('does not count a vote under another list, and recovers by that list', () => {
    const script = new CoordinatorScript(2)
    script.take()
    const other = listOf(0, 2)
    assert.deepEqual(script.respond(0, prepared(20, other)), ['resolve 0 [0 2]', 'resolve 2 [0 2]'])
    assert.equal(script.machine.results[0], undefined)
  })

  it('reports unknown once at the deadline, and still finishes', () => {
    const script = new CoordinatorScript(2)
    script.respond(0, prepared(20, PAIR))
    const seen: string[] = []
    while (script.nowMs < 5_000) seen.push(...script.wake())
    assert.deepEqual(
      seen.filter((text) => text.startsWith('decided')),
      ['decided unknown'],
    )
    assert.equal(script.respond(1, prepared(22, PAIR))[0], 'commit 0 at 22')
  })

  describe('when an earlier attempt of the request chose another branch', () => {
    const ANCHOR = 0
    const first = listOf(0, 1)
    const REJECTED = { kind: 'rejected', rejection: rejection('RETRY', 'changed') } as const

    const sentAgain = () => {
      const script = new CoordinatorScript(4, ANCHOR)
      script.take()
      return script
    }

    it("does not treat one branch's rejection as the outcome before the anchor has responded", () => {
      const script = sentAgain()
      const seen = script.respond(2, REJECTED)
      assert.equal(script.outcome, undefined)
      assert.ok(seen.includes('abort 0 [0 1 2 3] RETRY'))
      assert.equal(script.respond(0, committed(40, first))[0], 'decided committed at 40')
    })

    it('reports aborted once the anchor has a record of this attempt', () => {
      const script = sentAgain()
      script.respond(2, REJECTED)
      assert.deepEqual(script.respond(0, prepared(20, list(4))), ['decided aborted RETRY'])
      const other = sentAgain()
      other.respond(2, REJECTED)
      assert.deepEqual(other.respond(0, REJECTED), ['decided aborted RETRY'])
    })

    it('reports aborted immediately if the anchor rejects', () => {
      assert.equal(sentAgain().respond(0, REJECTED)[0], 'decided aborted RETRY')
    })

    it('reports expired, not aborted, if the anchor has forgotten the id and an orphan is aborted', () => {
      const script = new CoordinatorScript(2, ANCHOR)
      script.respond(0, { kind: 'no-vote', code: 'ALREADY_ANSWERED' })
      script.respond(1, prepared(20, PAIR))
      script.respond(1, REJECTED)
      assert.equal(script.outcome?.kind, 'expired')
    })

    it("finds the anchor's outcome for the other branch while it aborts this one", () => {
      const script = sentAgain()
      script.respond(2, REJECTED)
      script.respond(0, { kind: 'other-list', participants: first })
      script.respond(0, prepared(20, first))
      assert.equal(script.respond(1, prepared(21, first))[0], 'decided committed at 21')
    })

    it('does not commit with votes for two different plans', () => {
      const script = new CoordinatorScript(2)
      script.respond(0, prepared(20, PAIR, 0, 77))
      assert.equal(script.respond(1, prepared(21, PAIR, 0, 78))[0], 'decided aborted RETRY')
    })

    it("commits the other attempt's plan and keeps none of its results", () => {
      const script = new CoordinatorScript(2)
      script.respond(0, prepared(20, PAIR, 0, 77))
      assert.equal(script.respond(1, prepared(21, PAIR, 0, 77))[0], 'decided committed at 21')
      assert.deepEqual(script.machine.results, [undefined, undefined])
    })
  })

  it('reports a contradiction if a participant disagrees with the decision', () => {
    const script = committing()
    const seen = script.respond(0, { kind: 'rejected', rejection: rejection('RETRY') })
    assert.deepEqual(seen, ['contradiction'])
  })
})

/** Two participants have voted yes, and the commit at 30 is in flight. */
function committing(): CoordinatorScript {
  const script = new CoordinatorScript(2)
  script.respond(0, prepared(20, PAIR))
  script.respond(1, prepared(30, PAIR))
  script.take()
  return script
}
