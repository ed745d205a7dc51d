/** Fills and drains a work queue in a simulated cluster, and counts the engine rows read. */
import { WorkQueue, type RingKvClient } from '../../../src/client/index.ts'
import type { RigCluster } from './rig-cluster.ts'

const NAME = 'cost'
const PAYLOAD = 'x'.repeat(200)
const JOBS_PER_TRANSACTION = 500
/** Time for the applied entries to reach the engine, in milliseconds. */
const FLUSH_MS = 3_000
const WITHIN_MS = 3_600_000

interface Reader {
  iterate: (range: unknown) => Promise<unknown[]>
  multiGet: (keys: readonly unknown[]) => Promise<unknown[]>
}

export class QueueCost {
  private readonly cluster: RigCluster
  private readonly kv: RingKvClient

  constructor(cluster: RigCluster, kv: RingKvClient) {
    this.cluster = cluster
    this.kv = kv
  }

  async fill(jobs: number): Promise<void> {
    const queue = new WorkQueue(this.kv, NAME)
    for (let left = jobs; left > 0; left -= JOBS_PER_TRANSACTION) {
      const length = Math.min(left, JOBS_PER_TRANSACTION)
      const added = this.kv.transact((tx) =>
        Promise.all(Array.from({ length }, () => queue.enqueue(PAYLOAD, { tx }))),
      )
      await this.cluster.waitFor(added)
    }
  }

  /** Receives and acknowledges jobs with a new queue object, like a new worker. */
  async finish(jobs: number, concurrency: number): Promise<void> {
    const queue = new WorkQueue(this.kv, NAME)
    let left = jobs
    const work = async (): Promise<void> => {
      while (left-- > 0) await (await queue.receive({ waitMs: Infinity }))!.ack()
    }
    await this.cluster.waitFor(Promise.all(Array.from({ length: concurrency }, work)), WITHIN_MS)
  }

  /**
   * The rows per job that all nodes read from their engines while a new worker finishes `jobs`,
   * tombstones included.
   */
  async rowsPerJob(jobs: number): Promise<number> {
    await this.cluster.time.pass(FLUSH_MS)
    // Engines and their snapshots inherit both methods from one class.
    let reader = this.cluster.node(1).directory.engine as unknown as Reader
    while (!Object.hasOwn(reader, 'iterate')) reader = Object.getPrototypeOf(reader) as Reader
    const { iterate, multiGet } = reader
    let rows = 0
    reader.iterate = async function (range) {
      const page = await iterate.call(this, range)
      rows += page.length
      return page
    }
    reader.multiGet = function (keys) {
      rows += keys.length
      return multiGet.call(this, keys)
    }
    try {
      await this.finish(jobs, 1)
    } finally {
      Object.assign(reader, { iterate, multiGet })
    }
    return rows / jobs
  }
}
