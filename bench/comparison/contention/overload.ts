/** The rate of one key at three times its capacity, as a share of its rate with 64 callers. */
import { setTimeout as pause } from 'node:timers/promises'
import { RingKvError } from '../../../src/base/errors.ts'
import type { RingKvClient } from '../../../src/client/index.ts'
import { startCluster } from '../../lib/cluster.ts'
import type { Target, Targets } from '../../lib/targets.ts'

const TIMEOUT_MS = 10_000
const LOAD_FACTOR = 3
const CLIENT_COUNTS = [1, 50]
const USUAL = { callers: 64, ms: 3000 }
/** A sustained load is measured for one timeout, after the first transactions have timed out. */
const UNCOUNTED_MS = TIMEOUT_MS + 2000
const STEP_MS = 10

/** Transactions that increment one key, from each client in turn. */
class Counter {
  commits = 0
  private started = 0
  private readonly clients: readonly RingKvClient[]
  private readonly key: string
  private readonly startMs = performance.now()

  constructor(clients: readonly RingKvClient[], key: string) {
    this.clients = clients
    this.key = key
  }

  get elapsedMs(): number {
    return performance.now() - this.startMs
  }

  get rate(): number {
    return (1000 * this.commits) / this.elapsedMs
  }

  async add(): Promise<void> {
    const { clients, key } = this
    try {
      await clients[this.started++ % clients.length]!.transact(async (tx) => {
        tx.put(key, ((await tx.getInt(key)) ?? 0n) + 1n)
      })
      this.commits++
    } catch (error) {
      if (!(error instanceof RingKvError)) throw error
    }
  }
}

async function usual(counter: Counter): Promise<number> {
  const caller = async (): Promise<void> => {
    while (counter.elapsedMs < USUAL.ms) await counter.add()
  }
  await Promise.all(Array.from({ length: USUAL.callers }, caller))
  return counter.rate
}

async function burst(counter: Counter, perSecond: number): Promise<number> {
  await Promise.all(Array.from({ length: (perSecond * TIMEOUT_MS) / 1000 }, () => counter.add()))
  return counter.rate
}

async function sustained(counter: Counter, perSecond: number): Promise<number> {
  const calls: Promise<void>[] = []
  const offerUntil = async (endMs: number): Promise<{ commits: number; ms: number }> => {
    while (counter.elapsedMs < endMs) {
      const due = (perSecond * counter.elapsedMs) / 1000
      while (calls.length < due) calls.push(counter.add())
      await pause(STEP_MS)
    }
    return { commits: counter.commits, ms: counter.elapsedMs }
  }
  const from = await offerUntil(UNCOUNTED_MS)
  const to = await offerUntil(UNCOUNTED_MS + TIMEOUT_MS)
  await Promise.all(calls)
  return (1000 * (to.commits - from.commits)) / (to.ms - from.ms)
}

export async function measureOverload(): Promise<Targets> {
  const cluster = await startCluster()
  const shares: [title: string, share: number][] = []
  try {
    for (const count of CLIENT_COUNTS) {
      const connect = () => cluster.connect({ timeoutMs: TIMEOUT_MS })
      const clients = await Promise.all(Array.from({ length: count }, connect))
      await usual(new Counter(clients, `warm-up ${count}`))
      for (const load of [burst, sustained]) {
        const title = `${load.name}, clients: ${count}`
        const capacity = await usual(new Counter(clients, `before ${title}`))
        const rate = await load(new Counter(clients, title), LOAD_FACTOR * capacity)
        console.log(`${title}: ${Math.round(rate)} of ${Math.round(capacity)} commits a second`)
        shares.push([`${title}: rate / capacity`, rate / capacity])
      }
    }
  } finally {
    await cluster.destroy()
  }
  const atLeast = (bound: number) =>
    shares.map(([title, share]): Target => [title, share, '≥', bound])
  return { requirements: atLeast(0.5), aims: atLeast(0.8) }
}
