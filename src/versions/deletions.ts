/**
 * The rules that keep a write from undoing a deletion that its writer has not seen. An expiry
 * counts as one. They do not apply under `lww`, where the later write wins over a deletion too.
 */
import type { Missed } from './explain.ts'
import type { Context, Version } from './version.ts'
import type { WriteInput } from './write-input.ts'

/** Whether the head has expired, and the writer has not read it since. */
export function missesExpiry(input: WriteInput, context: Context): boolean {
  const { current: head } = input
  if (!respectsDeletions(input) || input.incoming.ifAbsent || head === undefined) return false
  if (head.value !== undefined || head.expiry === 0) return false
  return context.isAbsent !== true || context.timestamp !== head.timestamp
}

/**
 * If the value that the writer had read was deleted, and the key has a new one: since when.
 * @param base the version of the context, if history still has it
 */
export function recreationMissed(
  input: WriteInput,
  context: Context,
  base: Version | undefined,
): number | undefined {
  const { value, recreatedAt = 0 } = input.current!
  if (!respectsDeletions(input) || value === undefined) return undefined
  const sawValue = base ? base.value !== undefined : context.timestamp > 0 && !context.isAbsent
  return sawValue && recreatedAt > context.timestamp ? recreatedAt : undefined
}

/**
 * Whether a merge must be refused. That includes a put of the unchanged base: its success would
 * tell the writer that the key still has a value, and give it the context of the deletion.
 */
export function undoesDeletion(input: WriteInput, { head, recreatedAt }: Missed): boolean {
  if (!respectsDeletions(input) || input.policy === 'abort') return false
  if (recreatedAt !== undefined) return true
  return head.value === undefined && input.incoming.value !== undefined
}

function respectsDeletions({ policy, evaluation }: WriteInput): boolean {
  return policy !== 'lww' && evaluation.respectsDeletions
}
