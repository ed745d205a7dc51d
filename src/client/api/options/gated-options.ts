/**
 * The options of a write that nodes before release 0.9.0 would ignore, because they are new fields
 * of old requests. Only the client can refuse them, so it checks the cluster version first.
 */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { WireRequest } from '../../dispatch/session.ts'

/** Names the first such option of a write; undefined if it has none. */
export function gatedOption(request: WireRequest, sessionActor: string): string | undefined {
  const { transact, commit } = request
  const body =
    request.put ??
    transact ??
    commit ??
    request.delete ??
    request.increment ??
    request.listAppend ??
    request.listPrepend ??
    request.listRemove ??
    request.listPop ??
    request.deleteRange
  if (body?.actor && body.actor !== sessionActor) return 'the actor of a single call'
  const hasOne =
    request.increment?.ttlMicros ||
    transact?.then?.some(hasTtl) ||
    transact?.otherwise?.some(hasTtl) ||
    commit?.writes?.some(hasTtl)
  return hasOne ? 'an increment with a TTL' : undefined
}

function hasTtl({ increment }: wire.Operation.$Properties): boolean {
  return Boolean(increment?.ttlMicros)
}
