/** `kvctl backup` and `kvctl restore` with a directory: options, output and exit codes. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { contentsOf } from '../backup/support.ts'
import { Child } from './harness/child.ts'
import { useCluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'
import { kvctlProgram } from './harness/program.ts'

describe('kvctl backup and restore', () => {
  const cluster = useCluster({ nodes: 1 })
  const KEYSPACES = ['--keyspace', 'saved-a', '--keyspace', 'saved-b']

  /** Returns the exit code and the output as `CODE: TEXT`. */
  async function kvctl(...args: string[]): Promise<string> {
    const { exit, stdout, stderr } = await cluster.current.kvctl(args)
    return `${exit.code}: ${stdout}${stderr}`
  }

  async function json(...args: string[]) {
    const { exit, stdout, stderr } = await cluster.current.kvctl([...args, '-o', 'json'])
    assert.equal(exit.code, 0, stderr)
    return JSON.parse(stdout)
  }

  function spawn(args: readonly string[], wrapper: readonly string[] = []): Child {
    const { directory: cwd, endpoints } = cluster.current
    return new Child(kvctlProgram(), args, {
      cwd,
      wrapper,
      environment: { RINGKV_ENDPOINTS: endpoints.join(',') },
    })
  }

  before(async () => {
    const client = await cluster.current.connect()
    for (const keyspace of ['saved-a', 'saved-b']) {
      await cluster.current.node(1).admin.call('CreateKeyspace', { name: keyspace })
      const keys = Array.from({ length: 100 }, (_, index) => `key-${index}`)
      await Promise.all(keys.map((key) => client.put(key, randomBytes(1000), { keyspace })))
    }
  })

  it('run says when it starts and when it stops', async () => {
    const run = spawn(['backup', 'run', 'continuous', ...KEYSPACES])
    await run.waitForOutput('saved ')
    run.signal('SIGTERM')
    assert.equal((await run.exit()).code, 0)
    assert.match(run.stderr, /^started backup \S+: a segment every 10s, a snapshot every \w+$/m)
    assert.match(run.stderr, /stopped the backup; run the same command to continue\n$/)
    for (const { name } of await json('backup', 'status')) await json('backup', 'release', name)
  })

  it('create, list, restore, expire and verify a repository', async () => {
    const client = await cluster.current.connect()
    const { written } = await json('backup', 'create', 'whole', ...KEYSPACES, '--verify')
    assert.deepEqual(
      written.map(({ kind, rows }: Record<string, unknown>) => [kind, rows]),
      [['snapshot', 200]],
    )
    const before = await contentsOf(client, 'saved-a')
    await client.delete('key-1', { keyspace: 'saved-a' })
    assert.match(
      await kvctl('backup', 'create', 'whole', '--incremental'),
      /^0: saved changes from .*: 1 row, .*\nrestorable /,
    )
    const { intervals, keyspaces } = await json('backup', 'list', 'whole')
    assert.deepEqual([intervals[0].from, keyspaces], [written[0].at, ['saved-a', 'saved-b']])
    assert.match(
      await kvctl('restore', 'whole', '--plan'),
      /^4: moment[^]*obstacle: keyspace saved-a exists/,
    )
    assert.match(await kvctl('restore', 'whole', '--at', '-1h'), /^3: .*restorable moments are/)
    const restored = await json(
      'restore',
      'whole',
      '--at',
      written[0].at,
      '--keyspace',
      'saved-a',
      '--into',
      'saved-copy',
    )
    assert.equal(restored.keyspaces[0].checksum, written[0].keyspaces[0].checksum)
    assert.deepEqual(await contentsOf(client, 'saved-copy'), before)

    const [, { at }] = (await json('backup', 'create', 'whole')).written
    assert.match(
      await kvctl('backup', 'expire', 'whole', '--before', at),
      /^0: deleted 1 snapshot and 2 segments/,
    )
    const snapshots = join(cluster.current.directory, 'whole', 'snapshots')
    const [name, ...others] = readdirSync(snapshots)
    assert.deepEqual(others, [])
    const file = readdirSync(join(snapshots, name!)).find((it) => it.endsWith('.rows'))!
    const path = join(snapshots, name!, file)
    writeFileSync(path, readFileSync(path).fill(0, 100, 110))
    assert.match(
      await kvctl('backup', 'verify', 'whole'),
      RegExp(`^1: .*${file} is damaged.*\n  not restorable: ${at}`),
    )
  })

  it('stop on SIGINT, after which the hidden keyspace can be discarded', async () => {
    await json('backup', 'create', 'slow', '--keyspace', 'saved-b', '--no-protection')
    const restore = spawn([
      'restore',
      'slow',
      '--keyspace',
      'saved-b',
      '--into',
      'saved-slow',
      '--rate',
      '1KiB',
    ])
    await eventually(
      'the restore begins',
      async () => (await json('restore', '--abort', '--plan')).discarded.length > 0,
    )
    restore.signal('SIGINT')
    assert.equal((await restore.exit()).code, 130, restore.stderr)
    await assert.rejects(
      cluster.current.node(1).admin.call('ShowKeyspace', { name: 'saved-slow' }),
      {
        code: 'KEYSPACE_UNKNOWN',
      },
    )
    assert.match(await kvctl('restore', '--abort'), /^0: discarded the restore of saved-slow/)
  })

  it('report a full disk, on which expire still works', async function () {
    if (spawnSync('unshare', ['--mount', 'true']).status !== 0) this.skip()
    mkdirSync(join(cluster.current.directory, 'small'))
    const script = `mount -t tmpfs -o size=300k tmpfs small || exit
      for step in 1 2 3; do "$@" backup create small --keyspace saved-b; echo "exit $?"; done
      cat /dev/zero > small/filler 2> /dev/null
      "$@" backup expire small --before -0s && "$@" backup verify small`
    const child = spawn([], ['unshare', '--mount', 'sh', '-c', script, 'sh'])
    assert.equal((await child.exit()).code, 0, child.stderr)
    assert.match(child.stdout, /exit 0[^]*exit 0\nexit 1\ndeleted 2 snapshots[^]*0 problems/)
    assert.match(child.stderr, /the disk is full/)
  })

  it('reject bad input before they create anything', async () => {
    const { directory } = cluster.current
    writeFileSync(join(directory, 'short.key'), 'secret', { mode: 0o600 })
    const cases: [string[], RegExp][] = [
      [['backup', 'list', 'none'], /^3: .*not a backup repository/],
      [['backup', 'create', '.'], /^3: .*is not empty/],
      [['backup', 'create', 'none', '--key-file', 'short.key'], /^2: .*64 hexadecimal/],
      [['backup', 'create', 'none', '--rate', '0'], /^2: .*--rate/],
      [['backup', 'run', 'none', '--keep', '14'], /^2: .*--keep needs a unit/],
      [['backup', 'verify', 'none', '--keyspace', 'a'], /^2: .*does not take --keyspace/],
      [['restore', 'none', '--abort'], /^2: .*takes no repository/],
    ]
    for (const [args, expected] of cases) assert.match(await kvctl(...args), expected)
    assert.equal(existsSync(join(directory, 'none')), false)
  })
})
