/** A real node on a small file system that runs out of space. Needs root, for a mount namespace. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RingKv, RingKvError, type RingKvClient } from '../../src/client/index.ts'
import { Child, killAll } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { freePorts } from '../e2e/harness/ports.ts'
import { kvctlProgram, kvdProgram } from '../e2e/harness/program.ts'

const MIB = 2 ** 20
const DISK_MIB = 160
const VALUE_BYTES = 200_000
const WRITERS = 16

describe('a node whose disk fills up', function () {
  this.timeout(180_000)
  let directory = ''
  let address = ''
  let node: Child
  let kv: RingKvClient
  /** Every write that was acknowledged. */
  const written = new Map<string, string>()

  before(function () {
    if (spawnSync('unshare', ['--mount', 'true']).status !== 0) this.skip()
  })

  async function start(flags: readonly string[]): Promise<void> {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-full-disk-'))
    const [port, http] = await freePorts(2)
    address = `127.0.0.1:${port!}`
    const mount = `mount -t tmpfs -o size=${DISK_MIB}m tmpfs "$0" && exec "$@"`
    const settings = [
      ...['--data', join(directory, 'data'), '--insecure', '--listen', address],
      ...[
        '--http',
        `127.0.0.1:${http!}`,
        '--node-id',
        '1',
        '--members',
        `1=${address}`,
        '--cluster-id',
        'full-disk',
        '--replicas',
        '1',
      ],
      ...['--disk-reserve', '8MiB', '--write-buffer', '2MiB', ...flags],
    ]
    node = new Child(kvdProgram(), settings, {
      wrapper: ['unshare', '--mount', 'sh', '-c', mount, directory],
    })
    await node.waitForOutput('node started')
    kv = await RingKv.connect([address], { timeoutMs: 3_000 })
    await eventually('the node accepts a write', () => put().then(() => true))
  }

  afterEach(async () => {
    await killAll([node])
    await kv.close()
    rmSync(directory, { recursive: true })
    written.clear()
  })

  /** A file of another program on the node's disk, which only the node's namespace has. */
  const ballast = (): string => `/proc/${node.pid}/root${directory}/ballast`

  async function put(): Promise<void> {
    const key = randomBytes(8).toString('hex')
    const value = randomBytes(VALUE_BYTES / 2).toString('hex')
    await kv.put(key, value)
    written.set(key, value)
  }

  async function writeUntilDiskFull(): Promise<void> {
    const writer = async (): Promise<void> => {
      for (;;) {
        assert(node.running, node.stderr)
        const error: unknown = await put().catch((failure: unknown) => failure)
        if (error instanceof RingKvError && error.code === 'DISK_FULL') return
      }
    }
    await Promise.all(Array.from({ length: WRITERS }, writer))
  }

  async function assertRecovers(): Promise<void> {
    rmSync(ballast())
    await eventually('the node accepts writes again', () => put().then(() => true), 60_000)
    // More than a write buffer, so that RocksDB has to flush again.
    for (let count = 0; count < 20; count++)
      await eventually('a put succeeds', () => put().then(() => true))
    for (const [key, value] of written) assert((await kv.get(key))?.value === value, key)
    node.signal('SIGTERM')
    assert.equal((await node.exit()).code, 0, node.stderr)
  }

  it('rejects a burst of puts with DISK_FULL, and accepts writes again when there is space', async () => {
    await start(['--log-file-size', '4MiB'])
    writeFileSync(ballast(), Buffer.alloc((DISK_MIB - 40) * MIB))
    await writeUntilDiskFull()
    await assertRecovers()
  })

  it('is read by a kvctl that fails when its output does not fit on the disk', async () => {
    await start(['--log-file-size', '4MiB'])
    const [key] = written.keys()
    const intoSmallDisk = 'mount -t tmpfs -o size=4k tmpfs "$0" && exec "$@" >"$0/output"'
    const kvctl = new Child(kvctlProgram(), ['get', key!, '--endpoints', address], {
      wrapper: ['unshare', '--mount', 'sh', '-c', intoSmallDisk, directory],
    })
    assert.equal((await kvctl.exit()).code, 1, kvctl.stderr)
    assert.match(kvctl.stderr, /cannot write the output: ENOSPC/)
  })

  it('survives RocksDB running out of space because another program takes the last byte', async () => {
    await start(['--log-file-size', '16MiB', '--checkpoint-interval', '500ms'])
    const [early] = written
    const writing = writeUntilDiskFull()
    assert.throws(() => writeFileSync(ballast(), Buffer.alloc(DISK_MIB * MIB)), { code: 'ENOSPC' })
    await writing
    assert((await kv.get(early![0]))?.value === early![1], 'reads must still succeed')
    await assertRecovers()
  })
})
