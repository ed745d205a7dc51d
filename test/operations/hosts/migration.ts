/** A cluster that release 0.13.0 has deployed is upgraded by stopping all its nodes. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { EXIT_CONFLICT, EXIT_OK } from '../../../src/base/exit.ts'
import { RELEASE } from '../../../src/base/release.ts'
import { VERSION } from '../../../src/base/version.ts'
import { Child } from '../../e2e/harness/child.ts'
import { olderPackage } from '../../e2e/harness/older-build.ts'
import { assertPrinted, FINAL, RECOVERY_MS, type Story } from './story.ts'

const OLD = { version: '0.13.0', commit: 'e8f82c29' }
const NAME = 'old'

/** Needs hosts without a cluster, and leaves them so. */
export function migration(story: Story): void {
  const onHosts = (property: string): string[] => FINAL.map((id) => story.unit(id, property))

  before(async function () {
    const { administrator, hosts } = story
    const archive = olderPackage(hosts.folder, OLD.commit)
    if (archive === undefined) return this.skip()
    execFileSync('tar', ['-xzf', archive], { cwd: hosts.folder })
    administrator.write({
      cluster: { name: NAME, version: OLD.version, shards: 2 },
      hosts: FINAL.map((id) => ({ address: hosts.addressOf(id), nodes: [{ data: '/srv/old' }] })),
    })
    const installed = story.pathOf(`ringkv-${OLD.version}`, 'dist', 'cli')
    const deploy = administrator.startWith(`${installed}/ringkv-deploy.js`, 'deploy', '--no-check')
    assert.equal((await deploy.exit(RECOVERY_MS)).code, EXIT_OK, deploy.stderr)
    administrator.exportFrom(deploy.stdout)
    const [wrapper, { environment }] = [hosts.enter, administrator]
    const put = new Child(`${installed}/kvctl.js`, ['put', 'kept', 'old'], { environment, wrapper })
    assert.equal((await put.exit()).code, EXIT_OK, put.stderr)
  })

  it('is reported as too old, and gets no rolling upgrade', async () => {
    const { administrator } = story
    const before = onHosts('MainPID')
    const status = administrator.startKvctl('status')
    await status.exit()
    assert.match(status.stdout, /unavailable\n.*too old.* version 13/)
    const refused = await administrator.expectExit(EXIT_CONFLICT, 'upgrade', VERSION)
    assertPrinted(
      refused,
      'the cluster is at version 13',
      '0.15.0 and then to 0.16.0',
      '--stop-all',
    )
    assert.deepEqual(onHosts('MainPID'), before)
    assert.equal(story.hosts.run(1, 'ls -A /opt/ringkv'), `${OLD.version}\ncurrent\n`)
  })

  it('is migrated with its data, although ringkv-deploy is killed while it switches', async () => {
    const { administrator, hosts } = story
    const first = administrator.start('upgrade', VERSION, '--stop-all', '--yes', '--parallel', '1')
    await first.waitForOutput(`activate ${VERSION}`, RECOVERY_MS)
    first.signal('SIGKILL')
    await first.exit()
    // A host that reboots now must start no node, of either release.
    assert.deepEqual(onHosts('UnitFileState'), ['disabled', 'disabled', 'disabled'])
    assert.deepEqual(onHosts('MainPID'), ['0', '0', '0'])
    assert.equal(hosts.run(FINAL[2], 'readlink /opt/ringkv/current'), `${OLD.version}\n`)

    const resumed = await administrator.expectExit(EXIT_OK, 'resume', '--take-over')
    assertPrinted(resumed, `cluster version ${RELEASE.supported.newest} is finalized`)
    assert.equal(await administrator.kvctl('get', 'kept'), 'old\n')
    await administrator.kvctl('put', 'kept', 'new')
    assert.deepEqual(onHosts('UnitFileState'), ['enabled', 'enabled', 'enabled'])
    assert.deepEqual(onHosts('NRestarts'), ['0', '0', '0'])
    await administrator.deploy('destroy', '--yes', NAME)
  })
}
