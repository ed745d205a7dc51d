/** Hosts that join, replace another and leave. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_INTERRUPTED, EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import { certificateIdOf } from '../../../src/security/certificate-id.ts'
import { releasePackage } from '../../e2e/harness/host-package.ts'
import { assertPrinted, FINAL, NAME, RECOVERY_MS, type Story } from './story.ts'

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

  /** The addresses of the nodes of each shard, with one host renamed. */
  async function layout(from = '', to = ''): Promise<string[][]> {
    const list = async <Row>(what: string) =>
      JSON.parse(await story.administrator.kvctl(what, 'list', '-o', 'json')) as Row[]
    const nodes = await list<{ id: number; address: string }>('node')
    const addresses = new Map(nodes.map(({ id, address }) => [id, address.replace(from, to)]))
    const shards = await list<{ replicas: { node: number }[] }>('shard')
    return shards.map(({ replicas }) => replicas.map(({ node }) => addresses.get(node)!).sort())
  }

  it('gives exactly the replicas of a working host to its successor, despite an interruption', async () => {
    const { administrator } = story
    const [old, successor] = [story.addressOf(4), story.addressOf(2)]
    const expected = await layout(old, successor)
    assert(expected.flat().includes(`${successor}:7400`), JSON.stringify(expected))
    story.derivedHosts.delete(2)
    story.writeTopology([1, 2, 3, 4, 5])
    const replace = ['replace', old, '--no-check', ...packageFlag()]
    const interrupted = administrator.start(...replace)
    await interrupted.waitForOutput(`with ${successor}:7400`, RECOVERY_MS)
    interrupted.signal('SIGINT')
    assert.equal((await interrupted.exit()).code, EXIT_INTERRUPTED, interrupted.stderr)
    await story.finish(...replace)
    assert.deepEqual(await layout(), expected)
    story.assertErased(4)
    const revoked = await administrator.kvctl('cert', 'revoked')
    for (const id of [2, 4]) assert(revoked.includes(`node ${story.addressOf(id)}`), revoked)
  })

  it('repeats scale-in after the host fails, and leaves nothing on it', async () => {
    story.writeTopology([1, 2, 3, 5])
    const address = story.addressOf(2)
    const certificate = story.hosts.run(2, 'cat /etc/ringkv/7400.tls/node.crt')
    assertPrinted(await story.killDuring(2, 'is draining', 'scale-in', address), `${address}: `)
    await story.bootAndFinish(2, 'scale-in', address)
    story.assertErased(2)
    const revoked = await story.administrator.kvctl('cert', 'revoked')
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
