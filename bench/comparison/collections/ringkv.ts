/** Three nodes with the default settings, as a store of issues. */
import { ignoring } from '../../../src/base/errors.ts'
import type { QueryOptions, RingKvClient } from '../../../src/client/index.ts'
import type { Cluster } from '../../../test/e2e/harness/real-cluster.ts'
import { startCluster } from '../../lib/cluster.ts'
import { startLoad } from '../../lib/load.ts'
import { keyOf, PAGE, type INDEXES, type Issue, type Store, type Table } from './issues.ts'

const COLLECTION = 'issues'
const LOAD_IN_FLIGHT = 512
const TIMEOUT_MS = 120_000

export class RingKvStore implements Store {
  readonly name = 'RingKV'
  readonly cluster: Cluster
  private readonly kv: RingKvClient

  private constructor(cluster: Cluster, kv: RingKvClient) {
    this.cluster = cluster
    this.kv = kv
  }

  static async start(directory: string): Promise<RingKvStore> {
    const cluster = await startCluster({ directory, startTimeoutMs: TIMEOUT_MS })
    return new RingKvStore(cluster, await cluster.connect({ timeoutMs: TIMEOUT_MS }))
  }

  /** Resolves when the indexes are built. */
  async define(indexes: Partial<typeof INDEXES>): Promise<void> {
    await this.kv.defineCollection(COLLECTION, { prefix: 'issue:', indexes, wait: true })
  }

  /** An interrupted run may have left a part of the index. */
  async drop(index: keyof typeof INDEXES): Promise<void> {
    await this.kv.dropIndex(COLLECTION, index).catch(ignoring('NOT_FOUND'))
  }

  /** Each issue's id is its `createdAt`. */
  async putAll(count: number, issueAt: (index: number) => Issue): Promise<void> {
    const put = (index: number): Promise<unknown> => {
      const issue = issueAt(index)
      return this.put('issue', issue.createdAt, issue)
    }
    await startLoad(put, { inFlight: LOAD_IN_FLIGHT, count }).finished()
  }

  put(table: Table, id: number, issue: Issue): Promise<unknown> {
    return this.kv.put(keyOf(table, id), issue)
  }

  async query(index: keyof typeof INDEXES, options: QueryOptions): Promise<number> {
    return (await this.kv.query(COLLECTION, index, { ...options, limit: PAGE })).rows.length
  }

  queryPage(assignee: string, createdAt: number): Promise<number> {
    return this.query('mine', { equals: [assignee, 'open'], lte: createdAt, reverse: true })
  }

  async keyPage(firstId: number): Promise<number> {
    const start = keyOf('issue', firstId)
    return (await this.kv.scanPage({ prefix: 'issue:', start, limit: PAGE })).rows.length
  }

  async stop(): Promise<void> {
    await this.kv.close()
    await Promise.all(
      this.cluster.nodes.filter(({ running }) => running).map((node) => node.stop()),
    )
    await this.cluster.destroy()
  }
}
