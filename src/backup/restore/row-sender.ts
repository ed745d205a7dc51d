/** Sends rows to a hidden keyspace in large blocks, several at a time. */
import { type RateLimit } from '../../base/rate-limit.ts'
import type { BackupClient } from '../../client/api/admin/backup-client.ts'

const BLOCK_BYTES = 2 * 2 ** 20

export class RowSender {
  private readonly client: BackupClient
  private readonly keyspace: number
  private readonly workers: number
  private readonly rate: RateLimit
  private readonly blockBytes: number
  private rows: Buffer[] = []
  private bytes = 0
  /** These promises never reject; the first failure is kept in `failure`. */
  private readonly inFlight = new Set<Promise<void>>()
  private failure: { readonly error: unknown } | undefined

  constructor(client: BackupClient, keyspace: number, workers: number, rate: RateLimit) {
    this.client = client
    this.keyspace = keyspace
    this.workers = workers
    this.rate = rate
    this.blockBytes = rate.stepOf(BLOCK_BYTES)
  }

  /** Waits while all workers are busy. A row that is larger than a block is sent alone. */
  async add(rows: readonly Buffer[]): Promise<void> {
    for (const row of rows) {
      if (this.bytes + row.length > this.blockBytes) await this.send()
      this.rows.push(row)
      this.bytes += row.length
    }
  }

  /** Resolves when the cluster has acknowledged every row. */
  async flush(): Promise<void> {
    await this.send()
    await this.settle()
    if (this.failure !== undefined) throw this.failure.error
  }

  /** Waits for the blocks in flight, whatever their outcome. */
  async settle(): Promise<void> {
    await Promise.all(this.inFlight)
  }

  private async send(): Promise<void> {
    if (this.bytes === 0) return
    while (this.inFlight.size >= this.workers) await Promise.race(this.inFlight)
    if (this.failure !== undefined) throw this.failure.error
    const block = Buffer.concat(this.rows, this.bytes)
    this.rows = []
    this.bytes = 0
    await this.rate.take(block.length)
    const call: Promise<void> = this.client
      .importRows(this.keyspace, block)
      .catch((error: unknown) => void (this.failure ??= { error }))
      .then(() => void this.inFlight.delete(call))
    this.inFlight.add(call)
  }
}
