/** The console's HTTP server. It listens on loopback only. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Reply } from '../../api/routes.ts'
import { failureOf } from '../replies.ts'
import type { Content } from './assets.ts'
import { LOOPBACK, rejectionOf, SECURITY_HEADERS } from './guards.ts'

export type Handler<Data = unknown> = (query: URLSearchParams) => Promise<Reply<Data>>

export interface Site {
  readonly assets: ReadonlyMap<string, Content>
  /** By name below `api/`. */
  readonly handlers: Readonly<Record<string, Handler>>
  /** Called after the HTML page has been sent. */
  readonly onPageLoad?: () => void
}

export interface ConsoleServer {
  /** The address to open, with the token. */
  readonly url: string
  close(): Promise<void>
}

const TOKEN_BYTES = 16
/** A key of 4 KiB takes up to 24 KiB in a URL. */
const HEADER_BYTES_MAX = 128 * 1024

/** @param wantedPort 0 = any free port */
export async function serve(site: Site, wantedPort: number): Promise<ConsoleServer> {
  const token = randomBytes(TOKEN_BYTES).toString('hex')
  const server = createServer({ maxHeaderSize: HEADER_BYTES_MAX })
  await once(server.listen(wantedPort, LOOPBACK), 'listening')
  const { port } = server.address() as AddressInfo
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    const rejection = rejectionOf(request, port, token)
    if (rejection === undefined) void respond(site, request.url!, token, response)
    else send(response, rejection.status, plain(rejection.reason))
  })
  return {
    url: `http://${LOOPBACK}:${port}/${token}/`,
    close: async () => {
      const closed = once(server.close(), 'close')
      server.closeAllConnections()
      await closed
    },
  }
}

async function respond(
  { assets, handlers, onPageLoad }: Site,
  url: string,
  token: string,
  response: ServerResponse,
): Promise<void> {
  const root = `/${token}/`
  if (!url.startsWith(root)) {
    // The page's links are relative, so they need the final slash.
    response.writeHead(307, { ...SECURITY_HEADERS, location: root }).end()
    return
  }
  const [, path = '', query = ''] = /^([^?]*)(.*)$/s.exec(url.slice(root.length))!
  const name = /^api\/(\w+)$/.exec(path)?.[1] ?? ''
  const asset = assets.get(path)
  if (asset !== undefined) send(response, 200, asset)
  else if (!Object.hasOwn(handlers, name)) send(response, 404, plain('there is no such page'))
  else {
    const body = await replyOf(handlers[name]!, new URLSearchParams(query))
    send(response, 200, { type: 'application/json', body })
  }
  if (path === '') onPageLoad?.()
}

/** A failure of the cluster is a result that the page shows, not an HTTP error. */
async function replyOf(handler: Handler, query: URLSearchParams): Promise<string> {
  try {
    return JSON.stringify(await handler(query))
  } catch (error) {
    return JSON.stringify({ failure: failureOf(error) })
  }
}

function plain(text: string): Content {
  return { type: 'text/plain; charset=utf-8', body: `${text}\n` }
}

function send(response: ServerResponse, status: number, { type, body }: Content): void {
  const allow = status === 405 ? { allow: 'GET, HEAD' } : {}
  response.writeHead(status, { ...SECURITY_HEADERS, ...allow, 'content-type': type }).end(body)
}
