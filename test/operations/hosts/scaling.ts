/** Hosts that join, replace another and leave. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import { certificateIdOf } from '../../../src/security/certificate-id.ts'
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

  it('adds a host on which an earlier attempt has ended halfway', async () => {
    story.writeTopology([1, 3, 4, 5])
    // The worst moment for a failure: the version is current, but its unit is not installed yet.
    story.hosts.run(4, `mkdir -p /opt/ringkv && ln -sfn ${VERSION} /opt/ringkv/current`)
    await story.finish('scale-out', ...packageFlag())
  })

  it('removes a host, revokes its certificate, and leaves nothing on it', async () => {
    const address = story.addressOf(4)
    const certificate = story.hosts.run(4, 'cat /etc/ringkv/7400.tls/node.crt')
    await story.finish('scale-in', address)
    story.assertErased(4)
    const revoked = await story.administrator.kvctl('cert', 'revoked')
    for (const id of [2, 4]) assert(revoked.includes(`node ${story.addressOf(id)}`), revoked)
    const serial = certificateIdOf(new X509Certificate(certificate)).serial
    assert(revoked.includes(serial), `${serial} in ${revoked}`)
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
