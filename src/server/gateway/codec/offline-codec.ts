/** Decodes what makes a put or delete the result of offline edits. */
import { invalid } from '../../../base/errors.ts'
import { WRITER_BYTES } from '../../../model/receipts.ts'

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeWriter(writer: Uint8Array | null | undefined): string {
  if (writer?.length !== WRITER_BYTES) throw invalid(`a writer must have ${WRITER_BYTES} bytes`)
  return Buffer.from(writer).toString('latin1')
}
