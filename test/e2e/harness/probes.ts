/** Puts through one gateway. Each waits until it can be served, which shows an outage. */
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
    const request = { header: this.header(), key: Buffer.from(key), value: { string: 'probe' } }
    return this.raw.call(KV_SERVICE.Put, request, this.timeoutMs)
  }

  /** Sets a key to the integer 0. */
  reset(key: string): Promise<unknown> {
    const request = { header: this.header(), key: Buffer.from(key), value: { int: 0n } }
    return this.raw.call(KV_SERVICE.Put, request, this.timeoutMs)
  }

  /** Moves one unit between two integer keys, in a transaction that this node coordinates. */
  transfer(from: string, to: string): Promise<unknown> {
    const then = [from, to].map((key, side) => ({
      increment: { key: Buffer.from(key), by: side === 0 ? -1n : 1n },
    }))
    return this.raw.call(KV_SERVICE.Transact, { header: this.header(), then }, this.timeoutMs)
  }

  close(): void {
    this.raw.close()
  }

  private header(): object {
    const expiry = (Date.now() + 2 * TIMEOUT_MS) * MICROS
    const id = { client: this.client, sequence: ++this.sequence, expiry }
    return { id, lowWater: 0, resent: false }
  }
}
