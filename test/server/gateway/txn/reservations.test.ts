/** Reservations with the real SDK on three nodes, in simulated time. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../../src/base/random.ts'
import {
  RESERVATION_LEASE_MS,
  RESERVATION_WAIT_MS,
} from '../../../../src/base/reservation-limits.ts'
import type { Client } from '../../../../src/client/api/client.ts'
import type { Transaction, TransactOptions } from '../../../../src/client/index.ts'
import { DEFAULT_SETTINGS } from '../../../../src/placement/state/settings.ts'
import { changeSettings } from '../../../../src/server/services/admin/settings.ts'
import { ClientFactory } from '../../../sim/world.ts'
import { reservationOwners } from '../../../cluster/rig/reservations.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

type Options = Partial<ConstructorParameters<typeof RigCluster>[0]>

/** A few ticks, in which a leader notices that a lease has ended. */
const TICKS_MS = 150

class Rig {
  readonly cluster: RigCluster
  readonly clients: ClientFactory
  /** Keys of three different shards. */
  readonly keys: readonly [string, string, string]
  kv!: Client
  /** Number of times that a body has run. */
  attempts = 0

  constructor(cluster: RigCluster) {
    this.cluster = cluster
    this.clients = new ClientFactory(cluster, new SeededRandom(3))
    this.keys = [...keysOfShards(cluster).values()].slice(0, 3) as never
  }

  static async started(options: Options = {}): Promise<Rig> {
    // The participants of a transaction must be on different nodes.
    const rig = new Rig(await RigCluster.started({ nodes: 3, spreadLeaders: true, ...options }))
    await rig.cluster.time.pass(1_000)
    rig.kv = await rig.connect()
    await rig.run(Promise.all(rig.keys.map((key) => rig.kv.put(key, 0n))))
    return rig
  }

  async connect(): Promise<Client> {
    return (await this.run(this.clients.create())).client
  }

  run<Value>(promise: Promise<Value>): Promise<Value> {
    return this.cluster.waitFor(promise)
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.time.after(ms, resolve))
  }

  /** Adds 1 to each key by reading and writing it, and works for `workMs` in between. */
  add(keys: readonly string[], options: TransactOptions = {}, workMs = 0, kv = this.kv) {
    return kv.transact(async (tx) => {
      this.attempts++
      const values = await tx.getMany(keys)
      if (workMs > 0)
        await (workMs === Infinity ? new Promise(() => undefined) : this.sleep(workMs))
      keys.forEach((key, i) => tx.put(key, (values[i]!.value as bigint) + 1n))
    }, options)
  }

  async disableReservations(): Promise<void> {
    const change = { settings: [{ name: 'reservationMaxMs', value: 0 }] } as never
    await this.run(changeSettings(this.cluster.node(1).node, change))
    await this.cluster.time.pass(1_000)
  }

  /** Runs `step` several times in each of several callers. Returns the latencies. */
  async callers(count: number, times: number, step: (caller: number) => Promise<unknown>) {
    const latencies: number[] = []
    const caller = async (_: unknown, number: number) => {
      for (let left = times; left > 0; left--) latencies.push(await this.timed(step(number)))
    }
    await this.run(Promise.all(Array.from({ length: count }, caller)))
    return latencies
  }

  /** The simulated milliseconds until the promise resolves. */
  async timed(promise: Promise<unknown>): Promise<number> {
    const startMs = this.cluster.time.nowMs
    await promise
    return this.cluster.time.nowMs - startMs
  }

  async values(): Promise<unknown[]> {
    return (await this.run(this.kv.getMany(this.keys))).map((entry) => entry?.value)
  }

  /** Verifies that nothing is reserved, long before a lease would have ended. */
  async assertReleased(): Promise<void> {
    await this.cluster.time.pass(50)
    assert.equal(reservationOwners(this.cluster).length, 0)
    this.cluster.assertHealthy()
  }
}

describe('contending transactions', () => {
  for (const shards of [1, 2]) {
    for (const [isLocked, attemptsMax] of [
      [true, 1],
      [false, 2],
    ] as const) {
      it(`take turns on ${shards} shards, ${isLocked ? 'with' : 'without'} lock`, async () => {
        const rig = await Rig.started()
        const keys = rig.keys.slice(0, shards)
        const latencies = await rig.callers(32, 4, (caller) => {
          const order = caller % 2 === 0 ? keys : keys.toReversed()
          return rig.add(order, isLocked ? { lock: order } : {})
        })
        assert.deepEqual(
          (await rig.values()).slice(0, shards),
          keys.map(() => 128n),
        )
        assert(rig.attempts <= 128 * attemptsMax, `${rig.attempts} attempts`)
        const mean = latencies.reduce((sum, ms) => sum + ms) / latencies.length
        assert(Math.max(...latencies) <= 2.5 * mean, `${Math.max(...latencies)} ms, mean ${mean}`)
        await rig.assertReleased()
      })
    }
  }

  it('keep their order in a queue that is longer than one wait', async () => {
    const rig = await Rig.started()
    const [key] = rig.keys
    const finished: number[] = []
    await rig.callers(6, 1, async (caller) => {
      await rig.sleep(caller)
      await rig.add([key], { lock: [key] }, 1.3 * RESERVATION_WAIT_MS)
      finished.push(caller)
    })
    assert.deepEqual([finished, rig.attempts], [[0, 1, 2, 3, 4, 5], 6])
  })

  const SLOW_BODIES: Record<
    string,
    (tx: Transaction, keys: readonly string[]) => Promise<() => void>
  > = {
    'writes it': (tx, [hot]) => tx.get(hot!).then(() => () => tx.put(hot!, 0n)),
    'writes another shard': (tx, [hot, other]) => tx.get(hot!).then(() => () => tx.put(other!, 1n)),
    'only reads it': (tx, [hot]) => tx.get(hot!).then(() => () => undefined),
    'scans it': (tx, [hot, other]) =>
      tx.scan({ partitionOf: hot! }).then(() => () => tx.put(other!, 1n)),
  }
  for (const [name, read] of Object.entries(SLOW_BODIES)) {
    it(`let a slow one commit at its second attempt beside increments if it ${name}`, async () => {
      const rig = await Rig.started()
      let isRunning = true
      const increments = (async () => {
        while (isRunning) await rig.kv.increment(rig.keys[0]).then(() => rig.sleep(20))
      })()
      const slow = rig.kv.transact(async (tx) => {
        rig.attempts++
        const write = await read(tx, rig.keys)
        await rig.sleep(2 * RESERVATION_LEASE_MS)
        write()
      })
      await rig.run(slow.finally(() => (isRunning = false)))
      await rig.run(increments)
      assert.equal(rig.attempts, 2)
      await rig.assertReleased()
    })
  }

  it('do not take turns on a key that they all only read', async () => {
    const rig = await Rig.started()
    const [config, ...own] = rig.keys
    let running = 0
    let mostRunning = 0
    await rig.callers(2, 1, (caller) => {
      let isRetry = false
      return rig.kv.transact(async (tx) => {
        await tx.getMany([config, own[caller]!])
        if (isRetry) mostRunning = Math.max(mostRunning, ++running)
        else await rig.kv.increment(own[caller]!)
        await rig.sleep(100)
        if (isRetry) running--
        isRetry = true
        tx.put(own[caller]!, 5n)
      })
    })
    assert.equal(mostRunning, 2)
  })

  it('on a counter that they all only increment are as fast as without reservations', async () => {
    const totals: number[] = []
    for (const isEnabled of [true, false]) {
      const rig = await Rig.started()
      if (!isEnabled) await rig.disableReservations()
      const latencies = await rig.callers(12, 4, (caller) =>
        rig.kv.transact(async (tx) => {
          tx.put(`own${caller}`, ((await tx.getInt(`own${caller}`)) ?? 0n) + 1n)
          await rig.sleep(200)
          tx.increment(rig.keys[0])
        }),
      )
      totals.push(latencies.reduce((sum, ms) => sum + ms))
    }
    assert(totals[0]! < 1.5 * totals[1]!, totals.join())
  })

  it('reserve values that are too large for a grant', async () => {
    const rig = await Rig.started()
    await rig.run(Promise.all(rig.keys.map((key) => rig.kv.put(key, 'x'.repeat(40_000)))))
    const body = async (tx: Transaction) => {
      rig.attempts++
      for (const key of rig.keys) tx.put(key, `${await tx.getString(key)}y`)
    }
    await rig.callers(3, 1, () => rig.kv.transact(body, { lock: rig.keys }))
    const endings = (await rig.values()).map((value) => (value as string).slice(-4))
    assert.deepEqual([endings, rig.attempts], [['xyyy', 'xyyy', 'xyyy'], 3])
  })

  it('stop reserving once that has twice held up others in vain', async () => {
    const rig = await Rig.started()
    const holders: number[] = []
    const doomed = rig.kv.transact(async (tx) => {
      await tx.get(rig.keys[0])
      holders.push(reservationOwners(rig.cluster).length)
      await rig.sleep(1.2 * RESERVATION_LEASE_MS)
      for (const owner of reservationOwners(rig.cluster)) owner.drop()
      if (holders.length < 5) await rig.kv.increment(rig.keys[0])
    })
    await rig.run(doomed)
    assert.deepEqual(holders, [0, 1, 1, 0, 0])
  })

  it('in one shot run without a reservation if they read too many shards for one', async () => {
    const rig = await Rig.started()
    const change = { settings: [{ name: 'transactionParticipants', value: 2 }] } as never
    await rig.run(changeSettings(rig.cluster.node(1).node, change))
    await rig.cluster.time.pass(1_000)
    const then = rig.keys.map((key) => ({ op: 'get' as const, key }))
    const { results } = await rig.run(rig.kv.transactOnce({ then }, { lock: true }))
    assert.equal(results?.length, 3)
  })

  it('both finish if they lock in opposite orders, without waiting for a lease', async () => {
    const rig = await Rig.started()
    const latencies = await rig.callers(2, 1, (caller) =>
      rig.kv.transact(async (tx) => {
        rig.attempts++
        for (const key of [rig.keys[caller]!, rig.keys[1 - caller]!]) {
          tx.put(key, (await tx.getInt(key, { forUpdate: true }))! + 1n)
          await rig.sleep(20)
        }
      }),
    )
    assert.deepEqual([await rig.values(), rig.attempts], [[2n, 2n, 0n], 3])
    assert(Math.max(...latencies) < RESERVATION_WAIT_MS, latencies.join())
    await rig.assertReleased()
  })

  it('in one shot reserve their keys after one has lost', async () => {
    const rig = await Rig.started()
    await rig.callers(16, 6, (caller) => {
      const keys = [rig.keys[caller % 3]!, rig.keys[(caller + 1) % 3]!]
      const compare = caller % 2 === 0 ? [] : [{ key: keys[0]!, exists: true }]
      return rig.kv.transactOnce({
        compare,
        then: keys.map((key) => ({ op: 'increment', key, by: 1 })),
      })
    })
    assert.deepEqual(await rig.values(), [66n, 66n, 60n])
    const lost = rig.cluster.running.reduce(
      (sum, { node }) => sum + node.stats.meters.requests.retries,
      0,
    )
    assert(lost <= 24, `${lost} of 96 transactions lost an attempt`)
    await rig.assertReleased()
  })
})

describe('transactions that scan a contended range', () => {
  const CALLERS = 30
  const prefix = '{team}:'
  const scans: Record<string, (caller: number) => Parameters<Transaction['scan']>[0]> = {
    'the same range': () => ({ partitionOf: prefix, prefix }),
    'overlapping ranges': (caller) => ({ partitionOf: prefix, start: `${prefix}!${caller}` }),
  }
  for (const [what, scanOf] of Object.entries(scans)) {
    for (const isAcrossShards of [false, true]) {
      it(`take turns for ${what}${isAcrossShards ? ', across shards' : ''}`, async () => {
        const rig = await Rig.started()
        const seen = new Set<number>()
        const latencies = await rig.callers(CALLERS, 1, async (caller) => {
          const join = async (tx: Transaction) => {
            rig.attempts++
            const { length } = await tx.scan(scanOf(caller))
            tx.put(`${prefix}${caller}`, 'member')
            if (isAcrossShards) for (const key of rig.keys) tx.increment(key)
            return length
          }
          seen.add(await rig.kv.transact(join))
        })
        assert.equal(seen.size, CALLERS)
        assert(Math.max(...latencies) < RESERVATION_LEASE_MS, `latencies of ${latencies.join()} ms`)
        assert(rig.attempts > CALLERS && rig.attempts <= 2 * CALLERS, `${rig.attempts} attempts`)
        await rig.assertReleased()
      })
    }
  }

  it('commit at the second attempt although they are slow and keys keep appearing', async () => {
    const rig = await Rig.started()
    const report = rig.kv.transact(async (tx) => {
      rig.attempts++
      const { length } = await tx.scan({ prefix })
      await rig.sleep(200)
      tx.put('total', length)
    })
    let keys = 0
    await rig.callers(1, 60, () => rig.kv.put(`${prefix}${keys++}`, 1n).then(() => rig.sleep(20)))
    await rig.run(report)
    assert.equal(rig.attempts, 2)
    await rig.assertReleased()
  })
})

describe('a first attempt that reads a reserved key', () => {
  let rig: Rig
  let key: string
  let commits: number

  /** Queues transactions that each hold the key for `holdMs` and write nothing. */
  async function hold(holders: number, holdMs = 100): Promise<void> {
    const other = await rig.connect()
    for (let i = 0; i < holders; i++) void other.transact(() => rig.sleep(holdMs), { lock: [key] })
    await rig.cluster.time.pass(20)
  }

  beforeEach(async () => {
    rig = await Rig.started()
    key = rig.keys[0]
    commits = 0
    const { dispatcher } = rig.kv
    const submit = dispatcher.submit.bind(dispatcher)
    dispatcher.submit = (init) => {
      if (init.request.commit) commits++
      return submit(init)
    }
  })

  afterEach(() => rig.cluster.assertHealthy())

  for (const shards of [1, 3]) {
    it(`sends no commit to ${shards} shards if the key has a queue, and counts as one retry`, async () => {
      await hold(2, RESERVATION_WAIT_MS)
      await rig.run(rig.add(rig.keys.slice(0, shards).reverse()))
      const retries = rig.cluster.running.map(({ node }) => node.stats.meters.requests.retries)
      assert.deepEqual([rig.attempts, commits, retries.sort()], [2, 1, [0, 0, 1]])
      assert.equal((await rig.values())[0], 1n)
      await rig.assertReleased()
    })
  }

  for (const [name, holders, workMs, timeoutMs] of [
    ['the key had no queue', 1, 70, 10_000],
    ['it has taken long', 2, 300, 10_000],
    ['a retry would not fit in the timeout', 2, 70, 120],
  ] as const) {
    it(`commits after the holders have finished if ${name}`, async () => {
      await hold(holders, 30)
      await rig.run(rig.add([key], { timeoutMs }, workMs))
      assert.equal(rig.attempts, 1)
    })
  }

  it('does not wait for the holder of a key that it only reads', async () => {
    const setting = rig.keys[1]
    void rig.kv.transact(() => rig.sleep(3_000), { lock: [setting] })
    await hold(2, 30)
    const body = async (tx: Transaction) => {
      await tx.getMany([key, setting])
      await rig.sleep(70)
      tx.put(key, 1n)
    }
    await rig.run(rig.kv.transact(body, { timeoutMs: 2_000 }))
    assert.equal((await rig.values())[0], 1n)
  })

  it('commits if it writes only another key of the same response', async () => {
    key = '{tag}reserved'
    await hold(2)
    const body = async (tx: Transaction) => {
      rig.attempts++
      await tx.getMany(['{tag}free', key])
      tx.put('{tag}free', 1n)
    }
    await rig.run(rig.kv.transact(body))
    assert.equal(rig.attempts, 1)
  })

  it('commits if it is the holder itself', async () => {
    // A grant leaves out a value of this size, so the holder reads it.
    await rig.run(rig.kv.put(key, 'x'.repeat(100_000)))
    const body = async (tx: Transaction) => {
      rig.attempts++
      tx.put(key, `${await tx.getString(key)}x`)
    }
    await rig.callers(3, 1, () => rig.kv.transact(body, { lock: [key] }))
    assert.equal(rig.attempts, 3)
  })

  it('rethrows the error of its function', async () => {
    await hold(2)
    const body = async (tx: Transaction) => {
      rig.attempts++
      tx.put(key, (await tx.getInt(key))! + 1n)
      throw new Error('sold out')
    }
    await assert.rejects(rig.run(rig.kv.transact(body)), /sold out/)
    assert.equal(rig.attempts, 1)
  })
})

describe('a locking read', () => {
  it('that times out does not advise a snapshot transaction, which would reject it', async () => {
    const rig = await Rig.started()
    const [key] = rig.keys
    void rig.add([key], { lock: [key] }, 3_000)
    await rig.cluster.time.pass(50)
    const read = rig.kv.transact((tx) => tx.get(key, { forUpdate: true }), { timeoutMs: 400 })
    await assert.rejects(rig.run(read), { code: 'RETRY', message: /It is safe to retry$/ })
  })

  for (const size of [1, 100_000]) {
    it(`moves the snapshot to a newer version of ${size} bytes if earlier reads still hold`, async () => {
      const rig = await Rig.started()
      const [first, second, third] = rig.keys
      const seen = rig.kv.transact(async (tx) => {
        rig.attempts++
        await tx.get(first)
        await Promise.all([rig.kv.put(second, 'x'.repeat(size)), rig.kv.put(third, 7n)])
        const text = await tx.getString(second, { forUpdate: true })
        return [text?.length, await tx.getInt(third)]
      })
      assert.deepEqual([await rig.run(seen), rig.attempts], [[size, 7n], 1])
      await rig.assertReleased()
    })
  }

  for (const isInFlight of [false, true]) {
    it(`restarts the body if ${isInFlight ? 'a concurrent' : 'an earlier'} read is out of date`, async () => {
      const rig = await Rig.started()
      const [first, second, third] = rig.keys
      const seen: unknown[] = []
      const then = [first, second].map((key) => ({ op: 'increment' as const, key, by: 1 }))
      const other = await rig.connect()
      const { dispatcher } = rig.kv
      const submit = dispatcher.submit.bind(dispatcher)
      dispatcher.submit = (init) => {
        const isDelayed = isInFlight && init.request.batchGet !== undefined && init.key === first
        const done: typeof init.done = (...args) =>
          void rig.sleep(200).then(() => init.done(...args))
        return submit(isDelayed ? { ...init, done } : init)
      }
      const body = async (tx: Transaction) => {
        await tx.get(third)
        const earlier = tx.getInt(first)
        if (!isInFlight) await earlier
        if (++rig.attempts === 1) await other.transactOnce({ then })
        seen.push(await Promise.all([earlier, tx.getInt(second, { forUpdate: true })]))
      }
      await rig.run(rig.kv.transact(body))
      assert.deepEqual([seen, rig.attempts], [[[1n, 1n]], 2])
      await rig.assertReleased()
    })
  }

  it('sees one snapshot although an earlier shard has dropped its reservation', async () => {
    for (const order of [
      [0, 1],
      [1, 0],
    ]) {
      const rig = await Rig.started()
      const [held, free] = order.map((i) => rig.keys[i]!) as [string, string]
      const seen: unknown[] = []
      const holder = rig.kv.transact(
        async (tx) => {
          const before = reservationOwners(rig.cluster).map(({ name }) => name)
          await rig.sleep(100)
          for (const owner of reservationOwners(rig.cluster)) {
            if (!before.includes(owner.name) && owner.isHolder) owner.drop()
          }
          for (const key of [held, free]) tx.increment(key)
        },
        { lock: [held] },
      )
      await rig.cluster.time.pass(50)
      const body = async (tx: Transaction) =>
        seen.push([await tx.getInt(held), await tx.getInt(free)])
      await rig.run(Promise.all([holder, rig.kv.transact(body, { lock: [held, free] })]))
      assert.deepEqual(seen, [[1n, 1n]])
    }
  })
})

describe('a reservation', () => {
  it('is released when the body throws, does not use the key, or is aborted', async () => {
    const rig = await Rig.started()
    const lock = rig.keys
    const failing = rig.kv.transact(() => Promise.reject(new Error('no')), { lock })
    await assert.rejects(rig.run(failing), { message: 'no' })
    await rig.assertReleased()
    await rig.run(rig.add([lock[0]], { lock }))
    await rig.assertReleased()
    const controller = new AbortController()
    const holder = rig.add([lock[1]], { lock: [lock[1]] }, 200)
    await rig.cluster.time.pass(50)
    const aborted = rig.add(lock, { lock, signal: controller.signal })
    rig.cluster.time.after(50, () => controller.abort())
    await assert.rejects(rig.run(aborted), { name: 'AbortError' })
    await rig.run(holder)
    await rig.assertReleased()
  })

  for (const [fault, noticeMs, delayMs] of [
    ['connection breaks', 1, 50],
    ['process stops unnoticed', 60_000, RESERVATION_LEASE_MS + TICKS_MS],
  ] as const) {
    it(`delays others by at most ${delayMs} ms if its ${fault}, however many callers it has`, async () => {
      const rig = await Rig.started()
      const lock = [rig.keys[0]]
      const doomed = await rig.connect()
      for (let i = 0; i < 8; i++) void rig.add(lock, { lock }, Infinity, doomed)
      await rig.cluster.time.pass(1_500)
      rig.clients.crash(1, noticeMs)
      const tookMs = await rig.run(rig.timed(rig.add(lock, { lock })))
      assert(tookMs <= delayMs, `${tookMs} ms`)
    })
  }

  it('ends at the maximum if its holder never commits', async () => {
    const rig = await Rig.started()
    const lock = [rig.keys[0]]
    const startMs = rig.cluster.time.nowMs
    void rig.add(lock, { lock }, Infinity)
    await rig.cluster.time.pass(50)
    const impatient = rig.add(lock, { lock, timeoutMs: 1_000 })
    await assert.rejects(rig.run(impatient), {
      code: 'RETRY',
      message:
        /^other transactions have kept key "key-\d+" reserved \(1 attempt before the deadline, none took effect\)/,
    })
    await rig.run(rig.kv.increment(lock[0]!))
    const tookMs = rig.cluster.time.nowMs - startMs
    assert(Math.abs(tookMs - DEFAULT_SETTINGS.reservationMaxMs) < TICKS_MS, `${tookMs} ms`)
  })

  it('that ends before its body is named in the error', async () => {
    const rig = await Rig.started()
    const body = async (tx: Transaction) => {
      await tx.get(rig.keys[0], { forUpdate: true })
      await rig.kv.increment(rig.keys[0])
      await rig.sleep(RESERVATION_LEASE_MS)
    }
    const starving = rig.kv.transact(body, { timeoutMs: 6_100 })
    await assert.rejects(rig.run(starving), { code: 'RETRY', message: /reservationMaxMs/ })
  })

  it('is refused for an operation id that has expired', async () => {
    const rig = await Rig.started()
    const reserve = { id: { sequence: 1, expiry: 1_000 }, keys: [{ key: Buffer.from('k') }] }
    const asked = rig.cluster.client(1).ask({ reserve })
    await assert.rejects(rig.run(asked), { code: 'RETRY', message: /expired/ })
  })

  it('ends at the deadline of a body that never returns, and frees its id', async () => {
    const rig = await Rig.started()
    void rig.add(rig.keys, { lock: rig.keys, timeoutMs: 500 }, Infinity)
    await rig.cluster.time.pass(RESERVATION_LEASE_MS - TICKS_MS)
    await rig.assertReleased()
    const { ids } = rig.kv.dispatcher
    const next = ids.mint(0)
    assert.equal(ids.lowWater(next), next.sequence)
  })

  const DISRUPTIONS: Record<string, (rig: Rig) => Promise<unknown>> = {
    'leader crash': ({ cluster, keys }) => {
      cluster.crash(cluster.leader(cluster.node(1).shardOf(keys[0])).node.id)
      return Promise.resolve()
    },
    split: ({ cluster, keys }) => splitShard(cluster, cluster.node(1).shardOf(keys[0])),
  }
  for (const [name, disrupt] of Object.entries(DISRUPTIONS)) {
    it(`costs its queue only a retry after a ${name}`, async () => {
      const rig = await Rig.started()
      const lock = rig.keys.slice(0, 2)
      const adds = Array.from({ length: 12 }, () => rig.add(lock, { lock }, 150))
      const puts = lock.map((key) => rig.sleep(20).then(() => rig.kv.increment(key, 100)))
      await rig.cluster.time.pass(100)
      await disrupt(rig)
      await rig.run(Promise.all([...adds, ...puts]))
      assert.deepEqual(await rig.values(), [112n, 112n, 0n])
      assert(rig.attempts <= 14, `${rig.attempts} attempts`)
    })
  }

  it('fences the id of a commit that it turns away, so that a late copy cannot commit', async () => {
    const rig = await Rig.started()
    const key = Buffer.from(rig.keys[0])
    const client = rig.cluster.client(1)
    const { get } = await rig.run(client.ask({ get: { key } }))
    const reads = [{ key, timestamp: get!.row!.timestamp!, readAt: get!.readAt! }]
    const commit = { header: client.header(), reads, writes: [{ increment: { key, by: 1n } }] }
    const holder = rig.kv.transact(() => rig.sleep(200), { lock: [key] })
    await rig.cluster.time.pass(50)
    await assert.rejects(rig.run(client.ask({ commit })), { code: 'RETRY', message: /reserved/ })
    await rig.run(holder)
    await rig.assertReleased()
    await assert.rejects(rig.run(client.ask({ commit })), { code: 'RETRY' })
    assert.deepEqual(await rig.values(), [0n, 0n, 0n])
  })

  it('does not starve a client that cannot reserve', async () => {
    const rig = await Rig.started()
    const lock = [rig.keys[0]]
    const holder = rig.add(lock, { lock }, 4_000)
    const key = Buffer.from(lock[0]!)
    for (const { id } of rig.cluster.running) {
      await rig.cluster.time.pass(50)
      const client = rig.cluster.client(id)
      const { get } = await rig.run(client.ask({ get: { key } }))
      const readAt = get!.readAt!
      const reads = [{ key, timestamp: get!.row!.timestamp!, readAt }]
      const writes = [{ increment: { key, by: 10n } }]
      await rig.run(
        client.ask({ commit: { header: client.header(), reads, writes, age: readAt - 2e6 } }),
      )
    }
    await rig.run(holder)
    assert.equal((await rig.values())[0], 31n)
  })

  it('is skipped by the SDK when disabled', async () => {
    const rig = await Rig.started()
    await rig.disableReservations()
    const client = rig.cluster.client(2)
    const reserve = { id: client.header().id!, keys: [{ key: Buffer.from('k') }] }
    const message = /disabled/
    await assert.rejects(rig.run(client.ask({ reserve })), { code: 'UNIMPLEMENTED', message })
    const lock = rig.keys.slice(0, 2)
    const then = lock.map((key) => ({ op: 'increment' as const, key, by: 1 }))
    await rig.callers(4, 1, async () => {
      await rig.add(lock, { lock })
      await rig.kv.transactOnce({ then }, { lock: true })
      await rig.kv.transact((tx) => tx.getMany(lock, { forUpdate: true }))
    })
    assert.deepEqual(await rig.values(), [8n, 8n, 0n])
    await rig.assertReleased()
  })

  it('with bad arguments fails before the body runs, and reserves nothing', async () => {
    const rig = await Rig.started()
    const [key] = rig.keys
    const BAD: [unknown, string][] = [
      [key, 'INVALID_ARGUMENT'],
      [[key, 5], 'KEY_INVALID'],
      [[key, null], 'KEY_INVALID'],
      [[key, ''], 'KEY_INVALID'],
      [[key, 'x'.repeat(70_000)], 'KEY_INVALID'],
      [[{ key, keyspaec: 'default' }], 'INVALID_ARGUMENT'],
      [[key, { key, keyspace: 'none' }], 'KEYSPACE_UNKNOWN'],
      [Array.from({ length: 1_025 }, (_, i) => `k${i}`), 'TXN_TOO_LARGE'],
    ]
    for (const [lock, code] of BAD) {
      await assert.rejects(rig.run(rig.add([key], { lock } as never)), { code }, String(lock))
    }
    const read = rig.kv.transact((tx) => tx.get(key, { forUpdate: 'yes' as never }))
    await assert.rejects(rig.run(read), { code: 'INVALID_ARGUMENT', message: /forUpdate/ })
    const many = Array.from({ length: 1_025 }, (_, i) => `k${i}`)
    const readMany = rig.kv.transact((tx) => tx.getMany(many, { forUpdate: true }))
    await assert.rejects(rig.run(readMany), { code: 'TXN_TOO_LARGE' })
    const once = rig.kv.transactOnce({ then: [{ op: 'get', key }] }, { lock: [key] as never })
    await assert.rejects(rig.run(once), { code: 'INVALID_ARGUMENT', message: /lock/ })
    assert.equal(rig.attempts, 0)
    await rig.assertReleased()
  })
})
