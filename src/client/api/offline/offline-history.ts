/** Reads the history of a key, with the clock of each version. */
import { hasCode } from '../../../base/errors.ts'
import { keyBytes, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { peekContext } from '../../../versions/context.ts'
import type { Version } from '../../../versions/version.ts'
import { decodeValue, typedValue } from '../../wire/values.ts'
import type { ClientCore } from '../client-core.ts'
import type { CallOptions } from '../options/options.ts'

const VERSIONS_PER_PAGE = 100

export interface PastVersion extends Pick<
  Version,
  'timestamp' | 'clock' | 'author' | 'value' | 'editedSince' | 'prunedDot'
> {
  /** Expiry timestamp; 0 = never. */
  readonly expiry: number
}

/** All requests of one reader share a deadline. */
export class HistoryReader {
  private readonly core: ClientCore
  private readonly target: { readonly keyspace: string; readonly key: Key }
  private readonly deadlineMs: number
  private readonly signal: AbortSignal | undefined

  constructor(core: ClientCore, { keyspace, key }: HistoryReader['target'], options: CallOptions) {
    this.core = core
    this.target = { keyspace, key }
    this.deadlineMs = core.deadline(options)
    this.signal = options.signal
  }

  /** The key's retained versions at or below `newest`, newest first. */
  async *versionsFrom(newest: number): AsyncGenerator<PastVersion> {
    for (let at = newest; ;) {
      const page = await this.page(at)
      const rows = page?.rows ?? []
      for (const row of rows) {
        const context = peekContext(row.context ?? new Uint8Array(0))
        if (context === undefined) return
        const { timestamp, clock } = context
        const { author, editedSince, prunedDot: dot } = row
        yield {
          timestamp,
          clock,
          author: author ?? '',
          value: typedValue(decodeValue(row.value)),
          expiry: row.expiry ?? 0,
          ...(editedSince ? { editedSince } : undefined),
          ...(dot && { prunedDot: { actor: dot.actor ?? '', counter: dot.counter ?? 0 } }),
        }
        at = timestamp - 1
      }
      if (rows.length === 0 || page?.complete === true) return
    }
  }

  /** Whether the key certainly had no version before this one. */
  async startsWith({ timestamp }: PastVersion): Promise<boolean> {
    const page = await this.page(timestamp - 1)
    return page !== undefined && !page.rows?.length
  }

  /** Undefined if the history at `at` has been garbage collected. */
  private async page(at: number): Promise<wire.HistoryResponse.$Properties | undefined> {
    const { keyspace, key } = this.target
    const request = { history: { keyspace, key: keyBytes(key), limit: VERSIONS_PER_PAGE, at } }
    try {
      return await this.core.invoke(
        { kind: 'read', request, keyspace, key },
        this.deadlineMs,
        this.signal,
        (response) => response.history ?? {},
      )
    } catch (error) {
      if (hasCode(error, 'SNAPSHOT_TOO_OLD')) return undefined
      throw error
    }
  }
}
