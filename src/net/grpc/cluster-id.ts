/**
 * Cluster identity in the metadata of calls. A node reports its cluster in the response headers. A
 * caller may name the cluster that it expects; a node of another one rejects the call before it
 * reads a message, so nothing is executed, whatever the caller has pipelined.
 */
import type { Metadata, ServerInterceptingCallInterface, ServerInterceptor } from '@grpc/grpc-js'
import { rejectionError, type RingKvError } from '../../base/errors.ts'
import { encodeError, statusOfError } from '../wire/error-codec.ts'

const CLUSTER_HEADER = 'ringkv-cluster-id'
/** Longest cluster id, characters. */
const ID_LENGTH_MAX = 64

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

/** The cluster that these headers name; undefined if none. */
export function clusterIn(metadata: Metadata): string | undefined {
  const [value] = metadata.get(CLUSTER_HEADER)
  return value === undefined ? undefined : String(value)
}
