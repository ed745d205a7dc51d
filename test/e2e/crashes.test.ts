/**
 * Kills all nodes at once, and damages Raft logs. Acknowledged writes must survive, and corruption
 * must be detected.
 */
import assert from 'node:assert/strict'
import { eventually } from './harness/eventually.ts'
import { useCluster } from './harness/cluster.ts'
import { flipBitInTheMiddle, tearNextFrame } from './harness/wal-damage.ts'
import { Bank } from './workloads/bank.ts'
import { Counters } from './workloads/counters.ts'
import { UniquePuts } from './workloads/unique-puts.ts'

const EXIT_LOG_CORRUPT = 68

describe('crashes', () => {
  // Small log files and frequent checkpoints, so that the test covers rotation and truncation.
  const cluster = useCluster({
    flags: ['--log-file-size', '1MiB', '--checkpoint-bytes', '256KiB'],
  })

  it('keeps every acknowledged write when all nodes are killed at once', async () => {
    const kv = await cluster.current.connect({ timeoutMs: 30_000 })
    const puts = new UniquePuts(kv, 'crash:', 8)
    const counters = new Counters(kv, 'crash-counter:', 4, 2)
    const bank = await Bank.open(kv, 'crash-account:', 6, 7)
    for (let crash = 1; crash <= 2; crash++) {
      const before = puts.acknowledged
      await eventually('more writes are acknowledged', () => puts.acknowledged >= before + 100)
      await Promise.all(cluster.current.nodes.map((node) => node.kill()))
      for (const node of cluster.current.nodes) node.start()
      await cluster.current.waitUntilHealthy()
    }
    for (const workload of [puts, counters, bank]) await workload.stop()
    const fresh = await cluster.current.connect({ timeoutMs: 20_000 })
    for (const workload of [puts, counters, bank]) await workload.check(fresh)
  })

  it('starts on a log whose last write was torn', async () => {
    const kv = await cluster.current.connect()
    const puts = new UniquePuts(kv, 'torn:', 4)
    for (const node of cluster.current.nodes) {
      const before = puts.acknowledged
      await eventually('more writes are acknowledged', () => puts.acknowledged >= before + 50)
      await node.kill()
      tearNextFrame(node.data)
      node.start()
      await cluster.current.waitUntilHealthy()
    }
    await puts.stop()
    await puts.check(kv)
  })

  it('does not start on a log that is corrupt in the middle, and reports the offset', async () => {
    const kv = await cluster.current.connect()
    await kv.put('undamaged', 'yes')
    const node = cluster.current.node(2)
    await node.kill()
    const damage = flipBitInTheMiddle(node.data)
    const failedStart = node.spawn()
    const { code } = await failedStart.exit()
    assert.equal(code, EXIT_LOG_CORRUPT, failedStart.stderr)
    assert.match(failedStart.stderr, /^kvd: .*\n$/)
    assert(failedStart.stderr.includes(`${damage.path} is damaged at offset ${damage.offset}`))
    await kv.put('undamaged', 'still')
    damage.undo()
    node.start()
    await cluster.current.waitUntilHealthy()
    assert.equal((await kv.get('undamaged'))?.value, 'still')
  })
})
