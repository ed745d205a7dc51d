import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import sinon from 'sinon'
import { clusterFactsOf, describeCluster } from '../../src/cli/kvbench/cluster-facts.ts'
import {
  delayOf,
  ignoredFlags,
  limitOf,
  planOf,
  workersOf,
  type Flags,
} from '../../src/cli/kvbench/flags.ts'
import { buildProgram } from '../../src/cli/kvbench/program.ts'
import { encodeHistogram, newHistogram, recordMicros } from '../../src/cli/kvbench/histogram.ts'
import { keyPicker, keyRangeOf } from '../../src/cli/kvbench/keys.ts'
import type { BenchPlan, BenchResult, Workload } from '../../src/cli/kvbench/plan.ts'
import {
  describeFailure,
  describeSummary,
  summarize,
  summaryJson,
} from '../../src/cli/kvbench/report.ts'
import { prepareOut } from '../../src/cli/kvbench/report-files.ts'
import { TaskSource } from '../../src/cli/kvbench/workloads.ts'
import type { Dispatcher } from '../../src/client/dispatch/dispatcher.ts'
import { stepOf } from '../../src/cli/kvbench/ycsb.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { VERSION } from '../../src/base/version.ts'
import { fakeAdmin } from '../client/fake-admin.ts'
import { PLAN, setupOf } from './kvbench-support.ts'

const ONE_SHARD = { routes: { shardOf: () => 1 } } as unknown as Dispatcher

function measured(
  latenciesMs: readonly number[],
  errors: Record<string, number> = {},
): BenchResult {
  const histogram = newHistogram()
  for (const latency of latenciesMs) recordMicros(histogram, latency * 1000)
  const failed = newHistogram()
  for (const count of Object.values(errors)) failed.recordValueWithCount(1_000_000, count)
  return {
    failed: encodeHistogram(failed),
    abandoned: 0,
    generator: { late: encodeHistogram(newHistogram()), busy: 0, isLimit: false },
    operations: latenciesMs.length,
    measuredMs: 10_000,
    histogram: encodeHistogram(histogram),
    errors,
    retries: 0,
    attempts: latenciesMs.length,
    misses: 0,
  }
}

describe('kvbench', () => {
  it('prints its version without a workload', () => {
    let printed = ''
    const program = buildProgram().configureOutput({ writeOut: (text) => (printed += text) })
    assert.throws(() => program.parse(['--version'], { from: 'user' }), { exitCode: 0 })
    assert.equal(printed, `${VERSION}\n`)
  })

  it('merges the measurements of its workers', () => {
    const { summary } = summarize([
      measured(
        Array.from({ length: 99 }, () => 1),
        { NO_QUORUM: 1 },
      ),
      measured([100], { NO_QUORUM: 2 }),
    ])
    assert.equal(summary.operations, 100)
    assert.equal(summary.operationsPerSecond, 10)
    assert.ok(Math.abs(summary.latencyMs['p50']! - 1) < 0.01)
    assert.ok(Math.abs(summary.latencyMs['max']! - 100) < 0.2)
    assert.deepEqual(summary.errors, { NO_QUORUM: 3 })
  })

  it('prints throughput, latencies and errors', () => {
    const { summary } = summarize([measured([2, 2, 2], { OVERLOADED: 4 })])
    const lines = describeSummary(setupOf(PLAN, 2), summary).split('\n')
    assert.equal(lines[0], 'put, 256 B values, 10,000 keys, 256 in flight, 2 workers, 10 s')
    assert.match(lines[2]!, /p50 2\.00 {2}p90 2\.00 {2}p99 2\.00 {2}p99\.9 2\.00 {2}max 2\.00/)
    assert.match(lines[3]!, /^ {2}with failed p50 1000\./)
    assert.equal(lines[4], '  errors      OVERLOADED 4')
    assert.equal(
      lines[5],
      '  cluster     RingKV 1.2.3, cluster version 7, 3 nodes, 12 shards with 3 replicas',
    )
  })

  it('says how many of all operations failed, and why', () => {
    const failing = { ...measured([1], { TIMEOUT: 1, OVERLOADED: 4 }), firstError: 'too many' }
    assert.deepEqual(describeFailure(summarize([measured([1, 1]), failing])).slice(0, 3), [
      '5 of 8 operations failed (62.5%)',
      'OVERLOADED 4, TIMEOUT 1',
      'First error: too many',
    ])
    assert.match(describeFailure(summarize([measured([])]))[0]!, /^No operation completed/)
    assert.deepEqual(describeFailure(summarize([measured([1])])), [])
  })

  it('describes a cluster during an upgrade, and one that it may not inspect', async () => {
    const status = sinon
      .stub()
      .resolves({ version: '2.0', nodes: 3, nodesUp: 2, shards: 1, replicasWanted: 0 })
    const nodes = [
      { version: '1.0' },
      { version: '2.0' },
      { version: '' },
      { version: '0.1', state: 'removed' },
    ]
    const admin = fakeAdmin({
      Status: status,
      ListNodes: () => ({ nodes }),
      ShowVersion: () => ({ version: 1 }),
    })
    assert.equal(
      describeCluster(await clusterFactsOf(admin)),
      'RingKV 2.0 and 1.0, cluster version 1, 3 nodes (2 up), 1 shard',
    )
    status.rejects(new Error('permission denied'))
    assert.equal(describeCluster(await clusterFactsOf(admin)), 'unknown: permission denied')
  })

  it('reports the attempts per commit of all workers, for transactions', () => {
    const { summary } = summarize([{ ...measured([1, 1, 1]), attempts: 9 }, measured([5])])
    assert.equal(summary.attemptsPerCommit, 2.5)
    const text = describeSummary(setupOf({ ...PLAN, workload: 'rmw', lock: true }, 2), summary)
    assert.match(
      text,
      /^rmw with lock, integers, one hot key,.*mean 2\.00\n {2}attempts {4}2\.50 /s,
    )
  })

  it('rejects transfers with one account, and a list that no request can hold', () => {
    const plan = (workload: Workload, ...words: string[]): BenchPlan =>
      planOf(
        workload,
        buildProgram()
          .parse([workload, ...words], { from: 'user' })
          .opts<Flags>(),
      )
    assert.throws(() => plan('transfer', '--keys', '1'), /--keys must be at least 2/)
    assert.throws(() => plan('queue', '--list-length', '1000000000'), /--list-length times/)
  })

  it('keeps password and token out of its results', () => {
    const login = { user: 'me', password: 'secret-1', token: 'secret-2' }
    const json = summaryJson(setupOf({ ...PLAN, login }, 1), summarize([measured([1])]).summary)
    assert.match(json, /"workload": "put"/)
    assert.doesNotMatch(json, /secret/)
  })

  for (const line of [
    '--duration 0s',
    '--read-fraction 2',
    '--value-bytes 64MiB',
    '--keys 1.5',
    '--workers 2 --in-flight 1',
    '--hot',
    '--lock',
    '--list-length 5',
    '--work 1s',
    '--part 0/2',
    '--part 3/2',
    '--part 2',
    '--part 1/3 --keys 5',
    '--max-p99 20',
    '--max-p99 0ms',
    '--max-p99 1s --duration 10ms',
    '--max-p99 1s --rate 0.5',
    '--start-at soon',
    '--start-at 2027-01-01T11:59:59Z',
    '--start-at 2027-03-01T12:00:00Z',
  ]) {
    it(`rejects mixed ${line}, and names the flag`, () => {
      const words = line.split(' ')
      const flags = buildProgram()
        .parse(['mixed', ...words], { from: 'user' })
        .opts<Flags>()
      const rejection = { exitCode: 2, message: new RegExp(`^${words[0]!} `) }
      assert.throws(() => {
        const plan = planOf('mixed', flags)
        workersOf(plan, flags)
        limitOf(plan, flags)
        delayOf(plan, Date.parse('2027-01-01T12:00:00Z'))
      }, rejection)
    })
  }

  it('warms each step of a search up for at least its latency limit', () => {
    const warmUpOf = (...words: string[]) =>
      planOf(
        'put',
        buildProgram()
          .parse(['put', ...words], { from: 'user' })
          .opts<Flags>(),
      ).warmUpMs
    assert.equal(warmUpOf('--warm-up', '0'), 0)
    assert.equal(warmUpOf('--max-p99', '20ms'), 2000)
    assert.equal(warmUpOf('--max-p99', '3s'), 3000)
  })

  it('rejects --rate combined with --in-flight', () => {
    const program = buildProgram().configureOutput({ writeErr: () => undefined })
    const words = ['put', '--rate', '100', '--in-flight', '4']
    assert.throws(() => program.parse(words, { from: 'user' }), /--rate.*--in-flight/)
  })

  it('gives a report its own options, and rejects those of a run', () => {
    const actions = { run: sinon.stub(), sum: sinon.stub(), compare: sinon.stub() }
    const parse = (line: string) => buildProgram(actions).parse(line.split(' '), { from: 'user' })
    assert.throws(() => parse('--rate 5 sum a b'), { exitCode: 2, message: /^--rate / })
    parse('sum a b --out c')
    assert.deepEqual(actions.sum.args, [[['a', 'b'], { output: 'table', out: 'c' }]])
  })

  it('divides the keys, so that each part reads exactly those that it loads', () => {
    for (const workload of ['get', 'ycsb-c', 'ycsb-d'] as const) {
      const loaded = [1, 2, 3].flatMap((number) => {
        const plan = { ...PLAN, workload, keys: 10, part: { number, of: 3 } }
        const source = new TaskSource(plan, ONE_SHARD, new SeededRandom(1), Buffer.of())
        const { first, end } = keyRangeOf(plan)
        const own = Array.from({ length: end - first }, (_, at) => source.fill(first + at).key)
        const reads = Array.from({ length: 100 }, source.next()).filter(
          ({ kind }) => kind === 'read',
        )
        assert.deepEqual(new Set(reads.map(({ key }) => key)), new Set(own))
        return own
      })
      assert.deepEqual([loaded.length, new Set(loaded).size], [10, 10])
    }
  })

  it('advises against a split if txn2 finds only one shard', () => {
    const source = new TaskSource(
      { ...PLAN, workload: 'txn2' },
      ONE_SHARD,
      new SeededRandom(1),
      Buffer.of(),
    )
    assert.throws(() => source.next(), {
      exitCode: 2,
      message: /measure txn .*splits are permanent/,
    })
  })

  it('summarizes a run in which no operation completed', () => {
    const { summary } = summarize([measured([])])
    assert.equal(summary.operations, 0)
    assert.equal(summary.latencyMs['max'], 0)
    assert.doesNotMatch(describeSummary(setupOf(PLAN, 1), summary), /latency/)
  })

  it('reports an unwritable output path before the run', () => {
    const belowFile = `${fileURLToPath(import.meta.url)}/results`
    const message = /^--out: cannot write to .*kvbench\.test\.ts/
    assert.throws(() => prepareOut(belowFile), { message, exitCode: 2 })
    assert.throws(() => prepareOut('results/'), {
      message: /needs a file name prefix/,
      exitCode: 2,
    })
  })

  it('mixes YCSB operations in the specified proportions', () => {
    const random = new SeededRandom(3)
    for (const [workload, step, share] of [
      ['ycsb-a', 'update', 0.5],
      ['ycsb-b', 'update', 0.05],
      ['ycsb-c', 'read', 1],
      ['ycsb-d', 'read-latest', 0.95],
      ['ycsb-e', 'scan', 0.95],
      ['ycsb-f', 'modify', 0.5],
    ] as const) {
      const steps = Array.from({ length: 10_000 }, () => stepOf(workload, random.float()))
      const found = steps.filter((one) => one === step).length / steps.length
      assert.ok(Math.abs(found - share) < 0.02, `${workload}: ${found} ${step}`)
    }
  })

  it('picks keys with a uniform or a Zipfian distribution', () => {
    const counts = (zipf: number): number[] => {
      const pick = keyPicker(1000, zipf, new SeededRandom(7))
      const times = new Array<number>(1000).fill(0)
      for (let i = 0; i < 100_000; i++) times[pick()]!++
      return times.sort((left, right) => right - left)
    }
    const uniform = counts(0)
    assert.ok(uniform[0]! < 200, `uniform: ${uniform[0]!}`)
    const skewed = counts(0.99)
    assert.ok(skewed.at(-1)! > 0, 'every key has its turn')
    assert.ok(skewed[0]! > 5000, `zipfian: ${skewed[0]!}`)
  })

  it('warns of each given flag that the workload ignores', async () => {
    const all = '--keys 10000 --zipf 0.5 --value-bytes 9 --read-fraction 0.5 --seed 2 --no-fill'
    for (const [line, expected] of [
      ['merge', ''],
      [`mixed ${all}`, ''],
      [`query ${all}`, ''],
      [`put ${all}`, '--read-fraction --no-fill'],
      [`get ${all}`, '--value-bytes --read-fraction'],
      ['get --hot --keys 5 --value-bytes 9', '--keys'],
      [`transfer ${all}`, '--value-bytes --read-fraction --no-fill'],
      [`queue ${all}`, '--keys --zipf --read-fraction --no-fill'],
      [`scan-deleted ${all}`, '--value-bytes --zipf --read-fraction --seed'],
      [`rmw ${all}`, '--value-bytes --keys --zipf --read-fraction --seed --no-fill'],
      ['ycsb-a --zipf 0 --read-fraction 1', '--read-fraction --zipf'],
    ]) {
      let warnings: string[] | undefined
      const run = (workload: Workload, flags: Flags, given: readonly string[]) => {
        warnings = ignoredFlags(planOf(workload, flags), flags, given)
        return Promise.resolve()
      }
      const program = buildProgram({ run, sum: sinon.fake(), compare: sinon.fake() })
      await program.parseAsync(`${line} --endpoints a:1`.split(' '), { from: 'user' })
      const flags = warnings!.map((text) => / ignores (\S+)/.exec(text)![1])
      assert.equal(flags.join(' '), expected, line)
    }
  })
})
