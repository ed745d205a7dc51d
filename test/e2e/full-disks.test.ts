/**
 * Runs each node on its own small file system, which another program fills. Mounting needs root;
 * the tests are skipped otherwise. How soon the nodes react is asserted on the simulated clock, in
 * test/cluster/recovery/full-disks.test.ts.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RingKvError } from '../../src/base/errors.ts'
import { EXIT_UNHEALTHY } from '../../src/base/exit.ts'
import { Cluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'
import { NO_TIMEOUT } from './harness/real-cluster.ts'

const MIB = 2 ** 20
const RESERVE = 64 * MIB
const REJECTED_PUTS = 20

describe('nodes whose disks are nearly full', function () {
  let cluster: Cluster | undefined
  const mounted: string[] = []

  before(async function () {
    if (process.getuid?.() !== 0) this.skip()
    // On its first write, RocksDB preallocates the size of a write buffer. That may happen during
    // `fill`, so it must fit into the remaining space.
    cluster = await Cluster.start({
      metrics: true,
      flags: ['--disk-reserve', '64MiB', '--write-buffer', '4MiB'],
    })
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
    const { bavail, frsize } = statfsSync(path)
    writeFileSync(join(path, 'filler'), Buffer.alloc(bavail * frsize - RESERVE * 0.8))
  }

  /** Waits until status names this many full disks, one of them as its first cause. */
  async function untilReported(disks: number): Promise<void> {
    await eventually(`status names ${disks} full disks`, async () => {
      const { stdout } = await current().kvctl(['status', '-o', 'json'])
      const { healthy, causes } = JSON.parse(stdout) as {
        healthy: boolean
        causes: { kind: string }[]
      }
      assert.equal(healthy, false)
      assert.equal(causes[0]?.kind, 'disk-full')
      return causes.filter(({ kind }) => kind === 'disk-full').length === disks
    })
  }

  /** The number of DISK_FULL responses that the nodes have sent to puts. */
  async function rejections(): Promise<number> {
    let sum = 0
    for (const port of current().metricsPorts) {
      const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
      sum += Number(/^ringkv_requests_total\{.*"put".*"DISK_FULL".* (\d+)$/m.exec(text)?.[1] ?? 0)
    }
    return sum
  }

  it('transfer their leaderships, and are named by status', async () => {
    const led = await current().kvctl(['shard', 'transfer-leader', '1', '--to', '1'])
    assert.equal(led.exit.code, 0, led.stderr)
    fill(1)
    const kv = await current().connect(NO_TIMEOUT)
    for (let number = 0; number < 50; number++) await kv.put(`key-${number}`, 'v')
    await eventually('node 1 leads no shard', async () => {
      const nodes = await current().node(2).admin.list('nodes')
      return nodes.find(({ id }) => id === 1)!.leaders === 0
    })
    await eventually('status reports the full disk', async () => {
      const { exit, stdout } = await current().kvctl(['status'])
      return exit.code === EXIT_UNHEALTHY && /the disk of node 1 is nearly full/.test(stdout)
    })
    await untilReported(1)
  })

  it('reject writes without a retry if all are full, serve reads and deletes, and recover with free space', async () => {
    fill(2)
    fill(3)
    // Each node accepts writes until its own next disk check.
    await untilReported(3)
    const kv = await current().connect(NO_TIMEOUT)
    const before = await rejections()
    for (let number = 0; number < REJECTED_PUTS; number++) {
      await assert.rejects(
        kv.put(`key-${number}`, 'w'),
        (error: unknown) => error instanceof RingKvError && error.code === 'DISK_FULL',
      )
    }
    assert.equal((await rejections()) - before, REJECTED_PUTS)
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
