/** Hosts that join, replace another and leave. */
import assert from 'node:assert/strict'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import { releasePackage } from '../../e2e/harness/host-package.ts'
import { assertPrinted, FINAL, NAME, type Story } from './story.ts'

export function scaling(story: Story): void {
  // New hosts use their own Node.js, which is the version that runs the tests.
  const packageFlag = () => ['--package', releasePackage(false)]

  it('shows a host that has lost its disks, and replaces it with one on IPv6', async () => {
    const { hosts, administrator } = story
    const status = () => administrator.expectExit(EXIT_UNHEALTHY, 'status')
    hosts.kill(2)
    assert.match((await status()).stdout, /unreachable/)
    hosts.wipe(2)
    await hosts.boot(2)
    assertPrinted(
      await status(),
      `is missing; if it is lost, run "ringkv-deploy replace ${story.addressOf(2)} `,
    )
    if (story.backup !== undefined) story.backup.host = 3
    story.writeTopology(FINAL)
    await administrator.deploy('replace', story.addressOf(2), ...packageFlag())
    story.assertBackupRuns(VERSION)
    await story.awaitHealthy()
  })

  it('repeats scale-out after the new host fails', async () => {
    story.writeTopology([1, 3, 4, 5])
    const address = story.addressOf(4)
    assertPrinted(
      await story.killDuring(4, `${address}: install`, 'scale-out', ...packageFlag()),
      `${address}: `,
    )
    await story.hosts.boot(4)
    // The worst moment for the failure: the version is current, but its unit is not installed yet.
    story.hosts.run(
      4,
      `systemctl stop 'ringkv@*'; rm -f /etc/systemd/system/ringkv@.service; systemctl daemon-reload
       mkdir -p /opt/ringkv && ln -sfn ${VERSION} /opt/ringkv/current`,
    )
    await story.finish('scale-out', ...packageFlag())
  })

  it('repeats scale-in after the host fails, and leaves nothing on it', async () => {
    const address = story.addressOf(4)
    assertPrinted(await story.killDuring(4, 'is draining', 'scale-in', address), `${address}: `)
    await story.bootAndFinish(4, 'scale-in', address)
    story.assertErased(4)
    const revoked = await story.administrator.kvctl('cert', 'revoked')
    for (const id of [2, 4]) assert(revoked.includes(`node ${story.addressOf(id)}`), revoked)
    story.writeTopology(FINAL)
    if (story.backup !== undefined) {
      // The replaced host had the backup service.
      assert.match(revoked, /user ringkv-backup/)
      const endpoints = story.hosts.run(3, `cat /etc/ringkv/${NAME}.backup/endpoints`)
      assert(endpoints.includes(story.addressOf(5)) && !endpoints.includes(address), endpoints)
    }
    await story.administrator.deploy('status')
    await story.administrator.kvctl('status')
    await story.assertLoadHealthy()
  })
}
