/** Tests on the Node.js version that the release package bundles. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { isConflict, type RingKvClient } from '../../src/client/index.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { firstUse } from '../e2e/harness/first-use.ts'
import { hasNewestNode, newestNode } from '../e2e/harness/newest-node.ts'
import { Cluster } from '../e2e/harness/real-cluster.ts'
import { someData } from '../versions/json/support.ts'

const SHARD = 1
const SAMPLES = fc.sample(
  fc.record({
    data: someData,
    number: fc.double({ noNaN: true, noDefaultInfinity: true }),
    names: fc.uniqueArray(fc.string({ unit: 'binary', maxLength: 3 }), { maxLength: 4 }),
  }),
  { seed: 51, numRuns: 60 },
)
const RULES = { '/number': 'max', '/names': 'set', '/count': 'counter' } as const

/** Merges, conflicts and patches, on documents that are long enough for deltas. */
function editDocuments(kv: RingKvClient, prefix: string): Promise<unknown[]> {
  const edit = async (index: number): Promise<unknown> => {
    const key = `${prefix}:${index}`
    const [base, theirs, mine] = [0, 1, 2].map((side) => {
      const { data, number, names } = SAMPLES[(index + side) % SAMPLES.length]!
      const members = Object.fromEntries(names.map((name) => [`${side}${name}`, number]))
      const own = side === 0 || index % 3 === 0 ? data : SAMPLES[index]!.data
      return { data: own, number, names, members, count: side, pad: 'é'.repeat(1500) }
    })
    const { context } = await kv.put(key, base!)
    await kv.put(key, theirs!)
    const merged = await kv.put(key, mine!, { context: context!, merge: RULES }).then(
      ({ outcome }) => outcome,
      (error: unknown) =>
        isConflict(error) ? error.details.conflicts[0]!.fields : assert.ifError(error),
    )
    await kv.mergePatch(key, { members: mine!.members, data: mine!.data })
    const { value } = await kv.patch(key, [
      { op: 'copy', from: '/members', path: '/names/-' },
      { op: 'include', path: '/names', value: mine!.number },
      { op: 'increment', path: '/count', value: 2n ** 62n },
    ])
    return [merged, value]
  }
  return Promise.all(SAMPLES.map((_, index) => edit(index)))
}

const onNewest = hasNewestNode() ? describe : describe.skip
onNewest('first use, on the newest Node.js', () => firstUse(newestNode))

onNewest('replicas on this Node.js and on the newest', function () {
  this.timeout(240_000)

  it('store the same bytes for documents, whichever of them leads', async () => {
    const runtime = newestNode()
    const cluster = await Cluster.start({ shards: 1 })
    try {
      const newest = cluster.node(3)
      await newest.stop()
      newest.runtime = runtime
      newest.start()
      await cluster.waitUntilHealthy()
      const kv = await cluster.connect({ timeoutMs: 60_000 })
      const results = []
      for (const { id } of [cluster.node(1), newest]) {
        await eventually(`node ${id} leads`, async () => {
          if ((await cluster.leaderOf(SHARD)).id === id) return true
          await newest.admin.call('TransferLeader', { shard: SHARD, to: id })
          return false
        })
        results.push(await editDocuments(kv, `led by ${id}`))
      }
      assert.deepEqual(results[0], results[1])
      const { exit, stdout, stderr } = await cluster.kvctl([
        'shard',
        'check',
        `${SHARD}`,
        '-o',
        'json',
      ])
      assert.equal(exit.code, 0, stderr)
      const { replicas, versions } = JSON.parse(stdout)
      assert.deepEqual(
        replicas.map(({ state }: { state: string }) => state),
        ['equal', 'equal', 'equal'],
      )
      assert(versions > 2 * 4 * SAMPLES.length, `${versions} versions`)
    } finally {
      await cluster.destroy()
    }
  })
})
