import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RingKvError } from '../../src/base/errors.ts'
import { sleep } from '../../src/base/sleep.ts'
import { compareRuns } from '../../src/cli/kvbench/compare.ts'
import type { BenchPlan } from '../../src/cli/kvbench/plan.ts'
import { writeReport } from '../../src/cli/kvbench/report-files.ts'
import { describeSummary, reportOf } from '../../src/cli/kvbench/report.ts'
import { readRun, saveRun, type RunRecord, type SavedRun } from '../../src/cli/kvbench/saved-run.ts'
import { sumOfRuns } from '../../src/cli/kvbench/sum.ts'
import { queueOf, simulate, taking, type Service } from './kvbench-support.ts'

/** The generator is stopped for 900 ms of each second, as by a CPU quota. */
const starved: Service = (host) => {
  for (const atMs of [50, 1050]) host.after(atMs, () => host.stall(900))
  return taking(8)(host)
}

/** Every tenth operation is rejected at once. */
const rejecting: Service = (host) => {
  let count = 0
  return () => (++count % 10 ? sleep(host, 2) : Promise.reject(new RingKvError('OVERLOADED', 'no')))
}

describe('a run of kvbench', () => {
  let directory: string
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-kvbench-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  /** The text of each file that is for people or other tools, by extension. */
  function filesOf(run: RunRecord): Record<string, string> {
    writeReport(join(directory, 'x'), run, reportOf(run))
    const names = readdirSync(directory).filter((name) => name !== 'x.run')
    return Object.fromEntries(
      names.map((name) => [name.slice(2), readFileSync(join(directory, name), 'utf8')]),
    )
  }

  for (const [loop, rate] of [
    ['an open', 100],
    ['a closed', 0],
  ] as const) {
    it(`says in every output that a starved generator limited ${loop} loop`, async () => {
      const run = await simulate({ rate, inFlight: 2 }, starved)
      const { summary } = reportOf(run)
      assert.ok(summary.generator.lateMs['p50']! > 300)
      const compared = compareRuns(['a', 'b'].map((name) => ({ ...run, name })))
      for (const text of [
        describeSummary(run, summary),
        ...Object.values(filesOf(run)),
        ...Object.values(compared),
      ])
        assert.match(text, /generator was the limit.*--workers/)
    })

    it(`does not blame the generator of ${loop} loop for a slow or a fast service`, async () => {
      for (const service of [queueOf(50), taking(1)]) {
        const run = await simulate({ rate, inFlight: 1, durationMs: 1000 }, service)
        assert.deepEqual(reportOf(run).summary.warnings, [])
      }
    })

    it(`reports the seconds so far when ${loop} loop is interrupted`, async () => {
      const run = await simulate({ rate, inFlight: 1, durationMs: 60_000 }, (host) => {
        host.after(1500, () => host.interrupt.abort())
        return taking(9.99)(host)
      })
      const { operationsPerSecond, warnings } = reportOf(run).summary
      assert.deepEqual([operationsPerSecond, warnings], [100, ['Interrupted after 2 of 60 s.']])
    })
  }

  it('blames a starved generator whose responses also wait for its next pause', async () => {
    const run = await simulate({}, (host) => {
      for (const atMs of [0, 1000, 2000]) host.after(atMs, () => host.stall(900))
      return taking(150)(host)
    })
    const { generator, latencyMs } = reportOf(run).summary
    assert.ok(generator.lateMs['p99']! < latencyMs['p99']! / 2)
    assert.ok(generator.isLimit)
  })

  it('blames a pause of the generator only if it delays more than a few operations', async () => {
    const paused: Service = (host) => {
      host.after(490, () => host.stall(80))
      return taking(2)(host)
    }
    for (const rate of [20, 100, 1000]) {
      const { lateMs, isLimit } = reportOf(await simulate({ rate }, paused)).summary.generator
      assert.ok(lateMs['p99']! > 40)
      assert.equal(isLimit, rate === 1000)
    }
    assert.ok(reportOf(await simulate({ rate: 5 }, starved)).summary.generator.isLimit)
  })

  it('measures nothing if it is interrupted in the warm-up', async () => {
    const { results } = await simulate({ warmUpMs: 60_000 }, (host) => {
      host.after(10, () => host.interrupt.abort())
      return taking(1)(host)
    })
    assert.deepEqual([results[0]!.measuredMs, results[0]!.operations], [0, 0])
  })

  it('counts a generator that is punctual but always busy as the limit', async () => {
    const run = await simulate({ rate: 0, inFlight: 1 }, (host) => () => {
      host.compute(1.9)
      return sleep(host, 0.1)
    })
    const { busy, isLimit, lateMs } = reportOf(run).summary.generator
    assert.deepEqual([busy.toFixed(2), isLimit, lateMs['max']! < 5], ['0.95', true, true])
  })

  it('counts failed operations as the timeout, and says in each file what it omits', async () => {
    const run = await simulate({}, rejecting)
    const { latencyMs, latencyWithFailedMs } = reportOf(run).summary
    assert.deepEqual([latencyMs['p99'], Math.round(latencyWithFailedMs['p99']!)], [2, 1000])
    const { 'with-failed.hgrm': all, ...others } = filesOf(run)
    assert.match(all!, /Total count += +200\][^]*omit the warm-up\. A failed/)
    assert.deepEqual(Object.keys(others), ['hgrm', 'hlog', 'html', 'json', 'writes.hgrm'])
    for (const text of Object.values(others))
      assert.match(text, /omit the warm-up and 20 failed operations/)
  })

  it('keeps the comments of its interval log in the header, in lines that C can read', async () => {
    const run = await simulate({}, (host) => (starved(host), rejecting(host)))
    const [header, body] = filesOf(run)
      ['hlog']!.trimEnd()
      .split(/\n"StartTimestamp".*\n/)
    for (const line of header!.split('\n')) assert.match(line, /^#.{1,125}$/)
    assert.match(header!.replaceAll(']\n#[', ' '), /20 failed operations.*or add load hosts\.\]$/)
    for (const line of body!.split('\n')) assert.match(line, /^\d/)
  })

  it('draws no point for a part of a second, nor a rate that lacks a worker', async () => {
    const pointsOf = (run: RunRecord) =>
      [
        ...filesOf(run)
          ['html']!.split('Timeline as a table')[1]!
          .matchAll(/<tr>.*?<\/tr>/g),
      ]
        .slice(1)
        .map(([row]) => row.split(/<.*?>/).filter(Boolean).slice(0, 2).join(' '))
    assert.deepEqual(pointsOf(await simulate({ warmUpMs: 1000 }, taking(25))), ['1 100', '2 100'])
    const odd = await simulate({ warmUpMs: 1000, durationMs: 2004 }, taking(25))
    assert.deepEqual(pointsOf(odd), ['1 100', '2.004 100'])
    const [early, late] = await Promise.all(
      [1000, 2000].map((durationMs) => simulate({ durationMs }, taking(1))),
    )
    const interrupted = { ...late!, results: [...early!.results, ...late!.results] }
    assert.equal(pointsOf(interrupted)[1], 'finishing -')
  })

  it('has a range, and is said to differ from another only beyond it', async () => {
    const pausing =
      (usualMs: number, slowMs: number): Service =>
      (host) => {
        let count = 0
        return () => sleep(host, ++count > 300 && count <= 320 ? slowMs : usualMs)
      }
    const runs = []
    for (const service of [pausing(1, 194), pausing(2, 35), taking(400)])
      runs.push({ ...(await simulate({ durationMs: 10_000 }, service)), name: '' })
    assert.match(
      describeSummary(runs[0]!, reportOf(runs[0]!).summary),
      /range +100 to 100 ops\/s, p99 1 to 194 ms/,
    )
    const short = { ...(await simulate({ durationMs: 1000 }, taking(1))), name: '' }
    const { table, html, json } = compareRuns([...runs, short])
    assert.match(table, /p99 ms +194\S+ +35\S+ +~0\.18 +400\S+ +2\.06 /)
    assert.match(table, /p99 ms +1 to 194 +2 to 35 +400 to 400 +-\n/)
    for (const text of [table, html]) {
      assert.match(text, /B from A is within their ranges.*: ops\/s, p99, p99\.9, max, mean\./)
      assert.match(text, /D is too short for a range/)
    }
    assert.deepEqual(
      JSON.parse(json).runs.map((run: { withinRange: { p99: unknown } }) => run.withinRange.p99),
      [true, true, false, null],
    )
  })

  it('puts an operation in the period in which it was due, and plots the periods', async () => {
    const run = await simulate({ durationMs: 3000 }, (host) => {
      let count = 0
      return async () => {
        const number = count++
        await sleep(host, number >= 100 && number < 200 ? 1500 : 2)
        if (number === 120) throw new RingKvError('OVERLOADED', 'no')
      }
    })
    const fromMs = run.intervals[1]!.dateMs
    const event = { kind: 'rebalance', text: '', fromMs, toMs: fromMs + 900 } as const
    const eventful = { ...run, events: { events: [event], problem: undefined } }
    assert.deepEqual(
      reportOf(eventful).summary.periods!.map((each) =>
        [
          each.period,
          each.seconds,
          each.operations,
          each.errors,
          Math.round(each.latencyMs['max']!),
        ].join(' '),
      ),
      ['before 1 100 0 2', 'during 1 99 1 1500', 'after 1 100 0 2'],
    )
    assert.match(filesOf(eventful)['html']!, /"By the period[^]*>before<[^]*>during<[^]*>after</)
  })

  describe('that is saved', () => {
    let fast: SavedRun
    let slow: SavedRun
    before(async () => {
      fast = {
        ...(await simulate({ rate: 200, part: { number: 1, of: 2 } }, taking(1))),
        name: 'fast',
      }
      slow = {
        ...(await simulate({ rate: 10, part: { number: 2, of: 2 } }, taking(2))),
        name: 'slow',
      }
    })

    it('gives the same report when it is read, and has no password', async () => {
      const event = { kind: 'drain', text: '', fromMs: 0, toMs: Infinity } as const
      const plan = { ...fast.plan, login: { user: 'me', password: 'secret' } }
      const run = { ...fast, plan, events: { events: [event], problem: undefined } }
      const path = join(directory, 'x')
      saveRun(path, run)
      for (const name of [path, `${path}.run`])
        assert.deepEqual(reportOf(await readRun(name)).summary, reportOf(run).summary)
      assert.doesNotMatch(readFileSync(`${path}.run`, 'utf8'), /secret/)
    })

    it('is found by any of its files, and by a prefix that has an extension', async () => {
      for (const prefix of ['a', 'a.run', 'b.run', 'c.json']) saveRun(join(directory, prefix), fast)
      for (const [prefix, paths] of Object.entries({
        a: ['a.run', 'a.json', 'a.with-failed.hgrm'],
        'b.run': ['b.run', 'b.run.run', 'b.run.html'],
        'c.json': ['c.json'],
      })) {
        for (const path of paths)
          assert.equal((await readRun(join(directory, path))).name, join(directory, prefix))
      }
    })

    it('is refused if its file is missing, foreign, cut or changed', async () => {
      const path = join(directory, 'x')
      await assert.rejects(readRun(path), { exitCode: 2, message: /cannot read .*x\.run/ })
      saveRun(path, fast)
      const text = readFileSync(`${path}.run`, 'utf8')
      for (const bad of ['', '{}', text.slice(0, -70), text.replace('"put"', '"get"')]) {
        writeFileSync(`${path}.run`, bad)
        await assert.rejects(readRun(path), {
          exitCode: 2,
          message: /x\.run is (not a run|incomplete)/,
        })
      }
    })

    it('adds up with another by histograms, not by percentiles', () => {
      const sum = sumOfRuns([fast, slow])
      const { summary } = reportOf(sum)
      const { p90, p99 } = summary.latencyMs
      assert.deepEqual([summary.operationsPerSecond, p90, p99], [210, 1, 2])
      assert.match(
        describeSummary(sum, summary),
        /part 1\/2 \+ 2\/2, 210 ops\/s offered, 2 generators/,
      )
      assert.match(filesOf(sum)['html']!, /<td>2<\/td><td>210<\/td>/)
    })

    it('warns of a sum that lacks a part', () => {
      const thirds = [fast, slow].map((run, at) => ({
        ...run,
        sources: [{ id: run.name, part: { number: at + 1, of: 3 } }],
      }))
      assert.deepEqual(
        [sumOfRuns(thirds), sumOfRuns([fast, slow]), fast].map(
          (run) => reportOf(run).summary.warnings,
        ),
        [['This sum has only 2 of 3 parts.'], [], []],
      )
    })

    it('is compared with the limit and the result of its search', () => {
      const search = { maxP99Ms: 20, rate: 200, limitedBy: 'latency', steps: [] } as const
      const { table, html, json } = compareRuns([
        { ...fast, search },
        { ...slow, search: { ...search, maxP99Ms: 1, rate: null } },
      ])
      for (const text of [table, html])
        assert.match(
          text,
          /A is .* within 20 ms: 200 ops.*\n.*B is .*No rate .* 1 ms was confirmed/,
        )
      assert.match(json, /"maxP99Ms": 1,\s+"rate": null/)
    })

    it('does not add up with a run that does not fit', () => {
      const planned = (changes: Partial<BenchPlan>) => ({ plan: { ...slow.plan, ...changes } })
      const cases: [Partial<SavedRun>, RegExp][] = [
        [planned({ workload: 'get' }), /^cannot add up fast and slow: .*workload: put and get/],
        [planned({ valueBytes: 1 }), /--value-bytes: 256 and 1/],
        [planned({ rate: 0 }), /--rate and --in-flight/],
        [{ results: [{ ...slow.results[0]!, measuredMs: 1000 }] }, /measured time: 2 s and 1 s/],
        [{ cluster: { ...slow.cluster, id: 'other' } }, /different clusters/],
        [sumOfRuns([slow, fast]), /count twice/],
        [{ sources: [{ ...fast.sources[0]!, id: '' }] }, /both have --part 1\/2/],
        [{ sources: [{ id: '' }] }, /number of parts/],
        [
          { intervals: slow.intervals.map((each) => ({ ...each, dateMs: each.dateMs + 5000 })) },
          /5\.0 s apart.*--start-at/,
        ],
      ]
      for (const [changes, message] of cases)
        assert.throws(() => sumOfRuns([fast, { ...slow, ...changes }]), { exitCode: 2, message })
    })

    it('is compared by ratios, with the parameters that differ, and its name as text', () => {
      const other = { ...slow, name: '<script>', plan: { ...slow.plan, keyspace: '<script>' } }
      const { table, html } = compareRuns([fast, other])
      assert.match(table, /ops\/s +200 +10 +0\.05\n +p50 ms +1\.00 +2\.00 +2\.00\n/)
      assert.match(table, /differ in --keyspace: unset, <script>/)
      assert.doesNotMatch(html, /<script|NaN|Infinity|undefined/)
    })
  })
})
