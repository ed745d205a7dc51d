/**
 * The backup and restore calls of the Admin service. All are idempotent, so the caller may retry
 * after any transient error or `OUTCOME_UNKNOWN`. See docs/internals/backup.md.
 */
import type {
  BackupAccess,
  BackupMetadata,
  KeyspaceOptions,
} from '../../../model/backup-metadata.ts'
import type { CollectionSpec } from '../../../model/collections.ts'
import { keyBytes, TOKEN_END } from '../../../base/ids.ts'
import type { AdminFields, AdminMethod, AdminResponse } from '../../../net/wire/admin-calls.ts'
import { encodePartition } from '../../../net/wire/partition-codec.ts'
import { encodePolicy } from '../../../net/wire/policy-codec.ts'
import { decodeCollection, encodeIndex } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { ROW_FORMAT, RowTally, type RowTotals } from '../../../versions/row-block.ts'

/** Delivers Admin calls to a cluster. */
export interface AdminTransport {
  call<Name extends AdminMethod>(name: Name, request: object): Promise<AdminResponse<Name>>
  close(): void
}

/** The ring tokens [start, end). It need not match any shard. */
export interface RingRange {
  readonly start: number
  readonly end: number
}

export interface ExportQuery {
  readonly keyspace: number
  readonly range: RingRange
  /** The snapshot's timestamp, or the inclusive end of the interval. */
  readonly at: number
  /** If set, export every version in (after, at] instead of the keys that are live at `at`. */
  readonly after?: number | undefined
  /** From the previous page. It stays valid across splits, moves and restarts. */
  readonly cursor?: string | undefined
  /** Approximate size of a page: 1 MiB by default, at most 4 MiB. */
  readonly maxBytes?: number | undefined
}

export interface ExportPage {
  /** May be empty even if more pages follow. */
  readonly block: Uint8Array
  /** Undefined = the range is complete. */
  readonly cursor: string | undefined
}

export interface ImportOptions extends KeyspaceOptions {
  /** Identifies the import, so that a repeated call returns the same hidden keyspace. */
  readonly label: string
  /** The moment that is restored. Every imported row must be live at it. */
  readonly asOf: number
  /** `lastKeyspaceId` of the newest metadata of the source cluster. */
  readonly lastSourceId: number
  readonly note?: string
  readonly collections?: readonly CollectionSpec[]
}

export interface FinishedImport {
  readonly totals: RowTotals
  /** The timestamp that `publish` needs. */
  readonly finishedAt: number
}

export type BackupInfo = Pick<
  wire.BackupInfo,
  'name' | 'at' | 'maxAgeMs' | 'backedUpTo' | 'staleAfterMs' | 'now' | 'problem'
>
export type ImportInfo = wire.ImportInfo
/** The hidden keyspaces, and the facts about the cluster that a restore plan needs. */
export type ClusterFacts = wire.ListImportsResponse

/** Divides the ring into `parts` equal ranges, for parallel exports. */
export function ringRanges(parts: number): RingRange[] {
  const bound = (part: number): number => Math.floor((part * TOKEN_END) / parts)
  return Array.from({ length: parts }, (_, part) => ({ start: bound(part), end: bound(part + 1) }))
}

export class BackupClient {
  private readonly transports: readonly AdminTransport[]
  private turn = 0

  /** Exports and imports take turns over `transports`. All other calls use the first. */
  constructor(transports: readonly AdminTransport[]) {
    this.transports = transports
  }

  close(): void {
    for (const transport of this.transports) transport.close()
  }

  async listBackups(): Promise<BackupInfo[]> {
    return (await this.call('ListBackups')).backups as BackupInfo[]
  }

  /**
   * The metadata at `at` (default now), with the keyspace events in (`after`, `at`]. Throws
   * `SNAPSHOT_TOO_OLD` if placement no longer has all those events.
   */
  async metadata(interval: { after?: number; at?: number } = {}): Promise<BackupMetadata> {
    return JSON.parse((await this.call('ExportMetadata', interval)).json) as BackupMetadata
  }

  /**
   * Reads one page. The versions of a key arrive in timestamp order. Throws `SNAPSHOT_TOO_OLD` if
   * the history is gone or a shard recovery may have lost part of it, and `KEYSPACE_UNKNOWN`.
   */
  async exportPage(query: ExportQuery): Promise<ExportPage> {
    const { block, cursor } = await this.spread('ExportRows', exportRequest(query))
    return { block, cursor: cursorText(cursor) }
  }

  /** The totals of the rows that `exportPage` would return, computed by the nodes. */
  async totals(query: Omit<ExportQuery, 'cursor'>): Promise<RowTotals> {
    const tally = new RowTally()
    let cursor: string | undefined
    do {
      const request = { ...exportRequest({ ...query, cursor }), totalsOnly: true }
      const response = await this.spread('ExportRows', request)
      tally.addTotals(response.totals as RowTotals)
      cursor = cursorText(response.cursor)
    } while (cursor !== undefined)
    return tally.totals
  }

  /**
   * The `ScanDigest` of a keyspace, read from the shard leaders. Throws like `exportPage`.
   */
  async digest(keyspace: number, at: number): Promise<RowTotals> {
    const tally = new RowTally()
    const range = { start: 0, end: TOKEN_END }
    let cursor: string | undefined
    do {
      const request = { ...exportRequest({ keyspace, at, range, cursor }), digestOnly: true }
      const response = await this.call('ExportRows', request)
      tally.addTotals(response.digest as RowTotals)
      cursor = cursorText(response.cursor)
    } while (cursor !== undefined)
    return tally.totals
  }

  /** The definitions in a live keyspace that the user may see. */
  async collections(keyspace: string): Promise<CollectionSpec[]> {
    const { collections } = await this.call('ListCollections', { keyspace, withoutProgress: true })
    return collections.map(decodeCollection)
  }

  /** Creates a hidden keyspace. Throws `CLOCK_AHEAD` if `asOf` is in this cluster's future. */
  beginImport({
    partition,
    policy,
    collections: specs = [],
    ...rest
  }: ImportOptions): Promise<ImportInfo> {
    const rules = { partition: encodePartition(partition), policy: encodePolicy(policy) }
    const collections = specs.map(({ name, prefix, merge, indexes, superseded = [] }) => ({
      name,
      prefix: keyBytes(prefix),
      merge: { rules: [...merge] },
      indexes: indexes.map(encodeIndex),
      superseded: [...superseded],
    }))
    return this.call('BeginImport', { ...rest, ...rules, collections })
  }

  /**
   * Loads rows of any shards. Each key must have one row, which may be sent any number of times.
   * Throws `INVALID_ARGUMENT`, `KEY_INVALID` or `VALUE_TOO_LARGE` before any row is written, and
   * `CONFLICT` after `finishImport`.
   */
  async importRows(keyspace: number, block: Uint8Array): Promise<void> {
    await this.spread('ImportRows', { format: ROW_FORMAT, keyspace, block })
  }

  /** Closes a hidden keyspace to further rows, and counts what the shards have stored. */
  async finishImport(keyspace: number): Promise<FinishedImport> {
    const tally = new RowTally()
    let finishedAt = 0
    const finishRange = async (range: RingRange): Promise<void> => {
      let cursor: Uint8Array | undefined
      do {
        const response = await this.spread('FinishImport', { keyspace, ...range, cursor })
        tally.addTotals(response.totals as RowTotals)
        finishedAt = Math.max(finishedAt, response.finishedAt)
        cursor = response.cursor
      } while (cursor.length > 0)
    }
    const { shardStarts } = await this.call('ListImports')
    const ends = [...shardStarts.slice(1), TOKEN_END]
    await Promise.all(ends.map((end, i) => finishRange({ start: shardStarts[i] ?? 0, end })))
    return { totals: tally.totals, finishedAt }
  }

  /**
   * Adds the users and roles, and overwrites those with the same names, except the caller. Other
   * users and roles stay. Needs the `security` permission too.
   */
  async importAccess(access: BackupAccess): Promise<void> {
    await this.call('ImportAccess', { accessJson: JSON.stringify(access) })
  }

  call<Name extends AdminMethod>(
    name: Name,
    request: AdminFields<Name> = {},
  ): Promise<AdminResponse<Name>> {
    return this.transports[0]!.call(name, request)
  }

  private spread<Name extends AdminMethod>(
    name: Name,
    request: object,
  ): Promise<AdminResponse<Name>> {
    return this.transports[this.turn++ % this.transports.length]!.call(name, request)
  }
}

function exportRequest({ range, cursor, ...query }: ExportQuery): object {
  const known = { format: ROW_FORMAT, knowsReceipts: true }
  return { ...query, ...range, ...known, cursor: Buffer.from(cursor ?? '', 'base64url') }
}

function cursorText(cursor: Uint8Array): string | undefined {
  return cursor.length === 0 ? undefined : Buffer.from(cursor).toString('base64url')
}
