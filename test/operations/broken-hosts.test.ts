/**
 * Breaks hosts on purpose. Each `ringkv-deploy` command must fail with a message that names the
 * host, the problem and the remedy, must not affect clients of the other hosts, and must succeed
 * when it is repeated after the repair. Needs root; skipped otherwise.
 */
import assert from 'node:assert/strict'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../../src/base/version.ts'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_UNHEALTHY } from '../../src/cli/kvctl/common/exit.ts'
import type { Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { Hosts, hostsAllowed } from '../e2e/harness/hosts.ts'
import { releasePackage } from '../e2e/harness/host-package.ts'
import { HostLoad } from './host-load.ts'
import { Administrator } from './administrator.ts'

const PACKAGE = `ringkv-${VERSION}-linux-x64.tar.gz`
/** The host that fails, one of the three initial hosts. */
const BROKEN = 2
const NEW_HOST = 4
/** A `date` that is ten seconds behind, because the simulated hosts share this machine's clock. */
const LATE = '#!/bin/sh\nexec /run/date --date "10 seconds ago" "$@"\n'

describe('a broken host', function () {
  let hosts: Hosts
  let administrator: Administrator
  let load: HostLoad | undefined
  let address = ''

  before(async function () {
    if (!hostsAllowed()) this.skip()
    hosts = await Hosts.start(4)
    address = hosts.addressOf(BROKEN)
    administrator = new Administrator(
      hosts,
      `cluster: {name: broken, version: ${VERSION}, shards: 2}`,
    )
    copyFileSync(releasePackage(), join(hosts.folder, PACKAGE))
    administrator.write([1, 2, 3])
    await hosts.ready()
  })

  after(async () => {
    await load?.stop()
    await (hosts as Hosts | undefined)?.destroy()
  })

  /** Asserts that the command has printed each of these texts to stderr. */
  function assertPrinted(child: Child, ...words: readonly string[]): void {
    for (const each of words) assert(child.stderr.includes(each), `"${each}" in ${child.stderr}`)
  }

  /** Starts a command, and powers a host off as soon as the command prints `text`. */
  async function powerOffDuring(
    id: number,
    text: string,
    ...args: readonly string[]
  ): Promise<Child> {
    const child = administrator.start(...args)
    await child.waitForOutput(text)
    hosts.kill(id)
    const { code } = await child.exit()
    assert([EXIT_FAILED, EXIT_UNHEALTHY].includes(code!), `${child.stdout}${child.stderr}`)
    await load?.assertHealthy()
    return child
  }

  /** Boots the host again, and asserts that the command now succeeds. */
  async function bootAndFinish(id: number, ...args: readonly string[]): Promise<void> {
    await hosts.boot(id)
    await administrator.deploy(...args)
    await load?.assertHealthy()
  }

  it('is named if it rejects the SSH key', async () => {
    const config = readFileSync(hosts.sshConfig, 'utf8')
    const key = `IdentityFile ${join(hosts.folder, 'user')}`
    const wrong = [
      ...[`Match host ${address}`, `IdentityFile ${join(hosts.folder, 'host')}`],
      ...[`Match host !${address},*`, key, 'Match all'],
    ]
    writeFileSync(hosts.sshConfig, config.replace(key, wrong.join('\n')))
    const ended = await administrator.expectExit(EXIT_FAILED, 'deploy')
    writeFileSync(hosts.sshConfig, config)
    assertPrinted(
      ended,
      `${address}: root@${address}: Permission denied`,
      `does "ssh ${address} true" work`,
    )
  })

  it('is rejected before any change if its port is in use or its clock is wrong', async () => {
    hosts.run(1, 'sed -i "1i Port 22\\nPort 7400" /etc/ssh/sshd_config; systemctl reload ssh')
    hosts.run(3, `cp /bin/date /run; printf '%b' '${LATE}' >/run/late; chmod +x /run/late`)
    hosts.run(3, 'mount --bind /run/late /bin/date')
    await hosts.ready()
    assertPrinted(
      await administrator.expectExit(EXIT_CONFLICT, 'deploy'),
      `${hosts.addressOf(1)}: port 7400: in use by another program`,
      `${hosts.addressOf(3)}: clock: `,
      'behind most hosts; synchronize it',
      'nothing was changed; fix these problems and run the command again',
    )
    hosts.run(1, 'sed -i "/^Port 7400/d" /etc/ssh/sshd_config; systemctl reload ssh')
    hosts.run(3, 'umount /bin/date')
    await hosts.ready()
  })

  it('is named if its disk is full', async () => {
    hosts.run(1, 'mount -t tmpfs -o size=4m tmpfs /var/tmp')
    hosts.run(3, 'mount -o remount,size=8m /opt')
    const ended = await administrator.expectExit(EXIT_FAILED, 'deploy')
    assertPrinted(
      ended,
      `${hosts.addressOf(1)}: install ${VERSION}: scp: `,
      'is there free space in /var/tmp?',
      `${hosts.addressOf(3)}: install ${VERSION}: the package cannot be unpacked`,
      'the disk of /opt is full',
      'completed steps are kept; fix the errors and run the command again',
    )
    assert(ended.stderr.split('\n').length < 15, 'the output has a line for each file')
    hosts.run(1, 'umount /var/tmp')
    hosts.run(3, 'mount -o remount,size=1g /opt')
  })

  it('fails during deploy, which can be repeated', async () => {
    const ended = await powerOffDuring(BROKEN, `: install ${VERSION}`, 'deploy')
    assertPrinted(ended, `${address}: `, 'run the command again')
    await hosts.boot(BROKEN)
    administrator.exportFrom(await administrator.deploy('deploy'))
    load = await HostLoad.start(hosts, administrator.environment)
  })

  it('fails during a configuration change, which can be resumed', async () => {
    administrator.write([1, 2, 3], 'defaults: {settings: {logLevel: debug}}')
    const node = `${address}:7400`
    const change = ['config', '--limit', address]
    const ended = await powerOffDuring(BROKEN, `${node}: transferring the leadership`, ...change)
    assertPrinted(
      ended,
      node,
      `"ringkv-deploy resume --file ${administrator.topology} --ssh-config `,
    )
    await bootAndFinish(BROKEN, 'resume')
    assert.equal(await administrator.deploy(...change, '-o', 'name'), '')
  })

  it('fails during a rolling restart, which can be resumed', async () => {
    const again = ['rolling-restart', address]
    const ended = await powerOffDuring(BROKEN, `: restart ${address}`, ...again, '--wait', '2s')
    assertPrinted(
      ended,
      `${address}:7400`,
      `does "ssh ${address} true" work`,
      'ringkv-deploy resume',
    )
    await bootAndFinish(BROKEN, 'resume')
  })

  it('fails during a certificate renewal, which can be repeated', async () => {
    const file = join(hosts.folder, 'broken-tls', 'certs', `node-${address}.crt`)
    const before = readFileSync(file, 'utf8')
    const renewal = administrator.start('certs', 'renew', '--all')
    await eventually('the new certificate is created', () => readFileSync(file, 'utf8') !== before)
    hosts.kill(BROKEN)
    assert.equal((await renewal.exit()).code, EXIT_FAILED)
    assertPrinted(renewal, address)
    await bootAndFinish(BROKEN, 'certs', 'renew')
    const used = hosts.run(BROKEN, 'cat /etc/ringkv/7400.tls/node.crt')
    assert.equal(used, readFileSync(file, 'utf8'))
  })

  it('fails during scale-out and scale-in, which can be repeated', async () => {
    administrator.write([1, 2, 3, NEW_HOST], 'defaults: {settings: {logLevel: debug}}')
    const newHost = hosts.addressOf(NEW_HOST)
    assertPrinted(
      await powerOffDuring(NEW_HOST, `${newHost}: install`, 'scale-out'),
      `${newHost}: `,
    )
    await bootAndFinish(NEW_HOST, 'scale-out')
    const leaving = ['scale-in', newHost]
    assertPrinted(await powerOffDuring(NEW_HOST, 'is draining', ...leaving), `${newHost}: `)
    await bootAndFinish(NEW_HOST, ...leaving)
    assert.equal(hosts.run(NEW_HOST, 'ls /srv /opt'), '/opt:\n\n/srv:\n')
  })
})
