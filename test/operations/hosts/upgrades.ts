/** A rolling upgrade and a rollback. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_OK } from '../../../src/base/exit.ts'
import {
  packageForNewerGlibc,
  packageName,
  releasePackage,
} from '../../e2e/harness/host-package.ts'
import { assertPrinted, FINAL, RECOVERY_MS, type Story } from './story.ts'

/** The version to upgrade to. Its package is this build, without Node.js: it uses the hosts'. */
const NEWER = '9.9.9'

export function upgrades(story: Story): void {
  /** The installation that each node of a host runs from. */
  function runningOn(id: number): readonly (string | undefined)[] {
    return story.pidsOn(id).map((pid) => {
      return /\/opt\/ringkv\/([^/]+)\/dist\//.exec(
        story.hosts.run(id, `cat /proc/${pid}/cmdline`),
      )?.[1]
    })
  }

  it('rejects a corrupt package, and one that does not run, before it stops any node', async () => {
    const before = story.pidsOn(1)
    const bytes = readFileSync(releasePackage(false))
    bytes[bytes.length >> 1]! ^= 1
    writeFileSync(story.pathOf('damaged.tar.gz'), bytes)
    for (const [file, reason] of [
      ['damaged.tar.gz', 'damaged'],
      [packageForNewerGlibc(), `kvd ${NEWER} does not run on this host`],
    ] as const) {
      const flags = ['--package', file, '--limit', story.addressOf(1)]
      const ended = await story.administrator.expectExit(EXIT_FAILED, 'upgrade', NEWER, ...flags)
      assertPrinted(ended, reason)
      assert.deepEqual(story.pidsOn(1), before)
      assert.equal(story.hosts.run(1, 'ls -A /opt/ringkv'), `${VERSION}\ncurrent\n`)
    }
  })

  it('takes one step for each host, and resumes after ringkv-deploy is killed', async () => {
    const { administrator } = story
    symlinkSync(releasePackage(false), story.pathOf(packageName(NEWER)))
    const first = administrator.start('upgrade', NEWER)
    await first.waitForOutput('(ports 7400, 7401): restarted and healthy (1 of 3)', RECOVERY_MS)
    first.signal('SIGKILL')
    const { stderr } = await administrator.expectExit(EXIT_CONFLICT, 'resume')
    assert.match(stderr, new RegExp(`has held the lock on .* since .*: upgrade ${NEWER}`))
    const resumed = await administrator.expectExit(EXIT_OK, 'resume', '--take-over')
    assertPrinted(resumed, '(ports 7400, 7401): restarted and healthy (2 of 2)')
    for (const id of FINAL) {
      const links = story.hosts.run(id, 'readlink /opt/ringkv/current /opt/ringkv/previous')
      assert.equal(links, `${NEWER}\n${VERSION}\n`)
      assert.deepEqual(runningOn(id), [NEWER, NEWER])
    }
    story.assertBackupRuns(NEWER)
    assert.match(
      readFileSync(administrator.topology, 'utf8'),
      new RegExp(`version: ${NEWER}$`, 'm'),
    )
    assert.equal(existsSync(`${administrator.topology}.rolling`), false)
    await story.assertLoadHealthy()
  })

  it('rolls a host back to the version that is still installed', async () => {
    const flags = ['--limit', story.addressOf(3), '--package', 'not-needed.tar.gz']
    await story.administrator.deploy('upgrade', VERSION, ...flags)
    assert.deepEqual(runningOn(3), [VERSION, VERSION])
    story.assertBackupRuns(VERSION)
    await story.awaitHealthy()
  })
}
