/**
 * Join tokens. A token is a random secret that decrypts a packet (AES-256-GCM) with the certificate
 * and key of a new node. The cluster can therefore give the packet to any caller that presents the
 * token's hash, over a connection without certificates: a man in the middle learns nothing and can
 * forge nothing. The format is in docs/internals/formats.md.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import { invalid, RingKvError } from '../base/errors.ts'
import type { TlsMaterial } from './tls-options.ts'

/** The TLS files for a new node, as PEM. */
export type Packet = TlsMaterial

/** The secret of a token, which is the encryption key of its packet. */
type Secret = Buffer

const PREFIX = 'rkvjoin_'
const SECRET_BYTES = 32
const CHECK_BYTES = 4
const FORMAT = 1
const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16
const HEADER_BYTES = 1 + NONCE_BYTES + TAG_BYTES

export function newSecret(): Secret {
  return randomBytes(SECRET_BYTES)
}

/** The hexadecimal hash by which the cluster identifies the invitation. */
export function hashOfSecret(secret: Secret): string {
  return createHash('sha256').update(secret).digest('hex')
}

/** Encodes the secret, with a checksum, as the token that the user copies. */
export function encodeToken(secret: Secret): string {
  return PREFIX + Buffer.concat([secret, checksumOf(secret)]).toString('base64url')
}

/** Throws `INVALID_ARGUMENT`. The message never includes the token. */
export function decodeToken(token: string): Secret {
  const text = token.trim()
  if (!text.startsWith(PREFIX)) {
    throw invalid(
      `not a join token: tokens start with ${PREFIX} and are created by kvctl node invite`,
    )
  }
  const bytes = Buffer.from(text.slice(PREFIX.length), 'base64url')
  const secret = bytes.subarray(0, SECRET_BYTES)
  const isValid =
    bytes.length === SECRET_BYTES + CHECK_BYTES &&
    checksumOf(secret).equals(bytes.subarray(SECRET_BYTES)) &&
    encodeToken(secret) === text
  if (isValid) return secret
  throw invalid('the join token is mistyped or incomplete; copy it again')
}

export function encryptPacket(packet: Packet, secret: Secret): Buffer {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, secret, nonce)
  const { ca, certificate, key } = packet
  const text = JSON.stringify({ ca, certificate, key })
  const ciphertext = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()])
  return Buffer.concat([Buffer.from([FORMAT]), nonce, cipher.getAuthTag(), ciphertext])
}

/** Throws `INVALID_ARGUMENT` for anything that was not encrypted with this secret. */
export function decodePacket(ciphertext: Uint8Array, secret: Secret): Packet {
  const bytes = Buffer.from(ciphertext)
  if (bytes.length <= HEADER_BYTES || bytes[0] !== FORMAT) throw forged()
  const nonce = bytes.subarray(1, 1 + NONCE_BYTES)
  const decipher = createDecipheriv(CIPHER, secret, nonce, { authTagLength: TAG_BYTES })
  decipher.setAuthTag(bytes.subarray(1 + NONCE_BYTES, HEADER_BYTES))
  let text: string
  try {
    const opened = [decipher.update(bytes.subarray(HEADER_BYTES)), decipher.final()]
    text = Buffer.concat(opened).toString('utf8')
  } catch {
    throw forged()
  }
  // The packet is authenticated, so only a holder of the token can have written it.
  return JSON.parse(text) as Packet
}

/** A checksum that detects typos. It provides no authentication. */
function checksumOf(secret: Uint8Array): Buffer {
  return createHash('sha256').update(PREFIX).update(secret).digest().subarray(0, CHECK_BYTES)
}

function forged(): RingKvError {
  return invalid(
    'the response was not encrypted with this join token: it came from another server, ' +
      'or was modified in transit',
  )
}
