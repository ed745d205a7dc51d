/**
 * How RingKV dials. grpc-js has no connect timeout and remembers failures in a pool shared by all
 * clients of the process, so every connection here is a client of its own that is thrown away when
 * it breaks. The caller of `dial` decides when to try again. Transparent retries are off
 * everywhere: a request that gRPC sends twice on its own breaks the rule of when an answer is final
 * (docs/design/05-transactions.md "When an answer is final").
 */
import type { ChannelCredentials, ChannelOptions } from '@grpc/grpc-js'
import { Connection } from './connection.ts'
import { PING_INTERVAL_MS } from './keepalive.ts'
import { nameOfServer } from './tls.ts'

/** Largest gRPC message that a node or client takes as an answer. Frames are cut far below it. */
const RESPONSE_BYTES_MAX = 64 << 20
/**
 * Largest request. Decoding can make objects of many times the bytes (a list of empty texts has two
 * bytes an element), so this bounds what one request of an unknown caller may cost. Beyond it a
 * request is refused alone.
 */
export const REQUEST_BYTES_MAX = 16 << 20
/**
 * Largest gRPC message that a server takes. It is larger than the largest request, so that a
 * request that is too large gets an answer that says so. gRPC itself refuses a larger message and
 * ends its stream.
 */
const MESSAGE_BYTES_MAX = 64 << 20

/** Only a backstop, milliseconds: keepalive.ts detects a dead peer much earlier. */
const PING_TIMEOUT_MS = 300_000

const COMMON_OPTIONS: ChannelOptions = {
  'grpc.enable_retries': 0,
  'grpc.keepalive_time_ms': PING_INTERVAL_MS,
  'grpc.keepalive_timeout_ms': PING_TIMEOUT_MS,
}

/** Options of every server that speaks RingKV's services. */
export const SERVER_OPTIONS: ChannelOptions = {
  ...COMMON_OPTIONS,
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  'grpc.max_send_message_length': RESPONSE_BYTES_MAX,
  'grpc.keepalive_permit_without_calls': 1,
}

/**
 * A connection of its own to `address`. `windowBytes` is how much the other side may send per
 * stream before it waits for us to read. It is large for bulk data, which flows as responses
 * because a server's own window is fixed at 64 KiB.
 */
export function dial(
  address: string,
  credentials: ChannelCredentials,
  windowBytes: number,
): Connection {
  return new Connection(address, credentials, {
    ...COMMON_OPTIONS,
    'grpc.max_receive_message_length': RESPONSE_BYTES_MAX,
    'grpc.max_send_message_length': REQUEST_BYTES_MAX,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.service_config_disable_resolution': 1,
    'grpc.enable_http_proxy': 0,
    'grpc.enable_channelz': 0,
    'grpc-node.flow_control_window': windowBytes,
    ...nameOfServer(address),
  })
}
