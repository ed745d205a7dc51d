/** The commands that compare the topology with a running cluster, or change its members. */
import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import sinon from 'sinon'
import { EXIT_CONFLICT } from '../../src/base/exit.ts'
import type { Forecast } from '../../src/deploy/cluster/forecast.ts'
import { hostOf, SimulatedSite } from './simulated-site.ts'

describe('ringkv-deploy on a running cluster', () => {
  let site: SimulatedSite

  beforeEach(() => (site = new SimulatedSite()).start())
  afterEach(() => {
    sinon.restore()
    site.close()
  })

  const layout = async () =>
    (await site.admin().list('shards')).map(({ replicas }) =>
      replicas!.map(({ node }) => node!).sort(),
    )
  const set = (name: string, value: number) =>
    site.admin().call('ChangeSettings', { settings: [{ name, value }] })
  const replace = (...flags: string[]) =>
    site.run('replace', hostOf(3), ...site.installing, ...flags)

  async function forecast(...args: readonly string[]): Promise<Forecast & { what: string }> {
    const steps = JSON.parse(
      (await site.run('plan', ...args, '-o', 'json')).stdout,
    ) as (Forecast & { what: string })[]
    return steps.find((step) => 'bytes' in step)!
  }

  it('forecasts the splits and bytes of scale-out, deploy and scale-in', async () => {
    const [{ approximateBytes }] = await site.admin().list('shards')
    site.list([1, 2, 3, 4])
    const plan = await forecast('scale-out', ...site.installing)
    assert.match(plan.what, /KiB; shards: 1 before, 4 after; splits are permanent/)
    assert.equal(plan.bytes, Math.round(0.75 * approximateBytes!))
    assert.equal((await forecast('deploy', ...site.installing)).what, plan.what)
    await site.run('scale-out', ...site.installing)
    assert.equal((await layout()).length, 4)
    assert.match((await forecast('scale-in', hostOf(4))).what, /shards: 4 before, 4 after$/)
    site.list([1, 2, 3, 4, 5])
    assert.equal((await forecast('scale-out', ...site.installing)).shardsAfter, 16)
  })

  for (const [name, value, state, shardsAfter] of [
    ['balance', 0, 'off', 1],
    ['rebalancePaused', 1, 'paused', 4],
  ] as const) {
    it(`only joins new nodes while balancing is ${state}`, async () => {
      await set(name, value)
      site.list([1, 2, 3, 4])
      assert.equal((await forecast('scale-out', ...site.installing)).shardsAfter, shardsAfter)
      const { stderr } = await site.run('scale-out', ...site.installing)
      assert.match(stderr, RegExp(`balancing is ${state}.*\n  kvctl rebalance`))
      assert.deepEqual(await site.admin().list('tasks'), [])
      assert.deepEqual(await layout(), [[1, 2, 3]])
    })
  }

  it('replaces a working host without a split, whichever step fails first', async () => {
    assert.match((await replace()).stderr, /works, and keeps its replicas/)
    site.list([1, 2, 3, 4])
    assert.match(
      (await forecast('replace', hostOf(3), ...site.installing)).what,
      /KiB; shards: 1 before, 1 after$/,
    )
    for (const [id, script, tasks] of [
      [4, 'install', 0],
      [4, 'service', 1],
      [3, 'erase', 1],
    ] as const) {
      site.hosts.failing.add(`${hostOf(id)} ${script}`)
      await assert.rejects(replace(), /failed on some hosts/)
      assert.equal((await site.admin().list('tasks')).length, tasks)
    }
    for (let run = 0; run < 2; run++) assert.match((await replace()).stdout, /delete it from/)
    assert.deepEqual(await layout(), [[1, 2, 4]])
    assert.equal(site.hosts.of(hostOf(3)).size, 0)
    assert.deepEqual(site.hosts.config(hostOf(4))['join'], ['127.0.0.1:7400', '127.0.0.2:7400'])
  })

  it('replaces a working host that is no longer listed, with the chosen one of two new hosts', async () => {
    site.list([1, 2, 4, 5])
    await assert.rejects(replace(), { exitCode: EXIT_CONFLICT, message: /--limit/ })
    assert.match((await replace('--limit', hostOf(4))).stdout, /it was not erased/)
    assert.deepEqual(await layout(), [[1, 2, 4]])
    assert.equal(site.hosts.of(hostOf(5)).size, 0)
  })

  it('treats a host as failed before the cluster has noticed', async () => {
    site.list([1, 2, 4])
    site.rig.crash(3)
    assert.match(
      (await replace('--dry-run')).stdout,
      /declare node 3 lost[^]*KiB; shards: 1 before, 1 after/,
    )
  })

  it('names a member that the topology omits', async () => {
    site.list([1, 2], { replicas: 2 })
    const warning = /node 3 at 127.0.0.3:7400 is a member but is missing/
    const { stdout, stderr } = await site.run('status')
    assert.match(stdout, /127.0.0.3:7400\W+3\W+unlisted\W+up/)
    assert.match(stderr, warning)
    assert.doesNotMatch((await site.run('status', '--limit', hostOf(1))).stdout, /unlisted/)
    assert.match((await site.run('plan', 'rolling-restart')).stderr, warning)
  })

  it('names the changes that config cannot apply', async () => {
    assert.equal((await site.run('plan', 'config')).stderr, '')
    site.list([1, 2, 4], { version: '9.0.0', shards: 8, name: 'other' }, '/other')
    const { stderr } = await site.run('plan', 'config')
    for (const text of [
      'upgrade 9.0.0',
      '"shards: 8"',
      'rename',
      'moves no data',
      '4:7400: config adds no nodes',
      'node 3 at',
    ])
      assert(stderr.includes(text), `${text} in ${stderr}`)
  })

  it('asks before it stops all nodes, but only on a terminal', async () => {
    const stdin = Object.assign(new PassThrough(), { isTTY: true })
    const answers = ['\n', 'y\n']
    const stderr = new PassThrough().on('data', () => stdin.write(answers.shift()))
    sinon.stub(process, 'stdin').get(() => stdin)
    sinon.stub(process, 'stderr').get(() => stderr)
    const state = () => site.hosts.of(hostOf(1)).get('state 7400')
    site.isTerminal = true
    await assert.rejects(site.run('stop'), { exitCode: EXIT_CONFLICT })
    assert.equal(state(), 'active')
    await site.run('stop')
    assert.equal(state(), 'inactive')
    answers.push('n\n')
    for (const args of [['--yes'], [hostOf(1)], ['--limit', hostOf(1)]])
      await site.run('stop', ...args)
    site.isTerminal = false
    await site.run('stop')
  })
})
