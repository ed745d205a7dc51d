/** The reads of an offline session: versions, including those of deleted keys, and receipts. */
import { keyBytes, keyspaceId } from '../../../base/ids.ts'
import { slicesOf } from '../../../base/iterators.ts'
import { addTo } from '../../../base/maps.ts'
import { decodeContext, peekContext } from '../../../versions/context.ts'
import type { WireRequest, WireResponse } from '../../dispatch/session.ts'
import { decodeWritten, type WireRow } from '../../wire/entries.ts'
import { decodeValue, typedValue } from '../../wire/values.ts'
import type { ClientCore } from '../client-core.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { inParts, KEYS_PER_REQUEST } from '../writes/batch.ts'
import {
  editsOf,
  idOf,
  sinceOf,
  type Base,
  type KeyState,
  type Receipt,
  type Receipts,
} from './offline-log.ts'

/** The session's reading of cluster time may be this much behind the time of a keyspace. */
const SKEW_MICROS = 1e6

/** The connection and the limits of one call, which all its requests share. */
export interface Call {
  readonly core: ClientCore
  /** That of the session. */
  readonly actor: string
  /** Whether a commit, also of a copy of the session, may have stored edits of this key. */
  readonly mayBeSent: (state: KeyState) => boolean
  readonly deadlineMs: number
  readonly signal: AbortSignal | undefined
}

/** Sends a read, to the leader of `target` if there is one. */
export function read<Result>(
  { core, deadlineMs, signal }: Call,
  request: WireRequest,
  target: KeyName | undefined,
  decode: (response: WireResponse) => Result,
): Promise<Result> {
  const route = target && { keyspace: target.keyspace, key: target.key }
  return core.invoke({ kind: 'read', request, ...route }, deadlineMs, signal, decode)
}

/** The timestamp of a new snapshot. */
export function beginSnapshot(call: Call): Promise<number> {
  const begin = { floor: call.core.dispatcher.newestTimestamp }
  return read(call, { begin }, undefined, (response) => response.begin?.timestamp ?? 0)
}

/** The version of each key at the timestamp `at`, by `idOf`. */
export async function readVersions(
  call: Call,
  names: readonly KeyName[],
  at: number,
  withCreation = false,
): Promise<Map<string, Base>> {
  const found = new Map<string, Base>()
  await inRequests(names, (part) => {
    const keys = part.map(({ key }) => keyBytes(key))
    const { keyspace } = part[0]!
    const request = { batchGet: { keyspace, keys, at, contextIfMissing: true, withCreation } }
    return read(call, request, part[0], ({ batchGet }) => {
      part.forEach((name, index) => found.set(idOf(name), baseOf(batchGet?.rows?.[index] ?? {})))
    })
  })
  return found
}

/** What the store knows about the log of one key. */
export interface Evidence {
  readonly receipts: Receipts
  /** The edits that the receipts do not cover may be stored all the same. */
  readonly isIncomplete: boolean
}

/**
 * The receipts for the logs of these keys at the timestamp `at`, or the newest for 0; by `idOf`.
 */
export async function readReceipts(
  call: Call,
  states: readonly KeyState[],
  at: number,
): Promise<Map<string, Evidence>> {
  const found = new Map(
    states.map((state) => [
      idOf(state),
      { receipts: new Map<string, Receipt>(), isIncomplete: false },
    ]),
  )
  const wanted = states.flatMap((state) =>
    [...new Set(editsOf(state).map(({ writer }) => writer))].map((writer) => ({
      ...state,
      writer,
    })),
  )
  /** Keys that were never fetched, with edits that may be older than their keyspace. */
  const early: KeyName[] = []
  await inRequests(wanted, (part) => {
    const ids = part.map((id) => ({ key: keyBytes(id.key), writer: Buffer.from(id.writer, 'hex') }))
    const request = { receipts: { keyspace: part[0]!.keyspace, ids, at } }
    return read(call, request, part[0], ({ receipts }) => {
      part.forEach((id, index) => {
        const evidence = found.get(idOf(id))!
        if (call.mayBeSent(id)) {
          evidence.isIncomplete = isOfOtherKeyspace(call, id, receipts?.originalKeyspaceId ?? 0)
          const since = id.base.context.length > 0 ? 0 : sinceOf(id)
          if (since > 0 && since + SKEW_MICROS < (receipts?.keyspaceCreatedAt ?? 0)) early.push(id)
        }
        const { sequence, ...written } = receipts?.receipts?.[index] ?? {}
        if (!sequence) return
        const { timestamp, outcome } = decodeWritten(written)
        evidence.receipts.set(id.writer, { sequence, timestamp, outcome })
      })
    })
  })
  if (early.length === 0) return found
  // A value may then have come with a copy of another keyspace.
  for (const [id, head] of await readVersions(call, early, at || (await beginSnapshot(call))))
    found.get(id)!.isIncomplete = head.timestamp > 0 && found.get(id)!.receipts.size === 0
  return found
}

/**
 * Whether the key was fetched from a keyspace that has since been replaced by the one with this id.
 * That may be a copy, with the values of the other but not its receipts.
 */
function isOfOtherKeyspace(
  { core }: Call,
  { key, base }: Pick<KeyState, 'key' | 'base'>,
  id: number,
): boolean {
  if (id === 0 || peekContext(base.context) === undefined) return false
  const context = decodeContext(keyspaceId(id), key, base.context)
  // An incarnation starts with the id of its cluster. A key without versions has none.
  const { clusterId = '' } = core.dispatcher
  return (
    context === undefined || (context.timestamp > 0 && !context.incarnation.startsWith(clusterId))
  )
}

/** Calls `send` for parts of `items`, each of which is in one keyspace and fits in a response. */
async function inRequests<Item extends KeyName>(
  items: readonly Item[],
  send: (part: readonly Item[]) => Promise<void>,
): Promise<void> {
  const byKeyspace = new Map<string, Item[]>()
  for (const item of items) addTo(byKeyspace, item.keyspace, item)
  const parts = [...byKeyspace.values()].flatMap((group) => slicesOf(group, KEYS_PER_REQUEST))
  await Promise.all(parts.map((part) => inParts(part, send)))
}

function baseOf(row: WireRow): Base {
  const value = typedValue(decodeValue(row.value))
  const timestamp = row.timestamp ?? 0
  const context = new Uint8Array(row.context ?? [])
  // The row of an expired value still has its expiry.
  const expiry = value === undefined ? 0 : (row.expiry ?? 0)
  const origin = { author: row.author || undefined, createdAt: row.createdAt || undefined }
  return { value, expiry, timestamp, context, ownAt: 0, createdBy: timestamp, ...origin }
}
