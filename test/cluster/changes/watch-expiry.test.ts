/** Watches through the SDK: when they start, and what they report when values expire. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { SyncedWatchEvent } from '../../../src/client/index.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('a watch of the SDK', () => {
  let cluster: RigCluster
  let kv: Client
  let other: Client

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 3 } })
    const sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
    other = await sdk.connect('bob')
  })
  afterEach(() => cluster.assertHealthy())

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise, 120_000)
  const nameOf = (event: SyncedWatchEvent): string =>
    'key' in event ? `${event.expired ? 'expired' : event.type} ${event.key}` : event.type

  it('starts at the call, not at the first iteration', async () => {
    await run(kv.put('late:before', 'v'))
    const events = kv.watch({ prefix: 'late:' })
    await run(other.put('late:1', 'v'))
    await cluster.time.pass(60_000)
    await run(other.put('late:2', 'v'))
    const names = [await run(events.next()), await run(events.next())].map(({ value }) =>
      nameOf(value!),
    )
    assert.deepEqual(names.sort(), ['put late:1', 'put late:2'])
    await events.return()
  })

  it('misses no write that overtakes its first request', async () => {
    const invoke = kv.core.invoke.bind(kv.core)
    kv.core.invoke = async (...call) => {
      kv.core.invoke = invoke
      await other.put('overtaking', 'v')
      return invoke(...call)
    }
    const events = kv.watch({ key: 'overtaking' })
    assert.equal(nameOf((await run(events.next())).value!), 'put overtaking')
    await events.return()
  })

  it('with initial, reports an expiry within seconds, and none for a renewed value', async () => {
    for (const key of ['soon:gone', 'soon:renewed', 'soon:kept', 'soon:deleted'])
      await run(kv.put(key, 'v', { ttlMs: 20_000 }))
    const log: [name: string, atMs: number][] = []
    const events = kv.watch({ prefix: 'soon:', initial: true })
    const following = (async () => {
      for await (const event of events) log.push([nameOf(event), cluster.time.nowMs - startMs])
    })()
    const startMs = cluster.time.nowMs
    await cluster.time.pass(19_000)
    await run(kv.put('soon:renewed', 'v', { ttlMs: 60_000 }))
    await run(kv.put('soon:kept', 'v'))
    await run(kv.delete('soon:deleted'))
    await run(kv.put('soon:past', 'v', { expiry: new Date('2020-01-01') }))
    await cluster.time.pass(90_000)
    await events.return()
    await following
    const [gone, renewed] = log.slice(9)
    assert.deepEqual(
      log
        .slice(5)
        .map(([name]) => name.replace(/\w+ soon:past/, (it) => `${!it.startsWith('put')}`)),
      [
        'put soon:renewed',
        'put soon:kept',
        'delete soon:deleted',
        'true',
        'expired soon:gone',
        'expired soon:renewed',
      ],
    )
    assert.ok(gone![1] > 19_500 && gone![1] < 24_000, `${gone![1]} ms`)
    assert.ok(renewed![1] > 79_000 && renewed![1] < 84_000, `${renewed![1]} ms`)
  })

  it('with initial, advances through changes and expiries in runs of three events', async () => {
    const put = (key: string, ttlMs: number) => ({
      op: 'put' as const,
      key: `run:${key}`,
      value: 'v',
      ttlMs,
    })
    const cache = new Set<string>()
    const names: string[] = []
    let from: { from?: Uint8Array } = {}
    const consumeUntil = async (last: string): Promise<void> => {
      for (let runs = 0; names.at(-1) !== last; runs++) {
        assert.ok(runs < 20, names.join())
        for await (const event of kv.watch({ prefix: 'run:', initial: true, ...from })) {
          if (event.type === 'put') cache.add(event.key)
          if (event.type === 'delete') cache.delete(event.key)
          from = { from: event.token }
          if (names.push(nameOf(event)) % 3 === 0 || names.at(-1) === last) break
        }
      }
    }
    await run(kv.transactOnce({ then: 'abcdefgh'.split('').map((key) => put(key, 5_000)) }))
    await run(consumeUntil('synced'))
    await run(kv.transactOnce({ then: [put('c', 600_000), put('i', 6_000)] }))
    await cluster.time.pass(10_000)
    await run(
      kv.transactOnce({
        then: [put('a', 600_000), ...'jklm'.split('').map((key) => put(key, 1_000))],
      }),
    )
    await cluster.time.pass(5_000)
    await run(consumeUntil('expired run:m'))
    assert.deepEqual([...cache].sort(), ['run:a', 'run:c'])
    const expired = new Set(names.filter((name) => name.startsWith('expired')))
    assert.equal([...expired].map((name) => name.at(-1)).join(''), 'abdefghijklm')
  })
})
