/** The loop of `Election.run`. */
import { onAbort } from '../api/abort.ts'
import type { JsonData } from '../wire/documents.ts'
import { acquire } from './acquire.ts'
import { failureText } from './failure-text.ts'
import type { HeldLock } from './held-lock.ts'
import { LeaseLost } from './lease-lost.ts'
import type { LockKey } from './lock-key.ts'

/** The pause after a term, in milliseconds. A leader that has resigned lets the others go first. */
const PAUSE_MS = 500

type Lead = (leadership: HeldLock) => unknown

export async function stayCandidate(
  key: LockKey,
  value: JsonData,
  lead: Lead,
  callerSignal: AbortSignal | undefined,
): Promise<void> {
  if (callerSignal?.aborted === true) return
  // The caller's reason may be any value, and this one is recognized when it is thrown.
  const stop = new AbortController()
  const { signal } = stop
  const unfollow = callerSignal && onAbort(callerSignal, () => stop.abort())
  try {
    for (;;) {
      const held = (await acquire(key, value, Infinity, signal))!
      const unsubscribe = onAbort(signal, () => held.stop())
      try {
        if (!signal.aborted) await serve(key, held, lead)
      } finally {
        unsubscribe()
        await held[Symbol.asyncDispose]()
      }
      await key.runtime.pause(PAUSE_MS, signal)
    }
  } catch (error) {
    if (!signal.aborted || error !== signal.reason) throw error
  } finally {
    unfollow?.()
  }
}

/** Resolves when the term is over and `lead` has settled. */
async function serve({ runtime, name }: LockKey, held: HeldLock, lead: Lead): Promise<void> {
  const { signal } = held
  const over = new Promise<void>((resolve) => void onAbort(signal, resolve))
  try {
    await lead(held)
    if (!signal.aborted) await over
  } catch (error) {
    // Reading `held.signal` checks the lease.
    const isOver = held.signal.aborted
    const isAbort = error === signal.reason || (error as Error | undefined)?.name === 'AbortError'
    if ((isOver && isAbort) || (error instanceof LeaseLost && error.isOf(held))) return
    if (!isOver && !runtime.isTransient(error)) throw error
    const message = `a term as the leader of "${name}" has failed: ${failureText(error)}`
    process.emitWarning(message, { code: 'RINGKV_LEADER_FAILED' })
  }
}
