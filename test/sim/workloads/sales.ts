/**
 * Workload: sales that change contended keys. The workers start together, so their gateways soon
 * commit in last steps and take commit turns. Each sale also counts itself in a key of its worker,
 * usually on another shard.
 *
 * Every read of all keys must find the totals equal to those counts [ATOM, SER]. Each count must
 * match the responses [ONCE], no two sales may see the same total, and a sale that is guarded by
 * its stock must never oversell [SER].
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Entry } from '../../../src/client/index.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const WORKERS = 6
/** The workers start their requests at multiples of this many milliseconds. */
const WAVE_MS = 120
const [TOTAL, DAY, STOCK] = ['sales:total', 'sales:day', 'sales:stock']
const RESTOCKED = 3n

/** What each kind of sale adds to the shared keys. */
const EFFECTS = {
  one: { [TOTAL]: 1n },
  two: { [TOTAL]: 1n, [DAY]: 1n },
  guarded: { [STOCK]: -1n },
  restock: { [STOCK]: RESTOCKED },
}
type Kind = keyof typeof EFFECTS
const KINDS = Object.keys(EFFECTS) as Kind[]

interface Till {
  readonly key: string
  readonly kind: Kind
  /** The least and the most sales that it can have counted. */
  least: bigint
  most: bigint
}

export class Sales implements Workload {
  readonly name = 'sales'
  private readonly world: World
  private readonly tills: Till[][] = Array.from({ length: WORKERS }, (_, worker) =>
    KINDS.map((kind) => ({ key: `sales:${kind}-${worker}`, kind, least: 0n, most: 0n })),
  )
  private readonly keys = [TOTAL, DAY, STOCK, ...this.tills.flat().map(({ key }) => key)]
  private readonly totalsSeen = new Set<unknown>()
  /** The coupons that are known to exist. */
  private readonly coupons = new Set<string>()

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const { world } = this
    const workers = await startWorkers(world, WORKERS, 8600)
    const waveMs = WAVE_MS * world.pace
    const inNextWave = async (worker: Worker, tills: Till[]): Promise<void> => {
      await world.pause(waveMs - (world.cluster.time.nowMs % waveMs))
      await (worker.random.float() < 0.05 ? this.audit(worker) : this.sell(worker, tills))
    }
    await Promise.all(workers.map((one, i) => one.loop(0, () => inNextWave(one, this.tills[i]!))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const entries = await retryUntilOk(this.world, () => this.readStrictly(client, 5_000))
    const valueOf = this.check('at the end', entries)
    for (const { key, least, most } of this.tills.flat()) {
      const count = valueOf(key)
      assert(count >= least && count <= most, `${key} is ${count}, not ${least} to ${most}`)
    }
  }

  private async sell(worker: Worker, tills: Till[]): Promise<void> {
    const { random } = worker
    const kind = choose(random, ['one', 'one', 'two', 'guarded', 'guarded', 'restock'] as const)
    const till = tills[KINDS.indexOf(kind)]!
    const timeoutMs = worker.timeoutMs()
    const isOneShot = kind === 'guarded' || random.float() < 0.5
    const ended = await worker.ask(`sell ${kind}`, timeoutMs, () =>
      isOneShot ? this.sellAtOnce(worker, till, timeoutMs) : this.transact(worker, till, timeoutMs),
    )
    if (ended.type === 'ok' && !ended.response) return
    const outcome = await worker.resolved(ended)
    if (outcome === 'ok') till.least++
    if (outcome !== 'fail') till.most++
  }

  /** Some read the total and put it, which makes the others wait for a reservation or a lock. */
  private transact({ client, random }: Worker, till: Till, timeoutMs: number): Promise<boolean> {
    const rewrites = random.float() < 0.15
    return client.transact(
      async (tx) => {
        tx.increment(till.key)
        for (const [key, by] of Object.entries(EFFECTS[till.kind])) {
          if (rewrites) tx.put(key, ((await tx.getInt(key)) ?? 0n) + by)
          else tx.increment(key, by)
        }
        return true
      },
      { timeoutMs },
    )
  }

  /** Returns whether it has sold. A guarded sale may redeem a coupon, which works only once. */
  private async sellAtOnce(worker: Worker, till: Till, timeoutMs: number): Promise<boolean> {
    const { client, random } = worker
    const isGuarded = till.kind === 'guarded'
    const changes = Object.entries({ ...EFFECTS[till.kind], [till.key]: 1n })
    const then = changes.map(([key, by]) => ({ op: 'increment', key, by }) as const)
    const coupon = `sales:coupon-${random.integer(0, 7)}`
    const redeems = isGuarded && random.float() < 0.2
    const redeem = { op: 'put', key: coupon, value: 1n, ifAbsent: true } as const
    const { succeeded, results } = await client.transactOnce(
      {
        compare: isGuarded ? [{ key: STOCK, is: '>', value: 0n }] : [],
        then: redeems ? [...then, redeem] : then,
      },
      { timeoutMs },
    )
    if (succeeded && redeems) this.assertNew(this.coupons, coupon)
    const first = results?.[0]
    if (changes[0]![0] === TOTAL && first?.kind === 'written')
      this.assertNew(this.totalsSeen, first.value)
    return succeeded
  }

  private assertNew<T>(seen: Set<T>, value: T): void {
    assert(!seen.has(value), `two sales have got ${String(value)}`)
    seen.add(value)
  }

  private async audit(worker: Worker): Promise<void> {
    const timeoutMs = worker.timeoutMs()
    const consistency = choose(worker.random, ['strict', 'snapshot', 'stale'] as const)
    const ended = await worker.ask(`${consistency} audit`, timeoutMs, () =>
      consistency === 'strict'
        ? this.readStrictly(worker.client, timeoutMs)
        : worker.client.getMany(this.keys, { consistency, timeoutMs }),
    )
    if (ended.type === 'ok') this.check(`in a ${consistency} read`, ended.response)
  }

  private readStrictly(client: Client, timeoutMs: number) {
    return client.transact((tx) => tx.getMany(this.keys), { timeoutMs })
  }

  private check(when: string, entries: readonly (Entry | undefined)[]): (key: string) => bigint {
    const valueOf = (key: string) => (entries[this.keys.indexOf(key)]?.value ?? 0n) as bigint
    for (const shared of [TOTAL, DAY, STOCK]) {
      const sum = this.tills
        .flat()
        .reduce((all, { key, kind }) => all + valueOf(key) * (EFFECTS[kind][shared] ?? 0n), 0n)
      assert.equal(valueOf(shared), sum, `${shared} ${when} differs from the counts of its sales`)
    }
    assert(valueOf(STOCK) >= 0n, `the stock ${when} is ${valueOf(STOCK)}`)
    return valueOf
  }
}
