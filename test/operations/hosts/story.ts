/** What the chapters of hosts.test.ts share: the hosts, their administrator and the load. */
import assert from 'node:assert/strict'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_FAILED, EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import type { Child } from '../../e2e/harness/child.ts'
import { eventually } from '../../e2e/harness/eventually.ts'
import { packageName, releasePackage } from '../../e2e/harness/host-package.ts'
import { Hosts } from '../../e2e/harness/hosts.ts'
import { olderPackage } from '../../e2e/harness/older-build.ts'
import { isS3ServerInstalled } from '../../e2e/harness/s3-server.ts'
import { Administrator } from './administrator.ts'
import { StoryBackup } from './backup.ts'
import { HostLoad } from './load.ts'

export const NAME = 'story'
export const BACKUP_UNIT = `ringkv-backup-${NAME}`
/** The hosts of the first deployment, with two nodes each. */
export const INITIAL = [1, 2, 3] as const
/** The hosts after the replacement, again with two nodes each. */
export const FINAL = [1, 3, 4] as const
export const PORTS = [7400, 7401] as const
/** Time for nodes to start or recover. */
export const RECOVERY_MS = 120_000

/** A startup file that prints on both streams, before and after every command. */
const TALKING = 'printf "Authorized users only"; echo "No mail" >&2; trap "echo Goodbye" EXIT'

export class Story {
  hosts!: Hosts
  administrator!: Administrator
  /** The `kvd` settings of the topology file. Repair comes due soon after a node fails. */
  readonly settings: Record<string, string> = { nodeDownAfter: '15s' }
  /** Undefined if no S3 server is installed. The cluster then has no backup. */
  backup: StoryBackup | undefined
  /** The release of the first deployment. Undefined without git history: it is then this one. */
  previous: string | undefined
  /** The version in the topology file. */
  version = VERSION
  private load: HostLoad | undefined

  async begin(): Promise<void> {
    const archive = releasePackage()
    this.hosts = await Hosts.start(4)
    this.administrator = new Administrator(this.hosts)
    if (isS3ServerInstalled()) this.backup = await StoryBackup.start(this.hosts)
    this.administrator.variables = this.backup?.variables ?? {}
    symlinkSync(archive, this.pathOf(packageName()))
    this.previous = /ringkv-([\d.]+)-linux/.exec(olderPackage(this.hosts.folder) ?? '')?.[1]
    this.hosts.run(2, `echo '${TALKING}' >/home/admin/.bashrc`)
    this.writeTopology(INITIAL)
  }

  async end(): Promise<void> {
    try {
      await this.stopLoad()
    } finally {
      await this.backup?.server.stop()
      await (this.hosts as Hosts | undefined)?.destroy()
    }
  }

  /** The path of a file in the administrator's working directory. */
  pathOf(...parts: readonly string[]): string {
    return join(this.hosts.folder, ...parts)
  }

  /** The address of a host in the topology file. Host 4 serves on IPv6. */
  addressOf(id: number): string {
    return id === 4 ? this.hosts.ipv6AddressOf(id) : this.hosts.addressOf(id)
  }

  /** @param nodes overrides what the file says about the nodes of every host */
  writeTopology(ids: readonly number[], nodes?: object): void {
    const logins: Record<number, string> = {
      2: `admin@${this.hosts.addressOf(2)}`,
      3: `root@${this.hosts.ipv6AddressOf(3)}`,
    }
    const derived = { nodes: PORTS.length, disks: ['/mnt/disk1', '/mnt/disk2'] }
    // The data directories of host 4 are roots of file systems, and contain lost+found.
    const listed = { nodes: derived.disks.map((data) => ({ data })) }
    this.administrator.write({
      cluster: { name: NAME, version: this.version, shards: 4, httpOn: 'address' },
      defaults: { settings: this.settings },
      hosts: ids.map((id) => ({
        address: this.addressOf(id),
        ssh: logins[id],
        ...(nodes ?? (id === 4 ? listed : derived)),
      })),
      backup: this.backup && { host: this.addressOf(this.backup.host), ...this.backup.section },
    })
  }

  /** A property of the backup service's systemd unit. */
  backupUnit(property: string): string {
    const command = `systemctl show --property ${property} --value ${BACKUP_UNIT}`
    return this.hosts.run(this.backup!.host, command).trim()
  }

  /** After its host has failed, the service starts only when its former lock has expired. */
  async awaitBackupService(): Promise<void> {
    if (this.backup === undefined) return
    await until('the backup service is active', () => this.backupUnit('ActiveState') === 'active')
  }

  /** Waits until the repository has all writes so far. The hosts share this machine's clock. */
  async awaitBackup(): Promise<void> {
    const nowMs = Date.now()
    await until('the backup reaches the present', async () => {
      const printed = await this.administrator.kvctl('backup', 'status', '-o', 'json')
      const [{ backedUpTo }] = JSON.parse(printed) as [{ backedUpTo: string }]
      return Date.parse(backedUpTo) > nowMs
    })
  }

  /**
   * Asserts that the backup service, if there is one, holds its repository and runs this release.
   */
  assertBackupRuns(version: string): void {
    if (this.backup === undefined) return
    assert.equal(this.backupUnit('ActiveState'), 'active')
    const command = this.hosts.run(
      this.backup.host,
      `cat /proc/${this.backupUnit('MainPID')}/cmdline`,
    )
    assert(command.includes(`/opt/ringkv/${version}/dist/cli/kvctl.js`), command)
  }

  /** A property of a node's systemd unit. */
  unit(id: number, property: string, port: number = PORTS[0]): string {
    return this.hosts.run(id, `systemctl show --property ${property} --value ringkv@${port}`).trim()
  }

  /** The process ids of both nodes of a host. */
  pidsOn(id: number): readonly string[] {
    return PORTS.map((port) => this.unit(id, 'MainPID', port))
  }

  /** Everything that a host's nodes, and systemd about them, have logged. */
  journalOf(id: number): string {
    const units = PORTS.map((port) => `--unit ringkv@${port}`).join(' ')
    return this.hosts.run(id, `journalctl ${units} --output cat`)
  }

  showJournals(): void {
    for (const id of this.hosts.running) {
      console.log(`---- host ${id}\n${this.journalOf(id).split('\n').slice(-30).join('\n')}`)
      console.log(
        this.hosts.run(id, `journalctl --quiet --unit ${BACKUP_UNIT} --lines 20 --output cat`),
      )
    }
  }

  /** Asserts that a host has no file and no unit of RingKV, apart from audit logs. */
  assertErased(id: number): void {
    const files =
      'find /srv /opt /etc /mnt -path "*ringkv*" -o -path "/mnt/disk?/*" ! -name lost+found'
    assert.equal(this.hosts.run(id, files), '')
    assert.equal(this.hosts.run(id, 'systemctl list-units --all --no-legend "ringkv*"'), '')
  }

  async startLoad(): Promise<void> {
    this.load = await HostLoad.start(this.hosts, this.administrator.environment)
  }

  async assertLoadHealthy(): Promise<void> {
    assert(this.load !== undefined, 'the cluster was not deployed')
    await this.load.assertHealthy()
  }

  async stopLoad(): Promise<void> {
    const { load } = this
    this.load = undefined
    await load?.stop()
  }

  /** Waits until the cluster reports no problem, and asserts that no request has failed. */
  async awaitHealthy(): Promise<void> {
    await until('the cluster is healthy', () => this.administrator.kvctl('status'))
    await this.assertLoadHealthy()
  }

  /** Starts a command, kills a host as soon as it prints `text`, and asserts that it fails. */
  async killDuring(id: number, text: string, ...args: readonly string[]): Promise<Child> {
    const child = this.administrator.start(...args)
    await child.waitForOutput(text, RECOVERY_MS)
    this.hosts.kill(id)
    const { code } = await child.exit(RECOVERY_MS)
    assert([EXIT_FAILED, EXIT_UNHEALTHY].includes(code!), `${child.stdout}${child.stderr}`)
    await this.load?.assertHealthy()
    return child
  }

  /** Asserts that the command succeeds, and that backups and the load continue. */
  async finish(...args: readonly string[]): Promise<void> {
    await this.administrator.deploy(...args)
    await this.awaitBackupService()
    await this.assertLoadHealthy()
  }
}

/** Asserts that the command has printed each of these texts to stderr. */
export function assertPrinted(child: Child, ...texts: readonly string[]): void {
  for (const each of texts) assert(child.stderr.includes(each), `"${each}" in ${child.stderr}`)
}

/** Like `eventually`, for a poll that starts a process: it leaves the CPUs to the nodes. */
export function until<Result>(
  what: string,
  poll: () => Promise<Result | false> | Result | false,
): Promise<Result> {
  return eventually(what, poll, RECOVERY_MS, 500)
}
