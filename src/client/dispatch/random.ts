/**
 * The client's sources of randomness: client ids come from the operating system, and jitter from a
 * generator seeded by it.
 */
import { randomBytes } from 'node:crypto'
import { SeededRandom, type Random } from '../../base/random.ts'

/** 16 random bytes that identify this client instance. */
export function randomClientId(): Uint8Array {
  return Uint8Array.from(randomBytes(16))
}

export function randomJitter(): Random {
  return new SeededRandom(randomBytes(6).readUIntBE(0, 6))
}
