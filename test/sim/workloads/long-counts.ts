/**
 * Part of the workload `partitions`: a count that continues with a cursor equals the number of keys
 * in the snapshot of its first response [SER]. Only a count of several rounds can have a cursor, so
 * one partition is filled once. A few keys before and after it come and go between the requests.
 */
import assert from 'node:assert/strict'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { choose } from '../faults.ts'
import { shown, type Worker } from './workload.ts'

export const ARCHIVE = { keyspace: 'default', name: 'archive', prefix: 'archived:' }
export const ARCHIVE_INDEXES = { byRank: ['/rank'] }

/** A little more than a round. */
const FILLED = 2_010
const FILLED_PER_WRITE = 201
const PARTITION = `${ARCHIVE.prefix}{old}`
/** With their ranks, which keep them on the same side of the filled keys in the index. */
const CHANGING = [
  [`${ARCHIVE.prefix}{new}`, 0],
  [`${PARTITION}a`, 0],
  [`${PARTITION}z`, 2],
  [`${ARCHIVE.prefix}{other}`, 2],
] as const
/** A response has a cursor if a round takes more than half of the timeout. */
const COUNT_TIMEOUTS_MS = [1, 2, 2, 3, 5, 20, 200]
const REQUESTS_MAX = 8
const TIMEOUT_MS = 5_000

export class LongCounts {
  private readonly worker: Worker
  private filled = 0

  constructor(worker: Worker) {
    this.worker = worker
  }

  step(): Promise<void> {
    return this.filled < FILLED ? this.fill() : this.count()
  }

  private async fill(): Promise<void> {
    const { worker } = this
    const then = Array.from({ length: FILLED_PER_WRITE }, (_, at) => {
      return { op: 'put', key: `${PARTITION}m${this.filled + at}`, value: { rank: 1 } } as const
    })
    const ended = await worker.ask('fill the archive', 3 * TIMEOUT_MS, () =>
      worker.client.transactOnce({ then }, { timeoutMs: TIMEOUT_MS }),
    )
    if (ended.type !== 'ok') return
    this.filled += FILLED_PER_WRITE
    await this.step()
  }

  private async count(): Promise<void> {
    const { worker } = this
    const { random } = worker
    const isOfPartition = random.float() < 0.5
    const limit = choose(random, [0, 0, FILLED + 1])
    const request = {
      keyspace: ARCHIVE.keyspace,
      ...(random.float() < 0.5
        ? { collection: ARCHIVE.name, index: 'byRank' }
        : { prefix: Buffer.from(ARCHIVE.prefix) }),
      ...(isOfPartition && { partitionOf: Buffer.from(PARTITION) }),
      limit,
      partial: true,
    }
    const what = `count ${shown(request)}`
    const floor = await this.change()
    if (floor === undefined) return
    let last: wire.CountResponse.$Properties | undefined
    for (let requests = 0; last === undefined || last.cursor?.length; requests++) {
      if (requests === REQUESTS_MAX) return
      const timeoutMs = last ? TIMEOUT_MS : choose(random, COUNT_TIMEOUTS_MS)
      const body = { ...request, floor, cursor: last?.cursor ?? null }
      const ended = await worker.ask(what, timeoutMs, () => {
        const { core } = worker.client
        return core.invoke(
          { kind: 'read', request: isOfPartition ? { countPartition: body } : { count: body } },
          core.deadline({ timeoutMs }),
          undefined,
          ({ count }) => ({ ...count, cursor: new Uint8Array(count!.cursor ?? []) }),
        )
      })
      if (ended.type !== 'ok') {
        assert.notEqual(ended.error.code, 'INVALID_ARGUMENT', `${what}: ${ended.error.message}`)
        continue
      }
      if (last) assert.equal(ended.response.readAt, last.readAt, `${what} left its snapshot`)
      last = ended.response
      if (last.cursor?.length) await this.change()
    }
    const at = last.readAt!
    const keys = CHANGING.map(([key]) => key).filter(
      (key) => !isOfPartition || key.startsWith(PARTITION),
    )
    const model = await worker.ask('read the archive', TIMEOUT_MS, () =>
      worker.client.getMany(keys, { at, timeoutMs: TIMEOUT_MS }),
    )
    if (model.type !== 'ok') return
    const stored = FILLED + model.response.filter((entry) => entry !== undefined).length
    assert.equal(last.count, Math.min(stored, limit || Infinity), `${what} at ${at}`)
  }

  /** Returns the timestamp of the write, if it is known. */
  private async change(): Promise<number | undefined> {
    const { worker } = this
    const then = CHANGING.map(([key, rank]) =>
      worker.random.float() < 0.5
        ? ({ op: 'put', key, value: { rank } } as const)
        : ({ op: 'delete', key } as const),
    )
    const ended = await worker.ask('change the archive', 3 * TIMEOUT_MS, () =>
      worker.client.transactOnce({ then }, { timeoutMs: TIMEOUT_MS }),
    )
    return ended.type === 'ok' ? ended.response.timestamp : undefined
  }
}
