/** The plan and the conditional writes of `kvctl revert`, through the SDK. */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyspaceId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import {
  checkSameKeyspace,
  currentTimestamp,
  planRevert,
  type RevertScope,
} from '../../../src/revert/revert-plan.ts'
import { RevertWriter } from '../../../src/revert/revert-writer.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { json } from '../../../src/client/index.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { alterKeyspace } from '../../../src/server/services/admin/keyspaces.ts'

const PREFIX = Buffer.from('p:')
const text = (key: Uint8Array): string => Buffer.from(key).toString()

describe('a revert', () => {
  let cluster: RigCluster
  let kv: Client

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 4 } })
    kv = await new RigSdk(cluster).connect('admin')
  })

  afterEach(() => cluster.assertHealthy())

  const run = <Result>(work: () => Promise<Result>): Promise<Result> =>
    cluster.waitFor(work(), 120_000)

  async function now(): Promise<number> {
    await cluster.time.pass(10)
    return run(() => currentTimestamp(kv, 'default', PREFIX))
  }

  function scopeOf(to: number, plannedAt: number): RevertScope {
    const keyspace = { name: 'default', id: DEFAULT_KEYSPACE, partition: { kind: 'key' } } as const
    return { keyspace, prefix: PREFIX, to, plannedAt }
  }

  const contents = (): Promise<object> =>
    run(async () => {
      const rows: Record<string, unknown> = {}
      for await (const { key, value, expiry } of kv.scan()) rows[key] = [value, expiry]
      return rows
    })

  async function revert(scope: RevertScope) {
    const writer = new RevertWriter(kv, scope)
    const steps: string[] = []
    await run(() =>
      writer.apply(
        () => planRevert(kv, scope),
        ({ action, key }, isSkipped) =>
          steps.push(`${isSkipped ? 'skipped' : action} ${text(key)}`),
      ),
    )
    return { steps: steps.sort(), written: writer.written }
  }

  /** Random writes of every type to 150 keys. */
  const scramble = (random: SeededRandom): Promise<unknown> =>
    run(() =>
      Promise.all(
        Array.from({ length: 150 }, (_, i) => {
          const key = `p:${i}`
          const draw = random.integer(0, 5)
          if (draw <= 1) return draw === 0 ? kv.delete(key) : Promise.resolve()
          if (i % 4 === 0) return kv.increment(key, draw)
          if (i % 4 === 1) return kv.listAppend(key, [`${draw}`, BigInt(draw)])
          if (i % 4 === 2) return kv.put(key, Uint8Array.of(255, draw))
          return kv.put(key, 'same', draw > 3 ? { ttlMs: 3_600_000 } : {})
        }),
      ),
    )

  async function setQuota(quotaBytes: number): Promise<void> {
    const request = new wire.AlterKeyspaceRequest({ name: 'default', quotaBytes })
    await run(() => alterKeyspace(cluster.node(1).node, request))
    await cluster.time.pass(10_000)
  }

  const fill = (prefix: string, bytes: number): Promise<unknown> =>
    run(() =>
      kv.batchPut(
        Array.from({ length: 150 }, (_, i) => ({
          key: `p:${prefix}${i}`,
          value: 'x'.repeat(bytes),
        })),
      ),
    )

  async function scopeWithQuota(to: number): Promise<RevertScope> {
    const scope = scopeOf(to, await now())
    return { ...scope, keyspace: { ...scope.keyspace, hasQuota: true } }
  }

  it('brings back documents exactly, and skips those that are equal again', async () => {
    const odd = JSON.parse('{"__proto__":{"a":1},"constructor":null}') as object
    const changes: Record<string, [before: object, after: object]> = {
      digit: [{ id: 2n ** 60n + 1n }, { id: 2n ** 60n }],
      double: [{ id: 2 ** 60 }, { id: 2n ** 60n }],
      list: [json(['a']), ['a']],
      names: [odd, { constructor: null }],
      root: [json(null), { value: null }],
      same: [
        { a: 1, b: [odd] },
        { b: [odd], a: 1 },
      ],
    }
    const putAll = (side: number) =>
      run(() =>
        Promise.all(Object.entries(changes).map(([key, it]) => kv.put(`p:${key}`, it[side]!))),
      )
    await putAll(0)
    await run(() => kv.put('p:large', { text: 'x'.repeat(5000), n: 0 }, { ttlMs: 3_600_000 }))
    const count = () => run(() => kv.patch('p:large', [{ op: 'increment', path: '/n', value: 1 }]))
    await count()
    const [to, good] = [await now(), await contents()]
    await putAll(1)
    await count()
    const { steps } = await revert(scopeOf(to, await now()))
    const changed = ['digit', 'double', 'large', 'list', 'names', 'root']
    assert.deepEqual(
      steps,
      changed.map((key) => `overwrite p:${key}`),
    )
    assert.deepEqual(await contents(), good)
  })

  it('frees space first in a full keyspace, and waits until that is noticed', async () => {
    await fill('shrunk', 100)
    await fill('grown', 1)
    const [to, good] = [await now(), await contents()]
    await fill('shrunk', 1)
    await fill('grown', 1000)
    await fill('junk', 1000)
    await setQuota(30_000)
    await assert.rejects(
      run(() => kv.put('more', 'x')),
      { code: 'QUOTA_EXCEEDED' },
    )
    assert.equal((await revert(await scopeWithQuota(to))).steps.length, 450)
    assert.deepEqual(await contents(), good)
  })

  it('fails if the keyspace stays full', async () => {
    await run(() => kv.put('p:a', 'good'))
    const to = await now()
    await run(() => Promise.all([kv.delete('p:a'), kv.put('outside', 'x'.repeat(40_000))]))
    await setQuota(30_000)
    await assert.rejects(revert(await scopeWithQuota(to)), { code: 'QUOTA_EXCEEDED' })
  })

  it('reverts the other keys if some values exceed a lowered limit', async () => {
    await fill('large', 2000)
    const to = await now()
    await fill('large', 1)
    const expected = await contents()
    await fill('junk', 1)
    const changes = { valueBytes: 1024 }
    await run(() =>
      cluster.node(1).node.membership.placement.propose({ kind: 'set-settings', changes }),
    )
    await cluster.time.pass(1000)
    await assert.rejects(revert(scopeOf(to, await now())), { code: 'VALUE_TOO_LARGE' })
    assert.deepEqual(await contents(), expected)
  })

  it('neither plans nor writes in a keyspace that has taken over the name', async () => {
    const to = await now()
    await run(() => kv.put('p:a', 'kept'))
    const scope = scopeOf(to, await now())
    const replaced = { ...scope, keyspace: { ...scope.keyspace, id: keyspaceId(9) } }
    const code = 'KEYSPACE_UNKNOWN'
    await assert.rejects(
      run(() => planRevert(kv, replaced).next()),
      { code },
    )
    const writer = new RevertWriter(kv, replaced)
    await assert.rejects(
      run(() =>
        writer.apply(
          () => planRevert(kv, scope),
          () => undefined,
        ),
      ),
      { code },
    )
    assert.deepEqual(await contents(), { 'p:a': ['kept', 0] })
  })

  it('refuses a time at which the name did not mean this keyspace', () => {
    const formerHolders = [
      { id: 3, until: 200 },
      { id: 2, until: 300 },
    ]
    const info = { id: 3, name: 'prices', createdAt: 100, formerHolders }
    assert.throws(() => checkSameKeyspace(info, 99), /created or restored/)
    assert.throws(() => checkSameKeyspace(info, 250), /another keyspace \(id 2\)/)
    for (const to of [100, 199, 300]) checkSameKeyspace(info, to)
  })

  it('goes back before the creation of a keyspace that is known to have no predecessor', () => {
    const info = { id: 3, name: 'prices', createdAt: 100, formerHolders: [] }
    assert.doesNotThrow(() => checkSameKeyspace(info, 99))
  })

  it('brings back values of every type with their expiry, and can be undone', async () => {
    const random = new SeededRandom(1)
    await scramble(random)
    const [to, good] = [await now(), await contents()]
    for (let round = 0; round < 2; round++) await scramble(random)
    await run(() => kv.put('outside', 'kept'))
    const bad = await contents()
    const { written } = await revert(scopeOf(to, await now()))
    assert.deepEqual(await contents(), { ...good, outside: ['kept', 0] })
    assert.deepEqual((await revert(scopeOf(to, await now()))).steps, [], 'a second run is a no-op')
    await revert(scopeOf(written!.first - 1, written!.last))
    assert.deepEqual(await contents(), bad)
  })

  it('skips every key that changed after the plan, even back to the same state', async () => {
    await run(() =>
      kv.batchPut(['a', 'b', 'c', 'd'].map((key) => ({ key: `p:${key}`, value: 'good' }))),
    )
    const to = await now()
    await run(async () => {
      await Promise.all([kv.put('p:a', 'bad'), kv.put('p:b', 'bad'), kv.put('p:e', 'bad')])
      await Promise.all([kv.delete('p:c'), kv.delete('p:d')])
    })
    const plannedAt = await now()
    await run(async () => {
      await Promise.all([kv.put('p:a', 'bad'), kv.put('p:c', 'brief'), kv.put('p:e', 'wanted')])
      await kv.delete('p:c')
    })
    assert.deepEqual((await revert(scopeOf(to, plannedAt))).steps, [
      ...['overwrite p:b', 'restore p:d'],
      ...['skipped p:a', 'skipped p:c', 'skipped p:e'],
    ])
    const good = ['good', 0]
    assert.deepEqual(await contents(), {
      'p:a': ['bad', 0],
      'p:b': good,
      'p:d': good,
      'p:e': ['wanted', 0],
    })
  })

  it('does not revive a value that has expired since', async () => {
    for (const key of ['p:gone', 'p:replaced'])
      await run(() => kv.put(key, 'old', { ttlMs: 2_000 }))
    const to = await now()
    await run(() => kv.put('p:replaced', 'new'))
    await cluster.time.pass(3_000)
    assert.deepEqual((await revert(scopeOf(to, await now()))).steps, ['delete p:replaced'])
    assert.deepEqual(await contents(), {})
  })

  it('fails if the rows do not come in the order of the planned keyspace', async () => {
    await scramble(new SeededRandom(2))
    const at = await now()
    const scope = scopeOf(at, at)
    const keyspace = { ...scope.keyspace, partition: { kind: 'all' } } as const
    await assert.rejects(revert({ ...scope, keyspace }), { code: 'KEYSPACE_UNKNOWN' })
  })

  it('completes when a node crashes while it writes', async () => {
    await scramble(new SeededRandom(3))
    const [to, good] = [await now(), await contents()]
    await scramble(new SeededRandom(4))
    const scope = scopeOf(to, await now())
    const skipped: boolean[] = []
    await run(() =>
      new RevertWriter(kv, scope).apply(
        () => planRevert(kv, scope),
        (_, isSkipped) => {
          if (skipped.push(isSkipped) === 5) cluster.crash(2)
        },
      ),
    )
    assert.deepEqual([skipped.includes(true), await contents()], [false, good])
  })
})
