/** The backup client on a rig cluster, and helpers that read whole exports with it. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import {
  ringRanges,
  type AdminTransport,
  type BackupClient,
  type ExportQuery,
} from '../../../src/client/api/admin/backup-client.ts'
import { ADMIN_SERVICE, type Method } from '../../../src/net/grpc/services.ts'
import type { AdminMethod } from '../../../src/net/wire/admin-calls.ts'
import { UndecodableRequest } from '../../../src/net/wire/request-check.ts'
import { backupMethods } from '../../../src/server/services/admin/backup-handlers.ts'
import { RowCursor, RowTally, type RowTotals } from '../../../src/versions/row-block.ts'
import type { RigNode } from './rig-node.ts'

type Methods = Record<string, (request: object, timeoutMs: number) => object | Promise<object>>

const TIMEOUT_MS = 5_000
const METHODS = new WeakMap<object, Methods>()

/**
 * Sends each call, encoded as on the wire, to the node that `choose` returns. It does not retry.
 */
export function rigTransport(choose: () => RigNode): AdminTransport {
  return {
    async call(name: AdminMethod, request: object) {
      const host = choose()
      if (!host.isUp) throw new RingKvError('NO_QUORUM', `node ${host.id} is down`)
      const { node } = host
      if (!METHODS.has(node)) METHODS.set(node, backupMethods(node) as unknown as Methods)
      const method = ADMIN_SERVICE[name] as unknown as Method<object, object>
      const decoded = method.requestDeserialize(method.requestSerialize(request))
      if (decoded instanceof UndecodableRequest) throw decoded.error
      const response = await new Promise<object>((resolve, reject) => {
        host.onDown(() => reject(new RingKvError('OUTCOME_UNKNOWN', `node ${host.id} went down`)))
        Promise.resolve(METHODS.get(node)![name]!(decoded, TIMEOUT_MS)).then(resolve, reject)
      })
      return method.responseDeserialize(method.responseSerialize(response))
    },
    close: () => undefined,
  }
}

/** All rows of an export, read from three ring ranges in parallel. */
export async function exportAll(
  client: BackupClient,
  query: Omit<ExportQuery, 'range'>,
): Promise<Buffer[]> {
  const parts = ringRanges(3).map(async (range) => {
    const rows: Buffer[] = []
    let cursor: string | undefined
    do {
      const page = await client.exportPage({ ...query, range, cursor })
      rows.push(...rowsOf(page.block))
      cursor = page.cursor
    } while (cursor !== undefined)
    return rows
  })
  return (await Promise.all(parts)).flat()
}

export function rowsOf(block: Uint8Array): Buffer[] {
  const rows: Buffer[] = []
  for (const cursor = new RowCursor(block); cursor.next();) rows.push(Buffer.from(cursor.row))
  return rows
}

export function opened(row: Uint8Array): RowCursor {
  const cursor = new RowCursor(row)
  assert.ok(cursor.next(), 'a row is empty')
  return cursor
}

/** The rows that are live at `at`, given a snapshot followed by the changes after it. */
export function liveAt(rows: readonly Buffer[], at: number): Buffer[] {
  const newest = new Map<string, RowCursor>()
  for (const row of rows.map(opened)) if (row.timestamp <= at) newest.set(row.key, row)
  return [...newest.values()].filter((row) => row.isLiveAt(at)).map(({ row }) => row)
}

export function totalsOf(rows: readonly Buffer[]): RowTotals {
  return new RowTally().addBlock(Buffer.concat(rows)).totals
}
