/**
 * Resolves an operation whose response was lost. The shards of its keys either know the outcome, or
 * fence the operation with an abort record so that it can never take effect. Only then is it
 * reported as aborted.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyOfBytes } from '../../../base/ids.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import type { ClientCore } from '../client-core.ts'
import { popOf } from '../options/list-options.ts'
import { decodeElements } from './lists.ts'
import type { Scalar } from '../../wire/values.ts'
import { formatOperationId, isOutcomeUnknown, type UnresolvedOperation } from '../../wire/errors.ts'

/** The result of `resolve`. */
export type Resolution =
  /**
   * The operation took effect at `timestamp`, in microseconds. For a pop, `elements` has what it
   * took, which is nothing if the list was empty. `succeeded` is false if it was a transaction
   * whose `else` branch wrote.
   */
  | {
      readonly outcome: 'committed'
      readonly timestamp: number
      readonly elements?: readonly Scalar[]
      readonly succeeded?: false
    }
  /**
   * The operation did not take effect and never will. That includes a transaction whose compares
   * selected a branch without writes. With `partial`, it was a deletion in batches that stopped
   * early, and may have deleted some keys.
   */
  | { readonly outcome: 'aborted'; readonly partial?: true }

const { OUTCOME_COMMITTED, OUTCOME_ABORTED } = wire.ResolveResponse.Outcome

/** Throws `OUTCOME_EXPIRED` if the shards no longer know the outcome, and the errors of a read. */
export async function resolveOperation(
  core: ClientCore,
  operation: UnresolvedOperation,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<Resolution> {
  if (!operation.keys.every(({ key }) => ArrayBuffer.isView(key))) {
    const message = 'each key of the operation must be a Uint8Array, which JSON does not preserve'
    throw invalid(message)
  }
  // Another cluster has never seen the id, and would report it as aborted.
  core.checkCluster('the operation', operation.clusterId)
  const { id } = operation
  const first = operation.keys[0]
  const pop = operation.pop && { ...first, ...popOf(operation.pop, operation.pop.count) }
  const request = {
    resolve: {
      id: {
        client: Buffer.from(id.client, 'hex'),
        sequence: id.sequence,
        expiry: id.expiry as number,
      },
      keys: operation.keys.map(({ keyspace, key }) => ({ keyspace, key })),
      ...(pop && { pop }),
      user: operation.user ?? '',
    },
  }
  const { outcome, timestamp, succeeded, elements } = await core.invoke(
    {
      kind: 'read',
      request,
      completes: true,
      ...(first === undefined ? {} : { keyspace: first.keyspace, key: keyOfBytes(first.key) }),
    },
    deadlineMs,
    signal,
    (response) => ({
      outcome: response.resolve?.outcome,
      timestamp: response.resolve?.timestamp ?? 0,
      succeeded: response.resolve?.succeeded ?? undefined,
      elements: response.resolve?.popped && decodeElements(response.resolve.popped),
    }),
  )
  const isDecided = outcome === OUTCOME_COMMITTED || outcome === OUTCOME_ABORTED
  if (isDecided && operation.partial === true) return { outcome: 'aborted', partial: true }
  if (outcome === OUTCOME_COMMITTED) {
    const { branch } = operation
    if (branch !== undefined && succeeded !== (branch === 'then')) return { outcome: 'aborted' }
    if (succeeded === false) return { outcome: 'committed', timestamp, succeeded }
    return { outcome: 'committed', timestamp, ...(elements && { elements }) }
  }
  if (outcome === OUTCOME_ABORTED) return { outcome: 'aborted' }
  throw new RingKvError(
    'OUTCOME_EXPIRED',
    `the outcome of operation ${formatOperationId(id)} is no longer known: ` +
      'it may have taken effect. Read its keys to check',
    operation,
  )
}

/** Keeps `resolve` from reporting a whole deletion as committed by one of its batches. */
export function markPartial(error: unknown): void {
  if (isOutcomeUnknown(error)) Object.assign(error.details, { partial: true })
}
