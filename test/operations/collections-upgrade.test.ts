/** A program with the SDK of 0.9.1 writes documents while its cluster is upgraded and indexed. */
import assert from 'node:assert/strict'
import { RELEASE } from '../../src/base/release.ts'
import type * as Sdk from '../../src/client/index.ts'
import { modelQuery } from '../cluster/rig/query-model.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { kvdProgram } from '../e2e/harness/program.ts'
import { Cluster } from '../e2e/harness/real-cluster.ts'

const RELEASE_0_9 = '66c3cd8b'
const INDEXES = { byState: ['/state', '/votes'], byLabel: ['/labels/*', '/round'] }
/** More than a node would walk instead of reading an index. */
const FIRST_ISSUES = 4000
const BATCH = 500

/** Repeats one round of every kind of write, and keeps what the documents must be. */
class OlderProgram {
  readonly issues = new Map<string, Sdk.JsonObject>()
  private readonly kv: Sdk.RingKvClient
  private created = 0
  private rounds = 0
  private isStopped = false
  private done: Promise<unknown> | undefined
  private failure: unknown

  constructor(kv: Sdk.RingKvClient) {
    this.kv = kv
  }

  async start(): Promise<void> {
    while (this.issues.size < FIRST_ISSUES) {
      const puts = Array.from({ length: BATCH }, () => this.newIssue())
      await this.kv.transactOnce({ then: puts.map((put) => ({ op: 'put', ...put })) })
    }
    this.done = this.write().catch((error: unknown) => (this.failure ??= error))
  }

  /** Waits for a whole round from now on. */
  async progress(): Promise<void> {
    const wanted = this.rounds + 2
    await eventually(
      'the program writes',
      () => this.failure !== undefined || this.rounds >= wanted,
    )
    assert.ifError(this.failure)
  }

  async stop(): Promise<void> {
    this.isStopped = true
    await this.done
  }

  private newIssue(): { key: string; value: Sdk.JsonObject } {
    const round = this.created++
    const value = { state: 'open', votes: round % 5, labels: ['all', `area${round % 3}`], round }
    const key = `issue:${round}`
    this.issues.set(key, value)
    return { key, value }
  }

  private async write(): Promise<void> {
    const { kv, issues } = this
    for (const older = issues.keys(); !this.isStopped; this.rounds++) {
      const { key, value } = this.newIssue()
      const { context } = await kv.put(key, value)
      await kv.mergePatch(key, { state: 'closed' })
      await kv.put(key, { ...value, votes: 9 }, { context })
      issues.set(key, { ...value, state: 'closed', votes: 9 })
      const [changed, deleted] = [older.next().value!, older.next().value!]
      const relabeled = { ...issues.get(changed), labels: ['all', 'moved'] }
      await kv.transact((tx) => {
        tx.put(changed, relabeled)
        tx.delete(deleted)
      })
      issues.set(changed, relabeled).delete(deleted)
    }
  }
}

describe('an upgrade from release 0.9.1', function () {
  this.timeout(300_000)
  const cleanups: (() => unknown)[] = []
  after(async () => {
    for (const end of cleanups) await end()
  })

  it('keeps that SDK writing, and an index defined afterwards finds all that it wrote', async function () {
    const older = olderBuild(RELEASE_0_9)
    if (older === undefined) this.skip()
    cleanups.push(() => older.remove())
    const cluster = await Cluster.start({ program: older.kvd, shards: 3 })
    cleanups.unshift(() => cluster.destroy())
    const sdk = (await import(older.sdk)) as typeof Sdk
    const old = await sdk.RingKv.connect(cluster.endpoints, { timeoutMs: 60_000 })
    cleanups.unshift(() => old.close())
    const program = new OlderProgram(old)
    cleanups.unshift(() => program.stop())
    await program.start()
    const kv = await cluster.connect({ timeoutMs: 60_000 })
    const define = () =>
      kv.defineCollection('issues', { prefix: 'issue:', indexes: INDEXES, wait: true })

    for (const node of cluster.nodes) {
      await program.progress()
      await assert.rejects(define(), { code: 'UNIMPLEMENTED' })
      await assert.rejects(kv.query('issues', 'byState'), { code: 'UNIMPLEMENTED' })
      await node.stop()
      node.program = kvdProgram()
      node.start()
      await cluster.waitUntilHealthy()
    }
    await eventually('every node knows the new cluster version', async () => {
      const shown = await Promise.all(cluster.nodes.map(({ admin }) => admin.call('ShowVersion')))
      return shown.every(({ version }) => version === RELEASE.supported.newest)
    })
    await define()
    await program.progress()
    await program.stop()

    const rows = [...program.issues].map(([key, value]) => ({ key, value }))
    const queries = [
      ['byState', {}],
      ['byState', { equals: ['closed'] }],
      ['byLabel', { equals: ['all'] }],
      ['byLabel', { equals: ['moved'] }],
    ] as const
    for (const [index, filter] of queries) {
      const found: typeof rows = []
      for await (const { key, value } of kv.queryAll<Sdk.JsonObject>('issues', index, filter))
        found.push({ key, value })
      const expected = modelQuery(rows, INDEXES[index], filter).map(({ row }) => row)
      assert.notEqual(expected.length, 0)
      assert.deepEqual(found, expected)
      assert.equal(await kv.count('issues', index, filter), expected.length)
    }
  })
})
