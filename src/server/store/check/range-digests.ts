/**
 * Computes digests (checksums) of key ranges of this node's replicas for the replica consistency
 * check. This is slow, so it runs in the background: one small page at a time, rate-limited, from
 * an engine snapshot that is held for a single range only.
 *
 * The requester polls until the digest is ready. A job that is no longer polled is abandoned.
 */
import { hasCode } from '../../../base/errors.ts'
import type { KeyspaceId, ShardId } from '../../../base/ids.ts'
import { sleep } from '../../../base/sleep.ts'
import type { DigestResponse } from '../../../net/peer/check-codec.ts'
import {
  digestObstacle,
  headsBetween,
  historyBetween,
  placeAfter,
  RangeDigest,
  type DigestRequest,
} from '../../../shard/range-digest.ts'
import { metaKey } from '../../../shard/rows/keys.ts'
import { decodeMeta, type MetaRow } from '../../../shard/state/meta-row.ts'
import {
  reachedEnd,
  rowBytes,
  scanPages,
  type EngineReader,
  type Row,
} from '../../../storage/engine.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { rowLimitAfter } from '../snapshot/page-limit.ts'

/** Rows and bytes decoded in one step, which takes well under a millisecond. */
const PAGE = { limit: 256, maxBytes: 32 << 10 }
/** Maximum number of concurrent jobs. Each holds an engine snapshot. */
const JOBS_MAX = 4
/**
 * How long a job waits for the engine to reach the requested state, in milliseconds. The engine
 * normally trails the Raft log by a few seconds; a replica that lags longer returns no digest.
 */
const CATCH_UP_TIMEOUT_MS = 30_000
const POLL_INTERVAL_MS = 250
/** A job is abandoned when it has not been polled for this long, in milliseconds. */
const ABANDON_AFTER_MS = 10_000

interface Job {
  polledMs: number
  response: DigestResponse | undefined
  verifyIndex?: IndexVerifier | undefined
}

/** Checks heads that were read from an engine snapshot against the key index in that snapshot. */
export type IndexVerifier = (snapshot: EngineReader, heads: readonly Row[]) => Promise<void>

export interface RangeDigestsOptions extends NodeContext {
  /** Called in the turn in which the snapshot is taken. Returns undefined if there is no index. */
  readonly indexVerifier: (keyspace: KeyspaceId) => IndexVerifier | undefined
}

export class RangeDigests {
  private readonly options: RangeDigestsOptions
  private readonly jobs = new Map<string, Job>()

  constructor(options: RangeDigestsOptions) {
    this.options = options
  }

  /** Starts the job or polls it. A finished digest is returned once and then discarded. */
  poll(request: DigestRequest): DigestResponse {
    const jobKey = JSON.stringify(request)
    const polledMs = this.options.clock.monotonicMs()
    for (const [other, job] of this.jobs) if (this.isAbandoned(job)) this.jobs.delete(other)
    const existing = this.jobs.get(jobKey)
    if (existing !== undefined) {
      existing.polledMs = polledMs
      if (existing.response !== undefined) this.jobs.delete(jobKey)
      return existing.response ?? IN_PROGRESS
    }
    if (this.jobs.size < JOBS_MAX) {
      const job = { polledMs, response: undefined }
      this.jobs.set(jobKey, job)
      void this.runJob(job, request)
    }
    return IN_PROGRESS
  }

  private isAbandoned({ polledMs }: Job): boolean {
    return this.options.clock.monotonicMs() - polledMs > ABANDON_AFTER_MS
  }

  private async runJob(job: Job, request: DigestRequest): Promise<void> {
    const { engine, fatal } = this.options
    try {
      await this.waitForCatchUp(job, request)
      const snapshot = engine.snapshot()
      job.verifyIndex = this.options.indexVerifier(request.keyspace)
      try {
        const meta = await metaOf(snapshot, request.shard)
        const obstacle = digestObstacle(meta, request)
        job.response =
          obstacle === undefined
            ? await this.digest(job, request, snapshot, meta!)
            : { kind: obstacle }
      } finally {
        await snapshot.close()
      }
    } catch (error) {
      // The engine rejects reads during shutdown.
      if (!hasCode(error, 'SHUTTING_DOWN')) fatal(error)
    }
  }

  /** Waits up to `CATCH_UP_TIMEOUT_MS` for the engine to contain the requested state. */
  private async waitForCatchUp(job: Job, request: DigestRequest): Promise<void> {
    const { engine, clock, scheduler } = this.options
    const untilMs = clock.monotonicMs() + CATCH_UP_TIMEOUT_MS
    for (;;) {
      const meta = await metaOf(engine, request.shard)
      const shouldWait = digestObstacle(meta, request) === 'behind' && !this.isAbandoned(job)
      if (!shouldWait || clock.monotonicMs() > untilMs) return
      await sleep(scheduler, POLL_INTERVAL_MS)
    }
  }

  private async digest(
    job: Job,
    request: DigestRequest,
    reader: EngineReader,
    meta: MetaRow,
  ): Promise<DigestResponse> {
    const { keyspace, end, cutBytes } = request
    const digest = new RangeDigest(request, meta)
    let bytes = 0
    let { limit } = PAGE
    for (let { start } = request; ;) {
      const range = { ...headsBetween(meta, keyspace, start, end), ...PAGE, limit }
      const heads = await reader.iterate(range)
      limit = rowLimitAfter(heads, PAGE)
      const isLast = reachedEnd(range, heads)
      const next = isLast ? end : placeAfter(heads[heads.length - 1]!)
      digest.addHeads(heads)
      await job.verifyIndex?.(reader, heads)
      bytes += await this.throttle(heads)
      const needsValue = (key: Buffer, value: Buffer): boolean => digest.needsValue({ key, value })
      const history = { ...historyBetween(meta, keyspace, start, next), ...PAGE, needsValue }
      for await (const rows of scanPages(reader, history)) {
        digest.addHistory(rows)
        bytes += await this.throttle(rows)
        if (this.isAbandoned(job)) return IN_PROGRESS
      }
      if (isLast || next === undefined || (cutBytes > 0 && bytes >= cutBytes)) {
        const { value, versions, first, last } = digest
        const cut = isLast ? undefined : next
        return { kind: 'digest', digest: value, versions, bytes, end: cut, first, last }
      }
      if (this.isAbandoned(job)) return IN_PROGRESS
      start = next
    }
  }

  /** Charges the rows to the pacer and returns their size in bytes. */
  private async throttle(rows: readonly Row[]): Promise<number> {
    let bytes = 0
    for (const row of rows) bytes += rowBytes(row)
    await this.options.pacer.pace('replicaCheck', bytes)
    return bytes
  }
}

const IN_PROGRESS: DigestResponse = { kind: 'working' }

async function metaOf(
  reader: Pick<EngineReader, 'get'>,
  shard: ShardId,
): Promise<MetaRow | undefined> {
  const row = await reader.get(metaKey(shard))
  return row && decodeMeta(row)
}
