/** Keeps a keyspace's history from garbage collection while a revert reads it. */
import { hasCode } from '../base/errors.ts'
import type { AdminClient } from '../client/api/admin/admin-client.ts'

/** Lifetime of the protected timestamp, which bounds how long it outlives a killed kvctl. */
const LIFE_MS = 600_000
const RENEW_MS = 60_000

/**
 * Runs `work` under a protected timestamp at `at`. If the protection lapses, `work` is aborted: a
 * collected tombstone could hide that a key has changed.
 */
export async function withProtectedHistory(
  admin: AdminClient,
  { keyspace, at }: { readonly keyspace: string; readonly at: number },
  abort: AbortController,
  work: () => Promise<void>,
): Promise<void> {
  const hold = await admin.call('TakeHold', {
    keyspace,
    readAt: at,
    purpose: 'kvctl revert',
    lifeMs: LIFE_MS,
  })
  const id = hold.id
  const timer = setInterval(() => {
    // Other errors are transient, and garbage collection pauses while placement is unreachable.
    admin.call('RenewHold', { id, lifeMs: LIFE_MS }).catch((error: unknown) => {
      if (hasCode(error, 'NOT_FOUND')) abort.abort(error)
    })
  }, RENEW_MS)
  try {
    await work()
  } finally {
    clearInterval(timer)
    // It expires by itself if this fails.
    await admin.call('ReleaseHold', { id }).catch(() => undefined)
  }
}
