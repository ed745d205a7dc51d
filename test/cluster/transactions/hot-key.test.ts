/**
 * A key at three times its capacity. Work takes no simulated time, so the tests also count the
 * requests, which on real nodes take the time that the holder of the key needs.
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const TIMEOUT_MS = 10_000

describe('an overloaded hot key', () => {
  let cluster: RigCluster
  let clients: Client[]
  let started = 0
  /** The transactions that have committed, in that order, each with its simulated time. */
  let commits: { readonly number: number; readonly atMs: number }[]

  async function start(clientCount: number, initialShards = 1, nodes = 1): Promise<void> {
    cluster = await RigCluster.started({ nodes, settings: { initialShards } })
    const sdk = new RigSdk(cluster)
    clients = []
    while (clients.length < clientCount) clients.push(await sdk.connect(`c${clients.length}`))
    started = 0
    commits = []
  }

  /** Holds the key for `bodyMs`, which sets its capacity. */
  async function add(bodyMs: number, firstBodyMs = bodyMs): Promise<void> {
    const number = started++
    let runs = 0
    try {
      await clients[number % clients.length]!.transact(
        async (tx) => {
          const value = (await tx.getInt('stock')) ?? 0n
          const ms = runs++ === 0 ? firstBodyMs : bodyMs
          await new Promise<void>((resolve) => cluster.node(1).time.after(ms, resolve))
          tx.put('stock', value + 1n)
        },
        { timeoutMs: TIMEOUT_MS },
      )
      commits.push({ number, atMs: cluster.time.nowMs })
    } catch (error) {
      assert.match((error as { code: string }).code, /^(RETRY|OVERLOADED|OUTCOME_UNKNOWN)$/)
    }
  }

  const burst = (count: number, bodyMs: number) =>
    cluster.waitFor(Promise.all(Array.from({ length: count }, () => add(bodyMs))), 2 * TIMEOUT_MS)

  /** Starts three transactions per `bodyMs`. Returns the used capacity, once they time out. */
  async function sustain(bodyMs: number): Promise<number> {
    const halfMs = cluster.time.nowMs + TIMEOUT_MS + 2000
    const calls: Promise<void>[] = []
    while (cluster.time.nowMs < halfMs + TIMEOUT_MS / 2) {
      calls.push(add(bodyMs), add(bodyMs), add(bodyMs))
      await cluster.time.pass(bodyMs)
    }
    const share = (commits.filter(({ atMs }) => atMs >= halfMs).length * bodyMs) / (TIMEOUT_MS / 2)
    await cluster.waitFor(Promise.all(calls), 2 * TIMEOUT_MS)
    return share
  }

  function reservesPerTransaction(): number {
    return cluster.node(1).node.stats.meters.requests.kinds.reserve.succeeded / started
  }

  afterEach(() => cluster.assertHealthy())

  for (const clientCount of [1, 50]) {
    it(`keeps its rate in a burst from ${clientCount} clients, with few requests`, async () => {
      await start(clientCount)
      await burst(1000, 30)
      assert(commits.length >= (0.8 * TIMEOUT_MS) / 30, `${commits.length} commits`)
      const requests = reservesPerTransaction()
      assert(requests > 1 && requests < 5, `${requests} requests`)
    })

    it(`keeps its rate under sustained load from ${clientCount} clients`, async () => {
      await start(clientCount)
      const share = await sustain(50)
      assert(share >= 0.8, `${share} of the capacity`)
      const requests = reservesPerTransaction()
      assert(requests > 1 && requests < 7, `${requests} requests`)
    })
  }

  it('keeps the excess of a large burst in the client, and lets other calls pass', async () => {
    await start(1)
    const calls = Promise.all(Array.from({ length: 4000 }, () => add(20, 0)))
    const readOnly = (key: string) => clients[0]!.transact((tx) => tx.getInt(key))
    const others = [clients[0]!.get('stock'), readOnly('other'), readOnly('stock')]
    await cluster.waitFor(Promise.all(others), 1000)
    await cluster.waitFor(calls, 2 * TIMEOUT_MS)
    assert(commits.length >= (0.8 * TIMEOUT_MS) / 20, `${commits.length} commits`)
    // About half ask for the key, and only those release it.
    const requests = reservesPerTransaction()
    assert(requests > 1 && requests < 1.25, `${requests} requests`)
  })

  it('gets one losing commit from each client of a burst, not one from each transaction', async () => {
    await start(5)
    await cluster.waitFor(Promise.all(Array.from({ length: 100 }, () => add(1, 0))))
    // Each retry counts once, whether its commit was skipped or lost.
    const { retries, kinds } = cluster.node(1).node.stats.meters.requests
    assert.deepEqual([commits.length, retries], [100, 99])
    assert.deepEqual([...kinds.commit.errors], [['RETRY', 4]])
  })

  for (const failure of ['dies', 'falls silent']) {
    it(`commits what the client holds when its leader ${failure}`, async () => {
      await start(1, 1, 3)
      const { node: leader } = cluster.leader(cluster.shards[0]!)
      const { time } = cluster.running.find((node) => node !== leader)!
      let runs = 0
      const increment = () =>
        clients[0]!.transact(
          async (tx) => {
            runs++
            const value = (await tx.getInt('stock')) ?? 0n
            await new Promise<void>((resolve) => time.after(10, resolve))
            tx.put('stock', value + 1n)
          },
          { lock: ['stock'], timeoutMs: 2 * TIMEOUT_MS },
        )
      const calls = Array.from({ length: 260 }, increment)
      await cluster.time.pass(1200)
      const contended = clients[0]!.core.dispatcher['contended']['keys']
      calls.push(...Array.from({ length: 40 }, increment))
      await cluster.time.pass(10)
      assert.equal([...contended.values()][0]?.waiting.size, 40)
      if (failure === 'dies') cluster.crash(leader.id)
      else leader.time.pause()
      await cluster.waitFor(Promise.all(calls), 2 * TIMEOUT_MS)
      assert.equal(await cluster.waitFor(clients[0]!.getInt('stock')), 300n)
      assert(runs < 310, `${runs} runs`)
      assert.equal(contended.size, 0)
    })
  }

  it('does not go to transactions that have too little time left for their function', async () => {
    await start(1)
    const share = await sustain(500)
    assert(share >= 0.8, `${share} of the capacity`)
  })

  it('keeps the keys on other shards reserved for a transaction far back in its queue', async () => {
    await start(1, 4)
    const node = cluster.node(1)
    const keys = Array.from({ length: 40 }, (_, at) => `stock:${at}`)
    // The keys of the last shard in ring order are reserved last.
    const hot = keys.reduce((one, other) => (node.shardOf(one) > node.shardOf(other) ? one : other))
    let runs = 0
    const order = (number: number) =>
      clients[0]!.transact(
        async (tx) => {
          runs++
          await new Promise<void>((resolve) => node.time.after(20, resolve))
          for (const key of [`order:${number}`, hot]) tx.put(key, 'placed')
        },
        { lock: [`order:${number}`, hot], timeoutMs: TIMEOUT_MS },
      )
    const orders = Array.from({ length: 200 }, (_, number) => order(number))
    await cluster.waitFor(Promise.all(orders), TIMEOUT_MS)
    assert.deepEqual([runs, node.node.stats.meters.expiredReservations], [200, 0])
  })

  it('commits a long queue below its capacity, oldest first', async () => {
    await start(5)
    const calls: Promise<void>[] = []
    while (started < 400) {
      calls.push(add(20))
      await cluster.time.pass(2)
    }
    await cluster.waitFor(Promise.all(calls), TIMEOUT_MS)
    assert.equal(commits.length, 400)
    const overtaken = Math.max(...commits.map(({ number }, position) => position - number))
    assert(overtaken <= 20, `${overtaken} younger transactions went first`)
  })
})
