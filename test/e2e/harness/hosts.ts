/**
 * Hosts for deployment tests, with real systemd and sshd; hosts.sh describes them. Their network is
 * not reachable from this process: a program that connects to them needs the prefix `enter`.
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { eventually } from './eventually.ts'

const SCRIPT = fileURLToPath(new URL('hosts.sh', import.meta.url))
const BOOT_MS = 60_000
const ENVIRONMENT = { ...process.env, NODE: process.execPath }

/** Whether this machine can run hosts: it needs root, cgroup v2, systemd, D-Bus, sshd and sudo. */
export function hostsAllowed(): boolean {
  return process.getuid?.() === 0 && spawnSync(SCRIPT, ['allowed']).status === 0
}

export class Hosts {
  /** A directory for all files of the test, removed together with the hosts. */
  readonly folder = mkdtempSync(join(tmpdir(), 'ringkv-hosts-'))
  readonly sshConfig = join(this.folder, 'ssh_config')
  /** A command prefix that execs a program on the hosts' network, so that signals reach it. */
  readonly enter: readonly string[] = [SCRIPT, this.folder, 'enter']
  /** The address at which the hosts reach a program that runs with `enter`. */
  readonly ownAddress = '10.93.0.254'
  /** The ids of the hosts that have power. */
  readonly running = new Set<number>()
  private readonly lab: ChildProcess
  private readonly ended: Promise<unknown>

  private constructor(count: number) {
    // The lab removes itself when its input ends, and so also when this process is killed.
    this.lab = spawn(SCRIPT, [this.folder, 'up', `${count}`], {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: ENVIRONMENT,
      detached: true,
    })
    this.ended = once(this.lab, 'exit')
    for (let id = 1; id <= count; id++) this.running.add(id)
  }

  /** Boots hosts with ids from 1 to `count`, and waits until they are ready. */
  static async start(count: number): Promise<Hosts> {
    const hosts = new Hosts(count)
    try {
      await Promise.race([once(hosts.lab.stdout!, 'data'), hosts.ended])
      for (const id of hosts.running) await hosts.awaitLogin(id)
      return hosts
    } catch (error) {
      await hosts.destroy()
      throw error
    }
  }

  addressOf(id: number): string {
    return `10.93.0.${id}`
  }

  ipv6AddressOf(id: number): string {
    return `fd93::${id}`
  }

  /** Runs a shell command on a host, as root. */
  run(id: number, command: string): string {
    return this.call('run', `${id}`, command)
  }

  /** Cuts the power: the host falls silent, and no connection is reset. Its disks are preserved. */
  powerOff(id: number): void {
    this.running.delete(id)
    this.call('off', `${id}`)
  }

  /** Like `powerOff`, but its connections are reset, so that callers need no timeout to notice. */
  kill(id: number): void {
    this.running.delete(id)
    this.call('kill', `${id}`)
  }

  /** Cuts the power, and replaces all disks with those of a new host. */
  wipe(id: number): void {
    this.running.delete(id)
    this.call('wipe', `${id}`)
  }

  /** Boots a host that is off, and waits until it accepts SSH connections. */
  async boot(id: number): Promise<void> {
    this.call('boot', `${id}`)
    this.running.add(id)
    await this.awaitLogin(id)
  }

  async destroy(): Promise<void> {
    this.lab.stdin!.end()
    await this.ended
  }

  private async awaitLogin(id: number): Promise<void> {
    const logsIn = (): boolean => this.run(id, 'true') === ''
    await eventually(`host ${id} accepts SSH connections`, logsIn, BOOT_MS, 200)
  }

  private call(...args: readonly string[]): string {
    return execFileSync(SCRIPT, [this.folder, ...args], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
      env: ENVIRONMENT,
      maxBuffer: Infinity,
    })
  }
}
