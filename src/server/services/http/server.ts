/**
 * The server of the HTTP API: one more sender of requests to the gateway, beside sessions and unary
 * gRPC calls. Fastify routes the requests. Their bodies are read later, after admission control.
 */
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { fastify, type FastifyError, type FastifyInstance, type FastifyReply } from 'fastify'
import type { RingKvError } from '../../../base/errors.ts'
import { SERVER_HANDSHAKE } from '../../../net/grpc/tls.ts'
import { asRingKvError } from '../../../net/wire/error-codec.ts'
import { contextOptionsOf } from '../../../security/tls-options.ts'
import { listenOn } from '../intake/listen.ts'
import { HEADER_BYTES_MAX, protocolError } from './protocol.ts'
import type { ApiOptions } from './options.ts'
import { badRequest, problemReply } from './replies.ts'
import { Responder } from './responder.ts'
import { KEY_PATH } from './route.ts'
import { ROUTES } from './routes.ts'
import { Call, type Serving } from './serve.ts'

/**
 * Longer than the idle timeout of common load balancers, so that they close first. Milliseconds.
 */
const IDLE_MS = 75_000
/** For a whole request, in milliseconds: the largest body takes 17 minutes at 16 KiB/s. */
const UPLOAD_MS = 20 * 60_000
const CHECKS_PER_TIMEOUT = 10
const METHODS = [...new Set(ROUTES.map(({ method }) => method))]

export interface ApiServer {
  readonly port: number
  /** Accepts no new connections, and closes each open one after its current response. */
  stopListening(): void
  close(): Promise<void>
}

/** @throws FatalError `address-in-use` */
export async function startApi(listen: string, options: ApiOptions): Promise<ApiServer> {
  let closed: Promise<void> | undefined
  // Includes those within their TLS handshake, which the HTTP server does not know yet.
  const sockets = new Set<Socket>()
  const app = application({ options, isStopping: () => closed !== undefined })
  await app.ready()
  const { server } = app
  server.on('connection', (socket: Socket) => {
    options.meters.httpConnections = sockets.add(socket).size
    socket.once('close', () => {
      sockets.delete(socket)
      options.meters.httpConnections = sockets.size
    })
  })
  await listenOn(listen, server, 'the HTTP API')
  options.connections.watch(server)
  const stopListening = (): Promise<void> =>
    (closed ??= new Promise((resolve) => server.close(() => resolve())))
  return {
    port: (server.address() as AddressInfo).port,
    stopListening: () => void stopListening(),
    close: () => {
      const stopped = stopListening()
      for (const socket of sockets) socket.destroy()
      return stopped
    },
  }
}

function application(serving: Serving): FastifyInstance {
  const { options, isStopping } = serving
  const refuse = (reply: FastifyReply, error: RingKvError): void =>
    new Responder(options, reply, isStopping).send(problemReply(error))
  const failed = (error: FastifyError, _request: unknown, reply: FastifyReply): void => {
    const { statusCode = 500 } = error
    if (statusCode >= 500) options.log({ kind: 'handler-failed', where: 'HTTP', error })
    const message =
      statusCode === 415 ? 'the Content-Type is malformed' : 'the request is malformed'
    refuse(reply, statusCode >= 500 ? asRingKvError(error) : badRequest(statusCode, message))
  }
  const app = fastify({
    serverFactory: (listener) => httpServer(options, listener),
    // The router decodes a path as UTF-8, but keys are bytes. This makes it return the raw text.
    rewriteUrl: ({ url = '' }) => url.split('?', 1)[0]!.replaceAll('%', '%25'),
    routerOptions: { maxParamLength: HEADER_BYTES_MAX },
    exposeHeadRoutes: false,
    frameworkErrors: failed,
    clientErrorHandler: (error, socket) => protocolError(options, error, socket),
    schemaController: {
      compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler },
    },
  })
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', (_request, _body, done) => done(null))
  app.setErrorHandler(failed)
  app.setNotFoundHandler(({ url }, reply) => {
    const allow = METHODS.filter((method) => Boolean(app.findRoute({ method, url }))).join(', ')
    if (allow !== '') refuse(reply, badRequest(405, `this path takes only ${allow}`, { allow }))
    else refuse(reply, badRequest(404, 'there is no such route; GET /v1/openapi.json lists them'))
  })
  for (const route of ROUTES) {
    // Every GET route serves HEAD too. A HEAD route is in the table only to be documented.
    if (route.method === 'HEAD') continue
    const path = route.path.replace(/\{(keyspace|collection|index)\}/g, ':$1')
    for (const url of new Set([path.replace(KEY_PATH, '/*'), path.replace(KEY_PATH, '')])) {
      app.route({
        method: route.method === 'GET' ? ['GET', 'HEAD'] : route.method,
        url,
        handler: (request, reply) => void new Call(serving, route, request, reply).serve(),
      })
    }
  }
  return app
}

/** Routes are validated with zod. Without this, Fastify would load its JSON Schema compilers. */
function noCompiler(): never {
  throw new Error('no route has a JSON Schema')
}

function httpServer({ followTls, timeouts }: ApiOptions, listener: RequestListener): Server {
  const limits = {
    maxHeaderSize: HEADER_BYTES_MAX,
    headersTimeout: timeouts.headersMs,
    connectionsCheckingInterval: Math.ceil(timeouts.headersMs / CHECKS_PER_TIMEOUT),
    requestTimeout: UPLOAD_MS,
    keepAliveTimeout: IDLE_MS,
    noDelay: true,
  }
  let server: Server
  if (followTls === undefined) server = createServer(limits, listener)
  else {
    const secure = createSecureServer({ ...limits, ...SERVER_HANDSHAKE }, listener)
    followTls((material) => secure.setSecureContext(contextOptionsOf(material)))
    server = secure
  }
  // Beyond its default, Node.js would drop headers without an error. Their size is limited anyway.
  server.maxHeadersCount = 0
  // A client that asks for it sends its body only once `readBody` wants it.
  return server.on('checkContinue', listener)
}
