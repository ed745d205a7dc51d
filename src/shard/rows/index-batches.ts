/**
 * Bounds the rows of field indexes in an engine batch. One log entry can change millions of them.
 *
 * What does not fit is computed later and written in batches of its own: the puts before the batch
 * with the heads, and the deletes after it. At any moment, and so after any crash, the engine has
 * the rows of its heads and possibly extra ones.
 */
import { WriteBatch } from '../../storage/write-batch.ts'

/**
 * Adds the changes of one document in one index to those batches that it is given. Returns the
 * number of rows that it has examined.
 */
export type RowChange = (puts: WriteBatch | undefined, deletes: WriteBatch | undefined) => number

/** A batch is full once its changes have examined this many rows or added this many bytes. */
const BATCH = { rows: 16_000, bytes: 4 << 20 }

class IndexChanges {
  readonly deferred: RowChange[] = []
  private rows = 0
  private bytes = 0

  get isFull(): boolean {
    return this.rows >= BATCH.rows || this.bytes >= BATCH.bytes
  }

  apply(change: RowChange, puts: WriteBatch | undefined, deletes: WriteBatch | undefined): void {
    const batch = (puts ?? deletes)!
    const { byteSize } = batch
    this.rows += change(puts, deletes)
    this.bytes += batch.byteSize - byteSize
  }
}

const changesOf = new WeakMap<WriteBatch, IndexChanges>()

/** Returns false if the change is deferred. The batch's writer must call `partsOf`. */
export function changeRows(batch: WriteBatch, change: RowChange): boolean {
  let changes = changesOf.get(batch)
  if (changes === undefined) changesOf.set(batch, (changes = new IndexChanges()))
  const fits = !changes.isFull
  if (fits) changes.apply(change, batch, batch)
  else changes.deferred.push(change)
  return fits
}

/** The batches to write instead of this one, each after the last; undefined if it is complete. */
export function partsOf(batch: WriteBatch): Iterable<WriteBatch> | undefined {
  const deferred = changesOf.get(batch)?.deferred
  return deferred === undefined || deferred.length === 0 ? undefined : around(batch, deferred)
}

function* around(batch: WriteBatch, deferred: readonly RowChange[]): Generator<WriteBatch> {
  yield* batchesOf(deferred, 'puts')
  yield batch
  yield* batchesOf(deferred, 'deletes')
}

function* batchesOf(
  deferred: readonly RowChange[],
  kind: 'puts' | 'deletes',
): Generator<WriteBatch> {
  for (let next = 0; next < deferred.length;) {
    const [batch, changes] = [new WriteBatch(), new IndexChanges()]
    const [puts, deletes] = kind === 'puts' ? [batch, undefined] : [undefined, batch]
    while (next < deferred.length && !changes.isFull)
      changes.apply(deferred[next++]!, puts, deletes)
    yield batch
  }
}
