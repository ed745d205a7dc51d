/** The functions of the guides' recipes, on a simulated cluster with other writers and faults. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { transformSync } from 'esbuild'
import type { WatchChange } from '../../src/client/index.ts'
import { keysFrom, OrderedData } from '../cluster/rig/ordered-data.ts'
import { PROJECT } from './command-lines.ts'

const STEPS = 40

async function functionOf(page: string, name: string) {
  const markdown = readFileSync(join(PROJECT, 'docs/guide', page), 'utf8')
  const [source] = new RegExp(`^async function\\*? ${name}\\([^]*?^}$`, 'm').exec(markdown)!
  const code = `export default ${transformSync(source, { loader: 'ts' }).code}`
  return (await import(`data:text/javascript,${encodeURIComponent(code)}`)).default
}

describe('the recipes of the guides', () => {
  let data: OrderedData

  beforeEach(async () => {
    data = await OrderedData.started({ spreadLeaders: true, settings: { initialShards: 3 } })
  })
  afterEach(() => data.cluster.assertHealthy())

  it('feed each transaction whole and once, through a crash and restarts of the feed', async () => {
    const feed = await functionOf('watch.md', 'feed')
    const { kv, cluster } = data
    const wallets = keysFrom('wallet:', 7)
    const commits: { timestamp: number; versions: string[] }[] = []
    const start = await data.run(kv.put('start', 1))
    const writing = (async () => {
      for (let step = 0; step < STEPS; step++) {
        if (step === 15) cluster.crash(cluster.leader(cluster.shards[0]!).node.id)
        const keys = [wallets[step % 7]!, wallets[(step + 3) % 7]!]
        const { timestamp } = await kv.transactWithTimestamp((tx) => {
          tx.put(keys[0]!, step)
          tx.delete(keys[1]!)
          if (step < 7) tx.put(keys[1]!, step)
        })
        const second = step < 7 ? step : undefined
        commits.push({ timestamp, versions: [`${keys[0]} ${step}`, `${keys[1]} ${second}`] })
        await kv.core.pause(300, undefined)
      }
    })()
    const batches: { versions: string[]; from: number; resolved: number }[] = []
    const reading = (async () => {
      for (
        let from = start.timestamp;
        commits.length < STEPS || from < commits.at(-1)!.timestamp;
      ) {
        for await (const { changes, resolved } of feed(kv, 'wallet:', from)) {
          const times = changes.map(({ timestamp }: WatchChange) => timestamp)
          assert.deepEqual(
            times,
            times.toSorted((a: number, b: number) => a - b),
          )
          const versions = changes.map(({ key, value }: WatchChange<bigint>) => `${key} ${value}`)
          batches.push({ versions, from, resolved })
          from = resolved
          if (batches.length % 3 === 0) break
        }
      }
    })()
    await data.run(Promise.all([writing, reading]))
    assert(batches.filter(({ versions }) => versions.length > 0).length > 3)
    for (const { versions, from, resolved } of batches) {
      const due = commits.filter(({ timestamp }) => timestamp > from && timestamp <= resolved)
      assert.deepEqual(versions.sort(), due.flatMap((commit) => commit.versions).sort())
    }
  })

  it('backfill every document, and keep concurrent edits, deletions and expiries', async () => {
    const backfill = await functionOf('modeling.md', 'backfill')
    const { kv } = data
    const users = await data.run(kv.defineCollection('users', { prefix: 'user:' }))
    const keys = keysFrom('user:', 450)
    const rows = keys.map((key) => ({ key, value: { email: 'a@old' }, ttlMs: 3_600_000 }))
    await data.run(kv.batchPut(rows))
    // Each page is out of date by the time that the backfill gets it.
    const list = users.list.bind(users)
    users.list = async (options) => {
      const page = await list(options)
      const [deleted, edited, rewritten] = page.rows.map(({ id }) => id)
      if (rewritten === undefined) return page
      await users.delete(deleted!)
      await users.patch(edited!, { email: 'a@new' })
      await users.patch(rewritten, { domain: 'own' })
      return page
    }
    await data.run(backfill(kv, users))
    const found = await data.run(kv.getMany<{ domain: string }>(keys))
    assert.deepEqual(
      found.map((entry) => entry?.value.domain),
      keys.map((_, at) => (at % 200 < 3 ? [undefined, 'new', 'own'][at % 200] : 'old')),
    )
    assert(found.every((entry) => entry?.expiry !== 0))
  })
})
