/** RocksDB on a small file system that runs out of space. Needs root, for a mount namespace. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Engine } from '../../src/storage/engine.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { Child, killAll } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'

const MIB = 2 ** 20
const DISK_MIB = 64

describe('RocksDB on a full disk', function () {
  this.timeout(120_000)
  let mountPoint = ''
  /** The process that keeps the mount namespace alive. The file system disappears when it exits. */
  let holder: Child
  let disk = ''
  let engine: Engine
  let rows = 0

  before(function () {
    if (spawnSync('unshare', ['--mount', 'true']).status !== 0) this.skip()
  })

  const open = (): Promise<Engine> =>
    openRocksEngine({ path: join(disk, 'kv'), createIfMissing: true, writeBufferBytes: MIB })

  beforeEach(async () => {
    mountPoint = mkdtempSync(join(tmpdir(), 'ringkv-full-engine-'))
    const mount = `mount -t tmpfs -o size=${DISK_MIB}m tmpfs "$0" && echo mounted && exec cat`
    holder = new Child('', [], { wrapper: ['unshare', '--mount', 'sh', '-c', mount, mountPoint] })
    await holder.waitForOutput('mounted')
    disk = `/proc/${holder.pid}/root${mountPoint}`
    engine = await open()
    rows = 0
    await write(5_000)
  })

  afterEach(async () => {
    await engine.close()
    await killAll([holder])
    rmSync(mountPoint, { recursive: true })
  })

  const keyOf = (row: number): Buffer => Buffer.from(`row ${row}`)
  const write = (bytes: number): Promise<void> =>
    engine.write(new WriteBatch().put(keyOf(rows++), randomBytes(bytes)))

  function fillDisk(freeBytes: number): void {
    const ballast = join(disk, 'ballast')
    assert.throws(() => writeFileSync(ballast, Buffer.alloc(DISK_MIB * MIB)), { code: 'ENOSPC' })
    truncateSync(ballast, statSync(ballast).size - freeBytes)
  }

  async function assertCompletesWithSpace(waiting: Promise<void>): Promise<void> {
    const early = await Promise.race([
      waiting,
      new Promise((end) => setTimeout(end, 2_500, 'waits')),
    ])
    assert.equal(early, 'waits')
    assert.equal((await engine.get(keyOf(0)))?.length, 5_000)
    rmSync(join(disk, 'ballast'))
    await waiting
    await write(10)
    await engine.close()
    engine = await open()
    const values = await engine.multiGet(Array.from({ length: rows }, (_, row) => keyOf(row)))
    assert(!values.includes(undefined))
  }

  it('completes a write when there is space again, and serves reads meanwhile', async () => {
    fillDisk(0)
    await assertCompletesWithSpace(write(3 * MIB))
  })

  it('completes a flush when there is space again, without repeating it meanwhile', async () => {
    fillDisk(0)
    const flushed = engine.flush().then(() => {
      const log = readFileSync(join(disk, 'kv', 'LOG'), 'utf8')
      assert.doesNotMatch(log, /Abort flush due to background error[^]*Abort flush due to/)
    })
    await assertCompletesWithSpace(flushed)
  })

  it('survives compactions that do not fit', async () => {
    fillDisk(3 * MIB)
    const compactOnceMore = async (): Promise<void> => {
      for (let count = 0; count < 16; count++) await write(3_000)
      await engine.flush()
      await engine.compact(Buffer.from('a'), Buffer.from('z'))
    }
    let isRunning = true
    const working = (async () => {
      while (isRunning) await compactOnceMore()
    })()
    await eventually(
      'a compaction fails',
      async () => (await engine.property('rocksdb.background-errors')) !== '0',
    )
    await new Promise((end) => setTimeout(end, 2_000))
    isRunning = false
    rmSync(join(disk, 'ballast'))
    await working
    await compactOnceMore()
  })
})
