/** Reads one page of a scan (shard/reads/page-rows.ts) from an engine snapshot. */
import type { EngineReads, EngineRequest } from '../../shard/reads/page-rows.ts'
import type { EngineReader, Row } from '../../storage/engine.ts'
import type { ReplicaEnvironment } from './environment.ts'

/** Takes the snapshot synchronously. */
export async function readInSnapshot<Page>(
  reads: EngineReads<Page>,
  { engine, meters }: Pick<ReplicaEnvironment, 'engine' | 'meters'>,
): Promise<Page> {
  // A failed engine throws here too. Inside this async function, that fails the scan rather than
  // its caller.
  const snapshot = engine.snapshot()
  try {
    let step = reads.next()
    while (step.done !== true) {
      const found = await rowsOf(snapshot, step.value)
      for (const rows of found) meters.scanRowsRead += rows.length
      step = reads.next(found)
    }
    return step.value
  } finally {
    await snapshot.close()
  }
}

async function rowsOf(snapshot: EngineReader, request: EngineRequest): Promise<Row[][]> {
  if ('length' in request) return Promise.all(request.map((range) => snapshot.iterate(range)))
  const values = await snapshot.multiGet(request.keys, request.maxBytes)
  return values.map((value, at) => (value === undefined ? [] : [{ key: request.keys[at]!, value }]))
}
