/** The HTTP endpoint: Prometheus metrics, and the liveness and readiness probes. */
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Metrics } from '../../metrics/exporter.ts'
import type { ProcessCounters } from '../../metrics/measures.ts'
import { errorCodeOf } from '../../storage/file-system.ts'
import { listenOn } from '../services/intake/listen.ts'
import type { Node } from '../node/node.ts'
import type { FileDescriptors } from './descriptor-shortage.ts'
import { EngineMeter } from './engine-measures.ts'
import type { TransportSecurity } from './transport-security.ts'

export interface HttpServer {
  close(): Promise<void>
}

/** What the endpoint needs from the process, in addition to the node. */
export interface HttpSources {
  readonly security: Pick<TransportSecurity, 'validities'>
  readonly descriptors: FileDescriptors
  readonly counters: () => ProcessCounters
}

export async function startHttp(
  listen: string,
  node: Node,
  { security, descriptors, counters }: HttpSources,
): Promise<HttpServer> {
  const engine = new EngineMeter(node.environment.engine, node.environment.scheduler)
  const metrics = new Metrics(async () => ({
    ...(await node.stats.measure()),
    engine: await engine.measure(),
    isReady: node.ready,
    process: counters(),
    certificates: security.validities(),
  }))
  node.signals.loop.onTick((lateMs) => metrics.recordLateness(lateMs))
  const server = createServer((request, response) => {
    respond(request.url?.split('?')[0], response, node, metrics).catch((error: unknown) => {
      node.environment.log('error', 'an HTTP request failed with an internal error', { error })
      if (response.headersSent) response.destroy()
      else send(response, 500, "the server failed on this request; see the node's log\n")
    })
  })
  limitConnections(server, descriptors)
  await listenOn(listen, server, 'HTTP')
  server.on('error', (error) =>
    descriptors.shortage.callFailed(errorCodeOf(error) || error.message),
  )
  return {
    close: () =>
      new Promise((resolve) => {
        metrics.close()
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

async function respond(
  path: string | undefined,
  response: ServerResponse,
  node: Node,
  metrics: Metrics,
): Promise<void> {
  switch (path) {
    case '/livez':
      send(response, 200, 'ok\n')
      break
    case '/readyz':
      ready(response, node)
      break
    case '/metrics': {
      // The caller is anonymous, and a secure cluster shows keyspaces only to its users.
      const keyspaceNames = node.config.insecure || node.config.metricsKeyspaceNames
      send(response, 200, await metrics.text({ keyspaceNames }), metrics.contentType)
      break
    }
    default:
      send(response, 404, 'try /metrics, /livez or /readyz\n')
  }
}

/** A new connection replaces the least recently used one, so idle ones cannot keep a probe out. */
function limitConnections(server: Server, { plan, shortage }: FileDescriptors): void {
  const sockets = new Set<Socket>()
  server.on('request', ({ socket }) => {
    if (sockets.delete(socket)) sockets.add(socket)
  })
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    if (sockets.size <= plan.httpConnections) return
    const [oldest] = sockets
    sockets.delete(oldest!)
    oldest!.destroy()
    shortage.connectionRejected('HTTP', plan.httpConnections)
  })
}

function ready(response: ServerResponse, node: Node): void {
  const reason = node.notReadyBecause
  if (reason === undefined) send(response, 200, 'ready\n')
  else send(response, 503, `not ready: ${reason}\n`)
}

function send(response: ServerResponse, code: number, body: string, type = 'text/plain'): void {
  response.writeHead(code, { 'content-type': type }).end(body)
}
