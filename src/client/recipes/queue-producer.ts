/**
 * Writes ready jobs, never below the floor (queue-cursor.ts), however late the write commits.
 *
 * A one-shot transaction compares the floor with the job's time. An interactive one has no such
 * comparison, and reading the floor would make it conflict with every advance. The floor is
 * therefore also stored in the name of a key, its _mark_. The transaction scans the marks above the
 * job's time, and so conflicts only with a floor that passes it.
 */
import { RingKvError } from '../../base/errors.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import { expectInt } from '../wire/entries.ts'
import type { JobRecord, QueueContext } from './queue-keys.ts'

/** The most by which a repeated write stays ahead of the floor, in microseconds. */
const HEAD_START_MICROS_MAX = 10_000_000

export class Producer {
  private readonly context: QueueContext
  /** The time of the last job. It increases, which keeps this producer's jobs in order. */
  private last = 0
  /** The scan of the marks in each transaction. It also covers the transaction's later jobs. */
  private readonly floors = new WeakMap<Transaction, Promise<number>>()

  constructor(context: QueueContext) {
    this.context = context
  }

  async add(record: JobRecord, delayMs: number): Promise<void> {
    const { kv, keys, runtime } = this.context
    const floorKey = { ...keys.scope, key: keys.floor }
    const startMs = runtime.nowMs()
    for (let atLeast = 0; ;) {
      const sentMs = runtime.nowMs()
      const time = this.nextTime(atLeast)
      const { succeeded: isLate, results } = await kv.transactOnce({
        compare: [{ ...floorKey, is: '>', value: time }],
        then: [{ op: 'get', ...floorKey }],
        else: [{ op: 'put', ...keys.scope, ...this.readyRow(record, time, delayMs) }],
      })
      if (!isLate) return
      if (runtime.nowMs() - startMs >= runtime.timeoutMs) {
        const message = `the job was too late for the queue "${keys.name}" in every attempt, and was not added. It is safe to retry`
        throw new RingKvError('RETRY', message)
      }
      const floor = results?.[0]?.kind === 'read' ? results[0].entry?.value : undefined
      // On a slow link, the floor moves by a round trip before the next attempt arrives.
      const headStart = Math.min(2_000 * (runtime.nowMs() - sentMs), HEAD_START_MICROS_MAX)
      atLeast = Number(floor ?? 0) + Math.ceil(headStart)
    }
  }

  async addIn(tx: Transaction, record: JobRecord, delayMs: number): Promise<void> {
    const floor = this.floors.get(tx) ?? this.floorIn(tx)
    this.floors.set(tx, floor)
    const { key, value } = this.readyRow(record, this.nextTime(await floor), delayMs)
    tx.put(key, value, this.context.keys.scope)
  }

  /** Returns a time that the floor cannot pass before `tx` commits. */
  private async floorIn(tx: Transaction): Promise<number> {
    const { keys } = this.context
    const time = this.nextTime(0)
    const marks = await tx.scan({
      ...keys.scope,
      partitionOf: keys.floorMarks,
      start: keys.floorMark(time),
      end: `${keys.floorMarks}~`,
    })
    return Math.max(time, ...marks.map(({ key, value }) => Number(expectInt(key, value))))
  }

  private nextTime(atLeast: number): number {
    this.last = Math.max(this.last + 1, this.context.runtime.clusterTime(), atLeast)
    return this.last
  }

  /** A job without a delay is due at once, even if this client's time is ahead of the shard's. */
  private readyRow(
    { id, attempts, payload }: JobRecord,
    time: number,
    delayMs: number,
  ): { key: string; value: JobRecord } {
    const due = time + Math.ceil(delayMs * 1000)
    const value = { id, attempts, payload, ...(delayMs > 0 ? { due } : {}) }
    return { key: this.context.keys.readyKey(due, id), value }
  }
}
