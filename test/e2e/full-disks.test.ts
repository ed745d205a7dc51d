/**
 * Runs each node on its own small file system, which another program fills. Mounting needs root;
 * the tests are skipped otherwise.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RingKvError } from '../../src/base/errors.ts'
import { EXIT_UNHEALTHY } from '../../src/base/exit.ts'
import { Cluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'

const MIB = 2 ** 20
const RESERVE = 64 * MIB
const PROMPTLY_MS = 1_000

describe('nodes whose disks are nearly full', function () {
  let cluster: Cluster | undefined
  const mounted: string[] = []

  before(async function () {
    if (process.getuid?.() !== 0) this.skip()
    // On its first write, RocksDB preallocates the size of a write buffer. That may happen during
    // `fill`, so it must fit into the remaining space.
    cluster = await Cluster.start({ flags: ['--disk-reserve', '64MiB', '--write-buffer', '4MiB'] })
    for (const node of current().nodes) {
      await node.stop()
      execFileSync('mv', [node.data, `${node.data}.before`])
      execFileSync('mkdir', [node.data])
      try {
        execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=384m', 'tmpfs', node.data])
      } catch {
        this.skip()
      }
      mounted.push(node.data)
      execFileSync('cp', ['-a', `${node.data}.before/.`, node.data])
      node.start()
      await current().waitUntilHealthy()
    }
  })

  after(async () => {
    for (const node of cluster?.nodes ?? []) if (node.running) await node.kill()
    for (const path of mounted) execFileSync('umount', [path])
    await cluster?.destroy()
  })

  function current(): Cluster {
    assert(cluster !== undefined, 'the cluster was not started')
    return cluster
  }

  function fill(id: number): void {
    const path = current().node(id).data
    const { bavail, bsize } = statfsSync(path)
    writeFileSync(join(path, 'filler'), Buffer.alloc(bavail * bsize - RESERVE * 0.8))
  }

  it('transfer their leaderships, and are named by status', async () => {
    fill(1)
    const kv = await current().connect()
    for (let number = 0; number < 50; number++) await kv.put(`key-${number}`, 'v')
    await eventually('node 1 leads no shard', async () => {
      const nodes = await current().node(2).admin.list('nodes')
      return nodes.find(({ id }) => id === 1)!.leaders === 0
    })
    await eventually('status reports the full disk', async () => {
      const { exit, stdout } = await current().kvctl(['status'])
      return exit.code === EXIT_UNHEALTHY && /the disk of node 1 is nearly full/.test(stdout)
    })
    const { stdout } = await current().kvctl(['status', '-o', 'json'])
    const { healthy, causes } = JSON.parse(stdout) as { healthy: boolean; causes: object[] }
    assert.equal(healthy, false)
    assert.equal((causes[0] as { kind: string }).kind, 'disk-full')
  })

  it('reject writes promptly if all are full, serve reads and deletes, and recover with free space', async () => {
    const kv = await current().connect()
    fill(2)
    fill(3)
    // The nodes accept writes until their next disk check.
    await eventually('writes are rejected', () =>
      kv.put('early', 'w').then(
        () => false,
        (error: unknown) => error instanceof RingKvError && error.code === 'DISK_FULL',
      ),
    )
    for (let number = 0; number < 20; number++) {
      const since = performance.now()
      await assert.rejects(
        kv.put(`key-${number}`, 'w'),
        (error: unknown) => error instanceof RingKvError && error.code === 'DISK_FULL',
      )
      assert(performance.now() - since < PROMPTLY_MS, 'the rejection was slow')
    }
    assert.equal((await kv.get('key-1'))?.value, 'v')
    await kv.delete('key-1')
    for (const node of current().nodes) rmSync(join(node.data, 'filler'))
    await eventually('writes are accepted again', () =>
      kv.put('key-1', 'w').then(
        () => true,
        () => false,
      ),
    )
    await eventually('status reports a healthy cluster', async () => {
      const { exit, stdout } = await current().kvctl(['status'])
      return exit.code === 0 && /\bhealthy\b/.test(stdout)
    })
  })
})
