import assert from 'node:assert/strict'
import { sleep } from '../../src/base/sleep.ts'
import { summarize } from '../../src/cli/kvbench/report.ts'
import {
  describeSearch,
  searchSection,
  searchWarnings,
} from '../../src/cli/kvbench/search-report.ts'
import { searchRate, type Search } from '../../src/cli/kvbench/search.ts'
import { queueOf, simulate, type Service } from './kvbench-support.ts'

function search(
  rate: number,
  limitMs: number,
  measure: Parameters<typeof searchRate>[1],
  workers = 1,
) {
  return searchRate(
    { first: { rate, durationMs: 1000 }, maxP99Ms: limitMs, workers },
    measure,
    () => undefined,
  )
}

function searchOf(service: Service, rate: number, limitMs: number): Promise<Search> {
  return search(
    rate,
    limitMs,
    async (load) => summarize((await simulate(load, service)).results).summary,
  )
}

function measured(rate: number, p99: number, errors = {}, isLimit = false) {
  const generator = { busy: 0, isLimit, lateMs: {} }
  return Promise.resolve({
    operationsPerSecond: rate,
    latencyWithFailedMs: { p50: 1, p99 },
    errors,
    generator,
  })
}

function assertNear({ rate }: Search, capacity: number): void {
  assert.ok(Math.abs(rate! / capacity - 1) <= 0.1, `found ${rate} for a capacity of ${capacity}`)
}

describe("kvbench's search for the highest rate", () => {
  it('finds the capacity of a simulated service within 10%, and confirms it', async () => {
    const found = await searchOf(queueOf(330), 100, 20)
    assertNear(found, 330)
    const { rate, durationMs, verdict } = found.steps.at(-1)!
    assert.deepEqual([rate, durationMs, verdict], [found.rate, 3000, 'passed'])
    assert.deepEqual(searchWarnings(found), [])
    assert.match(searchSection(found), /"Latency by rate[^]*>limit<[^]*>failed<[^]*>confirmed</)
  })

  it('fails a step whose backlog grows, even within the latency limit', async () => {
    const found = await searchOf(queueOf(130), 200, 60_000)
    assertNear(found, 130)
    assert.equal(found.limitedBy, 'backlog')
  })

  it('reports a lower bound if the generator is the limit', async () => {
    const costly: Service = (host) => () => {
      host.compute(5)
      return sleep(host, 1)
    }
    const found = await searchOf(costly, 120, 50)
    assert.match(describeSearch(found), /at least \d+ ops\/s\. Above it, the generator/)
    assert.match(searchWarnings(found).join(), /--workers/)
  })

  it('lengthens a step that would be too short to complete an operation', async () => {
    const found = await search(4, 20, ({ rate, durationMs }) =>
      measured(rate * durationMs > 1000 ? rate : 0, 30),
    )
    assert.deepEqual([found.rate, found.limitedBy, found.steps.at(-1)!.rate], [null, 'latency', 1])
  })

  it('fails a step with a single error, at any capacity', async () => {
    for (const capacity of [1, 7, 499, 500, 12_345, 1_000_000]) {
      const found = await search(500, 20, ({ rate }) =>
        measured(rate, 1, rate > capacity ? { OVERLOADED: 1 } : {}),
      )
      assertNear(found, capacity)
      assert.equal(found.limitedBy, 'errors')
    }
  })

  it('reports both the errors of a step and that its generator was the limit', async () => {
    const found = await search(500, 20, ({ rate }) =>
      rate > 500 ? measured(rate, 1, { OVERLOADED: 1 }, true) : measured(rate, 1),
    )
    assert.match(describeSearch(found), /: 500 ops\/s\. Above it, operations failed/)
    assert.match(searchWarnings(found).join(), /generator was at its limit at 515 .*--workers/)
  })

  it('ends at the first error that no lower rate avoids', async () => {
    const found = await search(500, 20, ({ rate }) => measured(0, 1, { VALUE_TOO_LARGE: rate }))
    assert.deepEqual([found.rate, found.limitedBy, found.steps.length], [null, 'errors', 1])
  })

  it('does not take one unfinished operation of each worker for a backlog', async () => {
    const verdicts = [1, 8].map(async (workers) => {
      const { steps } = await search(100, 20, () => measured(92, 1), workers)
      return steps[0]!.verdict
    })
    assert.deepEqual(await Promise.all(verdicts), ['backlog', 'passed'])
  })

  it('lowers a rate that only short runs sustain', async () => {
    const found = await search(500, 20, ({ rate, durationMs }) =>
      measured(rate, rate > (durationMs > 1000 ? 900 : 1000) ? 21 : 20),
    )
    assertNear(found, 900)
    assert.ok(found.rate! <= 900)
  })

  it('is not misled by a cold start', async () => {
    let steps = 0
    assertNear(
      await search(500, 20, ({ rate }) => measured(rate, steps++ < 3 || rate > 3000 ? 99 : 1)),
      3000,
    )
  })

  it('confirms nothing if no rate passes, or if it is interrupted', async () => {
    const none = await search(500, 20, ({ rate }) => measured(rate, 21))
    assert.match(describeSearch(none), /No rate .* was confirmed: the p99 was too high/)
    const cut = await search(500, 20, async ({ rate }) =>
      rate > 500 ? undefined : measured(rate, 1),
    )
    assert.deepEqual(
      [none.rate, cut.rate, cut.limitedBy, cut.steps.length],
      [null, null, 'interrupted', 1],
    )
    assert.doesNotMatch(searchSection({ ...cut, steps: [] }), /NaN|Infinity|undefined/)
  })

  it('names each change of the cluster once, and no node that was down throughout', () => {
    const at = (second: number) => `2027-01-15T08:00:${second}Z`
    const down = (node: number, from: number, fromSecond = 0, end?: number) => {
      const text = `node ${node} down`
      return { kind: 'node-down', text, start: at(from), end: end && at(end), fromSecond }
    }
    const warningsOf = (...events: object[][]) => {
      const steps = events.map((each) => ({ verdict: 'passed', events: each }))
      return searchWarnings({ limitedBy: 'latency', steps } as unknown as Search)
        .join()
        .replace('The cluster changed during the search: ', '')
        .replaceAll('08:00:', '')
    }
    assert.equal(warningsOf([down(3, 10)], [down(3, 20)], [down(3, 30)]), '')
    assert.equal(warningsOf([down(3, 10, 4)], [down(3, 20)]), '10Z to the end node 3 down.')
    assert.equal(
      warningsOf([down(3, 10)], [down(2, 20), down(3, 20)], [down(2, 30), down(3, 30)]),
      '20Z to the end node 2 down.',
    )
    assert.equal(warningsOf([down(3, 10)], [down(3, 20, 0, 25)]), '10Z to 25Z node 3 down.')
    assert.equal(warningsOf([down(3, 10)], [down(3, 20)], []), '10Z to step 2 node 3 down.')
    const repair = (from: number) => ({ ...down(0, from), kind: 'repair', text: `of ${from}` })
    assert.equal(warningsOf([repair(10)], [repair(20)]), '10Z to the end repair.')
  })
})
