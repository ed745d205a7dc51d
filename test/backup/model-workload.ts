/**
 * A random workload, and a model of its effect at any moment. The model takes only each write's
 * timestamp from the cluster, and computes the values itself.
 */
import { SeededRandom } from '../../src/base/random.ts'
import type { BackupRig } from './backup-rig.ts'
import type { Stored } from './support.ts'

export const KEYSPACES = ['default', 'bank'] as const
const CALL = { timeoutMs: 50_000 }
const DAY_MICROS = 86_400_000_000

interface Write {
  readonly keyspace: string
  readonly key: string
  readonly timestamp: number
  readonly expiry: number
  /** Returns the new value; undefined deletes the key. */
  readonly apply: (value: unknown) => unknown
}

export class ModelWorkload {
  readonly writes: Write[] = []
  private readonly rig: BackupRig
  private readonly random: SeededRandom
  private isRunning = true
  private readonly workers: Promise<void>[]

  constructor(rig: BackupRig, seed: number, workers: number) {
    this.rig = rig
    this.random = new SeededRandom(seed)
    this.workers = Array.from({ length: workers }, () => this.work())
  }

  async stop(): Promise<void> {
    this.isRunning = false
    await Promise.all(this.workers)
  }

  /** The keys that have a value at `at`. */
  contentsAt(keyspace: string, at: number): Map<string, Stored> {
    const contents = new Map<string, Stored>()
    const writes = this.writes.filter((it) => it.keyspace === keyspace && it.timestamp <= at)
    for (const { key, timestamp, expiry, apply } of writes.sort(
      (a, b) => a.timestamp - b.timestamp,
    )) {
      contents.set(key, {
        value: apply(contents.get(key)?.value),
        timestamp,
        author: 'writer',
        expiry,
      })
    }
    return unexpired(contents, at)
  }

  private async work(): Promise<void> {
    const steps = [this.transfer, this.count, this.append, this.put, this.put, this.delete]
    while (this.isRunning) {
      await steps[this.random.integer(0, steps.length - 1)]!()
      const pauseMs = this.random.integer(0, 600)
      await new Promise<void>((resolve) => void this.rig.cluster.time.after(pauseMs, resolve))
    }
  }

  private readonly transfer = async (): Promise<void> => {
    const [keyspace, from] = ['bank', this.random.integer(0, 9)]
    const amount = BigInt(this.random.integer(1, 100))
    const legs = [
      { key: `account:${from}:balance`, by: -amount },
      { key: `account:${(from + this.random.integer(1, 9)) % 10}:balance`, by: amount },
    ]
    const then = legs.map((leg) => ({ op: 'increment', keyspace, ...leg }) as const)
    const { timestamp } = await this.rig.client.transactOnce({ then }, CALL)
    for (const { key, by } of legs)
      this.writes.push({ keyspace, key, timestamp, expiry: 0, apply: adding(by) })
  }

  private readonly count = async (): Promise<void> => {
    const key = `counter-${this.random.integer(0, 3)}`
    const { timestamp } = await this.rig.client.increment(key, 3n, CALL)
    this.record(key, timestamp, adding(3n))
  }

  private readonly append = async (): Promise<void> => {
    const [key, element] = [`list-${this.random.integer(0, 5)}`, `element ${this.writes.length}`]
    const { timestamp } = await this.rig.client.listAppend(key, [element], CALL)
    this.record(key, timestamp, (list = []) => [...(list as string[]), element])
  }

  private readonly put = async (): Promise<void> => {
    const { random, rig } = this
    const key = `value-${random.integer(0, 60)}`
    const words = random.integer(0, 40) === 0 ? 12_000 : random.integer(1, 30)
    const value = Array.from({ length: words }, () =>
      random.integer(0, 2 ** 30).toString(36),
    ).join()
    const lifetime = [0, 0, random.integer(1, 15) * 1_000_000, DAY_MICROS][random.integer(0, 3)]!
    const expiry = lifetime && rig.now + lifetime
    const { timestamp } = await rig.client.put(key, value, {
      ...CALL,
      ...(expiry > 0 && { expiry }),
    })
    this.record(key, timestamp, () => value, expiry)
  }

  private readonly delete = async (): Promise<void> => {
    const key = `value-${this.random.integer(0, 60)}`
    // A plain delete of an absent key writes no version, and has no timestamp of its own.
    const { timestamp } = await this.rig.client.transactOnce(
      { then: [{ op: 'delete', key }] },
      CALL,
    )
    this.record(key, timestamp, () => undefined)
  }

  private record(key: string, timestamp: number, apply: Write['apply'], expiry = 0): void {
    this.writes.push({ keyspace: 'default', key, timestamp, expiry, apply })
  }
}

export function unexpired(contents: ReadonlyMap<string, Stored>, at: number): Map<string, Stored> {
  return new Map(
    [...contents].filter(([, it]) => it.value !== undefined && (it.expiry === 0 || it.expiry > at)),
  )
}

function adding(by: bigint): Write['apply'] {
  return (value = 0n) => (value as bigint) + by
}
