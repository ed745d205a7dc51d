/** Renews and releases reservations at the shards that hold them. */
import { timestamp, type OperationId, type Token } from '../../../base/ids.ts'
import { RESERVATION_LEASE_MS } from '../../../base/reservation-limits.ts'
import type { GatewayContext } from '../shared/context.ts'
import { ShardCaller } from '../shared/shard-caller.ts'
import { participantsOf } from '../shared/shard-fragments.ts'

export function takesReservations({ cluster }: GatewayContext): boolean {
  return cluster.view.settings.reservationMaxMs > 0
}

/**
 * Sends one request to each shard of these tokens. Returns whether the operation still holds a key
 * in all of them.
 */
export async function sendToHolders(
  call: ShardCaller,
  { kind, id }: { readonly kind: 'renew' | 'release'; readonly id: OperationId },
  tokens: readonly Token[],
): Promise<boolean> {
  const shards = participantsOf(call.context.shards, tokens)
  const read = { kind, id, at: timestamp(0) } as const
  const replies = await Promise.all(shards.map(({ token }) => call.read(token, read)))
  return replies.every(({ isHeld }) => isHeld)
}

/** Does not wait for the shards, because a lost release only lets a lease run out. */
export function releaseKeys(
  { context, scope }: Pick<ShardCaller, 'context' | 'scope'>,
  id: OperationId,
  tokens: readonly Token[],
): void {
  const call = new ShardCaller(context, context.nowMs + RESERVATION_LEASE_MS, scope)
  call.ignore(sendToHolders(call, { kind: 'release', id }, tokens))
}
