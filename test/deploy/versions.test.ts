/** The check of versions, through every command that installs or starts a release. */
import assert from 'node:assert/strict'
import { copyFileSync, rmSync } from 'node:fs'
import { EXIT_CONFLICT, EXIT_USAGE } from '../../src/base/exit.ts'
import { RELEASE } from '../../src/base/release.ts'
import { VERSION } from '../../src/base/version.ts'
import { Operator } from './operator.ts'
import { hostOf, PREVIOUS, SimulatedSite } from './simulated-site.ts'

describe('the versions that ringkv-deploy installs', () => {
  let site: SimulatedSite
  /** The calls that have changed a host or the cluster version. */
  let changes: string[]

  beforeEach(async () => {
    await (site = new SimulatedSite({ version: PREVIOUS })).start()
    changes = []
    site.onCall = (call) => {
      if (/install|use|configure|roll|service|FinalizeVersion/.test(call)) changes.push(call)
    }
  })
  afterEach(() => site.close())

  /** Asserts that the command and its plan are refused before any change. */
  async function assertRefused(message: RegExp, ...args: readonly string[]): Promise<void> {
    changes.length = 0
    for (const command of [['plan', ...args], args])
      await assert.rejects(site.run(...command), { exitCode: EXIT_CONFLICT, message })
    assert.deepEqual(changes, [])
  }

  const shown = async () =>
    (JSON.parse((await site.run('status', '-o', 'json')).stdout) as { version: string }[]).map(
      ({ version }) => version,
    )

  it('must be what the archive contains, whatever its name', async () => {
    const newer = VERSION.replace(/\d+$/, '99')
    const wrong = ['--package', site.packageOf(VERSION)]
    await assertRefused(
      RegExp(`contains RingKV ${VERSION}, not ${newer}`),
      'upgrade',
      newer,
      ...wrong,
    )
    site.list([1, 2, 3, 4])
    for (const command of [['deploy'], ['scale-out'], ['replace', hostOf(3)]])
      await assertRefused(RegExp(`${VERSION}, not ${PREVIOUS}`), ...command, ...wrong, '--no-check')
    copyFileSync(site.packageOf(PREVIOUS), site.packageOf(VERSION))
    await assertRefused(RegExp(`contains RingKV ${PREVIOUS}, not ${VERSION}`), 'upgrade', VERSION)
  })

  it('replace another release that was installed under their name', async () => {
    for (const id of [1, 2, 3]) {
      site.misinstall(id, VERSION, site.packageOf(PREVIOUS))
      site.hosts.of(hostOf(id)).set('current', VERSION).set('running 7400', VERSION)
    }
    site.list([1, 2, 3], { version: VERSION })
    assert.deepEqual(await shown(), [PREVIOUS, PREVIOUS, PREVIOUS])
    assert.match((await site.run('status')).stderr, RegExp(`as ${VERSION} is RingKV ${PREVIOUS}`))
    await assert.rejects(site.run('upgrade', VERSION, '--package', 'none'), {
      exitCode: EXIT_USAGE,
    })
    await site.run('upgrade', VERSION)
    assert.deepEqual(site.releases, [VERSION, VERSION, VERSION])
    assert.deepEqual(await shown(), site.releases)
  })

  for (const label of [`${VERSION}-mine`, '9.9.9']) {
    it(`may be labeled ${label}, also for new nodes`, async () => {
      const own = ['--package', site.packageOf(VERSION)]
      const { stderr } = await site.run('upgrade', label, '--finalize', ...own)
      assert(stderr.includes(`${label} stands for RingKV ${VERSION}`), stderr)
      site.list([1, 2, 3, 4], { version: label })
      await site.run('scale-out', '--no-check', ...own)
      assert.deepEqual(await shown(), [label, label, label, label])
      const old = ['--package', site.packageOf(PREVIOUS)]
      await assertRefused(/cannot be lowered/, 'upgrade', label, ...old)
    })
  }

  it('can go back without a package until the upgrade is finalized', async () => {
    await site.run('upgrade', VERSION)
    await site.run('upgrade', PREVIOUS, '--package', 'none')
    assert.deepEqual(site.releases, [PREVIOUS, PREVIOUS, PREVIOUS])
    await site.run('upgrade', VERSION, '--finalize')
    const late = RegExp(`cannot be lowered; use ${RELEASE.versions.at(-1)!.software} or newer`)
    await assertRefused(late, 'upgrade', PREVIOUS)
    // The data directories know the cluster version when no node runs.
    await site.run('stop')
    await assertRefused(late, 'upgrade', PREVIOUS)
    site.list([1, 2, 3], { version: PREVIOUS })
    await assertRefused(late, 'deploy', '--no-check')
  })

  it('do not go back if the upgrade is finalized while the rollback prepares', async () => {
    await site.run('upgrade', VERSION)
    site.onCall = async (call) => {
      if (call === 'RestNode') await site.admin().call('FinalizeVersion', { hold: false })
    }
    for (const command of [['upgrade', PREVIOUS], ['resume']])
      await assert.rejects(site.run(...command), /cannot be lowered/)
    assert.deepEqual(site.releases, [VERSION, VERSION, VERSION])
  })

  it('must be in use before new nodes may join with them', async () => {
    site.list([1, 2, 3, 4], { version: VERSION })
    rmSync(site.packageOf(VERSION))
    await assertRefused(RegExp(`topology to ${PREVIOUS}`), 'scale-out', '--no-check')
  })

  for (const version of [PREVIOUS, VERSION]) {
    for (const dead of [1, 3]) {
      it(`may be ${version} for the successor of host ${dead}, if only host 1 is upgraded`, async () => {
        const operator = new Operator(site)
        await site.run('upgrade', VERSION, '--limit', hostOf(1))
        await site.killHost(dead)
        site.list([2, 4 - dead, 4], { version })
        await site.run('replace', hostOf(dead), '--no-check')
        assert.equal(site.releases.at(-1), version)
        await operator.assertWell()
      })
    }
  }
})
