/**
 * The session interface that the dispatcher depends on: many concurrent requests to one node,
 * matched by id and batched into frames. The implementation is a gRPC bidirectional stream
 * (net/session/session-client.ts, which documents each method); tests use a scripted server.
 */
import type { wire } from '../../net/wire/protobuf.ts'
import type { sessionDialer } from '../../net/session/session-client.ts'

export type {
  ClientSession as Session,
  SessionEvents,
  SessionHello,
  SessionReceiver as Receiver,
} from '../../net/session/session-client.ts'

export type WireRequest = wire.Request.$Properties
export type WireResponse = wire.Response.$Properties
export type WireRoutes = wire.Routes.$Properties

/** Dials one node. Requests may be sent after the `opened` event. */
export type OpenSession = ReturnType<typeof sessionDialer>
