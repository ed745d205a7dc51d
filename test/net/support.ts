/**
 * Helpers for the network tests: loopback servers, and waiting for conditions instead of fixed
 * delays.
 */
import { Server, ServerCredentials } from '@grpc/grpc-js'
import { SERVER_OPTIONS } from '../../src/net/grpc/channel.ts'
import type { NetEvent } from '../../src/net/grpc/net-log.ts'
import type { RequestContext } from '../../src/net/wire/request-context.ts'
import { keyspaceId } from '../../src/base/ids.ts'
import type { Limits } from '../../src/shard/messages/command.ts'

const PATIENCE_MS = 15_000

/** Runs the event loop until `condition` holds; fails after a generous timeout. */
export async function until(condition: () => boolean): Promise<void> {
  const giveUpMs = performance.now() + PATIENCE_MS
  while (!condition()) {
    if (performance.now() > giveUpMs) throw new Error(`never came true: ${condition.toString()}`)
    await new Promise((resolve) => setImmediate(resolve))
  }
}

export function newServer(): Server {
  return new Server(SERVER_OPTIONS)
}

/** Listens on a free loopback port, or on the given one. Returns the address. */
export function listen(server: Server, port = 0): Promise<string> {
  return new Promise((resolve, reject) => {
    server.bindAsync(`127.0.0.1:${port}`, ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(`127.0.0.1:${bound}`)
      else reject(error)
    })
  })
}

export class RecordingLog {
  readonly events: NetEvent[] = []
  readonly log = (event: NetEvent): void => {
    this.events.push(event)
  }

  has(kind: NetEvent['kind']): boolean {
    return this.events.some((event) => event.kind === kind)
  }
}

export const TEST_LIMITS: Limits = {
  keyBytes: 4096,
  valueBytes: 1 << 20,
  clockActors: 64,
  transactionOperations: 1024,
  transactionBytes: 8 << 20,
  transactionParticipants: 64,
  clockMaxAheadMicros: 500_000,
}

const KEYSPACES = new Map([
  ['default', { id: keyspaceId(1), partition: { kind: 'key' } as const }],
  ['users', { id: keyspaceId(2), partition: { kind: 'first', parts: 2, separator: ':' } as const }],
])

export const TEST_CONTEXT: RequestContext = {
  view: { clusterVersion: { number: 16 } },
  keyspace: (name) => KEYSPACES.get(name),
  wasDropped: (name) => name === 'gone',
  limits: TEST_LIMITS,
}
