/** `upgrade --stop-all`, from a cluster below the oldest version that this release serves. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { EXIT_CONFLICT, EXIT_INTERRUPTED, EXIT_UNHEALTHY } from '../../src/base/exit.ts'
import { OLDEST_SERVED, RELEASE } from '../../src/base/release.ts'
import { VERSION } from '../../src/base/version.ts'
import { releaseAt } from '../cluster/rig/releases.ts'
import { hostOf, Killed, SimulatedSite } from './simulated-site.ts'

const OLD = releaseAt(OLDEST_SERVED - 1)
const OLD_VERSION = OLD.versions.at(-1)!.software
const UPGRADE = ['upgrade', VERSION, '--stop-all', '--yes']
const FIRST_TWO = ['--limit', hostOf(1), hostOf(2)]
const CHANGE = /install|use|configure|roll|service|FinalizeVersion/

describe('an upgrade that stops all nodes', () => {
  let site: SimulatedSite
  /** The calls that have changed a host or the cluster version. */
  let changes: string[]
  let onChange: (call: string) => Promise<void> | void
  /** The releases that were seen running together. */
  let mixed: readonly string[] | undefined

  beforeEach(async () => {
    await (site = new SimulatedSite({ version: OLD_VERSION, release: OLD })).start()
    changes = []
    onChange = () => undefined
    mixed = undefined
    site.onCall = async (call) => {
      if (new Set(site.releases).size > 1) mixed = site.releases
      if (!CHANGE.test(call)) return
      changes.push(call)
      await onChange(call)
    }
  })
  afterEach(() => site.close())

  /** Runs the fault before the first such call. */
  function before(wanted: string, fault: () => Promise<void> | void): void {
    onChange = (call) => {
      if (call !== wanted) return
      onChange = () => undefined
      return fault()
    }
  }

  async function assertUpgraded(nodes = 3, version = RELEASE.supported.newest): Promise<void> {
    assert.equal(mixed, undefined)
    assert.deepEqual(site.releases, Array(nodes).fill(VERSION))
    assert.equal(site.listed.version, VERSION)
    assert.equal((await site.admin().call('ShowVersion')).version, version)
    assert.equal(await site.rig.waitFor(site.rig.client(1).get('key')), 'v'.repeat(40_000))
    assert.equal(existsSync(`${site.file}.rolling`), false)
  }

  async function assertRefused(message: RegExp, ...args: readonly string[]): Promise<void> {
    changes.length = 0
    await assert.rejects(site.run(...args), { exitCode: EXIT_CONFLICT, message })
    assert.deepEqual(changes, [])
  }

  it('is one of two ways that the refusal of a rolling upgrade names', async () => {
    const ways = /version 15[^]*upgrade to 0.17.0 with --finalize[^]*upgrade \S+ --stop-all"/
    await assertRefused(ways, 'upgrade', VERSION)
    await assertRefused(ways, 'plan', 'upgrade', VERSION, '--limit', hostOf(1))
    // The data directories know the cluster version when no node runs.
    await site.run('stop')
    await assertRefused(ways, 'upgrade', VERSION)
    site.list([1, 2, 3], { version: VERSION })
    await assertRefused(ways, 'deploy', '--no-check')
  })

  it('is not needed after an upgrade to 0.17.0 was finalized', async () => {
    await site.addPackage('0.17.0', { ...releaseAt(OLDEST_SERVED), oldestServed: 15 })
    await site.run('upgrade', '0.17.0')
    await assertRefused(/version 15/, 'upgrade', VERSION)
    await site.run('upgrade', '0.17.0', '--finalize')
    await site.run('upgrade', VERSION)
    assert.deepEqual(site.releases, [VERSION, VERSION, VERSION])
  })

  it('needs a confirmation, which warns that there is no rollback', async function () {
    if (process.stdin.isTTY) this.skip()
    await assertRefused(/no rollback.*--yes/, 'upgrade', VERSION, '--stop-all')
  })

  it('ends each stage on all hosts before the next, and finalizes', async () => {
    const { stdout } = await site.run('plan', 'upgrade', VERSION, '--stop-all')
    assert.match(stdout, /install[^]*stop[^]*activate[^]*start/)
    assert.deepEqual(changes, [])
    await site.run(...UPGRADE)
    const stages = ['install', 'service stop', 'roll', 'service start']
    const steps = stages.flatMap((stage) => [1, 2, 3].map((id) => `${hostOf(id)} ${stage}`))
    assert.deepEqual(changes, [...steps, 'FinalizeVersion'])
    await assertUpgraded()
    await assertRefused(/cannot be lowered/, 'upgrade', OLD_VERSION, '--stop-all', '--yes')
  })

  it('starts a cluster that was stopped, and whose version is held', async () => {
    await site.admin().call('FinalizeVersion', { hold: true })
    await site.run('stop')
    await site.run(...UPGRADE)
    await assertUpgraded()
  })

  for (const step of ['install', 'service stop', 'roll', 'service start']) {
    it(`resumes if it is killed before the last host's "${step}"`, async () => {
      before(`${hostOf(3)} ${step}`, () => site.killCommand())
      await assert.rejects(site.run(...UPGRADE, '--parallel', '1'), Killed)
      await site.run('resume', '--take-over')
      await assertUpgraded()
    })
  }

  it('only finalizes if it is killed before that', async () => {
    before('FinalizeVersion', () => site.killCommand())
    await assert.rejects(site.run(...UPGRADE), Killed)
    changes.length = 0
    await site.run('resume', '--take-over')
    assert.deepEqual(changes, ['FinalizeVersion'])
    await assertUpgraded()
  })

  it('can be repeated after Ctrl-C', async () => {
    before(`${hostOf(2)} service stop`, () => site.interrupt())
    await assert.rejects(site.run(...UPGRADE, '--parallel', '1'), {
      exitCode: EXIT_INTERRUPTED,
      message: /may be stopped; run "ringkv-deploy resume"/,
    })
    await site.run(...UPGRADE)
    await assertUpgraded()
  })

  it('changes nothing if a host does not respond, and goes on without it on request', async () => {
    await site.killHost(3)
    await assert.rejects(site.run(...UPGRADE), RegExp(`add "${FIRST_TWO.join(' ')}"`))
    assert.deepEqual(changes, [])
    const { stderr } = await site.run(...UPGRADE, ...FIRST_TWO)
    assert.match(stderr, RegExp(`not upgraded: ${hostOf(3)}:7400`))
    await assertUpgraded(2, OLDEST_SERVED)
    site.dead.clear()
    await site.run('upgrade', VERSION, '--finalize')
    await assertUpgraded()
  })

  it('starts no node if a host dies before it has switched', async () => {
    before(`${hostOf(3)} roll`, () => site.killHost(3))
    await assert.rejects(site.run(...UPGRADE), /resume[^]*--limit/)
    assert.deepEqual(site.releases, [])
    await site.run('resume', ...FIRST_TWO)
    site.list([1, 2, 4], { version: site.listed.version })
    await site.run('replace', hostOf(3), '--no-check')
    await site.run('upgrade', VERSION, '--finalize')
    await assertUpgraded()
  })

  it('does not go on without a host whose node still runs', async () => {
    const running = RegExp(`would not stop them: ${hostOf(3)}:7400`)
    before(`${hostOf(3)} service stop`, () => void site.dead.add(hostOf(3)))
    await assert.rejects(site.run(...UPGRADE), /--limit/)
    await assertRefused(running, 'resume', ...FIRST_TWO)
    assert.deepEqual(site.releases, [OLD_VERSION])
    site.dead.clear()
    await site.run('resume')
    await assertUpgraded()
  })

  it('is refused if a member that the topology omits is running', async () => {
    site.list([1, 2], { replicas: 2 })
    await assertRefused(RegExp(`would not stop them: ${hostOf(3)}:7400`), ...UPGRADE)
  })

  it('fails if the nodes have no quorum to migrate, and resumes when they have', async () => {
    before(`${hostOf(2)} service start`, async () => {
      await Promise.all([site.killHost(2), site.killHost(3)])
    })
    await assert.rejects(site.run(...UPGRADE, '--parallel', '1'), /resume/)
    const alone = ['resume', '--take-over', '--wait', '20s', '--limit', hostOf(1)]
    await assert.rejects(site.run(...alone), { exitCode: EXIT_UNHEALTHY, message: /not serve yet/ })
    site.dead.clear()
    await site.run('resume', '--take-over')
    await assertUpgraded()
  })
})
