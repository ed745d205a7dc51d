/**
 * Builds the rejection of a command whose writes conflict. The message lists the keys, because the
 * abort record stores only the message and not the explanations. Since it is stored, the message
 * must not change (see txn/stored-messages.ts).
 */
import { keyText } from '../../base/ids.ts'
import { describeValue } from '../../base/describe-value.ts'
import type { Rejection, RejectedWrite } from '../../txn/types.ts'
import { describePointer } from '../../versions/json/text.ts'
import { truncateExplanation, sideBoundsOf } from '../../versions/truncate-explanation.ts'

/** Maximum number of keys listed in the message, about as many as fit in an abort record. */
const NAMED_MAX = 3

/** @param rejected one item per key whose conflict could not be resolved; at least one */
export function conflictRejection(rejected: readonly RejectedWrite[]): Rejection {
  const bounds = sideBoundsOf(rejected.length)
  const conflicts = rejected.map((each) => ({
    ...each,
    conflict: truncateExplanation(each.conflict, bounds),
  }))
  return { code: 'CONFLICT', message: messageOf(rejected), conflicts }
}

/** What a client is told instead, if every write has required its key to be absent. */
export function takenKeysMessage(rejected: readonly RejectedWrite[]): string | undefined {
  if (rejected.length === 0 || rejected.some(({ conflict }) => conflict.reason !== 'EXISTS'))
    return undefined
  return rejected.length === 1
    ? `key ${keysOf(rejected)} already has a value, but the write requires it to be absent`
    : `keys ${keysOf(rejected)} already have values, but the writes require them to be absent`
}

function keysOf(rejected: readonly RejectedWrite[]): string {
  const names = rejected.slice(0, NAMED_MAX).map(({ key }) => `"${describeValue(keyText(key))}"`)
  const more = rejected.length - names.length
  return names.join(', ') + (more > 0 ? ` and ${more} more` : '')
}

function messageOf(rejected: readonly RejectedWrite[]): string {
  const keys = keysOf(rejected)
  return rejected.length === 1
    ? `the write of key ${keys} conflicts with what is stored${fieldsOf(rejected[0]!)}`
    : `the writes of keys ${keys} conflict with what is stored`
}

/** Names the conflicting fields of a document. */
function fieldsOf({ conflict: { detail } }: RejectedWrite): string {
  if (detail?.kind !== 'fields') return ''
  const paths = detail.fields.slice(0, NAMED_MAX).map(({ path }) => describePointer(path))
  const more = detail.count - paths.length
  return ` at ${paths.join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
