/** A small, fixed sample of simulator seeds. `npm run sim -- --seeds N` runs more. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../src/base/random.ts'
import { checkText } from '../checkers/report.ts'
import { SMALL_CPU } from './cpu-shortage.ts'
import { FAULT_KINDS, makePlan, type Fault } from './faults.ts'
import { REGRESSIONS } from './regressions/seeds.ts'
import { simulate } from './simulation.ts'
import { simulateAndAssert, testSeeds } from './support.ts'
import { SLOW_LOG_MS } from './workloads/large.ts'
import { shown } from './workloads/workload.ts'

describe('a simulated cluster', () => {
  // first-seeds.test.ts has the first two.
  testSeeds(3, 5)

  it('runs identically, event by event, for the same seed', async () => {
    const options = { seed: 4_711, durationMs: 4_000, kinds: FAULT_KINDS }
    const first = await simulate(options)
    const second = await simulate(options)
    const other = await simulate({ ...options, seed: 4_712 })
    assert.equal(first.violation, undefined)
    assert.equal(second.traceHash, first.traceHash)
    assert.equal(second.tasks, first.tasks)
    assert.notEqual(other.traceHash, first.traceHash)
  })

  it('is exposed to every kind of fault', async () => {
    const random = new SeededRandom(1)
    const plan = FAULT_KINDS.map((kind, number): Fault => {
      const options = { nodes: 5, durationMs: 60_000, kinds: [kind], everyMs: 10, driftMax: 0.04 }
      const [fault] = makePlan(random, options)
      return { ...fault!, atMs: 300 * (number + 1), forMs: 250 }
    })
    const durationMs = 300 * (plan.length + 2)
    const { struck } = await simulateAndAssert({ seed: 7, nodes: 5, shards: 3, durationMs, plan })
    for (const kind of FAULT_KINDS) assert.equal(struck.get(kind), 1, kind)
  })

  it('splits, spreads and gathers a shard for its load, despite faults', async () => {
    const { remedies } = await simulateAndAssert({
      seed: 2,
      nodes: 3,
      shards: 1,
      pace: 8,
      kinds: ['duplicate', 'client-crash'],
      workloads: ['surge'],
      cpuCapacity: SMALL_CPU,
      surgeMs: 100_000,
      durationMs: 165_000,
    })
    assert(Math.min(remedies.split, remedies.spread, remedies.gathered) > 0, shown(remedies))
  })

  it('compares the pages of scan caches with those of the engine', async () => {
    const workloads = ['ordered', 'collections']
    const { cachedPages } = await simulateAndAssert({ seed: 4, durationMs: 10_000, workloads })
    assert(cachedPages > 0)
  })

  it('commits transactions whose large prepares wait for a slow log', async () => {
    const options = { seed: 19, durationMs: 8_000, kinds: [], slowLogMs: SLOW_LOG_MS }
    assert.deepEqual((await simulateAndAssert(options)).recorded.workloads, ['large'])
  })

  it('serves complete reads from a follower that needs a snapshot', async () => {
    const victims = [{ node: 1 }, { node: 2 }]
    await simulateAndAssert({
      seed: 1,
      nodes: 3,
      pace: 1,
      durationMs: 9_000,
      workloads: ['constant', 'bulk'],
      settings: {
        initialShards: 1,
        logFileSize: 2 ** 16,
        logMax: 2 ** 17,
        checkpointInterval: 300,
      },
      plan: victims.map((victim, i) => {
        return {
          kind: 'isolate',
          victims: [victim],
          clients: 'outside',
          atMs: 1_000 + 4_000 * i,
          forMs: 3_500,
        }
      }),
    })
  })

  it('writes histories that pass the history checkers', async () => {
    const workloads = ['keys', 'lists', 'counters'] as const
    const options = {
      seed: 31,
      durationMs: 4_000,
      kinds: ['crash', 'client-crash'],
      workloads,
    } as const
    const { histories } = await simulateAndAssert(options)
    assert.deepEqual([...histories.keys()], workloads)
    for (const [workload, { kind, lines }] of histories) {
      assert(lines.length > 20, `${workload}: only ${lines.length} events`)
      const text = lines.join('\n')
      const [report] = checkText(text, `${workload}.jsonl`, { kind, model: 'strictSerializable' })
      assert.equal(report?.verdict, 'valid', report?.explanation)
    }
  })

  it('fails when a guarantee is violated, and shows the last events', async () => {
    const breaks = (): never => {
      throw new Error('a promise is broken')
    }
    const watch = { digestEvery: 1, show: { shard: 1, index: 3, text: breaks } }
    const { violation, lastEvents } = await simulate({ seed: 1, kinds: [], durationMs: 500, watch })
    assert.match(violation?.message ?? '', /a promise is broken/)
    assert(lastEvents.length > 10)
  })
})

describe('a bug that the simulator found', () => {
  for (const { name, options } of REGRESSIONS) {
    it(`does not recur: ${name}`, async () => {
      await simulateAndAssert(options)
    })
  }
})
