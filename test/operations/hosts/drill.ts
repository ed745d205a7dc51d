/**
 * The restore drill of docs/operations/backup.md, with its commands as printed. The backup service
 * has run since the deployment, through every failure and change of the earlier chapters.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../../../src/base/version.ts'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_OK, EXIT_UNHEALTHY } from '../../../src/base/exit.ts'
import { PROJECT } from '../../docs/command-lines.ts'
import { releasePackage } from '../../e2e/harness/host-package.ts'
import { assertPrinted, BACKUP_UNIT, NAME, until, type Story } from './story.ts'

const PAGE = readFileSync(join(PROJECT, 'docs', 'operations', 'backup.md'), 'utf8')
const PASSWORD = 'correct horse battery'
const ORDERS = ['--keyspace', 'orders']
const ORDER_COUNT = 300
const DIRECTORY = '/mnt/disk2/backups'

/** The words of each command in the `index`th shell block of a section. */
function blockOf(title: string, index: number): readonly (readonly string[])[] {
  const section = PAGE.split(/^#{2,3} /m).find((each) => each.startsWith(`${title}\n`))!
  const [, block] = [...section.matchAll(/^```sh\n([^]*?)^```$/gm)][index]!
  return block!
    .trim()
    .split('\n')
    .map((line) => line.replace(/ +#.*/, '').split(' '))
}

export class Drill {
  /** The application's rows before the disaster. */
  private orders: readonly string[] = []
  private readonly story: Story

  constructor(story: Story) {
    this.story = story
  }

  /** Declares the tests that need the first cluster. */
  beforeTheLoss(): void {
    const { story } = this
    this.skipWithoutS3()

    it('has one restorable interval after all these events, and refuses a second writer', async () => {
      const { administrator } = story
      await story.stopLoad()
      await this.createApplication()
      const writer = await this.rejected(EXIT_CONFLICT, ['backup', 'create', this.repository])
      const pid = story.backupUnit('MainPID')
      assert.match(
        writer,
        RegExp(`in use by "kvctl backup run" \\(process ${pid} on db${story.backup!.host}`),
      )
      const output = await this.execute(blockOf('Restore drill', 0))
      assert.match(output, /0 problems/)
      const listed = await administrator.kvctl('backup', 'list', this.repository, '-o', 'json')
      assert.equal((JSON.parse(listed) as { intervals: unknown[] }).intervals.length, 1, listed)
    })

    it('undoes a bad write', async () => {
      const good = await this.rows()
      const when = Date.now() * 1000
      await this.load('damaged')
      await story.awaitBackup()
      const restore = ['restore', this.repository, ...ORDERS]
      assert.match(await this.rejected(EXIT_CONFLICT, restore), /orders exists/)
      const own = story.pathOf(`${NAME}-tls`, 'certs', 'client-ringkv-backup')
      const asService = ['--tls-cert', `${own}.crt`, '--tls-key', `${own}.key`]
      assert.match(
        await this.rejected(EXIT_FAILED, [...restore, '--replace', ...asService]),
        /"restore"/,
      )
      const output = await this.execute(blockOf('Restore drill', 1), when)
      assert.match(output, /is now orders-replaced-/)
      assert.deepEqual(await this.rows(), good)
      await this.application(['incr', 'sold', '500'])
      this.orders = await this.rows()
      await story.awaitBackup()
    })
  }

  /** Declares the tests that follow `destroy`. The new cluster has one node, and another CA. */
  afterTheLoss(): void {
    const { story } = this
    const writeTopology = (changes?: object): void => {
      const address = story.addressOf(1)
      story.administrator.write({
        cluster: { name: NAME, version: VERSION, replicas: 1, shards: 3 },
        hosts: [{ address, nodes: [{ data: '/srv/ringkv' }] }],
        backup: changes && { ...story.backup!.section, host: address, ...changes },
      })
    }
    const list = (location: string) =>
      story.administrator.kvctl('backup', 'list', location, '-o', 'json')
    this.skipWithoutS3()

    it('keeps a new cluster of the same name from writing to the old repository', async () => {
      const { administrator } = story
      story.backup!.host = 1
      writeTopology({})
      const before = await list(this.repository)
      const flags = ['--package', releasePackage(false), '--no-check']
      const deploy = await administrator.expectExit(EXIT_UNHEALTHY, 'deploy', ...flags)
      administrator.exportFrom(deploy.stdout)
      const advice = [
        `${this.repository} belongs to cluster ${NAME}@`,
        'set backup.repository to a new location',
      ]
      assertPrinted(deploy, ...advice)
      assertPrinted(await administrator.expectExit(EXIT_UNHEALTHY, 'status'), ...advice)
      assert.equal(await list(this.repository), before)
    })

    it('restores data, users and settings, and the application logs in and continues', async () => {
      const { administrator } = story
      await this.execute(blockOf('Restore drill', 2))
      assert.deepEqual(await this.rows(), this.orders)
      assert.match(await this.application(['incr', 'sold', '1']), /\b501\b/)
      assert.equal(await administrator.kvctl('get', 'greeting'), 'hello\n')
      assert.match(await administrator.kvctl('config', 'show'), /clockActors\W+32\b/)
      const repository = story.backup!.server.url('prod-2')
      writeTopology({ repository })
      await this.execute(blockOf('Restore drill', 3))
      await until('the new repository is restorable', async () =>
        /"intervals": *\[\s*\{/.test(await list(repository)),
      )
    })

    it('changes a stopped service without starting it, and then writes to a directory', async () => {
      const { administrator, hosts } = story
      await administrator.deploy('stop', 'backup')
      writeTopology({ repository: DIRECTORY, credentialsFile: undefined })
      assert.match(await administrator.deploy('config'), /backup\W+repository\W+s3:\S+\W+mnt/)
      assert.equal(story.backupUnit('ActiveState'), 'inactive')
      assert.equal(story.backupUnit('UnitFileState'), 'disabled')
      await administrator.deploy('start', 'backup')
      await until(
        'a snapshot is saved',
        () => hosts.run(1, `find ${DIRECTORY} -name manifest`) !== '',
      )
      assert.equal(hosts.run(1, `stat -c "%a %U" ${DIRECTORY}`), '700 ringkv-backup\n')
      assert.doesNotMatch(hosts.run(1, `ls /etc/ringkv/${NAME}.backup`), /credentials/)
    })

    it('removes the service and its user with the section, and keeps the repository', async () => {
      const { administrator, hosts } = story
      writeTopology()
      assertPrinted(await administrator.expectExit(EXIT_OK, 'config'), 'backup release backup-')
      assert.equal(hosts.run(1, 'find /etc -path "*ringkv*backup*"'), '')
      assert.equal(hosts.run(1, `systemctl list-units --all --no-legend ${BACKUP_UNIT}`), '')
      assert.match(hosts.run(1, `find ${DIRECTORY}`), /repository\.json/)
      await this.execute(blockOf('Permissions', 0))
      const users = await administrator.kvctl('user', 'list', '-o', 'name')
      assert.deepEqual(users.trim().split('\n').sort(), ['admin', 'backup', 'shop'])
    })

    it('keeps its data through an upgrade that stops all nodes', async () => {
      const { administrator, hosts } = story
      const label = `${VERSION}-again`
      const flags = ['--stop-all', '--yes', '--package', releasePackage(false)]
      await administrator.deploy('upgrade', label, ...flags)
      const command = hosts.run(1, `cat /proc/${story.unit(1, 'MainPID')}/cmdline`)
      assert(command.includes(`/opt/ringkv/${label}/dist/`), command)
      assert.equal(story.unit(1, 'UnitFileState'), 'enabled')
      assert.equal(story.unit(1, 'NRestarts'), '0')
      assert.equal(await administrator.kvctl('get', 'greeting'), 'hello\n')
    })
  }

  private get repository(): string {
    return this.story.backup!.repository
  }

  private skipWithoutS3(): void {
    const { story } = this
    before(function () {
      if (story.backup === undefined) this.skip()
    })
  }

  private async execute(block: ReturnType<typeof blockOf>, when = 0): Promise<string> {
    const { administrator } = this.story
    const values: Record<string, string> = { $REPO: this.repository, $WHEN: String(when) }
    let output = ''
    for (const [program, ...words] of block) {
      const args = words.map((word) => values[word] ?? word)
      assert.match(program!, /^(kvctl|ringkv-deploy)$/)
      output += await (program === 'kvctl'
        ? administrator.kvctl(...args)
        : administrator.deploy(...args))
    }
    return output
  }

  private async createApplication(): Promise<void> {
    const { administrator } = this.story
    await Promise.all([
      administrator.kvctl('keyspace', 'create', 'orders'),
      administrator.kvctl('config', 'set', 'clockActors=32'),
      administrator.kvctl('role', 'add', 'shop'),
    ])
    await administrator.kvctl('role', 'grant', 'shop', 'read', 'write', ...ORDERS)
    const add = administrator.startKvctl('user', 'add', 'shop', '--role', 'shop', '--password')
    add.endInput(`${PASSWORD}\n`)
    assert.equal((await add.exit()).code, EXIT_OK, add.stderr)
    await this.load('paid')
  }

  /** Runs kvctl as the application, which logs in with its password. */
  private async application(args: readonly string[], input = ''): Promise<string> {
    const login = {
      RINGKV_USER: 'shop',
      RINGKV_PASSWORD: PASSWORD,
      RINGKV_TLS_CERT: '',
      RINGKV_TLS_KEY: '',
    }
    // kvctl allows 3 s for the connection and the password hash, which busy hosts can exceed.
    const child = await until('a node responds to the login', async () => {
      const attempt = this.story.administrator.startKvctlWith(login, ...args, ...ORDERS)
      attempt.endInput(input)
      await attempt.exit()
      return !attempt.stderr.includes('no node responded to the login') && attempt
    })
    assert.equal((await child.exit()).code, EXIT_OK, child.stderr)
    return child.stdout
  }

  private async load(value: string): Promise<void> {
    const rows = Array.from(
      { length: ORDER_COUNT },
      (_, index) => `order:${index},${value} ${index}\n`,
    )
    await this.application(['load', '--format', 'csv', '--no-header'], rows.join(''))
  }

  /** The rows with their versions. A restore changes their order. */
  private async rows(): Promise<readonly string[]> {
    const table = await this.application(['scan', '-o', 'wide'])
    const rows = (table.replaceAll(/ +/g, ' ').match(/(order:|sold).*/g) ?? []).sort()
    assert(rows.length >= ORDER_COUNT, `only ${rows.length} rows`)
    return rows
  }

  /** Asserts that kvctl exits with this code, and returns its error. */
  private async rejected(code: number, args: readonly string[]): Promise<string> {
    const child = this.story.administrator.startKvctl(...args)
    assert.equal((await child.exit()).code, code, `${child.stdout}${child.stderr}`)
    return child.stderr
  }
}
