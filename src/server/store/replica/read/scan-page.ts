/** Reads one page of a scan (shard/reads/page-rows.ts) from an engine snapshot. */
import type { Refusal } from '../../../../flow/limits.ts'
import type { EngineReads, EngineRequest } from '../../../../shard/reads/page-rows.ts'
import type { EngineReader, Row, ScanRange } from '../../../../storage/engine.ts'
import { rejected, type ReadCall } from '../../../common/calls/calls.ts'
import { ROW_OBJECT_BYTES } from '../../../common/calls/row-bytes.ts'
import type { ReplicaEnvironment } from '../environment.ts'

/** The least charge for an engine read, in bytes, because its rows may be larger than the mean. */
const READ_BYTES_MIN = 128 << 10

/** What a read of up to `limit` rows is charged in the `reads` pool, in bytes. */
export function readBytes(
  { limit, maxBytes }: { readonly limit: number; readonly maxBytes: number },
  meanRowBytes: number,
): number {
  return (
    READ_BYTES_MIN + Math.min(maxBytes, Math.ceil(limit * meanRowBytes)) + limit * ROW_OBJECT_BYTES
  )
}

/** Whether the `reads` pool has room now. If not, the call is resumed in its turn, or refused. */
export function admitRead(
  call: ReadCall,
  { pools }: ReplicaEnvironment,
  isolated: (run: () => void) => void,
  resume: () => void,
): boolean {
  if (pools.reads.hasRoom) return true
  const done = (error?: Refusal): void => {
    if (error === undefined) isolated(resume)
    else isolated(() => call.onReadOutcome(rejected(error.code, error.message, error.details)))
  }
  pools.reads.wait({ call: { deadlineMs: call.deadlineMs }, done })
  return false
}

/**
 * Takes the snapshot synchronously, and holds `bytes` of the `reads` pool, which must have admitted
 * the call. Resolves with undefined if the call is abandoned before the page is complete.
 * @param extraBytes further bytes to hold, which may change with each step
 */
export async function readInSnapshot<Page>(
  reads: EngineReads<Page>,
  call: ReadCall,
  bytes: number,
  { engine, meters, pools }: Pick<ReplicaEnvironment, 'engine' | 'meters' | 'pools'>,
  extraBytes = (): number => 0,
): Promise<Page | undefined> {
  // A failed engine throws here too. Inside this async function, that fails the scan rather than
  // its caller.
  const snapshot = engine.snapshot()
  const charge = (): void => pools.reads.hold(snapshot, bytes + extraBytes())
  charge()
  try {
    let step = reads.next()
    while (step.done !== true) {
      const found = await rowsOf(snapshot, step.value)
      for (const rows of found) meters.scanRowsRead += rows.length
      if (call.isAbandoned === true) return undefined
      step = reads.next(found)
      charge()
    }
    return step.value
  } finally {
    await snapshot.close()
    pools.reads.release(snapshot)
  }
}

export function* rowsIn(ranges: readonly ScanRange[]): EngineReads<readonly Row[][]> {
  return yield ranges
}

export async function rowsOf(snapshot: EngineReader, request: EngineRequest): Promise<Row[][]> {
  if (request instanceof Promise) return request.then(() => [])
  if ('length' in request) return Promise.all(request.map((range) => snapshot.iterate(range)))
  const values = await snapshot.multiGet(request.keys, request.maxBytes, request.needsValue)
  return values.map((value, at) => (value === undefined ? [] : [{ key: request.keys[at]!, value }]))
}
