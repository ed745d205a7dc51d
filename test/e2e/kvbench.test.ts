import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HistogramLogReader } from 'hdr-histogram-js'
import { VERSION } from '../../src/base/version.ts'
import { EventRecorder, pollEvents } from '../../src/cli/kvbench/cluster-events.ts'
import type { Summary } from '../../src/cli/kvbench/report.ts'
import type { Search } from '../../src/cli/kvbench/search.ts'
import { accountKey } from '../../src/cli/kvbench/sdk-workloads.ts'
import { Child } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { kvbenchProgram } from './harness/program.ts'
import { Cluster } from './harness/real-cluster.ts'

describe('kvbench against a cluster', () => {
  let cluster: Cluster

  before(async () => {
    cluster = await Cluster.start({ shards: 2 })
  })

  after(() => cluster.destroy())

  /** The run is so short that its operations finish after it. They must still be counted. */
  async function kvbench(line: string): Promise<Summary & { readonly stderr: string }> {
    const load = line.includes('--rate') ? line : `--in-flight 2 ${line}`
    const words = `--duration 1ms --warm-up 0s -o json ${load}`.split(' ')
    const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
    const child = new Child(kvbenchProgram(), words, { environment })
    await child.exit(60_000)
    assert.notEqual(child.stdout, '', child.stderr)
    return { ...(JSON.parse(child.stdout) as Summary), stderr: child.stderr }
  }

  for (const [line, key] of [
    ['get --hot --value-bytes 1MiB', 'bench:hot'],
    ['scan --keys 3 --workers 2', '{bench:0}:2'],
    ['get --keys 102 --partitioned', '{bench:1}:101'],
    ['get --keys 2000 --part 100/100 --workers 2', 'bench:1999'],
    ['txn --keys 500', 'bench:{t499}:b'],
  ] as const) {
    it(`preloads the keys that it reads: ${line}`, async () => {
      const { errors, misses, latencyMs } = await kvbench(line)
      assert.deepEqual([errors, misses], [{}, 0])
      assert.ok(latencyMs['max']! > 0)
      assert.notEqual(await (await cluster.connect()).get(key), undefined)
    })
  }

  for (const workload of ['ycsb-d', 'ycsb-e', 'ycsb-f']) {
    it(`finds every key that ${workload} reads`, async () => {
      const { errors, misses } = await kvbench(
        `${workload} --keys 200 --in-flight 200 --timeout 50s`,
      )
      assert.deepEqual([errors, misses], [{}, 0])
    })
  }

  for (const workload of ['get', 'scan', 'txn']) {
    it(`counts the reads of ${workload} that find nothing`, async () => {
      const { misses } = await kvbench(`${workload} --keys 1000000000 --no-fill`)
      assert.ok(misses >= 2, `${misses} misses`)
    })
  }

  it('starts every scheduled operation, even if that takes many event loop turns', async () => {
    const flags = '--keys 1000000000 --no-fill --connections 3 --timeout 50s'
    const { misses, errors } = await kvbench(`get --rate 4000000 ${flags}`)
    assert.deepEqual(errors, {})
    // The last operation is scheduled exactly at the end of the run.
    assert.ok(misses === 3999 || misses === 4000, `${misses} operations completed`)
  })

  it('commits every read-modify-write once, and counts its attempts', async () => {
    const plain = await kvbench('rmw --in-flight 4')
    assert.deepEqual(plain.errors, {})
    const commits = Number(await (await cluster.connect()).getInt('bench:counter'))
    assert.ok(commits >= 4, `${commits} commits`)
    assert.equal(plain.attemptsPerCommit, (commits + plain.retries) / commits)
  })

  it('stores an order and increments the total in each sale', async () => {
    assert.deepEqual((await kvbench('sale --keys 1 --in-flight 4')).errors, {})
    const kv = await cluster.connect()
    assert.ok((await kv.getInt('bench:total'))! >= 4n)
    assert.equal(((await kv.get('bench:order:0'))!.value as Uint8Array).length, 256)
  })

  it('keeps the sum of the accounts in transfers', async () => {
    for (const workload of ['transfer', 'transfer --lock', 'transfer-once']) {
      assert.deepEqual((await kvbench(`${workload} --keys 3`)).errors, {})
    }
    const accounts = await (await cluster.connect()).getMany([0, 1, 2].map(accountKey))
    assert.ok(accounts.filter(Boolean).length >= 2, 'no transfer was committed')
    assert.equal(
      accounts.reduce((sum, entry) => sum + Number(entry?.value ?? 0), 0),
      0,
    )
  })

  for (const line of [
    'slow-txn --work 1ms',
    'append --list-length 20',
    'queue --list-length 0',
    'scan-deleted --keys 600',
    'document --keys 10',
    'patch --value-bytes 4KiB',
  ]) {
    it(`completes its operations and finds what they read: ${line}`, async () => {
      const { errors, misses, latencyMs } = await kvbench(line)
      assert.deepEqual([errors, misses], [{}, 0])
      assert.ok(latencyMs['mean']! > 0, 'no operation completed')
    })
  }

  it('reports why operations fail', async () => {
    const { errors, stderr } = await kvbench('put --value-bytes 1025KiB')
    assert.deepEqual(Object.keys(errors), ['VALUE_TOO_LARGE'])
    assert.match(stderr, /more than the limit of 1048576/)
    assert.doesNotMatch(stderr, /p99 ms/, 'the timeline is only for terminals')
  })

  it('shows an outage in its lines, its interval log and its report', async () => {
    const out = join(cluster.directory, 'outage')
    const line = 'put --rate 20 --workers 2 --warm-up 1s --duration 6s --timeout 50s --progress'
    const words = [...line.split(' '), '-o', 'json', '--out', out]
    const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
    const child = new Child(kvbenchProgram(), words, { environment })
    await eventually('the warm-up has ended', () => child.stderr.includes('warm-up'))
    const printed = child.stderr.length
    for (const node of cluster.nodes) node.pause()
    try {
      await eventually('a second without operations is printed', () => {
        return /\d +0 +- +- +- +0\n/.test(child.stderr.slice(printed))
      })
    } finally {
      for (const node of cluster.nodes) node.resume()
    }
    assert.equal((await child.exit()).code, 0, child.stderr)

    const reader = new HistogramLogReader(readFileSync(`${out}.hlog`, 'utf8'))
    const counts: number[] = []
    for (let next; (next = reader.nextIntervalHistogram());) counts.push(next.totalCount)
    const { operations, latencyMs } = JSON.parse(child.stdout) as Summary
    assert.equal(
      counts.slice(0, 6).reduce((sum, count) => sum + count),
      operations,
    )
    assert.ok(counts.includes(0), counts.join())
    assert.ok(latencyMs['max']! > 900)
    const html = readFileSync(`${out}.html`, 'utf8')
    assert.match(html, />offered</)
    assert.ok(html.includes(`RingKV ${VERSION}, cluster version`))
    assert.match(html, /3 nodes, 2 shards with 3 replicas/)
    assert.ok(html.includes('<td>0</td><td>-</td>'), 'the second without operations')
    assert.ok(html.includes(`<td>${latencyMs['max']!.toFixed(2)}</td>`), 'the slowest operation')
  })

  it('saves an interrupted run, and compares it with a search that no rate passes', async () => {
    const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
    const start = (line: string) =>
      new Child(kvbenchProgram(), line.split(' '), { environment, cwd: cluster.directory })
    const load = 'put --workers 2 --warm-up 0s --timeout 50s'
    const long = start(`${load} --rate 20 --duration 1h --progress --out long`)
    await eventually('a second is measured', () => long.stderr.includes('p99 ms'), 60_000).finally(
      () => long.signal('SIGINT'),
    )
    assert.equal((await long.exit(60_000)).code, 130, long.stderr)
    assert.match(long.stdout, /p99[^]*Interrupted after \d+ of 3600 s/)

    const failing = start(`${load} --rate 1 --duration 1s --max-p99 0.001ms -o json --out search`)
    assert.equal((await failing.exit(120_000)).code, 1, failing.stderr)
    const { search } = JSON.parse(failing.stdout) as { search: Search }
    assert.deepEqual([search.rate, search.steps.length], [null, 2])

    const compared = start('compare long search.run --out both')
    assert.equal((await compared.exit(60_000)).code, 0, compared.stderr)
    assert.match(readFileSync(join(cluster.directory, 'both.html'), 'utf8'), /A: Interrupted/)
  })

  it('saves a run whose process group gets SIGTERM, as from timeout or systemd', async () => {
    const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
    const line = 'incr --workers 2 --warm-up 0s --timeout 50s --rate 20 --duration 1h --progress'
    const words = [...line.split(' '), '--value-bytes', '9', '--out', 'ended']
    const options = { environment, cwd: cluster.directory, ownGroup: true }
    const child = new Child(kvbenchProgram(), words, options)
    await eventually('a second is measured', () => child.stderr.includes('p99 ms'), 60_000).finally(
      () => child.signal('SIGTERM'),
    )
    assert.equal((await child.exit(60_000)).code, 143, child.stderr)
    assert.match(child.stderr, /^warning: incr ignores --value-bytes/)
    assert.match(readFileSync(join(cluster.directory, 'ended.html'), 'utf8'), /Interrupted after/)
  })

  it('measures the queries and the indexed writes apart', async () => {
    const out = join(cluster.directory, 'query')
    const line = `query --keys 150 --in-flight 40 --workers 2 --timeout 50s --out ${out}`
    const summary = await kvbench(line)
    assert.deepEqual([summary.errors, summary.misses], [{}, 0])
    for (const access of ['reads', 'writes'] as const) {
      const count = /Total count += +(\d+)/.exec(readFileSync(`${out}.${access}.hgrm`, 'utf8'))![1]
      assert.equal(Number(count), summary[access]!.operations)
    }
    assert.equal((await kvbench('query --keys 150 --no-fill --read-fraction 1')).writes, undefined)
    assert.equal((await kvbench('put')).reads, undefined)
  })

  it('marks a node that joins, its rebalance and its drain', async () => {
    const kvctl = async (line: string): Promise<string> => {
      const { exit, stdout, stderr } = await cluster.kvctl(line.split(' '))
      assert.equal(exit.code, 0, stderr)
      return stdout
    }
    const { admin } = cluster.node(1)
    await cluster.waitUntilHealthy()
    await kvctl('config set balance=0')
    const recorder = new EventRecorder(0)
    const sinceMs = Date.now()
    recorder.recordNodes(await admin.list('nodes'), sinceMs)
    for (const shard of await cluster.shardIds()) await kvctl(`shard split ${shard}`)
    await cluster.join()
    assert.match(await kvctl('rebalance --now --wait'), /task \d+ is done/)
    assert.match(await kvctl('rebalance --now --wait'), /already balanced/)
    await kvctl('node drain 4 --wait')
    await eventually('the node reads as drained', async () => {
      return (await kvctl('node list')).includes('up, drained')
    })
    assert.equal(await pollEvents(admin, recorder, AbortSignal.abort()), undefined)
    const events = recorder.events(sinceMs).filter(({ kind }) => kind !== 'node-down')
    const kinds = new Set(events.map(({ kind }) => kind))
    assert.deepEqual([...kinds], ['node-joined', 'split', 'rebalance', 'drain'])
    assert.ok(events.every(({ fromMs, toMs }) => fromMs < toMs))
  })
})
