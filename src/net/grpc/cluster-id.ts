/**
 * Cluster identity in the metadata of calls. A node reports its cluster in the response headers. A
 * caller may name the cluster that it expects; a node of another one rejects the call before it
 * reads a message, so nothing is executed, whatever the caller has pipelined.
 */
import type { Metadata, ServerInterceptingCallInterface, ServerInterceptor } from '@grpc/grpc-js'
import { systemClock } from '../../base/clock.ts'
import { rejectionError, type RingKvError } from '../../base/errors.ts'
import { encodeError, statusOfError } from '../wire/error-codec.ts'
import { wire } from '../wire/protobuf.ts'
import type { Connection } from './connection.ts'
import { ADMIN_SERVICE } from './services.ts'

const CLUSTER_HEADER = 'ringkv-cluster-id'
/** Longest cluster id, characters. */
const ID_LENGTH_MAX = 64
/** How long a node without the header may take to report its status, milliseconds. */
const STATUS_TIMEOUT_MS = 1_000

/** Adds the expected cluster to the metadata of a call, if it is known. */
export function expectCluster(metadata: Metadata, clusterId: string | undefined): Metadata {
  if (clusterId !== undefined) metadata.set(CLUSTER_HEADER, clusterId)
  return metadata
}

export function wrongCluster(actual: string, expected: string): RingKvError {
  return rejectionError(
    'WRONG_CLUSTER',
    `the node belongs to cluster ${actual}, not to ${expected}`,
  )
}

/** The server-side check, for all services. */
export function clusterIdInterceptor(clusterId: string): ServerInterceptor {
  // Only printable ASCII is valid in a header, and in the id of a cluster that can be bootstrapped.
  const own = clusterId.replace(/[^\x21-\x7e]/g, '?')
  // The call is changed in place: a wrapper would add a cost to every message.
  return ((_method: unknown, call: ServerInterceptingCallInterface) => {
    const start = call.start.bind(call)
    const sendMetadata = call.sendMetadata.bind(call)
    call.sendMetadata = (metadata) => sendMetadata(expectCluster(metadata, own))
    call.start = (listener) => {
      start({
        ...listener,
        onReceiveMetadata: (metadata) => {
          const expected = clusterIn(metadata) ?? own
          if (expected === own) listener.onReceiveMetadata(metadata)
          else {
            const error = wrongCluster(own, expected.slice(0, ID_LENGTH_MAX))
            call.sendStatus(statusOfError(encodeError(error)))
          }
        },
      })
    }
    return call
  }) as unknown as ServerInterceptor
}

/**
 * Returns the cluster id of the node that sent these response headers; undefined if it cannot be
 * determined. Nodes of earlier releases send no header, so without TLS their status is queried
 * instead. With TLS that needs a permission that most users lack, and the CA is the only check.
 */
export function clusterOfNode(
  client: Connection,
  headers: Metadata,
  isSecure: boolean,
): Promise<string | undefined> {
  const reported = clusterIn(headers)
  if (reported !== undefined || isSecure) return Promise.resolve(reported)
  const deadline = systemClock.wallMicros() / 1000 + STATUS_TIMEOUT_MS
  return client.unary(ADMIN_SERVICE.Status, new wire.StatusRequest(), deadline).then(
    ({ clusterId }) => clusterId || undefined,
    () => undefined,
  )
}

function clusterIn(metadata: Metadata): string | undefined {
  const [value] = metadata.get(CLUSTER_HEADER)
  return value === undefined ? undefined : String(value)
}
