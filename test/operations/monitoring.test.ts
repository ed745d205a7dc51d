/** The files in `deploy/monitoring/`, with a real Prometheus that scrapes three secure nodes. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { portOf } from '../../src/base/address.ts'
import type { RingKvClient } from '../../src/client/index.ts'
import type { Cluster, ClusterNode } from '../e2e/harness/real-cluster.ts'
import { SecureCluster } from '../e2e/harness/secure-cluster.ts'
import { MONITORING, Prometheus } from './prometheus.ts'

const DEPLOY = fileURLToPath(new URL('../../dist/cli/ringkv-deploy.js', import.meta.url))
const KEYSPACE = 'payroll'

/** Alerts on the speed and the disk of the machine that runs the test. */
const OF_THE_MACHINE = 'RingKV(Disk.*|EventLoopSlow|RequestsSlow|FrequentElections)'
/** Alerts whose conditions hold before the first scrape, or while a node is away or stalls. */
const OF_AN_ABSENCE = 'RingKVNoTargets|RingKV(.*NotScraped|NodeNotReady|Shards.*)'

const run = promisify(execFile)

function restart(node: ClusterNode, flag: string): void {
  node.process = node.spawn(['--log-file', node.logFile, flag])
}

describe('monitoring with Prometheus', () => {
  let secure: SecureCluster | undefined
  let cluster: Cluster
  let prometheus: Prometheus
  let kv: RingKvClient
  let rounds = 0

  before(async function () {
    const isInstalled = (program: string): boolean => spawnSync(program, ['--version']).status === 0
    if (!['prometheus', 'promtool'].every(isInstalled)) this.skip()
    secure = await SecureCluster.start({ metrics: true, shards: 4 })
    cluster = secure.cluster
    prometheus = new Prometheus(join(cluster.directory, 'monitoring'))
    await Promise.all([writeTargets(), secure.kvctl(['keyspace', 'create', KEYSPACE])])
    kv = await cluster.connect({ timeoutMs: 30_000 })
    await prometheus.start()
    await prometheus.until('sum(up) == 3')
  })

  after(async () => {
    if (secure === undefined) return
    await prometheus.stop()
    await secure.destroy()
  })

  async function writeTargets(): Promise<void> {
    const nodes = cluster.nodes.map(({ id, listen }, index) => {
      return { port: portOf(listen), http: cluster.metricsPorts[index], data: `/data/${id}` }
    })
    const topology = {
      cluster: { name: 'test', version: '1.0.0', httpOn: 'address', replicas: 1 },
      hosts: [{ address: '127.0.0.1', nodes }],
    }
    const file = join(cluster.directory, 'cluster.yaml')
    writeFileSync(file, JSON.stringify(topology))
    await run(process.execPath, [DEPLOY, 'targets', prometheus.targetsFile, '-f', file])
  }

  async function metricsOf(id: number): Promise<string> {
    return (await fetch(`http://127.0.0.1:${cluster.metricsPorts[id - 1]!}/metrics`)).text()
  }

  /**
   * No `for` duration elapses in a test, so this checks the conditions of the alerts: those of an
   * absent node must have ended, and the others must never have held, however briefly.
   */
  async function assertNoAlert(): Promise<void> {
    await prometheus.caughtUp()
    await prometheus.until(`absent(ALERTS{alertname=~"${OF_AN_ABSENCE}"})`)
    const ever = (labels: string): Promise<string[]> =>
      prometheus.alerts(`count_over_time(ALERTS{${labels}}[1h])`)
    const pending = await ever(`alertname!~"${OF_THE_MACHINE}|${OF_AN_ABSENCE}"`)
    const errors = await prometheus.query('max_over_time(ringkv_requests_total{code!="OK"}[1h])')
    assert.deepEqual(pending, [], `${pending.join()} after ${JSON.stringify(errors)}`)
    assert.deepEqual(await ever('alertstate="firing"'), [])
  }

  async function cancelWatchAndConflict(): Promise<void> {
    const key = `contended:${rounds++}`
    const { timestamp } = await kv.put(key, 'base')
    const { context } = (await kv.get(key))!
    await kv.put(key, 'theirs', { context })
    await assert.rejects(kv.put(key, 'mine', { context }), { code: 'CONFLICT' })
    const watch = kv.watch({ prefix: key, from: timestamp })
    await watch.next()
    await watch.return()
  }

  it('raises no alert for cancelled watches and conflicts', async () => {
    while (rounds < 10) await cancelWatchAndConflict()
    await prometheus.until('sum(ringkv_conflicts_total) == 10')
    await prometheus.until('sum(ringkv_watches) == 0')
    await assertNoAlert()
  })

  it('has data for every query of the dashboard', async () => {
    await cancelWatchAndConflict()
    const { panels } = JSON.parse(readFileSync(join(MONITORING, 'dashboard.json'), 'utf8')) as {
      panels: { targets?: { expr: string }[] }[]
    }
    const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr))
    assert.notEqual(queries.length, 0)
    for (const query of queries) {
      const filled = query.replaceAll('$cluster', 'test').replaceAll('$instance', '.*')
      await prometheus.until(filled.replaceAll('$__rate_interval', '1m'))
    }
  })

  it('has rules that evaluate, use only exported metrics, and have a runbook entry', async () => {
    const runbook = readFileSync(join(MONITORING, '../../docs/operations/monitoring.md'), 'utf8')
    const rules = await prometheus.rules()
    for (const { name, query, health } of rules) {
      assert.equal(health, 'ok', name)
      for (const metric of query.match(/(?<![\w:])(ringkv|process)_\w+/g) ?? []) {
        await prometheus.until(metric)
      }
    }
    const alerts = rules.map(({ name }) => name).filter((name) => name.startsWith('RingKV'))
    assert.deepEqual(alerts.sort(), runbook.match(/(?<=^### )RingKV\w+/gm)?.sort())
  })

  it('gets metrics that promtool accepts, and that name no keyspace', async () => {
    await (await cluster.connect({ keyspace: KEYSPACE })).put('ada', 1n)
    await prometheus.until('count(sum by (keyspace) (ringkv_keyspace_keys) > 0) == 2')
    for (const { id } of cluster.nodes) assert.doesNotMatch(await metricsOf(id), RegExp(KEYSPACE))
    const input = await metricsOf(1)
    const check = spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' })
    assert.deepEqual([check.status, check.stdout + check.stderr], [0, ''])
  })

  it('raises no alert through a rolling restart with requests at each step', async () => {
    for (const node of cluster.nodes) {
      await Promise.all([node.stop(), cancelWatchAndConflict()])
      await prometheus.until(`ALERTS{alertname="RingKVNodeNotScraped", instance="${node.listen}"}`)
      restart(node, '--metrics-keyspace-names')
      await cancelWatchAndConflict()
      await cluster.waitUntilHealthy()
      await assertNoAlert()
    }
  })

  it('gets the names of keyspaces from nodes that were restarted with that setting', async () => {
    await prometheus.until(`sum(ringkv_keyspace_keys{keyspace="${KEYSPACE}"}) == 1`)
  })

  describe('with a dead node', () => {
    before(async () => {
      await Promise.all(cluster.nodes.map((node) => node.kill()))
      // Only now, so that a slow restart above does not count as a death.
      for (const node of cluster.nodes.slice(0, 2)) restart(node, '--node-down-after=10s')
    })

    // This needs no cluster. It is here to run while the cluster waits for `nodeDownAfter`.
    it('passes the unit tests of the rules', async () => {
      const { stdout } = await run('promtool', [
        'test',
        'rules',
        join(MONITORING, 'alerts.test.yml'),
      ])
      assert.match(stdout, /SUCCESS/)
    })

    it('fires an alert', async () => {
      await prometheus.until('ALERTS{alertname="RingKVNodeDown", alertstate="firing"}', 60_000)
      await prometheus.until('max(ringkv_map_shards_under_replicated) == 4')
    })
  })
})
