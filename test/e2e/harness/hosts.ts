/**
 * Simulated hosts for deployment tests. Each has its own network, PID and mount namespaces and its
 * own sshd. `/etc`, `/opt`, `/srv`, `/run` and `/var/tmp` are private; everything else is shared
 * with this machine. A stand-in for systemd (host-bin/systemctl) runs the services.
 */
import { execFileSync, spawn, type ChildProcessByStdio } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { eventually } from './eventually.ts'
import { Namespaces, namespacesAllowed } from './namespaces.ts'

const SSHD = '/usr/sbin/sshd'
const PROGRAMS = fileURLToPath(new URL('host-bin', import.meta.url))
const PRIVATE_DIRECTORIES = ['/etc', '/srv', '/var/tmp']
/** A command prefix that kills the command when its parent exits, even by SIGKILL. */
const WITH_PARENT = 'setpriv --pdeathsig KILL'
/** The boot script of a host: it starts the enabled services, then sshd. */
const START = `set -e
mount -t tmpfs tmpfs /run
mkdir /run/sshd
for unit in /etc/systemd/system/multi-user.target.wants/ringkv@*; do
  if [ -e "$unit" ]; then systemctl start "\${unit##*/}"; fi
done
exec ${SSHD} -D`

/** Whether this machine can run such hosts, which needs namespaces and Debian's openssh-server. */
export function hostsAllowed(): boolean {
  return existsSync(SSHD) && namespacesAllowed()
}

export class Hosts {
  /** A directory for all files of the test, removed together with the hosts. */
  readonly folder = mkdtempSync(join(tmpdir(), 'ringkv-hosts-'))
  readonly sshConfig = join(this.folder, 'ssh_config')
  private readonly networks: Namespaces
  /** The PATH on the hosts. */
  private readonly path: string
  private readonly running = new Set<number>()
  private readonly machines = new Map<number, ChildProcessByStdio<Writable, null, null>>()

  /**
   * Creates hosts with ids from 1 to `count`. Call `destroy` even if they fail to start.
   * @param node the Node.js executable that is installed on the hosts
   */
  constructor(count: number, node = process.execPath) {
    this.path = [PROGRAMS, dirname(node), '/usr/local/bin', '/usr/bin', '/bin'].join(':')
    this.networks = new Namespaces(count)
    process.on('exit', this.destroy)
    this.createKeys()
    for (let id = 1; id <= count; id++) {
      this.createHost(id)
      this.boot(id)
    }
  }

  addressOf(id: number): string {
    return this.networks.addressOf(id)
  }

  /** Resolves when every running host accepts SSH connections. */
  async ready(): Promise<void> {
    for (const id of this.running) {
      await eventually(`host ${id} accepts SSH connections`, () => this.run(id, 'true') === '')
    }
  }

  /** Runs a shell command on a host, as root. */
  run(id: number, command: string): string {
    const args = ['-F', this.sshConfig, this.addressOf(id), command]
    return execFileSync('ssh', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
  }

  /** The path on this machine of a file on a host. */
  pathOn(id: number, path: string): string {
    return join(this.folder, `${id}`, path)
  }

  /** Kills every process of a host, like a power failure. Its disks are preserved. */
  kill(id: number): void {
    if (!this.running.delete(id)) return
    process.kill(Number(readFileSync(this.pathOn(id, 'pid'), 'utf8')), 'SIGKILL')
  }

  /** Boots a host that is powered off. */
  boot(id: number): void {
    this.running.add(id)
    this.machines.get(id)!.stdin.write('\n')
  }

  readonly destroy = (): void => {
    process.off('exit', this.destroy)
    for (const machine of this.machines.values()) machine.kill('SIGKILL')
    this.machines.clear()
    this.networks.remove()
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 })
  }

  private createKeys(): void {
    for (const name of ['host', 'user']) {
      const file = join(this.folder, name)
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file])
    }
    const hostKey = readFileSync(join(this.folder, 'host.pub'), 'utf8')
    writeFileSync(join(this.folder, 'known_hosts'), `* ${hostKey}`)
    const client = [
      'User root',
      `IdentityFile ${join(this.folder, 'user')}`,
      'IdentitiesOnly yes',
      `UserKnownHostsFile ${join(this.folder, 'known_hosts')}`,
      'StrictHostKeyChecking yes',
    ]
    writeFileSync(this.sshConfig, `${client.join('\n')}\n`)
  }

  private createHost(id: number): void {
    for (const path of PRIVATE_DIRECTORIES) mkdirSync(this.pathOn(id, path), { recursive: true })
    execFileSync('cp', ['-a', '/etc/.', this.pathOn(id, '/etc')])
    // Give root a plain shell: this machine's shell startup files may be slow or block.
    const users = this.pathOn(id, '/etc/passwd')
    const root = 'root:x:0:0:root:/:/bin/sh'
    writeFileSync(users, readFileSync(users, 'utf8').replace(/^root:.*$/m, root))
    const server = [
      `HostKey ${join(this.folder, 'host')}`,
      `AuthorizedKeysFile ${join(this.folder, 'user.pub')}`,
      'StrictModes no',
      'UsePAM no',
      'PermitRootLogin prohibit-password',
      'Subsystem sftp internal-sftp',
      `SetEnv PATH=${this.path}`,
    ]
    const config = this.pathOn(id, '/etc/ssh/sshd_config')
    writeFileSync(config, `${server.join('\n')}\n`)
    // The mounts last as long as this outer process, which boots the host for each line it reads.
    const disks = [
      'set -e',
      ...PRIVATE_DIRECTORIES.map((path) => `mount --bind '${this.pathOn(id, path)}' ${path}`),
      // Hide this machine's shell configuration, which may be slow or wait for a lock.
      'mount -t tmpfs tmpfs /root',
      // An installation has thousands of small files, which are slow to delete from a disk.
      'mount -t tmpfs tmpfs /opt',
      'while read -r _; do',
      `  ${WITH_PARENT} unshare --mount --pid --fork --kill-child --mount-proc sh -c "$0" </dev/null &`,
      `  echo $! >'${this.pathOn(id, 'pid')}'`,
      // Ignore the exit status: a host is powered off by killing it.
      '  wait || true',
      'done',
    ]
    const command = ['unshare', '--mount', 'sh', '-c', disks.join('\n'), START]
    const [program, ...args] = [
      ...this.networks.enter(id),
      ...[...WITH_PARENT.split(' '), 'env', '-i', `PATH=${this.path}`],
      ...command,
    ]
    const machine = spawn(program!, args, { stdio: ['pipe', 'ignore', 'ignore'] })
    machine.stdin.on('error', () => undefined)
    this.machines.set(id, machine)
  }
}
