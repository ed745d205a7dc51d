/** Sends offline writes and reads receipts as the protocol defines them, without a session. */
import { errorCodeOfWire } from '../../../src/base/errors.ts'
import { typedValue } from '../../../src/client/wire/values.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { encodeValue } from '../../../src/net/wire/value-codec.ts'
import { offlineBaseOf } from '../../../src/versions/offline-base.ts'
import type { RigClient } from '../rig/rig-client.ts'

const STARTS = ['same', 'deleted', 'expired'] as const

export interface Write {
  readonly key: string
  readonly keyspace?: string
  /** Absent = a delete. */
  readonly value?: unknown
  readonly base?: unknown
  readonly context?: Uint8Array | undefined
  /** Each as writer, first and last. Default: the first edit of the writer `w`. */
  readonly edits?: readonly (readonly [string, number, number])[]
  readonly date: number
  readonly start?: (typeof STARTS)[number]
  readonly policy?: 'auto' | 'lww' | 'abort' | 'text'
  readonly expiry?: number
  readonly keepExpiry?: boolean
  readonly relative?: boolean
  readonly since?: number
  readonly ownAt?: number
  readonly createdBy?: number
  readonly tests?: readonly object[]
  readonly receiptsOnly?: boolean
}

export function writerOf(name: string): Buffer {
  return Buffer.from(name.padEnd(16, '.'))
}

export function operationOf(write: Write): wire.Operation.$Properties {
  const { start = 'same', edits = [['w', 1, 1]], policy, tests, expiry = 0, ...rest } = write
  const [value, base] = [write.value, write.base].map((it) =>
    it === undefined ? undefined : typedValue(it as never),
  )
  const offline = {
    edits: edits.map(([name, first, last]) => ({ writer: writerOf(name), first, last })),
    date: write.date,
    since: write.since ?? 0,
    start: STARTS.indexOf(start),
    relative: write.relative ?? false,
    ownAt: write.ownAt ?? 0,
    createdBy: write.createdBy ?? 0,
    receiptsOnly: write.receiptsOnly ?? false,
    tests: tests ? JSON.stringify(tests) : '',
    ...offlineBaseOf(base, value, start === 'same'),
  }
  const shared = {
    keyspace: rest.keyspace ?? '',
    key: Buffer.from(rest.key),
    context: rest.context ?? null,
    onConflict: policy ? wire.ConflictPolicy[`CONFLICT_POLICY_${policy.toUpperCase()}`] : 0,
    offline,
  }
  if (value === undefined) return { delete: shared }
  const keepExpiry = write.keepExpiry ?? offline.relative
  return { put: { ...shared, value: encodeValue(value), expiry, keepExpiry } }
}

export interface Committed {
  /** The outcomes, or the reasons of the conflicts, or the error's code; joined by commas. */
  readonly result: string
  readonly timestamp: number
  readonly error: wire.Error.$Properties | undefined
}

export async function commit(client: RigClient, ...writes: Write[]): Promise<Committed> {
  const then = writes.map(operationOf)
  const { transact, error } = await client.exchange({ transact: { header: client.header(), then } })
  if (error) {
    const conflicts = [...error.conflicts!, ...error.documentConflicts!]
    const reasons = conflicts.map(({ reason }) => reason).join()
    return { result: reasons || errorCodeOfWire(error.code!), timestamp: 0, error }
  }
  const result = transact!.results!.map(({ written }) => outcomeName(written!.outcome!)).join()
  return { result, timestamp: transact!.timestamp!, error: undefined }
}

/** Each as `sequence outcome timestamp`, or `none`. */
export async function receiptsOf(
  client: RigClient,
  ids: readonly (readonly [key: string, writer: string])[],
  options: { readonly keyspace?: string; readonly at?: number } = {},
): Promise<string[]> {
  const named = ids.map(([key, name]) => ({ key: Buffer.from(key), writer: writerOf(name) }))
  const { receipts } = await client.ask({ receipts: { ids: named, ...options } })
  return receipts!.receipts!.map(({ sequence, outcome, timestamp }) =>
    sequence ? `${sequence} ${outcomeName(outcome!)} ${timestamp}` : 'none',
  )
}

function outcomeName(outcome: number): string {
  return ['', 'APPLIED', 'MERGED', 'WON', 'LOST'][outcome]!
}
