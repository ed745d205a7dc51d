/**
 * Allocates free loopback ports. They are below the ephemeral range, so that a node that was down
 * finds its port still free when it restarts. Concurrent test runs cannot collide: each claims a
 * block of ports by listening on the block's first port until it exits.
 */
import { createServer, type Server } from 'node:net'

const HOST = '127.0.0.1'
const FIRST = 15_000
const LAST = 30_000
const BLOCK = 1000
/**
 * Ports to reserve for `kvctl dev`, which uses some after its base port and some 100 and 200
 * higher.
 */
const LOCAL_CLUSTER = 220

const claims: Server[] = []
let next = 0
let end = 0

/** Returns `count` free ports that have not been returned before. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) ports.push(await freeRange(1))
  return ports
}

/** Returns a base port that is followed by enough free ports for `kvctl dev`, and `spare` more. */
export function freeBasePort(spare = 0): Promise<number> {
  return freeRange(LOCAL_CLUSTER + spare)
}

/** Returns the first of `length` consecutive free ports. */
async function freeRange(length: number): Promise<number> {
  for (;;) {
    if (next + length > end) await claimBlock()
    const first = next
    next += length
    const ports = Array.from({ length }, (_, index) => first + index)
    const free = await Promise.all(ports.map(isFree))
    if (free.every(Boolean)) return first
  }
}

async function claimBlock(): Promise<void> {
  for (let first = FIRST; first + BLOCK <= LAST; first += BLOCK) {
    const claim = await listen(first)
    if (claim === undefined) continue
    claims.push(claim.unref())
    next = first + 1
    end = first + BLOCK
    return
  }
  throw new Error(`no free block of ports between ${FIRST} and ${LAST}`)
}

async function isFree(port: number): Promise<boolean> {
  const server = await listen(port)
  if (server === undefined) return false
  await new Promise((closed) => server.close(closed))
  return true
}

/** Resolves with undefined if the port is in use. */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(undefined))
    server.listen(port, HOST, () => resolve(server))
  })
}
