/** Hosts that are not fit for a deployment, the deployment itself, and what it installs. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { canAddNode } from '../../../scripts/package/node-runtime.ts'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import { packageForNewerGlibc } from '../../e2e/harness/host-package.ts'
import { assertPrinted, BACKUP_UNIT, INITIAL, NAME, PORTS, type Story } from './story.ts'

/** A `date` that is ten seconds behind, because the hosts share this machine's clock. */
const LATE = '#!/bin/sh\nexec /run/date --date "10 seconds ago" "$@"\n'
/** One listed node on each host, in a directory that contains only lost+found. */
const LISTED = { nodes: [{ data: '/mnt/disk1' }] }

export function deployment(story: Story): void {
  it('names a host that rejects the SSH key, and one whose sudo wants a password', async () => {
    const { hosts, administrator } = story
    const address = story.addressOf(1)
    const config = readFileSync(hosts.sshConfig, 'utf8')
    const key = `IdentityFile ${story.pathOf('user')}`
    const wrong = [
      ...[`Match host ${address}`, `IdentityFile ${story.pathOf('host')}`],
      ...[`Match host !${address},*`, key, 'Match all'],
    ]
    hosts.run(2, 'sed -i s/NOPASSWD/PASSWD/ /etc/sudoers')
    writeFileSync(hosts.sshConfig, config.replace(key, wrong.join('\n')))
    story.writeTopology(INITIAL, LISTED)
    const ended = await administrator.expectExit(EXIT_FAILED, 'deploy').finally(() => {
      writeFileSync(hosts.sshConfig, config)
      hosts.run(2, 'sed -i s/PASSWD/NOPASSWD/ /etc/sudoers')
    })
    assertPrinted(
      ended,
      `${address}: root@${address}: Permission denied`,
      `does "ssh ${address} true" work`,
      'sudo: a password is required; log in as root, or allow sudo without a password',
    )
  })

  it('is rejected before any change if a port is in use or a clock is wrong', async () => {
    const { hosts, administrator } = story
    // Derived nodes would avoid the ports that are in use.
    story.writeTopology(INITIAL, LISTED)
    const listen = 'systemd-run --unit squatter /usr/sbin/sshd -D -p'
    hosts.run(1, `${listen} 7400`)
    hosts.run(2, `${listen} 7500`)
    hosts.run(3, `cp /bin/date /run; printf '%b' '${LATE}' >/run/late; chmod +x /run/late`)
    hosts.run(3, 'mount --bind /run/late /bin/date')
    const { stdout } = await administrator.expectExit(EXIT_UNHEALTHY, 'check', '-o', 'json')
    const ended = await administrator.expectExit(EXIT_CONFLICT, 'deploy')
    for (const id of [1, 2]) hosts.run(id, 'systemctl stop squatter')
    hosts.run(3, 'umount /bin/date')
    story.writeTopology(INITIAL)

    const found = JSON.parse(stdout) as { host: string; check: string; verdict: string }[]
    assert.deepEqual(
      found.flatMap(({ host, check, verdict }) => (verdict === 'fail' ? `${host} ${check}` : [])),
      ['port 7400', 'port 7500', 'clock'].map((check, at) => `${story.addressOf(at + 1)} ${check}`),
    )
    assertPrinted(
      ended,
      `${story.addressOf(1)}: port 7400: in use by another program`,
      `${story.addressOf(3)}: clock: `,
      'behind most hosts; synchronize it',
      'nothing was changed; fix these problems and run the command again',
    )
  })

  it('names the hosts whose disk is full, and one on which kvd does not run', async () => {
    const { hosts, administrator } = story
    const flags = ['--package', packageForNewerGlibc()]
    hosts.run(1, 'mount -t tmpfs -o size=4m tmpfs /var/tmp')
    hosts.run(3, 'mount -o remount,size=8m /opt')
    const ended = await administrator.expectExit(EXIT_FAILED, 'deploy', ...flags)
    const uploads = INITIAL.map((id) => hosts.run(id, 'find /var/tmp -name "ringkv.*"'))
    hosts.run(1, 'umount /var/tmp')
    hosts.run(3, 'mount -o remount,size=2g /opt')
    assertPrinted(
      ended,
      `${story.addressOf(1)}: install ${VERSION}: cat: write error: No space left on device`,
      'is there free space in /var/tmp?',
      `${story.addressOf(2)}: install ${VERSION}: kvd ${VERSION} does not run on this host`,
      'kvd: unsupported system: ',
      `${story.addressOf(3)}: install ${VERSION}: the package cannot be unpacked`,
      'the disk of /opt is full',
      'completed steps are kept; fix the errors and run the command again',
    )
    assert(ended.stderr.split('\n').length < 25, `a line for each file: ${ended.stderr}`)
    assert.deepEqual(uploads, ['', '', ''])
    assert.equal(hosts.run(2, 'ls -A /opt/ringkv'), '')
  })

  it('succeeds once the hosts are repaired, and prints a working environment for kvctl', async () => {
    const { administrator } = story
    story.version = story.previous ?? VERSION
    story.writeTopology(INITIAL)
    administrator.exportFrom(await administrator.deploy('deploy'))
    await administrator.kvctl('put', 'greeting', 'hello')
    assert.equal((await administrator.kvctl('get', 'greeting')).trim(), 'hello')
    assert.match(await administrator.kvctl('whoami'), /admin/)
    assert.equal(await administrator.deploy('plan', 'deploy', '-o', 'name'), '')
    await story.startLoad()
  })
}

export function installation(story: Story): void {
  it('runs each node in a sandbox, with its own disk, private keys and an audit log', () => {
    const run = (command: string): string => story.hosts.run(2, command)
    const files = run('cd /etc/ringkv/7400.tls && stat -c "%n %a %U" *')
    assert.equal(files, 'ca.crt 600 ringkv\nnode.crt 600 ringkv\nnode.key 600 ringkv\n')
    for (const [index, pid] of story.pidsOn(2).entries()) {
      const data = `/mnt/disk${index + 1}/ringkv-${PORTS[index]!}`
      const audit = `/var/log/ringkv/${PORTS[index]!}/audit.log`
      const owners = run(`stat -c %U /proc/${pid} ${data}/node.json ${audit}`)
      assert.equal(owners, 'ringkv\n'.repeat(3))
      assert.match(run(`cat ${audit}`), /"start"/)
      assert.equal(run(`stat -c "%a %U" /var/cache/ringkv/${PORTS[index]!}`), '700 ringkv\n')
      assert.match(run(`cat /proc/${pid}/status`), /^NoNewPrivs:\s+1\nSeccomp:\s+2$/m)
      assert.match(run(`findmnt --task ${pid} --noheadings --output OPTIONS /`), /^ro,/)
      const node = canAddNode() ? `/opt/ringkv/${VERSION}/node/bin/node` : '/usr/local/bin/node'
      assert.equal(run(`readlink /proc/${pid}/exe`), `${node}\n`)
    }
    // A limit on a single unit would also cap its page cache.
    for (const limit of ['MemoryHigh', 'MemoryMax']) assert.equal(story.unit(2, limit), 'infinity')
    assert.match(run('systemctl show --property MemoryMax system-ringkv.slice'), /=\d+$/m)
  })

  it('runs the backup in a sandbox, with its own user and secrets that nothing shows', async function () {
    const { backup, administrator } = story
    if (backup === undefined) return this.skip()
    const run = (command: string): string => story.hosts.run(2, command)
    const files = `cd /etc/ringkv/${NAME}.backup && stat -c "%a %U" credentials key ../${NAME}.backup.tls/node.key`
    assert.equal(run(files), '600 root\n400 ringkv-backup\n600 ringkv-backup\n')
    const pid = story.backupUnit('MainPID')
    assert.equal(run(`ps -o user:20= -p ${pid}`), 'ringkv-backup\n')
    assert.match(run(`cat /proc/${pid}/status`), /^NoNewPrivs:\s+1\nSeccomp:\s+2$/m)
    assert.match(run(`findmnt --task ${pid} --noheadings --output OPTIONS /`), /^ro,/)
    const logs = await administrator.deploy('logs', 'backup')
    assert.match(logs, /^backup Started .*RingKV backup/m)
    backup.assertNoSecretIn(
      run(`cat /proc/${pid}/cmdline; systemctl show ${BACKUP_UNIT}; journalctl`),
    )
    backup.assertNoSecretIn(readFileSync(`${administrator.topology}.audit`, 'utf8'))
  })

  it('keeps a second administrator out, even if only a host whose shell prints is locked', async () => {
    const holder = JSON.stringify({ owner: 'ada', since: 'noon', command: 'restart' })
    story.hosts.run(2, `printf '%s\\n' token 9999999999 '${holder}' >/run/ringkv-deploy`)
    const ended = await story.administrator.expectExit(EXIT_CONFLICT, 'restart', story.addressOf(1))
    story.hosts.run(2, 'rm /run/ringkv-deploy')
    assertPrinted(ended, `ada has held the lock on ${story.addressOf(2)} since noon`)
  })
}
