import assert from 'node:assert/strict'
import { join } from 'node:path'
import { Child } from './harness/child.ts'
import { useCluster } from './harness/cluster.ts'
import { keysIn } from './harness/keys.ts'

const CALLER = join(import.meta.dirname, 'workloads', 'idempotent-caller.ts')
const CALLS = 25

describe('fifty concurrent calls with one idempotency key, from two processes', function () {
  this.timeout(240_000)
  const cluster = useCluster({ spreadLeaders: true })

  for (const victim of ['idempotency key', 'counter']) {
    it(`have one effect and one result if the leader of the ${victim} is killed`, async () => {
      const { current } = cluster
      const shards = (await current.shardIds()).slice(0, 2)
      const [[request], [counter]] = [
        await keysIn(current, shards[0]!, `request of ${victim}:`, 1),
        await keysIn(current, shards[1]!, `sold for ${victim}:`, 1),
      ]
      const leader = await current.leaderOf(shards[victim === 'counter' ? 1 : 0]!)
      const args = [current.endpoints.join(), request!, counter!, String(CALLS)]
      const callers = [new Child(CALLER, args), new Child(CALLER, args)]
      for (const caller of callers) await caller.waitForOutput('all calls have read')
      // A paused leader receives commits, but ends none, so the kill finds all calls unfinished.
      leader.pause()
      for (const caller of callers) caller.endInput()
      for (const caller of callers) await caller.waitForOutput('committing')
      await leader.kill()
      for (const caller of callers)
        assert.equal((await caller.exit(120_000)).code, 0, caller.stderr)

      const results = callers.flatMap(({ stdout }) => stdout.match(/^result .*/gm) ?? [])
      assert.deepEqual([results.length, new Set(results).size], [2 * CALLS, 1])
      const kv = await current.connect({ timeoutMs: 30_000 })
      assert.equal(await kv.getInt(counter!), 1n)
      const again = await kv.transact(() => '', { idempotencyKey: request! })
      assert.equal(results[0], `result ${again}`)
    })
  }
})
