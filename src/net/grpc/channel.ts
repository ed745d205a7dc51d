/**
 * gRPC channel and server options. grpc-js has no connect timeout and caches failures in a
 * process-wide subchannel pool, so every connection here is a separate client that is discarded
 * when it breaks. The caller of `dial` decides when to retry. Transparent retries are disabled
 * everywhere: a response to a request's only send is treated as final, which would be wrong if gRPC
 * had resent the request by itself.
 */
import { isIP } from 'node:net'
import type { ChannelCredentials, ChannelOptions } from '@grpc/grpc-js'
import { hostOfAddress } from '../../base/address.ts'
import { VALUE_BYTES_MAX } from '../../base/size-limits.ts'
import { Connection } from './connection.ts'
import { PING_INTERVAL_MS } from './keepalive.ts'
import { nameOfServer } from './tls.ts'

/**
 * Largest response message that a node or client accepts, in bytes. Only a frame with the elements
 * of the largest list comes near it (wire/response-size.ts).
 */
const RESPONSE_MESSAGE_BYTES_MAX = 2 * VALUE_BYTES_MAX + (16 << 20)
/**
 * Largest request, in bytes; request-bounds.ts limits its elements. A larger request is rejected
 * without affecting others.
 */
export const REQUEST_BYTES_MAX = 16 << 20
/**
 * Largest gRPC message that a server accepts, in bytes. It exceeds the request limit so that an
 * oversized request gets a clear error. gRPC itself rejects a larger message and ends its stream.
 */
const MESSAGE_BYTES_MAX = 64 << 20

/** Only a backstop, milliseconds: keepalive.ts detects a dead peer much earlier. */
const PING_TIMEOUT_MS = 300_000

const COMMON_OPTIONS: ChannelOptions = {
  'grpc.enable_retries': 0,
  'grpc.keepalive_time_ms': PING_INTERVAL_MS,
  'grpc.keepalive_timeout_ms': PING_TIMEOUT_MS,
}

/** Options of every server that provides RingKV's services. */
export const SERVER_OPTIONS: ChannelOptions = {
  ...COMMON_OPTIONS,
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  'grpc.max_send_message_length': RESPONSE_MESSAGE_BYTES_MAX,
  'grpc.keepalive_permit_without_calls': 1,
}

/**
 * Creates a dedicated connection to `address`. `windowBytes` is the HTTP/2 receive window per
 * stream. It is large for bulk data. A server sizes its own windows (receive-windows.ts).
 */
export function dial(
  address: string,
  credentials: ChannelCredentials,
  windowBytes: number,
): Connection {
  // Without a scheme, grpc-js creates a DNS resolver even for an IP address. Each takes memory, and
  // on newer Node.js a file descriptor.
  const family = isIP(hostOfAddress(address))
  return new Connection(family === 0 ? address : `ipv${family}:${address}`, credentials, {
    ...COMMON_OPTIONS,
    'grpc.max_receive_message_length': RESPONSE_MESSAGE_BYTES_MAX,
    'grpc.max_send_message_length': REQUEST_BYTES_MAX,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.service_config_disable_resolution': 1,
    'grpc.enable_http_proxy': 0,
    'grpc.enable_channelz': 0,
    'grpc-node.flow_control_window': windowBytes,
    ...nameOfServer(address),
  })
}
