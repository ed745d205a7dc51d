/** A rig cluster with a sorted model of its keys, for the tests of the key index. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { ScanOptions, ScanPageOptions } from '../../../src/client/index.ts'
import { indexRowOfHead, IndexTable } from '../../../src/shard/rows/index-rows.ts'
import { tableBounds } from '../../../src/shard/rows/keys.ts'
import { RigCluster, type RigOptions } from './rig-cluster.ts'
import type { RigNode } from './rig-node.ts'
import { RigSdk } from './rig-sdk.ts'

export const KEY_TABLE = new IndexTable()
const BATCH_KEYS = 1000

export function keysFrom(prefix: string, count: number, first = 0): string[] {
  return Array.from({ length: count }, (_, i) => prefix + String(first + i).padStart(5, '0'))
}

export class OrderedData {
  readonly cluster: RigCluster
  readonly sdk: RigSdk
  readonly kv: Client
  /** The live keys of the default keyspace. */
  readonly live = new Set<string>()

  private constructor(cluster: RigCluster, sdk: RigSdk, kv: Client) {
    this.cluster = cluster
    this.sdk = sdk
    this.kv = kv
  }

  static async started(options: Partial<RigOptions> = {}): Promise<OrderedData> {
    const cluster = await RigCluster.started({ nodes: 3, ...options })
    const sdk = new RigSdk(cluster)
    return new OrderedData(cluster, sdk, await sdk.connect('ada'))
  }

  run<Value>(promise: Promise<Value>): Promise<Value> {
    return this.cluster.waitFor(promise, 120_000)
  }

  async put(keys: readonly string[], value = 'v'): Promise<void> {
    for (let at = 0; at < keys.length; at += BATCH_KEYS) {
      const then = keys
        .slice(at, at + BATCH_KEYS)
        .map((key) => ({ op: 'put', key, value }) as const)
      await this.run(this.kv.transactOnce({ then }))
    }
    for (const key of keys) this.live.add(key)
  }

  async delete(keys: readonly string[]): Promise<void> {
    for (let at = 0; at < keys.length; at += BATCH_KEYS) {
      const then = keys.slice(at, at + BATCH_KEYS).map((key) => ({ op: 'delete', key }) as const)
      await this.run(this.kv.transactOnce({ then }))
    }
    for (const key of keys) this.live.delete(key)
  }

  /** Keeps the default keyspace's history for only this long. */
  async retain(retentionMs: number): Promise<void> {
    const { placement } = this.cluster.running[0]!.node.membership
    const changes = { transactionLifetimeMs: retentionMs }
    await this.run(placement.propose({ kind: 'set-settings', changes }))
    const reply = await this.run(
      placement.propose({
        kind: 'alter-keyspace',
        name: 'default',
        id: 0,
        retentionMs,
        policy: undefined,
        quotaBytes: undefined,
      }),
    )
    assert.notEqual(reply.kind, 'error')
  }

  scan(options: ScanOptions): Promise<string[]> {
    const collect = async (): Promise<string[]> => {
      const keys: string[] = []
      for await (const { key } of this.kv.scan(options)) keys.push(key)
      return keys
    }
    return this.run(collect())
  }

  /** The keys of all pages. Only the last page may be short. */
  async pages(options: ScanPageOptions & { limit: number }): Promise<string[]> {
    const keys: string[] = []
    let { cursor } = options
    do {
      const page = await this.run(this.kv.scanPage({ ...options, cursor }))
      if (page.cursor !== undefined) assert.equal(page.rows.length, options.limit)
      keys.push(...page.rows.map(({ key }) => key))
      cursor = page.cursor
    } while (cursor !== undefined)
    return keys
  }

  /** Asserts that scans in all three orders return the model's keys. */
  async assertScans(prefix = '', limit = 500): Promise<void> {
    const sorted = [...this.live].filter((key) => key.startsWith(prefix)).sort()
    assert.deepEqual(await this.pages({ prefix, limit }), sorted)
    assert.deepEqual(await this.pages({ prefix, limit, reverse: true }), sorted.toReversed())
    assert.deepEqual((await this.scan({ prefix, order: 'ring' })).sort(), sorted)
  }

  /** The keys of the index rows that the node's engine lacks, and of those without a head. */
  async indexErrors({ directory }: RigNode): Promise<{ missing: string[]; extra: string[] }> {
    const snapshot = directory.engine.snapshot()
    const tables = [tableBounds('heads'), KEY_TABLE.bounds].map((bounds) =>
      snapshot.iterate(bounds),
    )
    const [heads, rows] = await this.run(Promise.all(tables))
    await this.run(snapshot.close())
    const extra = new Set(rows!.map(({ key }) => key.toString('latin1')))
    const missing = heads!
      .map(({ key }) => indexRowOfHead(key))
      .filter((row) => !extra.delete(KEY_TABLE.keyOf(row.segment, row).toString('latin1')))
    return { missing: missing.map(({ key }) => key), extra: [...extra] }
  }

  /** Waits until every node's index is complete and has exactly one row for each head. */
  async assertExactIndexes(): Promise<void> {
    for (const node of this.cluster.running) {
      await this.cluster.time.until(() => node.node.maintenance.index.progress === 1, 'the index')
      for (let secondsLeft = 60; ; secondsLeft--) {
        const { missing, extra } = await this.indexErrors(node)
        assert.deepEqual(missing, [], `node ${node.id}`)
        if (extra.length === 0) break
        assert(secondsLeft > 0, `node ${node.id} keeps ${extra.length} extra index rows`)
        await this.cluster.time.pass(1_000)
      }
    }
  }

  /** The engine rows that all nodes read for the scans of `read`. */
  async rowsRead(read: () => Promise<unknown>): Promise<number> {
    const total = (): number =>
      this.cluster.running.reduce((sum, { node }) => sum + node.stats.meters.scanRowsRead, 0)
    const before = total()
    await read()
    return total() - before
  }
}
