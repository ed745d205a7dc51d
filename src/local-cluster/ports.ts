/**
 * The loopback ports of local clusters. The usual port of one cluster's HTTP API can be a gRPC or
 * metrics port of another, which has no alternative, so the API only borrows its port.
 *
 * A `kvctl dev` claims a TCP port by binding the UDP port of the same number. That is atomic, ends
 * with the process, and gives other clusters an address at which to ask for the port. The
 * borrower restarts a node to return a port, so a cluster asks only when it is certain to start.
 */
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'

export const HOST = '127.0.0.1'
export const PORT_MAX = 65_535
const REQUEST = 'ringkv dev: release this port'
const QUESTION = 'ringkv dev: is this port borrowed?'
const LEAVING = 'leaving'
const STAYING = 'staying'
/** A program that does not respond within this many milliseconds is not a local cluster. */
const RESPONSE_TIMEOUT_MS = 5_000
/** Milliseconds for the borrower to finish its own start, and to move all its nodes. */
const RELEASE_TIMEOUT_MS = 120_000
const POLL_MS = 100

export interface Loan {
  /** Resolves when another cluster needs the port. */
  readonly recalled: Promise<void>
  readonly release: () => void
}

/**
 * Claims a port for good if nobody else has, and leaves a borrower undisturbed. The holder is
 * `unknown` if it does not respond, as another program would not.
 */
export async function reservePort(port: number): Promise<'settled' | 'borrowed' | 'unknown'> {
  if ((await claim(port)) !== undefined) return 'settled'
  const response = await ask(port, QUESTION)
  if (response === undefined) return 'unknown'
  return response === LEAVING ? 'borrowed' : 'settled'
}

/** Claims a port for good, and waits for a borrower to leave it. It may still be in use. */
export async function takePort(port: number): Promise<void> {
  const giveUpAt = performance.now() + RELEASE_TIMEOUT_MS
  while ((await claim(port)) === undefined) {
    if (performance.now() > giveUpAt || (await ask(port, REQUEST)) !== LEAVING) return
    await pause(POLL_MS)
  }
}

/** Undefined if the port is claimed or in use. */
export async function borrowPort(port: number): Promise<Loan | undefined> {
  const { promise: recalled, resolve: recall }: PromiseWithResolvers<void> = Promise.withResolvers()
  const socket = await claim(port, recall)
  if (socket === undefined) return undefined
  if ((await portProblem(port)) === undefined) return { recalled, release: () => socket.close() }
  socket.close()
  return undefined
}

/** Why a server cannot listen on the port; undefined if it can. */
export function portProblem(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer().once('error', (error: NodeJS.ErrnoException) => {
      resolve(error.code === 'EADDRINUSE' ? 'the port is in use' : error.message)
    })
    server.listen(port, HOST, () => server.close(() => resolve(undefined)))
  })
}

/** Distinct ports that were free a moment ago. Another process can still take one. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, HOST))
  try {
    await Promise.all(servers.map((server) => once(server, 'listening')))
    return servers.map((server) => (server.address() as AddressInfo).port)
  } finally {
    await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))))
  }
}

/** @param recall makes the claim a loan, and is called when another cluster needs the port */
async function claim(port: number, recall?: () => void): Promise<Socket | undefined> {
  if (port > PORT_MAX) return undefined
  const socket = createSocket('udp4').on('message', (message, from) => {
    const text = message.toString()
    if (text !== REQUEST && text !== QUESTION) return
    if (text === REQUEST) recall?.()
    socket.send(recall === undefined ? STAYING : LEAVING, from.port, HOST, () => undefined)
  })
  try {
    await once(socket.bind(port, HOST), 'listening')
    return socket.unref()
  } catch {
    socket.close()
    return undefined
  }
}

/** The response of the holder of a claim; undefined if there is none. */
async function ask(port: number, message: string): Promise<string | undefined> {
  const socket = createSocket('udp4')
  try {
    socket.connect(port, HOST, () => socket.send(message))
    const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS)
    const [response] = (await once(socket, 'message', { signal })) as [Buffer]
    return response.toString()
  } catch {
    return undefined
  } finally {
    socket.close()
  }
}
