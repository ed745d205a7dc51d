/** Tests `kvctl shard recover` on real processes, after two of three replicas are lost. */
import assert from 'node:assert/strict'
import { Cluster } from '../e2e/harness/cluster.ts'
import { eventually } from '../e2e/harness/eventually.ts'

const KEYS = 100
const SHARD = 1

interface Recovery {
  readonly survivors: readonly { readonly node: number }[]
  readonly lost: readonly number[]
  readonly heir: number
}

describe('kvctl shard recover', function () {
  this.timeout(300_000)
  let cluster: Cluster

  before(async () => {
    cluster = await Cluster.start({ nodes: 5, shards: 1, flags: ['--node-down-after', '10s'] })
  })
  after(() => cluster.destroy())
  afterEach(function () {
    if (this.currentTest?.state === 'failed') cluster.showLogs()
  })

  const recover = (...flags: string[]) =>
    cluster.kvctl(['shard', 'recover', String(SHARD), ...flags])

  it('replaces a shard that has lost its quorum, and keeps the surviving data', async () => {
    const kv = await cluster.connect({ timeoutMs: 20_000 })
    await Promise.all(Array.from({ length: KEYS }, (_, i) => kv.put(`key-${i}`, i)))
    // Let all replicas receive the last write.
    await new Promise((resolve) => setTimeout(resolve, 1_000))
    const healthy = await recover('--plan')
    assert.equal(healthy.exit.code, 4, healthy.stderr)
    assert.match(healthy.stderr, /has not lost its majority/)
    const [found] = await cluster.node(1).admin.list('shards')
    const lost = found!.replicas!.slice(0, 2).map(({ node }) => node!)
    for (const node of lost) await cluster.node(node).kill()
    const plan = await eventually(
      'the dead nodes count as lost',
      async () => {
        const { exit, stdout } = await recover('--plan', '-o', 'json')
        return exit.code === 0 && (JSON.parse(stdout) as Recovery)
      },
      120_000,
    )
    assert.deepEqual([...plan.lost].sort(), [...lost].sort())
    assert.equal(plan.survivors.length, 1)
    assert.equal((await recover('--apply')).exit.code, 2)
    const done = await recover('--apply', '--accept-loss')
    assert.equal(done.exit.code, 0, done.stderr)
    assert.match(done.stdout, /OK.* shard \d+ has replaced shard 1/)
    const again = await recover('--apply', '--accept-loss')
    assert.equal(again.exit.code, 0, again.stderr)
    for (let i = 0; i < KEYS; i++) assert.equal(Number((await kv.get(`key-${i}`))?.value), i)
    await kv.put('after', 'after')
    // The killed nodes return, and must not bring the old shard back.
    for (const node of lost) cluster.node(node).start()
    await cluster.waitUntilHealthy(120_000)
    assert.equal((await kv.get('after'))?.value, 'after')
  })
})
