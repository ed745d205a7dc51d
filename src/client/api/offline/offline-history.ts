/** Reads the history of a key, with the clock of each version. */
import { hasCode } from '../../../base/errors.ts'
import { keyBytes } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { peekContext } from '../../../versions/context.ts'
import type { Version } from '../../../versions/version.ts'
import { decodeValue, typedValue } from '../../wire/values.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { read, type Call } from './offline-fetch.ts'

/** Pages double up to this size, so that a search that ends early downloads little. */
const VERSIONS_PER_PAGE = 128

export type PastVersion = Pick<
  Version,
  'timestamp' | 'clock' | 'value' | 'editedSince' | 'prunedDot'
>

export class HistoryReader {
  private readonly call: Call
  private readonly target: KeyName

  constructor(call: Call, target: KeyName) {
    this.call = call
    this.target = target
  }

  /** The key's retained versions at or below `newest`, newest first. */
  async *versionsFrom(newest: number): AsyncGenerator<PastVersion> {
    for (let at = newest, limit = 2; ; limit = Math.min(2 * limit, VERSIONS_PER_PAGE)) {
      const page = await this.page(at, limit)
      const rows = page?.rows ?? []
      for (const row of rows) {
        const context = peekContext(row.context ?? new Uint8Array(0))
        if (context === undefined) return
        const { timestamp, clock } = context
        const { editedSince, prunedDot: dot } = row
        yield {
          timestamp,
          clock,
          value: typedValue(decodeValue(row.value)),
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
    const page = await this.page(timestamp - 1, 1)
    return page !== undefined && !page.rows?.length
  }

  /** Undefined if the history at `at` has been garbage collected. */
  private async page(
    at: number,
    limit: number,
  ): Promise<wire.HistoryResponse.$Properties | undefined> {
    const { keyspace, key } = this.target
    const request = { history: { keyspace, key: keyBytes(key), limit, at } }
    try {
      return await read(this.call, request, this.target, (response) => response.history ?? {})
    } catch (error) {
      if (hasCode(error, 'SNAPSHOT_TOO_OLD')) return undefined
      throw error
    }
  }
}
