/** A rolling upgrade from the previous release, a rollback, and the finalization. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { VERSION } from '../../../src/base/version.ts'
import { RELEASE } from '../../../src/base/release.ts'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_OK } from '../../../src/base/exit.ts'
import type { buildOfPackage } from '../../../src/deploy/plan/package-build.ts'
import { packageName, releasePackage } from '../../e2e/harness/host-package.ts'
import { assertPrinted, INITIAL, RECOVERY_MS, type Story } from './story.ts'

export function upgrades(story: Story): void {
  before(function () {
    if (story.previous === undefined) this.skip()
  })

  /** The installation that each node of a host runs from. */
  function runningOn(id: number): readonly (string | undefined)[] {
    return story.pidsOn(id).map((pid) => {
      return /\/opt\/ringkv\/([^/]+)\/dist\//.exec(
        story.hosts.run(id, `cat /proc/${pid}/cmdline`),
      )?.[1]
    })
  }

  /** What the nodes report, and the cluster version. */
  async function reported(): Promise<{ releases: readonly string[]; version: number }> {
    const json = async (...args: string[]): Promise<unknown> =>
      JSON.parse(await story.administrator.kvctl(...args, '-o', 'json'))
    const nodes = (await json('node', 'list')) as { version: string }[]
    const { version } = (await json('cluster', 'show')) as { version: number }
    return { releases: [...new Set(nodes.map((node) => node.version))].sort(), version }
  }

  it('rejects a corrupt package before it stops any node', async () => {
    const before = story.pidsOn(1)
    const bytes = readFileSync(releasePackage(false))
    bytes[bytes.length >> 1]! ^= 1
    writeFileSync(story.pathOf('damaged.tar.gz'), bytes)
    const flags = ['--package', 'damaged.tar.gz', '--limit', story.addressOf(1)]
    const ended = await story.administrator.expectExit(EXIT_FAILED, 'upgrade', VERSION, ...flags)
    assertPrinted(ended, 'damaged')
    assert.deepEqual(story.pidsOn(1), before)
    assert.equal(story.hosts.run(1, 'ls -A /opt/ringkv'), `${story.previous}\ncurrent\n`)
  })

  it('takes one step for each host, and resumes after ringkv-deploy is killed', async () => {
    const { administrator } = story
    const first = administrator.start('upgrade', VERSION)
    await first.waitForOutput('(ports 7400, 7401): restarted and healthy (1 of 3)', RECOVERY_MS)
    first.signal('SIGKILL')
    const { stderr } = await administrator.expectExit(EXIT_CONFLICT, 'resume')
    assert.match(stderr, new RegExp(`has held the lock on .* since .*: upgrade ${VERSION}`))
    const resumed = await administrator.expectExit(EXIT_OK, 'resume', '--take-over')
    assertPrinted(resumed, '(ports 7400, 7401): restarted and healthy (2 of 2)')
    for (const id of INITIAL) {
      const links = story.hosts.run(id, 'readlink /opt/ringkv/current /opt/ringkv/previous')
      assert.equal(links, `${VERSION}\n${story.previous}\n`)
      assert.deepEqual(runningOn(id), [VERSION, VERSION])
    }
    story.assertBackupRuns(VERSION)
    assert.match(
      readFileSync(administrator.topology, 'utf8'),
      new RegExp(`version: ${VERSION}$`, 'm'),
    )
    story.version = VERSION
    assert.equal(existsSync(`${administrator.topology}.rolling`), false)
    await story.assertLoadHealthy()
  })

  it('rolls a host back to the release that is still installed', async () => {
    const previous = story.previous!
    const flags = ['--limit', story.addressOf(2), '--package', 'not-needed.tar.gz']
    await story.administrator.deploy('upgrade', previous, ...flags)
    assert.deepEqual(runningOn(2), [previous, previous])
    story.assertBackupRuns(previous)
    await story.awaitHealthy()
    const version = RELEASE.supported.newest - 1
    assert.deepEqual(await reported(), { releases: [previous, VERSION].sort(), version })
  })

  it('replaces an installation that contains another release, and finalizes', async () => {
    story.hosts.run(2, `cd /opt/ringkv && rm -r ${VERSION} && cp -al ${story.previous} ${VERSION}`)
    await story.finish('upgrade', VERSION, '--finalize')
    assert.deepEqual(await reported(), { releases: [VERSION], version: RELEASE.supported.newest })
    assert.equal(story.hosts.run(2, 'find /opt/ringkv -maxdepth 1 -name "*.staged*"'), '')
    story.assertBackupRuns(VERSION)
  })

  it('leaves a package and installations that the previous ringkv-deploy reads rightly', async () => {
    const previous = story.previous!
    execFileSync('tar', ['-xzf', packageName(previous)], { cwd: story.pathOf() })
    const dist = story.pathOf(`ringkv-${previous}`, 'dist')
    const reader = (await import(`${dist}/deploy/plan/package-build.js`)) as {
      buildOfPackage: typeof buildOfPackage
    }
    const { release, newest } = (await reader.buildOfPackage(releasePackage()))!
    assert.deepEqual([release, newest], [VERSION, RELEASE.supported.newest])
    // It would refuse an installation that it takes for another release, or for an older one.
    const child = story.administrator.startWith(`${dist}/cli/ringkv-deploy.js`, 'upgrade', VERSION)
    assert.equal((await child.exit(RECOVERY_MS)).code, EXIT_OK, child.stderr)
    assertPrinted(child, `nothing to do: all nodes already run ${VERSION}`)
    assert.doesNotMatch(child.stderr, /warning/)
  })

  it('then refuses a rollback before it stops any node', async () => {
    const before = INITIAL.map((id) => story.pidsOn(id))
    const ended = await story.administrator.expectExit(EXIT_CONFLICT, 'upgrade', story.previous!)
    assertPrinted(ended, `cannot be lowered; use ${RELEASE.versions.at(-1)!.software} or newer`)
    assert.deepEqual(
      INITIAL.map((id) => story.pidsOn(id)),
      before,
    )
    await story.awaitHealthy()
  })
}
