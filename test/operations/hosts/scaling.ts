/** Hosts that join, replace another and leave, and the end of the cluster. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { EXIT_CONFLICT, EXIT_UNHEALTHY } from '../../../src/cli/kvctl/common/exit.ts'
import { assertPrinted, NAME, type Story } from './story.ts'

export function scaling(story: Story): void {
  /** Asserts that a host has no file and no unit of RingKV, apart from audit logs. */
  function assertErased(id: number): void {
    const files =
      'find /srv /opt /etc /mnt -path "*ringkv*" -o -path "/mnt/disk?/*" ! -name lost+found'
    assert.equal(story.hosts.run(id, files), '')
    assert.equal(story.hosts.run(id, 'systemctl list-units --all --no-legend "ringkv@*"'), '')
  }

  it('shows a host that has lost its disks, and replaces it with one on IPv6', async () => {
    const { hosts, administrator } = story
    const status = () => administrator.expectExit(EXIT_UNHEALTHY, 'status')
    hosts.kill(2)
    assert.match((await status()).stdout, /unreachable/)
    hosts.wipe(2)
    await hosts.boot(2)
    assertPrinted(
      await status(),
      `is missing; if it is lost, run "ringkv-deploy replace ${story.addressOf(2)}"`,
    )
    story.writeTopology([1, 3, 5])
    await administrator.deploy('replace', story.addressOf(2))
    await story.awaitHealthy()
  })

  it('repeats scale-out after the new host fails', async () => {
    story.writeTopology([1, 3, 4, 5])
    const address = story.addressOf(4)
    assertPrinted(await story.killDuring(4, `${address}: install`, 'scale-out'), `${address}: `)
    await story.bootAndFinish(4, 'scale-out')
  })

  it('repeats scale-in after the host fails, and leaves nothing on it', async () => {
    const address = story.addressOf(4)
    assertPrinted(await story.killDuring(4, 'is draining', 'scale-in', address), `${address}: `)
    await story.bootAndFinish(4, 'scale-in', address)
    assertErased(4)
    const revoked = await story.administrator.kvctl('cert', 'revoked')
    for (const id of [2, 4]) assert(revoked.includes(`node ${story.addressOf(id)}`), revoked)
    story.writeTopology([1, 3, 5])
    await story.administrator.deploy('status')
    await story.administrator.kvctl('status')
    await story.stopLoad()
  })

  it('is destroyed only if its name is confirmed', async () => {
    const { administrator } = story
    await administrator.expectExit(EXIT_CONFLICT, 'destroy', '--yes', 'other')
    assert.equal((await administrator.kvctl('get', 'greeting')).trim(), 'hello')
    await administrator.deploy('destroy', '--yes', NAME)
    assert.equal(existsSync(story.pathOf(`${NAME}-tls`)), false)
    for (const id of [1, 3, 5]) assertErased(id)
  })
}
