/**
 * Tests `kvd placement-recover` on real processes, after the placement group has lost its quorum.
 */
import assert from 'node:assert/strict'
import type { Child } from '../e2e/harness/child.ts'
import { Cluster } from '../e2e/harness/cluster.ts'
import { eventually } from '../e2e/harness/eventually.ts'

/** The nodes to kill. All five nodes are members of the placement group. */
const LOST = [1, 2, 3]
const SURVIVOR = 4

describe('kvd placement-recover', function () {
  this.timeout(300_000)
  let cluster: Cluster

  before(async () => {
    cluster = await Cluster.start({ nodes: 5, shards: 4 })
  })
  after(() => cluster.destroy())
  afterEach(function () {
    if (this.currentTest?.state === 'failed') cluster.showLogs()
  })

  async function recover(...flags: string[]): Promise<Child & { readonly code: number | null }> {
    const child = cluster.node(SURVIVOR).spawn(['placement-recover', ...flags])
    const { code } = await child.exit()
    return Object.assign(child, { code })
  }

  it('restarts the placement group from one survivor, and lets the lost nodes return', async () => {
    for (const id of LOST) await cluster.node(id).kill()
    const running = await recover()
    assert.equal(running.code, 66, running.stderr)
    assert.match(running.stderr, /is in use by another process/)
    await cluster.node(SURVIVOR).stop()
    const dryRun = await recover()
    assert.equal(dryRun.code, 0, dryRun.stderr)
    assert.match(dryRun.stdout, /members are nodes 1, 2, 3, 4, 5; this is node 4/)
    assert.equal((await recover('--apply')).code, 64)
    const done = await recover('--apply', '--accept-loss')
    assert.equal(done.code, 0, done.stderr)
    assert.match(done.stdout, /^OK node 4 will start as the only member of the placement group/)
    cluster.node(SURVIVOR).start()
    await eventually('the placement group accepts changes again', async () => {
      const { exit } = await cluster.kvctl(['keyspace', 'create', 'made-after'])
      return exit.code === 0
    })
    for (const id of LOST) cluster.node(id).start()
    await cluster.waitUntilHealthy(120_000)
    const kv = await cluster.connect({ timeoutMs: 20_000 })
    await kv.put('key', 'value')
    assert.equal((await kv.get('key'))?.value, 'value')
  })
})
