/** Watches with initial rows through the SDK, on three nodes. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { SyncedWatchEvent, SyncedWatchOptions } from '../../../src/client/index.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

type Events = AsyncGenerator<SyncedWatchEvent, void, undefined>

describe('a watch with initial rows, on a cluster', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 3 } })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  })
  afterEach(() => cluster.assertHealthy())

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise, 120_000)
  const watch = (options: Partial<SyncedWatchOptions>) => kv.watch({ ...options, initial: true })
  const nameOf = (event: SyncedWatchEvent): string =>
    'key' in event ? `${event.key}=${event.value as string}` : event.type

  /** The events up to and including the one with this name. */
  async function upTo(events: Events, last: string): Promise<SyncedWatchEvent[]> {
    const taken: SyncedWatchEvent[] = []
    do taken.push((await events.next()).value!)
    while (nameOf(taken.at(-1)!) !== last)
    return taken
  }
  const namesUpTo = async (events: Events, last: string) =>
    (await run(upTo(events, last))).map(nameOf)

  async function fill(prefix: string, count: number, keyspace = 'default'): Promise<string[]> {
    const keys = Array.from({ length: count }, (_, i) => `${prefix}${1000 + i}`)
    const entries = keys.map((key) => ({ key, value: 'old' }))
    await run(kv.batchPut(entries, { keyspace }))
    return keys.map((key) => `${key}=old`)
  }

  it('misses no write right after its scan of a shard that was never written', async () => {
    const events = kv.watch({ key: 'first', initial: true })
    const invoke = kv.core.invoke.bind(kv.core)
    kv.core.invoke = async (invocation, ...rest) => {
      if (!invocation.request.watch) return invoke(invocation, ...rest)
      kv.core.invoke = invoke
      await kv.put('first', 'v')
      return invoke(invocation, ...rest)
    }
    const taken = await run(upTo(events, 'first=v'))
    assert.deepEqual(taken.map(nameOf), ['synced', 'first=v'])
    await events.return()
    await run(kv.put('first', 'w'))
    const resumed = watch({ key: 'first', from: taken[1]!.token })
    assert.deepEqual(await namesUpTo(resumed, 'first=w'), ['first=w'])
    await resumed.return()
  })

  it('repeats its scan at a leader whose clock is behind the snapshot', async () => {
    const rows = await fill('behind:', 2)
    const invoke = kv.core.invoke.bind(kv.core)
    let refused = 0
    kv.core.invoke = async (invocation, ...rest) => {
      if (!invocation.request.scan) return invoke(invocation, ...rest)
      kv.core.invoke = invoke
      refused++
      throw new RingKvError('CLOCK_AHEAD', 'the timestamp is ahead')
    }
    const events = watch({ prefix: 'behind:' })
    assert.deepEqual([await namesUpTo(events, 'synced'), refused], [[...rows, 'synced'], 1])
    await events.return()
  })

  it('selects a key, a range, a partition or nothing', async () => {
    for (const key of ['s:{a}1', 's:{a}10', 's:{b}1', 's:{b}2']) await run(kv.put(key, 'v'))
    await run(kv.delete('s:{b}2'))
    const cases: [Partial<SyncedWatchOptions>, string[]][] = [
      [{ key: 's:{a}1' }, ['s:{a}1=v']],
      [{ key: 's:{b}2' }, []],
      [{ start: 's:{a}10', end: 's;' }, ['s:{a}10=v', 's:{b}1=v']],
      [{ prefix: 's:', partitionOf: '{a}' }, ['s:{a}1=v', 's:{a}10=v']],
      [{ prefix: 'nothing' }, []],
    ]
    for (const [options, rows] of cases) {
      const events = watch(options)
      assert.deepEqual(await namesUpTo(events, 'synced'), [...rows, 'synced'])
      await events.return()
    }
  })

  it('keeps its snapshot through writes, node failures and a resumption', async () => {
    const rows = await fill('m:', 600)
    const first = watch({ prefix: 'm:' })
    const start = await run(upTo(first, 'm:1100=old'))
    await run(kv.put('m:1599', 'new'))
    cluster.crash(1)
    const rest = [...rows.slice(101), 'synced', 'm:1599=new']
    const resumed = watch({ prefix: 'm:', from: start.at(-1)!.token })
    for (const events of [first, resumed])
      assert.deepEqual(await namesUpTo(events, 'm:1599=new'), rest)
    await cluster.start(1)
    for (const node of [2, 3]) {
      await cluster.ready()
      cluster.crash(node)
      await run(kv.put('m:1000', `after ${node}`))
      const change = `m:1000=after ${node}`
      for (const events of [first, resumed])
        assert.deepEqual(await namesUpTo(events, change), [change])
      await cluster.start(node)
    }
    await Promise.all([first.return(), resumed.return()])
    const error = await sdk.errorOf(kv.watch({ prefix: 'm:', from: start[0]!.token }).next())
    assert.match(error.message, /resume with initial/)
  })

  it('gets in sync for a consumer that takes longer than the retention', async () => {
    const keyspace = 'brief'
    await run(new RigAdmin(cluster).call('CreateKeyspace', { name: keyspace, retentionMs: 60_000 }))
    const rows = await fill('r:', 1400, keyspace)
    const events = watch({ keyspace, prefix: 'r:' })
    const copy = new Map<string, string>()
    let written = 0
    const follow = async (last: string): Promise<void> => {
      for (const event of await run(upTo(events, last)))
        if ('key' in event) copy.set(event.key, nameOf(event))
    }
    for (let i = 100; i < rows.length; i += 200) {
      await follow(rows[i]!)
      for (const at of [i - 1, i + 1 + 256].filter((at) => at < rows.length)) {
        const key = `r:${1000 + at}`
        written = (await run(kv.put(key, 'new', { keyspace }))).timestamp
        rows[at] = `${key}=new`
      }
      await cluster.time.pass(12_000)
    }
    await follow('synced')
    while (rows.some((row) => copy.get(row.split('=')[0]!) !== row)) {
      const event = (await run(events.next())).value!
      assert.ok('key' in event && event.timestamp <= written)
      copy.set(event.key, nameOf(event))
    }
    assert.equal(copy.size, rows.length)
    await events.return()
  })

  it('rejects a start in the past, and a flag that is not a boolean', async () => {
    const { timestamp } = await run(kv.put('k', 'v'))
    for (const events of [watch({ from: timestamp }), kv.watch({ initial: 'yes' as never })])
      assert.equal((await sdk.errorOf(events.next())).code, 'INVALID_ARGUMENT')
  })
})
