/** Renews and releases reservations at the shards that hold them. */
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type OperationId, type Token } from '../../../base/ids.ts'
import { RESERVATION_LEASE_MS } from '../../../base/reservation-limits.ts'
import type { GatewayContext } from '../shared/context.ts'
import { participantsOf } from '../shared/shard-fragments.ts'

export function takesReservations({ cluster }: GatewayContext): boolean {
  return cluster.view.settings.reservationMaxMs > 0
}

/**
 * Sends one request to each shard of these tokens. `done` receives whether the operation still
 * holds a key in all of them, or the first error.
 */
export function sendToHolders(
  context: GatewayContext,
  { kind, id }: { readonly kind: 'renew' | 'release'; readonly id: OperationId },
  tokens: readonly Token[],
  deadlineMs: number,
  done: (isHeld: boolean | RingKvError) => void,
): void {
  const shards = participantsOf(context.shards, tokens)
  const results: (boolean | RingKvError)[] = []
  for (const { token } of shards) {
    const read = { kind, id, at: timestamp(0) } as const
    context.router.read(token, read, deadlineMs, (reply) => {
      if (results.push(reply instanceof RingKvError ? reply : reply.isHeld) < shards.length) return
      done(results.find((each) => each instanceof RingKvError) ?? !results.includes(false))
    })
  }
}

export function releaseKeys(
  context: GatewayContext,
  id: OperationId,
  tokens: readonly Token[],
): void {
  const deadlineMs = context.options.monotonic.monotonicMs() + RESERVATION_LEASE_MS
  sendToHolders(context, { kind: 'release', id }, tokens, deadlineMs, () => undefined)
}
