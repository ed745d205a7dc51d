/**
 * The restore drill of docs/operations/backup.md, with its commands as printed: real processes, an
 * encrypted repository on a real S3 server, and a second cluster with another CA and size.
 */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { S3Store } from '../../src/backup/store/s3-store.ts'
import { inParallel } from '../../src/backup/runtime.ts'
import { parseMoment } from '../../src/cli/kvctl/syntax/times.ts'
import type { RingKvClient } from '../../src/client/index.ts'
import { behavesLikeAStore, listed } from '../backup/store-contract.ts'
import { contentsOf, failsWith, hastyRuntime } from '../backup/support.ts'
import { commandsIn, PROJECT } from '../docs/command-lines.ts'
import { killAll, type Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { isS3ServerInstalled, S3Server } from '../e2e/harness/s3-server.ts'
import { SecureCluster } from '../e2e/harness/secure-cluster.ts'

const PAGE = readFileSync(join(PROJECT, 'docs', 'operations', 'backup.md'), 'utf8')
const PASSWORD = 'correct horse battery'
const ORDERS = { keyspace: 'orders' }

/** The commands of each code block in a section, without the program's name. */
function blocksOf(title: string): string[][][] {
  const section = PAGE.split(/^#{2,3} /m).find((each) => each.startsWith(`${title}\n`))!
  const blocks = [...section.matchAll(/^```sh\n([^]*?)^```$/gm)]
  return blocks.map(([, block]) => commandsIn(block!).map((words) => words.slice(1)))
}

describe('backups on a real S3 server', () => {
  let server: S3Server
  before(async function () {
    if (!isS3ServerInstalled()) this.skip()
    server = await S3Server.start()
  })
  after(() => (server as S3Server | undefined)?.stop())

  describe('the store', () => {
    let count = 0
    const storeWith = (variables = {}, url = server.url(`a b+c=é(${++count})`)) =>
      new S3Store(url, { ...server.variables, ...variables }, hastyRuntime())

    behavesLikeAStore(storeWith)

    it('lists more files than fit in one page', async () => {
      const store = storeWith()
      const paths = Array.from({ length: 1100 }, (_, index) => `many/${index % 7}/${index}`)
      await inParallel(paths, 16, async (path) => {
        await store.create(path, Buffer.alloc(0))
      })
      assert.deepEqual(await listed(store, ''), paths.map((path) => `${path} 0`).sort())
    })

    it('reports a wrong secret and a missing bucket', async () => {
      await failsWith(
        storeWith({ AWS_SECRET_ACCESS_KEY: 'wrong' }).read('a'),
        'rejected',
        /403 SignatureDoesNotMatch/,
      )
      await failsWith(storeWith({}, 's3://absent/x').read('a'), 'rejected', /NoSuchBucket/)
    })
  })

  describe('the restore drill', () => {
    const backups: Child[] = []
    const directory = mkdtempSync(join(tmpdir(), 'ringkv-drill-'))
    const AS_BACKUP = { RINGKV_USER: 'backup', RINGKV_PASSWORD: PASSWORD }
    let site: SecureCluster
    let app: RingKvClient
    let repository: string

    async function startSite(nodes: number, shards: number): Promise<void> {
      site = await SecureCluster.start({ nodes, shards })
      site.variables = { ...server.variables, RINGKV_BACKUP_KEY_FILE: join(directory, 'key') }
    }

    async function execute(block: readonly string[][], when = 0): Promise<string> {
      const values: Record<string, string> = { $REPO: repository, $WHEN: String(when) }
      let output = ''
      for (const words of block)
        output += await site.kvctl(words.map((word) => values[word] ?? word))
      return output
    }

    function startBackup(): Child {
      const args = ['backup', 'run', repository, '--segment-every', '300ms', '-o', 'json']
      backups.push(site.spawn(args, AS_BACKUP))
      return backups.at(-1)!
    }

    /** Writes a key, and waits until the newest backup process has saved that write. */
    async function saved(key: string): Promise<number> {
      const { timestamp } = await app.put(key, 'value', ORDERS)
      await eventually('the backup reaches the write', () => {
        const { stdout, stderr, running } = backups.at(-1)!
        assert.ok(running, stderr)
        const lines = stdout.split('\n').slice(0, -1)
        return lines
          .map((line) => JSON.parse(line))
          .some(({ to, at }) => parseMoment(to ?? at) >= timestamp)
      })
      return timestamp
    }

    before(async () => {
      repository = server.url('prod')
      writeFileSync(join(directory, 'key'), `${'5a'.repeat(32)}\n`, { mode: 0o600 })
      await startSite(3, 4)
      await execute(blocksOf('Permissions')[0]!)
      await site.kvctl(['user', 'passwd', 'backup'], `${PASSWORD}\n`)
      await site.kvctl(['keyspace', 'create', 'orders'])
      await site.kvctl(['config', 'set', 'clockActors=32'])
      await site.kvctl(['role', 'add', 'shop'])
      await site.kvctl(['role', 'grant', 'shop', 'read', 'write', '--keyspace', 'orders'])
      await site.kvctl(['user', 'add', 'shop', '--role', 'shop', '--password'], `${PASSWORD}\n`)
      app = await site.login('shop', PASSWORD)
      const orders = Array.from({ length: 500 }, (_, index) =>
        app.put(`order:${index}`, `${index}`, ORDERS),
      )
      await Promise.all([...orders, app.increment('sold', 500, ORDERS)])
    })

    after(async () => {
      await killAll(backups)
      await site.destroy()
      rmSync(directory, { recursive: true })
    })

    it('keeps one interval when the backup process is killed, and refuses a second writer', async () => {
      const first = startBackup()
      await saved('before the kill')
      first.signal('SIGKILL')
      await first.exited
      await app.delete('order:7', ORDERS)
      const second = startBackup()
      await saved('after the kill')
      assert.match(
        await site.failure(['backup', 'create', repository]),
        RegExp(`^4: [^]*in use by "kvctl backup run" \\(process ${second.pid} on`),
      )
      const output = await execute(blocksOf('Restore drill')[0]!)
      assert.match(output, /0 problems/)
      assert.doesNotMatch(output, /^gap/m)
    })

    it('undoes a bad write', async () => {
      const when = await saved('the last good write')
      const good = await contentsOf(app, 'orders')
      await Promise.all([...good.keys()].map((key) => app.delete(key, ORDERS)))
      await saved('after the bad write')
      assert.match(
        await site.failure(['restore', repository, '--keyspace', 'orders']),
        /^4: .*orders exists/,
      )
      assert.match(
        await site.failure(['restore', repository, '--replace'], AS_BACKUP),
        /^1: .*"restore"/,
      )
      assert.match(await execute(blocksOf('Restore drill')[1]!, when), /is now orders-replaced-/)
      assert.deepEqual(await contentsOf(app, 'orders'), good)
    })

    it('restores data, users and settings into a new cluster, where the application continues', async () => {
      await saved('the last write')
      const contents = await contentsOf(app, 'orders')
      backups.at(-1)!.signal('SIGTERM')
      assert.equal((await backups.at(-1)!.exit()).code, 0)
      await site.destroy()
      await startSite(1, 3)
      await execute(blocksOf('Restore drill')[2]!)
      app = await site.login('shop', PASSWORD)
      assert.deepEqual(await contentsOf(app, 'orders'), contents)
      assert.equal((await app.increment('sold', 1, ORDERS)).value, 501n)
      assert.match(await site.kvctl(['config', 'show']), /clockActors\W+32\b/)
      assert.match(await site.failure(['backup', 'create', repository]), /^1: .*belongs to cluster/)
    })
  })
})
