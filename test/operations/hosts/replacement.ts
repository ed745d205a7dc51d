/** A new host replaces one that is lost. test/deploy/ adds and removes hosts. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import { certificateIdOf } from '../../../src/security/certificate-id.ts'
import { releasePackage } from '../../e2e/harness/host-package.ts'
import { assertPrinted, FINAL, NAME, type Story } from './story.ts'

export function replacement(story: Story): void {
  /** Of the lost host's certificate. */
  let serial = ''

  it('shows a host that has lost its disks, and replaces it with one on IPv6', async () => {
    const { hosts, administrator } = story
    const certificate = hosts.run(2, 'cat /etc/ringkv/7400.tls/node.crt')
    serial = certificateIdOf(new X509Certificate(certificate)).serial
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
    // As after an attempt that failed at the worst moment: the version is current, but has no unit.
    hosts.run(4, `mkdir -p /opt/ringkv && ln -sfn ${VERSION} /opt/ringkv/current`)
    // The new host uses its own Node.js, which is the version that runs the tests.
    await administrator.deploy('replace', story.addressOf(2), '--package', releasePackage(false))
    story.assertBackupRuns(VERSION)
    await story.awaitHealthy()
  })

  it('has revoked the certificates of the lost host, and told the backup of the new one', async () => {
    const address = story.addressOf(2)
    const revoked = await story.administrator.kvctl('cert', 'revoked')
    assert(revoked.includes(`node ${address}`), revoked)
    assert(revoked.includes(serial), `${serial} in ${revoked}`)
    if (story.backup !== undefined) {
      // The replaced host had the backup service.
      assert.match(revoked, /user ringkv-backup/)
      const endpoints = story.hosts.run(3, `cat /etc/ringkv/${NAME}.backup/endpoints`)
      assert(endpoints.includes(story.addressOf(4)) && !endpoints.includes(address), endpoints)
    }
    await story.administrator.deploy('status')
    await story.administrator.kvctl('status')
    await story.assertLoadHealthy()
  })
}
