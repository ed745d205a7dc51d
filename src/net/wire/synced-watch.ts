/**
 * A watch that starts with the current rows, for the SDK and the HTTP API. It scans in key order at
 * one timestamp, and then watches from that timestamp. Nodes keep no state for it, so it resumes on
 * any node from any of its tokens.
 *
 * A snapshot can be read only within the keyspace's retention. When it has used up a share of that,
 * the watch delivers the changes of the rows so far, and reads the rest from a new snapshot. The
 * changes of later keys are dropped, because the new snapshot is not older than any of them.
 */
import { hasCode, RingKvError } from '../../base/errors.ts'
import { keyOfBytes, type Key } from '../../base/ids.ts'
import { compareBytes } from '../../base/small-buffers.ts'
import type { wire } from './protobuf.ts'
import { bytesOf } from './request-context.ts'
import {
  decodeSyncToken,
  encodeSyncToken,
  isSyncToken,
  type SyncPosition,
  type SyncScope,
} from './sync-token.ts'

/** The age of the snapshot is checked between pages, so a slow consumer needs them short. */
const PAGE_ROWS = 256
/** The changes lag by up to two snapshots, and must stay within the retention too. */
const SNAPSHOTS_PER_RETENTION = 4
const NONE = new Uint8Array(0)

const START: SyncPosition = {
  keyspaceId: 0,
  retentionMs: 0,
  at: 0,
  after: NONE,
  earlierUpTo: NONE,
  nextAt: 0,
  hasAllRows: false,
  changes: NONE,
  resolved: 0,
}

interface Version {
  readonly keyBytes: Uint8Array
  readonly timestamp: number
}

export interface ScannedPage<Row> {
  readonly rows: readonly Row[]
  readonly cursor: Uint8Array
  readonly readAt: number
  readonly keyspaceId: number
  /** 0 = the node does not report it. */
  readonly retentionMs: number
}

/** The response to a poll. */
export interface Polled<Row> {
  readonly changes: readonly Row[]
  readonly token: Uint8Array
  readonly resolved: number
}

export interface WatchCalls<Row, Changes> {
  readonly clusterId: string
  scan(request: wire.ScanRequest.$Properties): Promise<ScannedPage<Row>>
  /** @param from where to start if `token` is empty */
  poll(token: Uint8Array, from: number): Promise<Changes>
  /** Is told of each row, and returns the token of the changes after it. */
  withRow?(token: Uint8Array, row: Row): Uint8Array
  /** Cluster time, in microseconds. */
  now(): number
}

/** In each kind, `token` resumes after the row or batch that has it. */
export type SyncBatch<Row, Changes> =
  | { readonly kind: 'rows'; readonly rows: readonly { row: Row; token: Uint8Array }[] }
  | { readonly kind: 'synced'; readonly timestamp: number; readonly token: Uint8Array }
  | ({ readonly kind: 'changes' } & Changes)

export class SyncedWatch<Row extends Version, Changes extends Polled<Row>> {
  /** Where the watch has resumed. */
  readonly start: SyncPosition
  private readonly calls: WatchCalls<Row, Changes>
  private readonly range: wire.ScanRequest.$Properties
  private readonly scope: SyncScope
  private position: SyncPosition
  private isSynced = false
  /** The resolved timestamp before the last poll. */
  private resolvedBefore = 0
  /** Continues the snapshot. Unlike `after`, it also passes deleted keys. */
  private cursor: Uint8Array = NONE
  /** When the snapshot was taken, in cluster time. That of an idle partition has an older `at`. */
  private takenAt: number
  /** The newest delivered version of each key, if it is above `resolved` and so may come again. */
  private readonly delivered = new Map<Key, number>()

  /** @throws RingKvError INVALID_ARGUMENT, WRONG_CLUSTER */
  constructor(request: wire.WatchRequest.$Properties, calls: WatchCalls<Row, Changes>) {
    const { key, prefix, start, end, partitionOf } = request
    const selection = [key, prefix, start, end, partitionOf].map(bytesOf)
    const token = bytesOf(request.token)
    this.calls = calls
    this.range = rangeOf(request)
    this.scope = { clusterId: calls.clusterId, selection }
    if (isSyncToken(token)) this.position = decodeSyncToken(this.scope, token)
    else {
      this.position = { ...START, changes: token }
      this.isSynced = token.length > 0
    }
    this.start = this.position
    this.takenAt = this.position.at
  }

  /** Resumes after the last batch; empty before the first. */
  get token(): Uint8Array {
    const { position } = this
    return this.isSynced || position.at === 0
      ? position.changes
      : encodeSyncToken(this.scope, position)
  }

  /** Resumes within the last batch of changes, given such a token for the changes alone. */
  tokenWithin(changes: Uint8Array): Uint8Array {
    if (this.isSynced) return changes
    return encodeSyncToken(this.scope, { ...this.position, changes, resolved: this.resolvedBefore })
  }

  next(): Promise<SyncBatch<Row, Changes>> {
    if (this.isSynced) return this.poll()
    if (this.isSnapshotOld()) this.advance({ nextAt: this.position.at })
    const { at, nextAt, hasAllRows, changes, resolved } = this.position
    if (hasAllRows) return resolved < at || changes.length === 0 ? this.poll() : this.finish()
    return nextAt !== 0 && resolved < at ? this.poll() : this.readPage()
  }

  /** Each snapshot yields at least one row, so the watch advances whatever the clocks say. */
  private isSnapshotOld(): boolean {
    const { after, earlierUpTo, nextAt, hasAllRows, retentionMs } = this.position
    if (retentionMs === 0 || nextAt !== 0 || hasAllRows) return false
    const isOld = this.calls.now() - this.takenAt > (retentionMs * 1000) / SNAPSHOTS_PER_RETENTION
    return isOld && compareBytes(after, earlierUpTo) > 0
  }

  private async readPage(): Promise<SyncBatch<Row, Changes>> {
    const { at, after, nextAt } = this.position
    const page = await this.scan(
      at === 0 || nextAt !== 0
        ? { after, floor: nextAt }
        : { at, ...(this.cursor.length > 0 ? { cursor: this.cursor } : { after }) },
    )
    if (at === 0) this.advance({ keyspaceId: page.keyspaceId, resolved: page.readAt })
    if (at === 0 || nextAt !== 0) {
      this.advance({ at: page.readAt, earlierUpTo: after, nextAt: 0 })
      this.takenAt = this.calls.now()
    }
    this.advance({ retentionMs: page.retentionMs })
    const rows = page.rows.map((row) => {
      const { changes } = this.position
      this.advance({
        after: new Uint8Array(row.keyBytes),
        changes: this.calls.withRow?.(changes, row) ?? changes,
      })
      return { row, token: this.token }
    })
    this.cursor = page.cursor
    if (page.cursor.length === 0) this.advance({ hasAllRows: true })
    return { kind: 'rows', rows }
  }

  /**
   * The name of the keyspace may have moved to another one since the last page. A last scan shows
   * that the gateway's token, which names its keyspace, is for the one that the rows came from.
   */
  private async finish(): Promise<SyncBatch<Row, Changes>> {
    const { at, after } = this.position
    await this.scan({ after, limit: 1, keysOnly: true })
    this.isSynced = true
    return { kind: 'synced', timestamp: at, token: this.token }
  }

  private async scan(request: wire.ScanRequest.$Properties): Promise<ScannedPage<Row>> {
    const page = await this.calls.scan({ ...this.range, limit: PAGE_ROWS, ...request })
    if (this.position.at === 0 || page.keyspaceId === this.position.keyspaceId) return page
    throw new RingKvError(
      'KEYSPACE_UNKNOWN',
      'the token belongs to another keyspace, or the watched one was replaced: start a new watch',
    )
  }

  private async poll(): Promise<SyncBatch<Row, Changes>> {
    const { changes: token, resolved } = this.position
    const response = await this.calls.poll(token, token.length > 0 ? 0 : resolved)
    this.resolvedBefore = resolved
    const changes = response.changes.filter((change) => this.admit(change))
    this.advance({ changes: response.token, resolved: Math.max(resolved, response.resolved) })
    if (response.resolved > resolved) {
      for (const [key, timestamp] of this.delivered)
        if (timestamp <= response.resolved) this.delivered.delete(key)
    }
    // The first response only issues a token, before any leader has been asked.
    if (token.length === 0 && changes.length === 0) return { kind: 'rows', rows: [] }
    // Rows that are still to come have versions below the resolved timestamp.
    const progress = this.isSynced ? response.resolved : 0
    return { ...response, kind: 'changes', changes, token: this.token, resolved: progress }
  }

  /** Whether the consumer lacks this change, and will not get it as a row. */
  private admit({ keyBytes, timestamp }: Version): boolean {
    const { at, after, earlierUpTo, nextAt, hasAllRows, resolved } = this.position
    if (!this.isSynced) {
      if (!hasAllRows && compareBytes(keyBytes, after) > 0) {
        this.advance({ nextAt: Math.max(nextAt, timestamp) })
        return false
      }
      if (timestamp <= at && compareBytes(keyBytes, earlierUpTo) > 0) return false
    }
    const key = keyOfBytes(keyBytes)
    if (timestamp <= (this.delivered.get(key) ?? resolved)) return false
    this.delivered.set(key, timestamp)
    return true
  }

  private advance(change: Partial<SyncPosition>): void {
    this.position = { ...this.position, ...change }
  }
}

/** A page's timestamp is from the cluster, so a node that finds it ahead has yet to catch up. */
export function pageFailed(error: unknown): never {
  throw hasCode(error, 'CLOCK_AHEAD') ? new RingKvError('NO_QUORUM', error.message) : error
}

export function rangeOf(request: wire.WatchRequest.$Properties): wire.ScanRequest.$Properties {
  const key = bytesOf(request.key)
  const common = { keyspace: request.keyspace ?? '', keyOrder: true }
  if (key.length > 0) {
    return { ...common, start: key, end: Buffer.concat([key, Buffer.of(0)]), partitionOf: key }
  }
  return {
    ...common,
    prefix: bytesOf(request.prefix),
    start: bytesOf(request.start),
    end: bytesOf(request.end),
    partitionOf: bytesOf(request.partitionOf),
  }
}

/** Copies what it keeps, since the response may be a view of a frame. */
export function scannedPageOf<Row>(
  page: wire.ScanResponse.$Properties,
  convert: (row: wire.Row.$Properties) => Row,
): ScannedPage<Row> {
  return {
    rows: (page.rows ?? []).map(convert),
    cursor: new Uint8Array(page.cursor ?? []),
    readAt: page.readAt ?? 0,
    keyspaceId: page.keyspaceId ?? 0,
    retentionMs: page.retentionMs ?? 0,
  }
}
