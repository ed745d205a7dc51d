/**
 * Runs the whole lifecycle of a secure cluster with `ringkv-deploy`, on hosts that have only sshd.
 * Clients run throughout, and none of their requests may fail. Needs root; skipped otherwise.
 */
import assert from 'node:assert/strict'
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../../src/base/version.ts'
import {
  EXIT_CONFLICT,
  EXIT_FAILED,
  EXIT_OK,
  EXIT_UNHEALTHY,
} from '../../src/cli/kvctl/common/exit.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { Hosts, hostsAllowed } from '../e2e/harness/hosts.ts'
import { releasePackage } from '../e2e/harness/host-package.ts'
import { HostLoad } from './host-load.ts'
import { Administrator } from './administrator.ts'

/** The version to upgrade to. Its package is the same build under another name. */
const NEWER = '9.9.9'
/** The file name that `npm run package` uses. */
const packageOf = (version: string): string => `ringkv-${version}-linux-x64.tar.gz`

describe('a cluster on hosts', function () {
  let hosts: Hosts
  let administrator: Administrator
  let load: HostLoad

  before(async function () {
    if (!hostsAllowed()) this.skip()
    hosts = await Hosts.start(5)
    administrator = new Administrator(
      hosts,
      `cluster: {name: grown, version: ${VERSION}, shards: 2}`,
    )
    copyFileSync(releasePackage(), join(hosts.folder, packageOf(VERSION)))
    await hosts.ready()
  })

  after(async () => {
    await (load as HostLoad | undefined)?.stop()
    await (hosts as Hosts | undefined)?.destroy()
  })

  function pidOn(id: number): string {
    return hosts.run(id, 'systemctl show --property MainPID --value ringkv@7400').trim()
  }

  it('fails the preflight check if a port is in use', async () => {
    administrator.write([1, 2, 3])
    hosts.run(2, 'sed -i "1i Port 22\\nPort 7500" /etc/ssh/sshd_config; systemctl reload ssh')
    await hosts.ready()
    const { stdout } = await administrator.expectExit(EXIT_UNHEALTHY, 'check', '-o', 'json')
    const found = JSON.parse(stdout) as { host: string; check: string; verdict: string }[]
    const failed = found.filter(({ verdict }) => verdict === 'fail')
    assert.deepEqual(
      failed.map(({ host, check }) => [host, check]),
      [[hosts.addressOf(2), 'port 7500']],
    )
    hosts.run(2, 'sed -i "/^Port 7500/d" /etc/ssh/sshd_config; systemctl reload ssh')
    await hosts.ready()
  })

  it('is deployed by one command, which prints a working environment for kvctl', async () => {
    const printed = await administrator.deploy('deploy')
    administrator.exportFrom(printed)
    await administrator.kvctl('put', 'greeting', 'hello')
    assert.equal((await administrator.kvctl('get', 'greeting')).trim(), 'hello')
    assert.match(await administrator.kvctl('whoami'), /admin/)
    assert.equal(await administrator.deploy('plan', 'deploy', '-o', 'name'), '')
    const files = hosts.run(1, 'cd /etc/ringkv/7400.tls && stat -c "%n %a %U" *')
    assert.equal(files, 'ca.crt 600 ringkv\nnode.crt 600 ringkv\nnode.key 600 ringkv\n')
    load = await HostLoad.start(hosts, administrator.environment)
  })

  it('shows the difference and applies a changed setting to one node', async () => {
    const node = hosts.addressOf(3)
    // Shorten the watchdog, which otherwise takes a minute to detect a hung node.
    const quick = '/etc/systemd/system/ringkv@7400.service.d/quick.conf'
    hosts.run(3, `printf '[Service]\\nWatchdogSec=5\\n' >${quick}`)
    administrator.write([1, 2, 3], 'defaults: {settings: {logLevel: debug}}')
    const before = pidOn(3)
    assert.match(await administrator.deploy('config', '--limit', node), /logLevel/)
    hosts.run(3, `rm ${quick}`)
    assert.notEqual(pidOn(3), before)
    assert.match(await administrator.deploy('logs', node, '-n', '1000'), /node started/)
    await load.assertHealthy()
  })

  it('restarts a hung node', async () => {
    const before = pidOn(3)
    hosts.run(3, `kill -STOP ${before}`)
    await eventually('another process runs', () => ![before, '0'].includes(pidOn(3)))
    await eventually('it is ready again', () => {
      return hosts.run(3, 'systemctl is-active ringkv@7400') !== ''
    })
    await load.assertHealthy()
  })

  it('prints JSON for scripts, and text by default', async () => {
    const node = `${hosts.addressOf(3)}:7400`
    const data = async (...args: string[]): Promise<unknown> =>
      JSON.parse(await administrator.deploy(...args, '-o', 'json'))
    assert.deepEqual(await data('stop', node), { stopped: [node] })
    assert.deepEqual(await data('start', node), { started: [node] })
    assert.deepEqual(await data('restart', node), { restarted: [node] })
    assert.deepEqual(await data('resume'), { restarted: [] })
    assert.deepEqual(await data('upgrade', VERSION), { restarted: [] })
    const { stderr } = await administrator.expectExit(EXIT_OK, 'upgrade', VERSION)
    assert.equal(stderr, `nothing to do: all nodes already run ${VERSION}\n`)
    const lines = (await data('logs', node, '-n', '1000')) as { message: string; level?: string }[]
    assert(lines.some(({ message, level }) => message === 'node started' && level === 'info'))
    const text = await administrator.deploy('logs', node, '-n', '1000')
    assert.match(text, new RegExp(`^\\d{4}-\\S+Z ${node} info  node started`, 'm'))
    await eventually('all nodes are up again', async () => {
      return (await administrator.start('status').exit()).code === EXIT_OK
    })
    await load.assertHealthy()
  })

  it('scales out to a host that was added to the topology file', async () => {
    administrator.write([1, 2, 3, 4])
    await administrator.deploy('scale-out')
    await load.assertHealthy()
  })

  it('rotates its CA in three steps, without a restart', async () => {
    for (const step of [1, 2, 3]) {
      const output = await administrator.deploy('certs', 'rotate-ca')
      assert.match(output, new RegExp(`step ${step} of 3`))
    }
    await load.assertHealthy()
  })

  it('replaces a dead host', async () => {
    hosts.kill(2)
    assert.match((await administrator.expectExit(EXIT_UNHEALTHY, 'status')).stdout, /unreachable/)
    administrator.write([1, 3, 4, 5])
    await administrator.deploy('replace', hosts.addressOf(2))
    await load.assertHealthy()
  })

  it('scales in, and leaves no files on the removed host', async () => {
    await administrator.deploy('scale-in', hosts.addressOf(4))
    const left = hosts.run(4, 'find /srv /opt /etc/ringkv -mindepth 1 2>/dev/null || true')
    assert.equal(left, '')
    administrator.write([1, 3, 5])
    await administrator.deploy('status')
    await administrator.kvctl('status')
  })

  it('rejects a corrupt package before it stops any node', async () => {
    const before = pidOn(1)
    const bytes = readFileSync(join(hosts.folder, packageOf(VERSION)))
    bytes[bytes.length >> 1]! ^= 1
    writeFileSync(join(hosts.folder, 'damaged.tar.gz'), bytes)
    const limit = ['--limit', hosts.addressOf(1)]
    await administrator.expectExit(
      EXIT_FAILED,
      'upgrade',
      NEWER,
      '--package',
      'damaged.tar.gz',
      ...limit,
    )
    assert.equal(pidOn(1), before)
    assert.equal(hosts.run(1, 'ls /opt/ringkv'), `${VERSION}\ncurrent\n`)
  })

  it('resumes an upgrade after ringkv-deploy is killed', async () => {
    copyFileSync(join(hosts.folder, packageOf(VERSION)), join(hosts.folder, packageOf(NEWER)))
    const first = administrator.start('upgrade', NEWER)
    await first.waitForOutput('restarted and healthy (1 of 3)', 120_000)
    first.signal('SIGKILL')
    const { stderr } = await administrator.expectExit(EXIT_CONFLICT, 'resume')
    assert.match(stderr, new RegExp(`has held the lock on .* since .*: upgrade ${NEWER}`))
    await administrator.deploy('resume', '--take-over')
    for (const id of [1, 3, 5]) {
      const links = hosts.run(id, 'readlink /opt/ringkv/current /opt/ringkv/previous')
      assert.equal(links, `${NEWER}\n${VERSION}\n`)
    }
    assert(readFileSync(administrator.topology, 'utf8').includes(`version: ${NEWER},`))
    assert(!existsSync(`${administrator.topology}.rolling`))
    await load.assertHealthy()
  })

  it('rolls back to the version that is still installed', async () => {
    await administrator.deploy('upgrade', VERSION, '--limit', hosts.addressOf(1))
    await load.stop()
  })

  it('is destroyed only if its name is confirmed', async () => {
    await administrator.expectExit(EXIT_CONFLICT, 'destroy', '--yes', 'other')
    assert.equal((await administrator.kvctl('get', 'greeting')).trim(), 'hello')
    await administrator.deploy('destroy', '--yes', 'grown')
    assert(!existsSync(join(hosts.folder, 'grown-tls')))
  })
})
