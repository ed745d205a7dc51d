/** The memory that the values of a prepared transaction take, or will take. */
import type { PrepareRecord } from '../../txn/types.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import { isConditional } from './operation-costs.ts'
import { isEdit } from './rewrites.ts'
import type { WriteOperation } from '../messages/command.ts'
import type { ShardState } from '../state/shard-state.ts'

/** Fewer bytes than this count as none, because the request itself is charged as much. */
const COUNTED_BYTES_MIN = 4096

/** The bytes of the values in its intents and results. */
export function heldBytesOf({ intents, results }: PrepareRecord): number {
  let bytes = 0
  for (const { version } of intents) if (version.value) bytes += valueBytes(version.value)
  let counted: Set<Value | undefined> | undefined
  for (const { value } of results) {
    if (value === undefined || value.type === 'int') continue
    counted ??= new Set(intents.map(({ version }) => version.value))
    if (!counted.has(value)) bytes += valueBytes(value)
  }
  return bytes < COUNTED_BYTES_MIN ? 0 : bytes
}

/** An estimate of the stored bytes that the writes will rewrite. It reads no rows. */
export function expectedRewrites(state: ShardState, writes: readonly WriteOperation[]): number {
  let bytes = 0
  let counted: Set<string> | undefined
  for (const write of writes) {
    const { op, keyspace, key } = write
    if (op === 'put' ? !isConditional(write) : !isEdit(write)) continue
    if ((counted ??= new Set()).size === counted.add(`${keyspace}/${key}`).size) continue
    const entry = state.heads.peek(keyspace, key)
    bytes += entry?.valueBytes ?? Math.max(COUNTED_BYTES_MIN, state.meanRowBytes(keyspace))
  }
  return bytes < COUNTED_BYTES_MIN ? 0 : Math.ceil(bytes)
}
