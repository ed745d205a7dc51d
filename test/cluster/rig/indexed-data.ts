/** A rig cluster with one collection and a model of its documents, to test field indexes. */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, TOKEN_END, type Timestamp } from '../../../src/base/ids.ts'
import { json } from '../../../src/client/index.ts'
import type { ReadOutcome } from '../../../src/server/common/calls/calls.ts'
import type { FieldIndex } from '../../../src/server/store/indexes/field-index.ts'
import { serveOrdered } from '../../../src/server/store/replica/read/ordered-read.ts'
import type { OrderedRead } from '../../../src/shard/messages/request.ts'
import type { IndexQuery } from '../../../src/versions/indexes/types.ts'
import { decodeIndexRow } from '../../../src/shard/rows/index-rows.ts'
import { tableBounds } from '../../../src/shard/rows/keys.ts'
import { joinedEngine } from '../../../src/server/store/engine/joined-engine.ts'
import { OrderedData } from './ordered-data.ts'
import type { RigCluster, RigOptions } from './rig-cluster.ts'
import type { RigNode } from './rig-node.ts'

export interface Issue {
  readonly state: string
  readonly rank: number
  readonly labels?: readonly string[]
  readonly text?: string
}

const PREFIX = keyOfText('issue:')
const FIELDS = { byState: ['/state', '/rank'], byLabel: ['/labels/*', '/rank'] }
const BATCH_KEYS = 500
/** The rows of all field indexes. */
export const FIELD_ROWS = { gte: Buffer.from([0x31]), lt: Buffer.from([0x32]) }

type IndexName = keyof typeof FIELDS

interface FindOptions {
  readonly at?: Timestamp
  readonly limit?: number
  readonly reverse?: boolean
  /** As for a client that has named the timestamp. */
  readonly mayWalk?: boolean
}

export class IndexedData {
  readonly data: OrderedData
  readonly cluster: RigCluster
  readonly issues = new Map<string, Issue>()

  private constructor(data: OrderedData) {
    this.data = data
    this.cluster = data.cluster
  }

  static async started(options: Partial<RigOptions> = {}): Promise<IndexedData> {
    return new IndexedData(await OrderedData.started(options))
  }

  async define(...names: IndexName[]): Promise<void> {
    const { node } = this.cluster.running[0]!
    const indexes = names.map((name) => ({ name, fields: FIELDS[name] }))
    const definition = { name: 'issues', prefix: PREFIX, indexes }
    const command = { at: node.clock.now(), keyspace: 'default', definition }
    const reply = await this.data.run(
      node.membership.placement.propose({ kind: 'define-collection', ...command }),
    )
    assert.equal(reply.kind, 'keyspace')
  }

  async drop(): Promise<void> {
    const { node } = this.cluster.running[0]!
    const command = { at: node.clock.now(), keyspace: 'default', name: 'issues' }
    await this.data.run(node.membership.placement.propose({ kind: 'drop-collection', ...command }))
  }

  indexOn({ node }: RigNode, name: IndexName): FieldIndex | undefined {
    const [replica] = node.store.replicas()
    const definition = { keyspace: DEFAULT_KEYSPACE, prefix: PREFIX, fields: FIELDS[name] }
    return replica?.environment.keyIndex.fields.find(definition)
  }

  progressOn({ node }: RigNode, name: IndexName): number {
    const definition = { keyspace: DEFAULT_KEYSPACE, prefix: PREFIX, fields: FIELDS[name] }
    return node.maintenance.index.progressOf(definition)
  }

  async built(...names: IndexName[]): Promise<void> {
    await this.define(...names)
    const isBuilt = (node: RigNode) => names.every((name) => this.progressOn(node, name) === 1)
    await this.cluster.time.until(() => this.cluster.running.every(isBuilt), 'the indexes')
  }

  async put(keys: readonly string[], issueOf: (at: number) => Issue, ttlMs?: number) {
    for (let first = 0; first < keys.length; first += BATCH_KEYS) {
      const then = keys.slice(first, first + BATCH_KEYS).map((key, at) => {
        const issue = issueOf(first + at)
        this.issues.set(key, issue)
        return { op: 'put', key, value: json(issue), ttlMs } as const
      })
      await this.data.run(this.data.kv.transactOnce({ then }))
    }
  }

  async delete(keys: readonly string[]): Promise<void> {
    await this.data.delete(keys)
    for (const key of keys) this.issues.delete(key)
  }

  /** Lets the engines catch up with apply. */
  written(): Promise<void> {
    return this.cluster.time.pass(5_000)
  }

  now(): Timestamp {
    return Math.max(...this.cluster.running.map(({ node }) => node.clock.now())) as Timestamp
  }

  /** What the model has for the first field's value. */
  expected(name: IndexName, value: string): string[] {
    const matches = ({ state, labels }: Issue): boolean =>
      name === 'byState' ? state === value : labels?.includes(value) === true
    return [...this.issues]
      .filter(([, issue]) => matches(issue))
      .sort(([a, first], [b, second]) => first.rank - second.rank || (a < b ? -1 : 1))
      .map(([key]) => key)
  }

  /** One request to a node, for all the shards that it leads. */
  ask(
    host: RigNode,
    name: IndexName,
    query: Omit<IndexQuery, 'prefix' | 'fields'>,
    { at = this.now(), limit = 100, reverse = false, mayWalk }: FindOptions = {},
  ): Promise<ReadOutcome> {
    const { store } = host.node
    const led = [...store.replicas()].filter(({ raft }) => raft.isLeader)
    const read: OrderedRead = {
      kind: 'ordered',
      keyspace: DEFAULT_KEYSPACE,
      at,
      start: PREFIX,
      end: keyOfText('issue;'),
      ranges: [{ start: 0, end: TOKEN_END }],
      shards: led.map(({ shard }) => shard),
      limit,
      maxBytes: 1 << 20,
      keysOnly: true,
      reverse,
      anyReplica: false,
      mayWalk,
      query: { prefix: PREFIX, fields: FIELDS[name], ...query },
    }
    const rangeEpoch = led[0]!.descriptor.epoch.range
    return this.data.run(
      new Promise((onReadOutcome) => {
        serveOrdered(
          store,
          led[0]!,
          { read, rangeEpoch, deadlineMs: Infinity, onReadOutcome },
          read,
        )
      }),
    )
  }

  /** The keys of all pages of all leaders, at one timestamp. */
  async find(name: IndexName, value: string, options: FindOptions = {}): Promise<string[]> {
    await this.cluster.ready()
    const at = options.at ?? this.now()
    const found: (readonly [string, string])[] = []
    for (const host of new Set(this.cluster.shards.map((each) => this.cluster.leader(each).node))) {
      let after: IndexQuery['after']
      let previous: string | undefined
      do {
        const query = { equals: [JSON.stringify(value)], after }
        const outcome = await this.ask(host, name, query, { ...options, at })
        assert(outcome.kind === 'read' && outcome.reply.kind === 'ordered', JSON.stringify(outcome))
        const { rows, positions, completeTo, isIndexed } = outcome.reply
        assert(isIndexed, `node ${host.id} has no index`)
        positions!.forEach((position, row) => {
          assert(previous === undefined || previous < position !== (options.reverse === true))
          found.push([(previous = position), rows[row]!.key])
        })
        after = completeTo
      } while (after !== undefined)
    }
    return found.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, key]) => key)
  }

  /** Asserts that queries in both directions return what the model has. */
  async assertFinds(name: IndexName, values: readonly string[], limit = 100): Promise<void> {
    for (const value of values) {
      for (const reverse of [false, true])
        assert.deepEqual(
          await this.find(name, value, { limit, reverse }),
          this.expected(name, value),
        )
    }
  }

  /** The keys that lack an index row in the node's engine, or have an extra one. */
  async indexErrors(host: RigNode): Promise<{ missing: string[]; extra: string[] }> {
    const snapshot = joinedEngine(host.directory.engine).snapshot()
    const tables = [tableBounds('heads'), FIELD_ROWS].map((bounds) => snapshot.iterate(bounds))
    const [heads, rows] = await this.data.run(Promise.all(tables))
    await this.data.run(snapshot.close())
    const extra = new Map(rows!.map((row) => [row.key.toString('latin1'), decodeIndexRow(row).key]))
    const missing: string[] = []
    for (const index of [this.indexOn(host, 'byState'), this.indexOn(host, 'byLabel')]) {
      for (const row of heads!.flatMap((head) => index?.rowsOf(head) ?? [])) {
        const key = index!.table.keyOf(row.segment, row).toString('latin1')
        if (!extra.delete(key)) missing.push(row.key)
      }
    }
    return { missing, extra: [...extra.values()] }
  }

  async assertExactRows(): Promise<void> {
    await this.written()
    for (const host of this.cluster.running)
      assert.deepEqual(await this.indexErrors(host), { missing: [], extra: [] }, `node ${host.id}`)
    this.cluster.assertHealthy()
  }
}
