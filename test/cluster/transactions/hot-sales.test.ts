/** Sales that each store an order and change contended keys, on three nodes with twelve shards. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RELEASE } from '../../../src/base/release.ts'
import { RESERVATION_WAIT_MS } from '../../../src/base/reservation-limits.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { Transaction } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { ContendedKeys } from '../../../src/server/gateway/shared/contended-keys.ts'
import { TransactionRunner } from '../../../src/server/gateway/shared/transaction-runner.ts'
import { BEFORE } from '../rig/releases.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const CALLERS = 12
/** Time for every gateway to learn that a key is contended, in milliseconds. */
const LEARNING_MS = 20

type Request = wire.TransactRequest.$Properties

const bytes = (key: string) => Buffer.from(key)
const add = (key: string, by = 1n) => ({ increment: { key: bytes(key), by } })
const put = (key: string, ifAbsent = false) => ({
  put: { key: bytes(key), value: { string: 'x' }, ifAbsent },
})
const inStock = (key: string) => ({
  key: bytes(key),
  relation: wire.Compare.Relation.RELATION_GREATER_OR_EQUAL,
  value: { int: 1n },
})

describe('sales with a contended key', () => {
  let cluster: RigCluster
  let kv: Client
  /** Keys on different shards. */
  let [total, day, other] = ['', '', '']
  let orders = 0
  let commits: sinon.SinonSpy<Parameters<TransactionRunner['commit']>>

  async function start(release = RELEASE): Promise<void> {
    commits = sinon.spy(TransactionRunner.prototype, 'commit')
    cluster = await RigCluster.started({ nodes: 3, release, settings: { initialShards: 12 } })
    await cluster.spreadLeaders()
    kv = await new RigSdk(cluster).connect('sdk')
    ;[total = '', day = '', other = ''] = keysOfShards(cluster).values()
  }

  const lastSteps = () => commits.args.filter(([{ last }]) => last !== undefined).length
  const valueOf = async (key: string) => Number((await cluster.waitFor(kv.getInt(key))) ?? 0n)
  const order = () => put(`order:${orders++}`)

  /** Sends a request through a new client that never retries. Returns its error code, or `OK`. */
  async function send(node: number, request: Request): Promise<string> {
    const client = cluster.client(node)
    const { error } = await client.exchange({ transact: { ...request, header: client.header() } })
    return error?.name ?? 'OK'
  }

  /**
   * Keeps many callers selling while `during` runs. Returns how many sales have committed, and the
   * distinct results of those that started after the gateways had time to learn.
   */
  async function rush(sale: () => Request, during: () => Promise<unknown> = () => pass(40)) {
    const results = new Set<string>()
    const state = { isOpen: true, hasLearned: false, sold: 0 }
    const callers = Array.from({ length: CALLERS }, async (_, i) => {
      while (state.isOpen) {
        const { hasLearned } = state
        const result = await send(1 + (i % 3), sale())
        if (result === 'OK') state.sold++
        if (hasLearned) results.add(result)
      }
    })
    await cluster.time.pass(LEARNING_MS)
    state.hasLearned = true
    await cluster.waitFor(during())
    state.isOpen = false
    await cluster.waitFor(Promise.all(callers))
    return { sold: state.sold, results: [...results] }
  }

  const pass = (ms: number) => new Promise<void>((resolve) => cluster.time.after(ms, resolve))

  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  it('commit without a retry, also for clients that each send only one', async () => {
    await start()
    const { sold, results } = await rush(() => ({ then: [order(), add(total)] }))
    assert.deepEqual(results, ['OK'])
    assert.equal(await valueOf(total), sold)
    assert(lastSteps() > sold / 2, `${lastSteps()} last steps in ${sold} sales`)
  })

  it('stay on that path while they overlap, and leave it once they follow each other', async () => {
    await start()
    const sale = () => ({ then: [put(`${other}{${other}}${orders++}`), add(total)] })
    const pairs = async (size: number): Promise<string[]> => {
      const results = new Set<string>()
      for (const endMs = cluster.time.nowMs + 5000; cluster.time.nowMs < endMs;) {
        const group = await Promise.all(Array.from({ length: size }, () => send(1, sale())))
        for (const result of group) results.add(result)
        await pass(200)
      }
      return [...results]
    }
    await rush(sale, () => pass(1))
    assert.deepEqual(await cluster.waitFor(pairs(2)), ['OK'])
    await cluster.waitFor(pairs(1))
    const before = lastSteps()
    assert.equal(await cluster.waitFor(send(1, sale())), 'OK')
    assert.equal(lastSteps(), before)
  })

  it('commit without a retry under a condition on that key', async () => {
    await start()
    await cluster.waitFor(kv.put(total, 1_000_000n))
    const { sold, results } = await rush(() => ({
      compare: [inStock(total)],
      then: [order(), add(total, -1n)],
      otherwise: [put(other)],
    }))
    assert.deepEqual(results, ['OK'])
    assert.equal(await valueOf(total), 1_000_000 - sold)
  })

  it('sell exactly the stock to a crowd, and each buyer gets what was left', async () => {
    await start()
    await cluster.waitFor(kv.put(total, 100n))
    const buy = async (buyer: number) => {
      const gets = buyer % 10 === 0 ? [{ op: 'get', key: total } as const] : []
      const { succeeded, results } = await kv.transactOnce({
        compare: [{ key: total, is: '>=', value: 1n }],
        then: [
          ...gets,
          { op: 'increment', key: total, by: -1n },
          { op: 'put', key: `order:${buyer}`, value: 'x' },
        ],
      })
      if (!succeeded) return []
      const [read, written] = [results![0]!, results![gets.length]!]
      assert(written.kind === 'written')
      if (read.kind === 'read') assert.equal(read.entry!.value, (written.value as bigint) + 1n)
      return Number(written.value)
    }
    const left = await cluster.waitFor(Promise.all(Array.from({ length: 150 }, (_, i) => buy(i))))
    const expected = Array.from({ length: 100 }, (_, i) => i)
    assert.deepEqual(
      left.flat().sort((a, b) => a - b),
      expected,
    )
    assert(lastSteps() > 50, `${lastSteps()} last steps`)
  })

  it('take turns if two such keys are on different shards, beside sales of either', async () => {
    await start()
    const both = () => ({ then: [order(), add(total), add(day)] })
    const singles: string[] = []
    const { sold, results } = await rush(both, async () => {
      for (let i = 0; i < 30; i++)
        singles.push(await send(1 + (i % 3), { then: [order(), add(i % 2 ? total : day)] }))
    })
    assert.deepEqual([...new Set([...results, ...singles])], ['OK'])
    assert.deepEqual([await valueOf(total), await valueOf(day)], [sold + 15, sold + 15])
    const waits = cluster.running.reduce((sum, { node }) => sum + node.stats.meters.lockWaits, 0)
    assert(waits > sold / 2, `${waits} waits in ${sold} sales`)
  })

  /** Fixes the heat of the contended keys on all gateways. */
  function heat(heats: Record<string, number>): void {
    sinon.stub(ContendedKeys.prototype, 'isEmpty').get(() => false)
    sinon.stub(ContendedKeys.prototype, 'use').callsFake(({ key }) => heats[key] ?? 0)
  }

  for (const [path, dayHeat] of [
    ['a last step', 1],
    ['parallel prepares', 9],
  ] as const) {
    it(`that take turns before ${path} wait for the holder of either key`, async () => {
      await start()
      heat({ [total]: 9, [day]: dayHeat })
      for (const key of [total, day]) {
        for (const holdMs of [30, 1500]) {
          let sale: Promise<string> | undefined
          const holder = kv.transact(
            async (tx) => {
              sale ??= send(1, { then: [put(other), add(total), add(day)] })
              await pass(holdMs)
              tx.put(key, 0n)
            },
            { lock: [key] },
          )
          await cluster.waitFor(holder)
          assert.deepEqual([await cluster.waitFor(sale!), await valueOf(key)], ['OK', 1])
        }
      }
    })
  }

  it('that take turns do not deadlock with a holder that needs turns itself', async () => {
    await start()
    const third = [...keysOfShards(cluster).values()][3]!
    const hot = [total, day, third]
    heat(Object.fromEntries(hot.map((key) => [key, 9])))
    const addAll = (tx: Transaction) => hot.forEach((key) => tx.increment(key, 1n))
    const rivals = [
      () => send(1, { then: hot.map((key) => add(key)) }),
      () => kv.transact(addAll, { lock: hot }).then(() => 'OK'),
    ]
    for (const held of hot) {
      for (const startRival of rivals) {
        const startMs = cluster.time.nowMs
        let rival: Promise<string> | undefined
        const holder = kv.transact(
          async (tx) => {
            rival ??= startRival()
            await pass(30)
            addAll(tx)
          },
          { lock: [held] },
        )
        await cluster.waitFor(holder)
        assert.equal(await cluster.waitFor(rival!), 'OK')
        assert(cluster.time.nowMs - startMs < RESERVATION_WAIT_MS, `${held} was held for long`)
      }
    }
    for (const key of hot) assert.equal(await valueOf(key), 12)
  })

  it('that take turns commit without a retry while one of the keys is rewritten', async () => {
    await start()
    const { sold, results } = await rush(
      () => ({ then: [order(), add(total), add(day)] }),
      async () => {
        for (const key of [total, day, total]) {
          await kv.transact(async (tx) => {
            const count = await tx.getInt(key)
            await pass(10)
            tx.put(key, count! + 1n)
          })
        }
      },
    )
    assert.deepEqual(results, ['OK'])
    assert.deepEqual([await valueOf(total), await valueOf(day)], [sold + 2, sold + 1])
  })

  it('let reads and rewrites of the key finish, and wait for them', async () => {
    await start()
    const keys = [...keysOfShards(cluster).values()].filter((_, i) => i % 3 === 0)
    const { sold, results } = await rush(
      () => ({ then: [order(), add(total)] }),
      async () => {
        for (const key of keys.filter((each) => each !== total)) {
          await kv.get(total)
          await kv.transact(async (tx) => {
            await tx.get(key)
            tx.put(total, (await tx.getInt(total))! + 1n)
            tx.put(key, 'x')
          })
          await kv.transactOnce({
            then: [
              { op: 'get', key: total },
              { op: 'put', key, value: 'y' },
            ],
          })
        }
      },
    )
    assert.deepEqual(results, ['OK'])
    assert.equal(await valueOf(total), sold + keys.length - 1)
  })

  it('do not deadlock with a holder of the key that reads a key which they have locked', async () => {
    await start()
    await rush(
      () => ({ then: [order(), add(total)] }),
      () => pass(1),
    )
    const startMs = cluster.time.nowMs
    let sale: Promise<string> | undefined
    const holder = kv.transact(
      async (tx) => {
        sale ??= send(1, { then: [put(other), add(total)] })
        await pass(50)
        await tx.get(other, { forUpdate: true })
        tx.put(total, 0n)
      },
      { lock: [total] },
    )
    await cluster.waitFor(holder)
    assert.equal(await cluster.waitFor(sale!), 'RETRY')
    assert(cluster.time.nowMs - startMs < 1000, `${cluster.time.nowMs - startMs} ms`)
  })

  it('report the conflicts of all shards at the first attempt, and again if resent', async () => {
    await start()
    const near = [...keysOfShards(cluster, 'near').values()][0]!
    for (const key of [total, other, near]) await cluster.waitFor(kv.put(key, 1_000_000n))
    const compare = [inStock(total)]
    const conflicts: string[][] = []
    const refuse = async (request: Request): Promise<void> => {
      const client = cluster.client(1)
      const header = client.header()
      for (const resent of [false, true]) {
        const { error } = await client.exchange({
          transact: { ...request, header: { ...header, resent } },
        })
        assert.equal(error?.name, 'CONFLICT')
        conflicts.push(error.conflicts!.map(({ key }) => Buffer.from(key!).toString()).sort())
      }
    }
    const { sold } = await rush(
      () => ({ compare, then: [order(), add(total, -1n)] }),
      async () => {
        await refuse({ compare, then: [put(other, true), add(total, -1n)] })
        await refuse({ then: [put(other, true), add(total, -1n)] })
        await refuse({ compare, then: [put(other, true), put(near, true), add(total, -1n)] })
      },
    )
    const both = [other, near].sort()
    assert.deepEqual(conflicts, [[other], [other], [other], [other], both, both])
    assert.equal(await valueOf(total), 1_000_000 - sold)
  })

  it('have no last step before the cluster is upgraded', async () => {
    await start(BEFORE)
    const sale = () => ({ then: [order(), add(total)] })
    const first = await rush(sale)
    assert.equal(lastSteps(), 0)
    for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
    await cluster.time.until(
      () => cluster.running.every(({ node }) => node.cluster.view.clusterVersion.number === 17),
      'the upgrade',
    )
    await cluster.ready()
    const second = await rush(sale)
    assert(lastSteps() > 0)
    assert.equal(await valueOf(total), first.sold + second.sold)
  })
})
