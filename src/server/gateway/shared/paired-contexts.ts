/**
 * A context vouches only for a value that its holder has sent or read. An editor saves its copy of
 * a document, and the write is merged with a colleague's change. With the context of the merged
 * version, the editor's next save would count as removing that change. So that context is returned
 * only together with the merged value.
 *
 * The result's plain context is marked as unseen instead, and a write with it is rejected. It is
 * not omitted, because a write without a context overwrites.
 */
import type { WriteOperation } from '../../../shard/messages/command.ts'
import { CONTEXT_OF_NOTHING, encodeContext, markedUnseen } from '../../../versions/context.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import { valuesEqual } from '../../../versions/value-codec.ts'
import type { Written } from '../codec/write-codec.ts'

/** @param result with the context of the new version, unless its value is unknown to the writer */
export function withPairedContexts(write: WriteOperation, result: Written): Written {
  const { value, context } = result
  if (context === undefined) {
    const unseen = { ...CONTEXT_OF_NOTHING, isUnseen: true } as const
    return { ...result, context: encodeContext(write.keyspace, write.key, unseen) }
  }
  const isAsSent = storesWhatItSent(write, result)
  if (isAsSent && value === undefined) return result
  return {
    ...result,
    context: isAsSent ? context : markedUnseen(context),
    valueContext: value === undefined ? undefined : context,
  }
}

function storesWhatItSent(write: WriteOperation, result: Written): boolean {
  const { outcome, value, timestamp } = result
  if (write.op !== 'put' && write.op !== 'delete') return false
  if (outcome !== 'MERGED') return outcome !== 'LOST'
  if (write.op === 'delete') return value === undefined
  // A put whose expiry has passed is a delete.
  return value === undefined ? hasPassed(write.expiry, timestamp) : valuesEqual(value, write.value)
}
