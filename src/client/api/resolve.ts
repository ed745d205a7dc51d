/**
 * Resolves an operation whose response was lost. The shards of its keys either know the outcome, or
 * fence the operation with an abort record so that it can never take effect. Only then is it
 * reported as aborted.
 */
import { RingKvError } from '../../base/errors.ts'
import { keyOfBytes } from '../../base/ids.ts'
import { wire } from '../../net/wire/protobuf.ts'
import type { ClientCore } from './client-core.ts'
import { formatOperationId, type UnresolvedOperation } from '../wire/errors.ts'

/** The result of `resolve`. */
export type Resolution =
  /** The operation took effect at `timestamp`, in microseconds. */
  | { readonly outcome: 'committed'; readonly timestamp: number }
  /** The operation did not take effect and never will. */
  | { readonly outcome: 'aborted' }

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
    throw new RingKvError('INVALID_ARGUMENT', message)
  }
  // Another cluster has never seen the id, and would report it as aborted.
  core.checkCluster('the operation', operation.clusterId)
  const { id } = operation
  const first = operation.keys[0]
  const request = {
    resolve: {
      id: {
        client: Buffer.from(id.client, 'hex'),
        sequence: id.sequence,
        expiry: id.expiry as number,
      },
      keys: operation.keys.map(({ keyspace, key }) => ({ keyspace, key })),
    },
  }
  const { outcome, timestamp } = await core.invoke(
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
    }),
  )
  if (outcome === OUTCOME_COMMITTED) return { outcome: 'committed', timestamp }
  if (outcome === OUTCOME_ABORTED) return { outcome: 'aborted' }
  throw new RingKvError(
    'OUTCOME_EXPIRED',
    `the outcome of operation ${formatOperationId(id)} is no longer known: ` +
      'it may have taken effect. Read its keys to check',
    operation,
  )
}
