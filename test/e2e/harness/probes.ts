/**
 * Measures unavailability as clients see it, with periodic puts to all shards through one gateway.
 * A put waits until it can be served, so the longest wait is the length of the outage.
 */
import { randomBytes } from 'node:crypto'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { RawClient } from './raw-client.ts'

/** Writes a key. Rejects unless the write is known to have been applied. */
export type Put = (key: string) => Promise<unknown>

const TIMEOUT_MS = 10_000
const MICROS = 1_000

/** Sends unary puts to one node, without the SDK's failover to other nodes. */
export class GatewayPuts {
  private readonly raw: RawClient
  private readonly client = randomBytes(16)
  private readonly timeoutMs: number
  private sequence = 0

  constructor(address: string, timeoutMs = TIMEOUT_MS) {
    this.raw = new RawClient(address)
    this.timeoutMs = timeoutMs
  }

  readonly put: Put = (key) => {
    const sequence = ++this.sequence
    const expiry = (Date.now() + 2 * TIMEOUT_MS) * MICROS
    const header = { id: { client: this.client, sequence, expiry }, lowWater: 0, resent: false }
    const request = { header, key: Buffer.from(key), value: { string: 'probe' } }
    return this.raw.call(KV_SERVICE.Put, request, this.timeoutMs)
  }

  close(): void {
    this.raw.close()
  }
}

export class Probes {
  private readonly put: Put
  private readonly keys: readonly string[]
  private readonly timer: NodeJS.Timeout
  private readonly inFlight = new Map<number, number>()
  private sent = 0
  private longestMs = 0
  private failures: string[] = []

  constructor(put: Put, keys: readonly string[], everyMs: number) {
    this.put = put
    this.keys = keys
    this.timer = setInterval(() => this.send(), everyMs)
  }

  /**
   * Returns the longest wait, including puts still in flight, and the failures since the last call.
   */
  take(): { readonly longestMs: number; readonly failures: readonly string[] } {
    const now = performance.now()
    const { failures } = this
    const longestMs = Math.max(this.longestMs, ...[...this.inFlight.values()].map((at) => now - at))
    this.longestMs = 0
    this.failures = []
    return { longestMs, failures }
  }

  /** Stops sending puts. */
  stop(): void {
    clearInterval(this.timer)
  }

  private send(): void {
    const number = this.sent++
    const sinceMs = performance.now()
    this.inFlight.set(number, sinceMs)
    const end = (): void => {
      this.inFlight.delete(number)
      this.longestMs = Math.max(this.longestMs, performance.now() - sinceMs)
    }
    this.put(this.keys[number % this.keys.length]!).then(end, (error: unknown) => {
      end()
      this.failures.push(error instanceof Error ? error.message : String(error))
    })
  }
}
