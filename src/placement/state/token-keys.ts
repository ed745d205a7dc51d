/** The secret keys that sign and verify login tokens. They are replicated to every node. */
import type { Timestamp } from '../../base/ids.ts'

export interface TokenKey {
  readonly id: string
  /** 32 random bytes, hexadecimal. */
  readonly secret: string
  readonly madeAt: Timestamp
}

const ID_BYTES = 8
const SECRET_BYTES = 32
const HEX = /^[0-9a-f]{8,256}$/

/** @param random returns the given number of random bytes, in hexadecimal */
export function newTokenKey(random: (bytes: number) => string, madeAt: Timestamp): TokenKey {
  return { id: random(ID_BYTES), secret: random(SECRET_BYTES), madeAt }
}

/** Validates the shape of a key. Returns the error message, or undefined if it is valid. */
export function tokenKeyProblem(key: unknown): string | undefined {
  const { id, secret, madeAt } = (key ?? {}) as { readonly [Field in keyof TokenKey]: unknown }
  const isKey = isHex(id) && isHex(secret) && Number.isSafeInteger(madeAt)
  return isKey ? undefined : 'invalid token key'
}

/** Whether the value is a plausible hexadecimal key, hash or id. */
export function isHex(value: unknown): boolean {
  return typeof value === 'string' && HEX.test(value)
}
