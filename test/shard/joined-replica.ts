/** A test replica that reads as the server does: from a real engine, through the joined engine. */
import assert from 'node:assert/strict'
import { segment, timestamp, type Key } from '../../src/base/ids.ts'
import { writeBatch } from '../../src/server/store/indexes/batch-writer.ts'
import { loadInSlices } from '../../src/server/store/replica/read/engine-rows.ts'
import { joinedEngine } from '../../src/server/store/engine/joined-engine.ts'
import { readChangePage } from '../../src/server/store/replica/read/changes-page.ts'
import { ExportSearches } from '../../src/server/store/replica/read/export-searches.ts'
import { rowsOf } from '../../src/server/store/replica/read/scan-page.ts'
import { NO_LIMITS, type ApplyWait } from '../../src/shard/evaluation/apply-limits.ts'
import type { IndexWriter } from '../../src/shard/rows/index-writer.ts'
import { evaluateOlderWrite } from '../../src/migrations/older-writes.ts'
import { ShardMachine, type AppliedEntry } from '../../src/shard/machine.ts'
import type { Batch } from '../../src/shard/messages/command.ts'
import type { CommandReply, ReadRow } from '../../src/shard/messages/request.ts'
import {
  digestObstacle,
  headsBetween,
  historyBetween,
  RangeDigest,
  type DigestRequest,
} from '../../src/shard/range-digest.ts'
import type { Change, ChangesPosition } from '../../src/shard/reads/changes.ts'
import type { RowFetch } from '../../src/shard/reads/row-fetch.ts'
import type { ScanRead } from '../../src/shard/reads/scan.ts'
import { metaKey, tableBounds, type TABLE } from '../../src/shard/rows/keys.ts'
import type { LargeFormat } from '../../src/shard/rows/large-rows.ts'
import { neededBySweep } from '../../src/shard/state/garbage.ts'
import { HeadCacheBudget } from '../../src/shard/state/head-cache-budget.ts'
import { decodeMeta, versionRanges, type MetaRow } from '../../src/shard/state/meta-row.ts'
import { scanPages, type Engine, type Row } from '../../src/storage/engine.ts'
import { MemoryStore } from '../storage/memory/memory-engine.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import { stateDigest, VersionsDigest } from './digest.ts'
import { CONF_STATE, descriptorOf, KEYSPACE, RULES, scanOf, SHARD } from './replica.ts'

const SEGMENT = segment(3)
const NO_KEY = '' as Key

export class JoinedReplica {
  readonly stored: Engine = new MemoryStore().open()
  readonly engine = joinedEngine(this.stored)
  machine: ShardMachine
  limits = NO_LIMITS
  index: IndexWriter | undefined
  /** Called with the result of each call of the machine's `apply`. */
  onStep: (result: AppliedEntry | ApplyWait) => Promise<void> | void = () => undefined
  private readonly cacheBytes: number
  private sequence = 0
  private writing: WriteBatch | undefined

  constructor(cacheBytes: number, large: LargeFormat) {
    this.cacheBytes = cacheBytes
    const position = { appliedIndex: 0, appliedTerm: 0 }
    const shard = { segment: SEGMENT, descriptor: descriptorOf(), confState: CONF_STATE }
    this.machine = ShardMachine.empty(
      { ...shard, ...position },
      new HeadCacheBudget(cacheBytes),
      evaluateOlderWrite,
    )
    this.machine.storeLargeAs(large)
  }

  async apply(batch: Batch): Promise<readonly CommandReply[]> {
    for (;;) {
      const { machine, limits } = this
      const result = machine.apply(machine.appliedIndex + 1, 1, batch, { limits })
      await this.onStep(result)
      if (result.kind === 'applied') return result.replies
      if (result.kind === 'needs') await this.fill(result.fetch)
      else if (result.kind === 'blocked') await this.flush()
    }
  }

  /** Returns the bytes written. */
  async flush(): Promise<number> {
    const bytes = await this.beginWrite()
    await this.finishWrite()
    return bytes
  }

  /** Stages a batch, which the engine gets only with `finishWrite`. Returns its bytes. */
  async beginWrite(): Promise<number> {
    await this.finishWrite()
    this.writing = new WriteBatch()
    this.machine.stage(++this.sequence, this.writing, this.index)
    return this.writing.byteSize
  }

  async finishWrite(): Promise<void> {
    if (this.writing === undefined) return
    await writeBatch(this.stored, this.writing)
    this.writing = undefined
    this.machine.cleanUpTo(this.sequence)
  }

  async restart(): Promise<void> {
    await this.flush()
    await this.load()
  }

  /** Writes only what precedes the next batch, and restarts. */
  async crashBeforeBatch(): Promise<void> {
    await this.beginWrite()
    const { stored, writing } = this
    const write = (batch: WriteBatch): Promise<void> =>
      batch === writing ? Promise.reject(new Error('crash')) : stored.write(batch)
    const failing = { ...joinedEngine(stored), snapshot: () => stored.snapshot(), write }
    await assert.rejects(writeBatch(failing, writing!), /crash/)
    this.writing = undefined
    await this.load()
  }

  private async load(): Promise<void> {
    const bounds = ShardMachine.loadBounds(SHARD, SEGMENT)
    const tables = await Promise.all(bounds.map((range) => this.engine.iterate(range)))
    const meta = (await this.engine.get(metaKey(SHARD)))!
    this.machine = ShardMachine.load(
      meta,
      tables,
      new HeadCacheBudget(this.cacheBytes),
      evaluateOlderWrite,
    )
  }

  /** Sweeps up to `limit` garbage lists. */
  async sweep(limit: number): Promise<void> {
    await this.flush()
    const { garbage } = this.machine
    const sweep = garbage.begin()
    if (sweep === undefined) return
    const lists = await this.engine.iterate({ ...sweep.bounds, limit })
    if (lists.every((list) => garbage.take(sweep, list)) && lists.length < limit) {
      garbage.takenAll(sweep)
    }
    const keys = garbage.requestHeads(sweep)
    const heads = await this.engine.multiGet(keys, undefined, neededBySweep(this.index))
    garbage.fill(sweep, heads, this.index)
    garbage.finish(sweep)
    await this.flush()
  }

  async rowAt(key: Key, at: number, rules = RULES): Promise<ReadRow> {
    const read = { kind: 'get', keyspace: KEYSPACE, keys: [key], at: timestamp(at) } as const
    let result = this.machine.getAt(read, rules)
    while (result.kind === 'needs') {
      const { fetch } = result
      await this.fill(fetch)
      result = this.machine.getAt(read, rules, fetch)
    }
    assert(result.kind === 'rows', `read of ${key} at ${at}: ${result.kind}`)
    return result.rows[0]!
  }

  /** One page of a scan of all keys. */
  async scan(at: number, parts: Partial<ScanRead> = {}): Promise<readonly ReadRow[]> {
    const planned = this.machine.planScan(scanOf({ keyspace: KEYSPACE, ...parts }), timestamp(at))
    assert(planned.kind === 'plan', `scan: ${planned.kind}`)
    const [reads, snapshot] = [planned.plan.page(), this.engine.snapshot()]
    let step = reads.next()
    while (step.done !== true) step = reads.next(await rowsOf(snapshot, step.value))
    await snapshot.close()
    return step.value.rows
  }

  async changes(since: number, maxBytes: number): Promise<Change[]> {
    const { machine, engine } = this
    const filter = { keyspace: KEYSPACE, range: descriptorOf().range, start: NO_KEY, end: NO_KEY }
    const searches = new ExportSearches()
    const changes: Change[] = []
    let from: ChangesPosition | undefined
    do {
      const query = { filter, since: timestamp(since), from, maxBytes }
      const page = await readChangePage(machine, engine, searches, query)
      assert(page.kind === 'page', 'the history is too old')
      changes.push(...page.changes)
      from = page.next
    } while (from !== undefined)
    return changes
  }

  /** The digests of the replicated state and of all retained versions. */
  async digests(): Promise<[state: string, versions: string]> {
    await this.flush()
    const meta = await this.meta()
    const digest = new VersionsDigest(meta)
    for (const range of versionRanges(meta)) {
      for await (const rows of scanPages(this.engine, { ...range, maxBytes: 20_000 })) {
        digest.add(rows)
      }
    }
    return [stateDigest(this.machine), digest.value()]
  }

  /** The replica check's digest; undefined if the engine cannot provide that state. */
  async rangeDigest(request: DigestRequest): Promise<string | undefined> {
    const meta = await this.meta()
    if (digestObstacle(meta, request) !== undefined) return undefined
    const { keyspace, start, end } = request
    const digest = new RangeDigest(request, meta)
    const needsValue = (key: Buffer, value: Buffer): boolean => digest.needsValue({ key, value })
    const history = { ...historyBetween(meta, keyspace, start, end), needsValue }
    digest.addHeads(await this.engine.iterate(headsBetween(meta, keyspace, start, end)))
    digest.addHistory(await this.engine.iterate(history))
    return `${digest.value} of ${digest.versions}`
  }

  /** The rows of these tables, as stored. */
  async rowsOf(...tables: (keyof typeof TABLE)[]): Promise<Row[]> {
    const rows = await Promise.all(tables.map((table) => this.stored.iterate(tableBounds(table))))
    return rows.flat()
  }

  private async meta(): Promise<MetaRow> {
    return decodeMeta((await this.engine.get(metaKey(SHARD)))!)
  }

  private async fill(fetch: RowFetch): Promise<void> {
    await loadInSlices(this.engine, fetch, this.limits, () => true)
  }
}
