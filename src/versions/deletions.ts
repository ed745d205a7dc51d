/**
 * What counts as a deletion, and the rules that keep a write from undoing one that its writer has
 * not seen. Those do not apply under `lww`, where the later write wins over a deletion too. Under
 * no policy does an expiry that has passed remove an unseen write.
 */
import { hasPassed } from './expiry.ts'
import type { Missed } from './explain.ts'
import type { AnyVersion } from './outline.ts'
import type { Context } from './version.ts'
import type { IncomingWrite, WriteInput } from './write-input.ts'

/** Turns a put whose expiry has passed into a delete. */
export function withExpiredPutAsDelete(input: WriteInput): WriteInput {
  const { incoming, base } = input
  const { expiry } = incoming
  const isExpired = hasPassed(expiry, input.writeTimestamp)
  if (isExpired && incoming.keepExpiry !== true) {
    // A writer that repeats the expiry that it read asks for no change of it.
    const isRepeated = typeof base !== 'string' && base.expiry === expiry
    const change = isRepeated ? { keepExpiry: true } : { value: undefined }
    return { ...input, incoming: { ...incoming, ...change } }
  }
  return input
}

/**
 * Whether a merged put sets no expiry, and cannot mean to remove that of the head, because it has
 * not seen it.
 * @param base the version of the context, if history still has it
 */
export function missesNewExpiry(input: WriteInput, base: AnyVersion | undefined): boolean {
  return input.incoming.expiry === 0 && base?.expiry !== input.current!.expiry
}

/**
 * Whether a put would replace the expiry of the head with one that it may only have copied from its
 * base, as `{ ...row, value }` does. If the base has that expiry, the put asks for no change of it.
 */
export function mayRepeatExpiry({ current, incoming }: WriteInput): boolean {
  const { context, expiry, hasTtl } = incoming
  if (expiry === 0 || hasTtl === true || current?.value === undefined) return false
  const hasReadValue = typeof context !== 'string' && context.timestamp > 0 && !context.isAbsent
  return hasReadValue && expiry !== current.expiry
}

/** Whether a put sets no expiry, and its context says that its writer was shown none. */
export function missesHiddenExpiry({ context, expiry }: IncomingWrite): boolean {
  return typeof context !== 'string' && context.hidesExpiry === true && expiry === 0
}

/** Whether a put that wins under `lww` would remove an expiry, which it may not have been shown. */
export function mayWinOverExpiry({ policy, current, incoming }: WriteInput): boolean {
  if (policy !== 'lww' || current?.value === undefined || current.expiry === 0) return false
  return incoming.value !== undefined && incoming.expiry === 0
}

/** Whether a put has become a delete, and would remove a value that its writer has missed. */
export function expiresUnseenWrite({ incoming }: WriteInput, head: AnyVersion): boolean {
  const isExpiredPut = incoming.value === undefined && incoming.expiry !== 0
  return isExpiredPut && head.value !== undefined
}

/**
 * For a writer that found no value: whether the key has had none since. If one was created, deleted
 * and collected, the key is also as the writer saw it.
 */
export function hasStayedEmpty(input: WriteInput, context: Context): boolean {
  const { current, gcPoint } = input
  const since = current === undefined ? 0 : current.emptySince
  if (since === undefined) return false
  if (since > gcPoint) return context.timestamp >= since
  // An offline edit from before the GC point may itself be the value that was collected.
  return (input.incoming.dot?.counter ?? Infinity) > gcPoint
}

/** Whether the base had expired by the time that a reader last could have found it. */
export function mayHaveExpired(input: WriteInput, base: AnyVersion): boolean {
  const { writeTimestamp, baseSupersededAt = Infinity } = input
  return (
    base.value !== undefined && hasPassed(base.expiry, Math.min(baseSupersededAt, writeTimestamp))
  )
}

/** Whether the head has expired, and the writer has not read it since. */
export function missesExpiry(input: WriteInput, context: Context): boolean {
  const { current: head } = input
  if (input.policy === 'lww' || input.incoming.ifAbsent || head === undefined) return false
  // A tombstone that only repeats an expiry has a clock of its own, which the comparison sees.
  if (head.value !== undefined || head.expiry === 0 || head.emptySince !== undefined) return false
  return context.isAbsent !== true || context.timestamp !== head.timestamp
}

/**
 * If the value that the writer had read was deleted, and the key has a new one: since when.
 * @param base the version of the context, if history still has it
 */
export function recreationMissed(
  input: WriteInput,
  context: Context,
  base: AnyVersion | undefined,
): number | undefined {
  const { value, recreatedAt = 0 } = input.current!
  if (input.policy === 'lww' || value === undefined) return undefined
  // History would show a later deletion. An earlier time may be only a bound (successor.ts).
  if (base !== undefined && recreatedAt <= input.gcPoint && input.evaluation.datesCreations)
    return undefined
  const sawValue = base ? base.value !== undefined : context.timestamp > 0 && !context.isAbsent
  return sawValue && recreatedAt > context.timestamp ? recreatedAt : undefined
}

/**
 * Whether a merge must be refused. That includes a put of the unchanged base: its success would
 * tell the writer that the key still has a value, and give it the context of the deletion.
 */
export function undoesDeletion(input: WriteInput, { head, recreatedAt }: Missed): boolean {
  if (input.policy === 'lww' || input.policy === 'abort') return false
  if (recreatedAt !== undefined) return true
  return head.value === undefined && input.incoming.value !== undefined
}
