/**
 * A work queue that survives the loss of nodes and workers. A worker takes a job under a lease, and
 * commits the job's effects together with the end of that lease. The job of a dead worker returns
 * to the queue. docs/guide/queues.md explains each step.
 *
 *   npm start                                              # in one terminal
 *   npx tsx examples/work-queue.ts 127.0.0.1:7401          # in another
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  isOutcomeUnknown,
  RingKv,
  RingKvError,
  type RingKvClient,
  type Scalar,
  type Transaction,
} from '../src/client/index.ts'

/** One delivery of a job to a worker. */
export interface Claim {
  readonly id: string
  readonly job: Scalar
}

export class WorkQueue {
  private readonly kv: RingKvClient
  /** The tag puts all keys of the queue in one partition. */
  private readonly tag: string
  private readonly leaseMs: number

  constructor(kv: RingKvClient, name: string, leaseMs: number) {
    this.kv = kv
    this.tag = `{${name}}`
    this.leaseMs = leaseMs
  }

  /** Adds a job exactly once. If this throws `OUTCOME_UNKNOWN`, the job may have been added. */
  async add(job: string): Promise<void> {
    for (;;) {
      try {
        await this.kv.listAppend(`${this.tag}:ready`, [job], { omitValue: true })
        return
      } catch (error) {
        if (!isOutcomeUnknown(error)) throw error
        const resolution = await this.kv.resolve(error.details!).catch(() => Promise.reject(error))
        if (resolution.outcome === 'committed') return
      }
    }
  }

  /**
   * Takes the next job. Returns undefined if none arrived within `waitMs`, or another worker was
   * faster. An error needs no cleanup: if the job was taken, its lease expires.
   */
  async take(waitMs: number): Promise<Claim | undefined> {
    const ready = `${this.tag}:ready`
    if (!(await this.kv.listWait(ready, { waitMs }))) return undefined
    const id = randomUUID()
    const claim = async (tx: Transaction): Promise<Claim | undefined> => {
      const job = await tx.listPop(ready)
      if (job === undefined) return undefined
      tx.put(`${this.tag}:claim:${id}`, job)
      tx.put(`${this.tag}:lease:${id}`, '', { ttlMs: this.leaseMs })
      return { id, job }
    }
    // The lock makes workers take turns, instead of conflicting and retrying.
    return this.kv.transact(claim, { lock: [ready] })
  }

  /** Extends the lease of a long job. Returns false if the claim has ended. */
  async renew({ id }: Claim): Promise<boolean> {
    const { succeeded } = await this.kv.transactOnce({
      compare: [{ key: `${this.tag}:claim:${id}`, exists: true }],
      then: [{ op: 'put', key: `${this.tag}:lease:${id}`, value: '', ttlMs: this.leaseMs }],
    })
    return succeeded
  }

  /**
   * Commits the job's `effects` and ends its claim, atomically. Returns false, and writes nothing,
   * if the claim has already ended. It is therefore safe to call again after any error.
   */
  finish({ id }: Claim, effects: (tx: Transaction) => Promise<void> | void): Promise<boolean> {
    return this.kv.transact(async (tx) => {
      if ((await tx.get(`${this.tag}:claim:${id}`)) === undefined) return false
      tx.delete(`${this.tag}:claim:${id}`)
      tx.delete(`${this.tag}:lease:${id}`)
      await effects(tx)
      return true
    })
  }

  /**
   * Returns the jobs whose lease has expired to the front of the queue, and counts them. Any number
   * of processes may call this at any time. A job for which there is no room keeps its claim until
   * a later call.
   */
  async requeueExpired(): Promise<number> {
    const prefix = `${this.tag}:claim:`
    let count = 0
    for await (const { key, value } of this.kv.scan({ partitionOf: this.tag, prefix })) {
      const lease = `${this.tag}:lease:${key.slice(prefix.length)}`
      if ((await this.kv.get(lease)) !== undefined) continue
      if (await this.requeue(key, lease, value as Scalar)) count++
    }
    return count
  }

  private async requeue(claim: string, lease: string, job: Scalar): Promise<boolean> {
    try {
      const { succeeded } = await this.kv.transactOnce({
        compare: [
          { key: claim, exists: true },
          { key: lease, exists: false },
        ],
        then: [
          { op: 'delete', key: claim },
          { op: 'prepend', key: `${this.tag}:ready`, elements: [job], omitValue: true },
        ],
      })
      return succeeded
    } catch (error) {
      // The caller must go on to take jobs, because that is what makes room.
      if (isFull(error)) return false
      throw error
    }
  }
}

function isFull(error: unknown): boolean {
  return error instanceof RingKvError && ['VALUE_TOO_LARGE', 'QUOTA_EXCEEDED'].includes(error.code)
}

/** Demonstrates a worker that stalls with a job, which another worker then completes. */
export async function runDemo(
  kv: RingKvClient,
  pause: (ms: number) => Promise<void>,
  print: (line: string) => void,
): Promise<void> {
  const queue = new WorkQueue(kv, 'mail', 2_000)
  const send = (claim: Claim): Promise<boolean> =>
    queue.finish(claim, (tx) => tx.increment(`sent:${String(claim.job)}`))
  await kv.delete('sent:ada')
  await queue.add('ada')
  const first = (await queue.take(1_000))!
  print(`first   takes ${String(first.job)}, and stalls`)
  await pause(2_500)
  print(`second  requeues ${await queue.requeueExpired()} job`)
  const second = (await queue.take(1_000))!
  print(`second  takes ${String(second.job)}, and finishes: ${await send(second)}`)
  print(`first   resumes, and finishes: ${await send(first)}`)
  print(`        sent ${await kv.getInt('sent:ada')} time`)
}

async function main(addresses: readonly string[]): Promise<void> {
  const kv = await RingKv.connect(addresses)
  try {
    await runDemo(kv, (ms) => sleep(ms), console.log)
  } finally {
    await kv.close()
  }
}

if (import.meta.filename === process.argv[1]) void main(process.argv.slice(2))
