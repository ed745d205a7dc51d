/** Waits until a newly started cluster is available. */
import { setTimeout as pause } from 'node:timers/promises'
import { messageOf } from '../../base/message-of.ts'
import { systemClock } from '../../base/clock.ts'
import { AdminClient } from '../../client/api/admin/admin-client.ts'
import type { CredentialFiles } from '../../security/credentials.ts'

const POLL_INTERVAL_MS = 500

/**
 * Resolves when `nodes` nodes are up and every shard has a leader. After `timeoutMs`, throws an
 * error that states what is missing.
 * @param waiter may end the wait early by throwing
 */
export async function awaitServing(
  endpoints: readonly string[],
  nodes: number,
  timeoutMs: number,
  tls?: CredentialFiles,
  waiter?: { throwIfAborted(): void; throwIfFailed?(): Promise<void> },
): Promise<void> {
  const giveUpAt = systemClock.monotonicMs() + timeoutMs
  const admin = new AdminClient(endpoints, { timeoutMs: 5000, tls })
  let missing = ''
  try {
    while (systemClock.monotonicMs() < giveUpAt) {
      waiter?.throwIfAborted()
      missing = await whatIsMissing(admin, nodes)
      if (missing === '') return
      await waiter?.throwIfFailed?.()
      await pause(POLL_INTERVAL_MS)
    }
  } finally {
    admin.close()
  }
  throw new Error(
    `the cluster is not available after ${timeoutMs / 1000} s: ${missing}; ` +
      'see "ringkv-deploy status" and "logs" for details',
  )
}

/** Empty if `nodes` nodes are up and every shard has a leader. */
export async function whatIsMissing(admin: AdminClient, nodes: number): Promise<string> {
  try {
    const { nodesUp, shards, shardsWithLeader } = await admin.call('Status')
    if (nodesUp < nodes) return `${nodesUp} of ${nodes} nodes are up`
    const isLed = shards > 0 && shardsWithLeader >= shards
    return isLed ? '' : `${shardsWithLeader} of ${shards} shards have a leader`
  } catch (error) {
    return messageOf(error)
  }
}
