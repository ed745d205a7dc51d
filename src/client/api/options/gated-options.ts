/**
 * The options of a write that older nodes would ignore or misreport, because they are new fields of
 * old requests. The client checks the cluster version before it sends one.
 */
import type { Feature } from '../../../base/features.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { WireRequest } from '../../dispatch/session.ts'

export interface GatedOption {
  readonly feature: Feature
  /** Its name in the error. */
  readonly what: string
}

type Operation = wire.Operation.$Properties

/** The option of a write that needs the newest feature; undefined if it has none. */
export function gatedOption(request: WireRequest, sessionActor: string): GatedOption | undefined {
  // All writes of a session's commit are offline writes.
  const first = request.transact?.then?.[0]
  if ((first?.put ?? first?.delete)?.offline)
    return { feature: 'offlineReceipts', what: 'the commit of an offline session' }
  if (hasOperation(request, isIfExists))
    return { feature: 'patchIfExists', what: 'a patch with ifExists' }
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
  if (body?.actor && body.actor !== sessionActor)
    return { feature: 'writeOptions', what: 'the actor of a single call' }
  if (!hasOperation(request, hasTtl)) return undefined
  return { feature: 'writeOptions', what: 'an increment with a TTL' }
}

/** Whether the request is such an operation, or is a transaction with one. */
function hasOperation(
  request: WireRequest,
  matches: (operation: Pick<Operation, 'patch' | 'increment'>) => boolean,
): boolean {
  const { transact, commit } = request
  return Boolean(
    matches(request) ||
    transact?.then?.some(matches) ||
    transact?.otherwise?.some(matches) ||
    commit?.writes?.some(matches),
  )
}

function hasTtl({ increment }: Pick<Operation, 'increment'>): boolean {
  return Boolean(increment?.ttlMicros)
}

function isIfExists({ patch }: Pick<Operation, 'patch'>): boolean {
  return Boolean(patch?.jsonPatchIfExists ?? patch?.mergePatchIfExists)
}
