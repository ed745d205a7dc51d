/**
 * Workload: backup and restore. Writers overwrite and delete keys, alone and in transactions across
 * shards, while one process backs up the whole keyspace, including the keys of other workloads.
 *
 * - The previous state plus the exported changes equals the next snapshot.
 * - The changes contain every acknowledged write.
 * - A restore stores exactly the rows of its moment, although blocks are sent again and late.
 * - A restored keyspace can be read and written as soon as it is published.
 */
import assert from 'node:assert/strict'
import { RingKvError, type ErrorCode } from '../../../src/base/errors.ts'
import { DEFAULT_KEYSPACE, keyBytes } from '../../../src/base/ids.ts'
import { BackupClient, type AdminTransport } from '../../../src/client/api/admin/backup-client.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import { exportAll, liveAt, opened, rigTransport, totalsOf } from '../../cluster/rig/rig-backup.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { startWorkers, type Worker, type Workload } from './workload.ts'

const KEYS = 24
const WRITERS = 2
const ROWS_PER_BLOCK = 16
const NAME = 'simulated'
const TRANSIENT: readonly ErrorCode[] = [
  ...(['NO_QUORUM', 'DEADLINE', 'OUTCOME_UNKNOWN', 'OVERLOADED', 'DISK_FULL'] as const),
  // A node's clock, cluster version or list of keyspaces may lag.
  ...(['CLOCK_AHEAD', 'UNIMPLEMENTED', 'KEYSPACE_UNKNOWN', 'SHUTTING_DOWN'] as const),
]

export class Backup implements Workload {
  readonly name = 'backup'
  private readonly world: World
  private readonly once: BackupClient
  private readonly client: BackupClient
  /** Acknowledged writes and exported changes, each as its key and timestamp. */
  private readonly written: { readonly key: string; readonly at: number }[] = []
  private readonly exported = new Set<string>()
  private rows: Buffer[] = []
  private start = 0
  private end = 0
  private restores = 0

  constructor(world: World) {
    this.world = world
    const transport = rigTransport(() => choose(world.random, world.cluster.all))
    this.once = new BackupClient([transport])
    this.client = new BackupClient([this.retrying(transport)])
  }

  async run(): Promise<void> {
    const [operator, ...writers] = await startWorkers(this.world, WRITERS + 1, 1900)
    await Promise.all([
      operator!.loop(300, () => this.backUp(operator!)),
      ...writers.map((writer) => writer.loop(40, () => this.write(writer))),
    ])
  }

  async verify(): Promise<void> {
    const [worker] = await startWorkers(this.world, 1, 1910)
    if (this.end === 0) await this.advance()
    await this.restore(await this.advance(), worker!)
    await this.client.call('ReleaseBackup', { name: NAME })
    for (const { key, at } of this.written) {
      if (at <= this.start || at > this.end) continue
      assert(this.exported.has(`${key} ${at}`), `the changes lack the write of ${key} at ${at}`)
    }
  }

  private async write(worker: Worker): Promise<void> {
    const { random } = worker
    const [key, other] = [0, 1].map((i) => `backup-${i}-${random.integer(1, KEYS / 2)}`) as [
      string,
      string,
    ]
    const options = { timeoutMs: worker.timeoutMs() }
    const kind = choose(random, ['put', 'expiring', 'both', 'both', 'delete'] as const)
    const value = `${random.integer(0, 1e6)}`.repeat(random.integer(1, 40))
    const ended = await worker.ask(`${kind} ${key}`, options.timeoutMs, async () => {
      const { client } = worker
      if (kind === 'delete') return client.delete(key, options)
      if (kind === 'put') return client.put(key, value, options)
      if (kind === 'expiring') return client.put(key, value, { ...options, ttlMs: 700 })
      const then = [key, other].map((each) => ({ op: 'put', key: each, value }) as const)
      return client.transactOnce({ then }, options)
    })
    if (ended.type !== 'ok' || kind === 'delete') return
    const at = ended.response.timestamp
    for (const each of kind === 'both' ? [key, other] : [key]) this.written.push({ key: each, at })
  }

  private async backUp(worker: Worker): Promise<void> {
    const moment = await this.advance()
    if (worker.random.float() < 0.4) await this.restore(moment, worker)
    worker.okCount++
  }

  /** Extends the backup to the present. Returns a moment in the new interval, with its rows. */
  private async advance(): Promise<{ asOf: number; rows: Buffer[] }> {
    const { client, end: after, world } = this
    const keyspace = DEFAULT_KEYSPACE
    const maxBytes = choose(world.random, [300, 5_000, 1 << 20])
    const protection = await client.call('ProtectBackup', { name: NAME, at: after })
    const { at } = await client.metadata(after === 0 ? { at: protection.at } : { after })
    const changes = after === 0 ? [] : await exportAll(client, { keyspace, after, at, maxBytes })
    const snapshot = await exportAll(client, { keyspace, at, maxBytes })
    const known = after === 0 ? snapshot : [...this.rows, ...changes]
    assert.deepEqual(totalsOf(liveAt(known, at)), totalsOf(snapshot), `the snapshot at ${at}`)
    for (const { key, timestamp } of changes.map(opened)) {
      assert(timestamp > after && timestamp <= at, `${key} at ${timestamp} is outside the interval`)
      assert(!this.exported.has(`${key} ${timestamp}`), `${key} at ${timestamp} came twice`)
      this.exported.add(`${key} ${timestamp}`)
    }
    this.start ||= at
    this.end = at
    this.rows = snapshot
    const asOf = after === 0 ? at : after + Math.floor((at - after) * world.random.float())
    return { asOf, rows: liveAt(known, asOf) }
  }

  private async restore({ asOf, rows }: { asOf: number; rows: Buffer[] }, worker: Worker) {
    const { client, world } = this
    const name = `restored-${++this.restores}`
    const options = { ...DEFAULT_KEYSPACE_SPEC, label: name, asOf, lastSourceId: 1 }
    const { keyspace } = await client.beginImport(options)
    const blocks: Buffer[] = []
    for (let i = 0; i < rows.length; i += ROWS_PER_BLOCK) {
      blocks.push(Buffer.concat(rows.slice(i, i + ROWS_PER_BLOCK)))
    }
    const duplicates = blocks.slice(0, 8).map(async (block) => {
      await world.pause(world.random.integer(0, 200))
      await this.once.importRows(keyspace, block).catch(ignoreTyped)
    })
    await Promise.all(blocks.map((block) => client.importRows(keyspace, block)))
    const { totals, finishedAt } = await client.finishImport(keyspace)
    assert.deepEqual(totals, totalsOf(rows), `the import of ${name}`)
    await client.call('PublishImports', { keyspaces: [{ keyspace, name, finishedAt }] })
    const permanent = rows.map(opened).filter(({ expiry }) => expiry === 0)
    if (permanent.length > 0)
      await this.use(worker, name, choose(world.random, permanent), duplicates)
    await Promise.all(duplicates)
  }

  /** Reads a restored key from a follower, and overwrites it while duplicates may still arrive. */
  private async use(
    worker: Worker,
    keyspace: string,
    row: ReturnType<typeof opened>,
    duplicates: readonly Promise<void>[],
  ): Promise<void> {
    const insist = async <Response>(request: (kv: Client) => Promise<Response>) => {
      for (;;) {
        const ended = await worker.ask(`use ${keyspace}`, 5_000, () => request(worker.client))
        if (ended.type === 'ok') return ended.response
        await this.world.pause(100)
      }
    }
    const key = keyBytes(row.key)
    const options = { keyspace, timeoutMs: 5_000 }
    const stale = await insist((kv) => kv.get(key, { ...options, consistency: 'stale' }))
    assert.equal(stale?.timestamp, row.timestamp, `a stale read of ${row.key} in ${keyspace}`)
    const { timestamp } = await insist((kv) => kv.put(key, 'new', options))
    assert(timestamp > row.timestamp, `a write to ${keyspace} is not above the restored version`)
    await Promise.all(duplicates)
    const read = await insist((kv) => kv.get(key, options))
    assert.equal(read?.value, 'new', `${row.key} in ${keyspace} after a write`)
  }

  private retrying(transport: AdminTransport): AdminTransport {
    const call: AdminTransport['call'] = async (name, request) => {
      for (;;) {
        try {
          return await transport.call(name, request)
        } catch (error) {
          if (!(error instanceof RingKvError && TRANSIENT.includes(error.code))) throw error
          this.world.trace.record('not', 1900, 0, 0, `${name} ${error.code} ${error.message}`)
        }
        await this.world.pause(100)
      }
    }
    return { ...transport, call }
  }
}

function ignoreTyped(error: unknown): void {
  if (!(error instanceof RingKvError)) throw error
}
