/**
 * Cryptographic randomness and password hashing (scrypt), behind an interface that tests can
 * replace.
 */
import { randomBytes, scrypt } from 'node:crypto'

export interface Secrets {
  /** Returns `bytes` random bytes in hexadecimal. */
  random(bytes: number): string
  /**
   * Returns a hexadecimal hash. It is slow and memory-hard, so that a stolen hash resists brute
   * force.
   */
  hash(password: string, salt: string): Promise<string>
}

const HASH_BYTES = 32
/** 128 * N * r = 16 MiB. */
const COST = { N: 16_384, r: 8, p: 1 }

export const systemSecrets: Secrets = {
  random: (bytes) => randomBytes(bytes).toString('hex'),
  hash: (password, salt) =>
    new Promise((resolve, reject) => {
      const text = password.normalize('NFKC')
      scrypt(text, Buffer.from(salt, 'hex'), HASH_BYTES, COST, (error, hash) => {
        if (error === null) resolve(hash.toString('hex'))
        else reject(error)
      })
    }),
}
