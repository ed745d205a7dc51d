import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { SeededRandom } from '../../src/base/random.ts'
import { greatestCounter } from '../../src/versions/vector-clock.ts'
import type { Context, Policy } from '../../src/versions/version.ts'
import type { Evaluation } from '../../src/versions/evaluate.ts'
import { holds, int, KeyModel, list, printable, text } from './support.ts'

const ACTORS = ['a', 'b', 'c', 'd', 'e', 'f']
const POLICIES: Policy[] = ['auto', 'lww', 'abort', 'text']

/** One reader's contexts, read at the same moment from the pruned and the unpruned history. */
interface ReaderState {
  readonly pruned: Context | 'none'
  readonly reference: Context | 'none'
  /** Each actor's offline edits since that read. */
  readonly chains: Map<string, number[]>
}

/**
 * Runs two histories of one key side by side, with and without clock pruning, under correct and
 * faulty clients. A write that the pruned history rejects is omitted from both, so they differ only
 * in their clocks.
 */
function runTwoHistories(seed: number, steps: number): Record<string, number> {
  const random = new SeededRandom(seed)
  const pick = <One>(all: readonly One[]): One => all[random.integer(0, all.length - 1)]!
  const pruned = new KeyModel({ clockActors: 3 })
  const reference = new KeyModel({ clockActors: 1_000_000 })
  const held: ReaderState[] = []
  const seen: Record<string, number> = {}
  const readContexts = (): void => {
    held.push({ pruned: pruned.context(), reference: reference.context(), chains: new Map() })
  }
  readContexts()
  for (let step = 0; step < steps; step++) {
    pruned.now += 100
    reference.now = pruned.now
    if (random.integer(0, 40) === 0) {
      pruned.collect()
      reference.collect()
    }
    if (random.integer(0, 2) > 0) readContexts()
    const from = random.integer(0, 2) > 0 ? held.at(-1 - random.integer(0, 3)) : pick(held)
    if (from === undefined) continue
    const actor = pick(ACTORS)
    const ownDots = ownDotsOf(random, from, actor, pruned.now)
    const part = {
      actor,
      policy: pick(POLICIES),
      ownDots,
      ifAbsent: random.integer(0, 15) === 0,
      value: pick([undefined, int(random.integer(1, 9)), text('x'), text('y'), list(step, 1)]),
    }
    const plain = random.integer(0, 5) === 0
    const mine = pruned.evaluate({ ...part, context: plain ? 'none' : from.pruned })
    const theirs = reference.evaluate({ ...part, context: plain ? 'none' : from.reference })
    compareHistories(mine, theirs, seed, step)
    const key = `${nameOf(theirs)} → ${nameOf(mine)}`
    seen[key] = (seen[key] ?? 0) + 1
    if (mine.kind === 'write' && theirs.kind === 'write') {
      assert.ok(mine.version.clock.actors.length <= 3, 'the clock is bounded')
      // Merging a false conflict is an event of the store that the reference lacks. Later writes
      // would conflict with it for real, so the histories could no longer be compared.
      if (mine.outcome === 'MERGED' && theirs.outcome === 'APPLIED') continue
      pruned.keep(mine.version)
      reference.keep(theirs.version)
    }
  }
  return seen
}

/**
 * The own dots of a client that lists all its edits since the context, omits some, or repeats
 * itself.
 */
function ownDotsOf(random: SeededRandom, from: ReaderState, actor: string, now: number): number[] {
  if (random.integer(0, 2) === 0) return []
  const chain = from.chains.get(actor) ?? []
  const minTimestamp = Math.max(
    from.reference === 'none' ? 0 : greatestCounter(from.reference.clock),
    from.pruned === 'none' ? 0 : greatestCounter(from.pruned.clock),
    chain.at(-1) ?? 0,
  )
  if (random.integer(0, 5) > 0 || chain.length === 0) {
    if (minTimestamp >= now) return []
    chain.push(random.integer(minTimestamp + 1, now))
    from.chains.set(actor, chain)
  }
  return random.integer(0, 3) === 0 ? chain.slice(-1) : chain.slice()
}

function compareHistories(mine: Evaluation, theirs: Evaluation, seed: number, step: number): void {
  const where = (): string =>
    `seed ${seed} step ${step}: ${JSON.stringify({ pruned: mine, reference: theirs }, printable, 1)}`
  if (mine.kind === 'conflict') return
  assert.equal(mine.kind, theirs.kind, where())
  if (mine.kind !== 'write' || theirs.kind !== 'write') return
  // A false conflict may have been resolved, but only to the value that the write requested anyway.
  if (mine.outcome === 'APPLIED' || theirs.outcome !== 'APPLIED') {
    assert.equal(mine.outcome, theirs.outcome, where())
  }
  assert.deepEqual(mine.version.value, theirs.version.value, where())
}

function nameOf(evaluation: Evaluation): string {
  if (evaluation.kind === 'write') return evaluation.outcome
  return evaluation.kind === 'conflict' ? evaluation.explanation.reason : evaluation.kind
}

describe('pruned clocks', () => {
  it('merge a false conflict to the requested value', () => {
    assert.ok(runTwoHistories(1_330_486_320, 200)['APPLIED → MERGED']! > 0)
  })

  it('may cause a false conflict, but never hide a real one', async () => {
    const total: Record<string, number> = {}
    await holds(
      fc.property(fc.integer({ min: 1, max: 2 ** 31 }), (seed) => {
        const seen = runTwoHistories(seed, 200)
        for (const [key, count] of Object.entries(seen)) total[key] = (total[key] ?? 0) + count
      }),
      100,
    )
    for (const outcome of ['APPLIED', 'MERGED', 'WON', 'LOST', 'duplicate']) {
      assert.ok((total[`${outcome} → ${outcome}`] ?? 0) > 20, `${outcome} was exercised`)
    }
    assert.ok((total['APPLIED → UNKNOWN_CONTEXT'] ?? 0) > 10, 'pruning made a difference')
  })
})
