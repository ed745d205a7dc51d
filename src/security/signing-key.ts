/** Imports the private key of a CA for signing, whichever tool created it. */
import { webcrypto, type KeyObject } from 'node:crypto'
import { invalid } from '../base/errors.ts'

export interface SigningKey {
  readonly signingKey: webcrypto.CryptoKey
  readonly signingAlgorithm: SigningAlgorithm
}

interface SigningAlgorithm {
  readonly name: string
  readonly namedCurve?: string
  readonly hash?: string
}

/** By the curve's name in OpenSSL. */
const CURVES: Readonly<Record<string, SigningAlgorithm>> = {
  prime256v1: { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' },
  secp384r1: { name: 'ECDSA', namedCurve: 'P-384', hash: 'SHA-384' },
  secp521r1: { name: 'ECDSA', namedCurve: 'P-521', hash: 'SHA-512' },
}
/** Newer releases of Node.js reject smaller keys in a handshake. */
const RSA_BITS_MIN = 2048

/** Throws `INVALID_ARGUMENT` for an unsupported kind of key. */
export async function importSigningKey(key: KeyObject): Promise<SigningKey> {
  const signingAlgorithm = algorithmOf(key)
  if (signingAlgorithm === undefined) {
    const { namedCurve, modulusLength } = key.asymmetricKeyDetails ?? {}
    const kind = [key.asymmetricKeyType, namedCurve ?? modulusLength].join(' ').trim()
    throw invalid(
      `the CA key (${kind}) is not supported: use ECDSA P-256, P-384 or P-521, ` +
        `RSA with at least ${RSA_BITS_MIN} bits, or Ed25519`,
    )
  }
  const der = key.export({ type: 'pkcs8', format: 'der' })
  const signingKey = await webcrypto.subtle.importKey('pkcs8', der, signingAlgorithm, false, [
    'sign',
  ])
  return { signingKey, signingAlgorithm }
}

function algorithmOf(key: KeyObject): SigningAlgorithm | undefined {
  const { namedCurve = '', modulusLength = 0 } = key.asymmetricKeyDetails ?? {}
  if (key.asymmetricKeyType === 'ec') return CURVES[namedCurve]
  if (key.asymmetricKeyType === 'ed25519') return { name: 'Ed25519' }
  if (key.asymmetricKeyType !== 'rsa' || modulusLength < RSA_BITS_MIN) return undefined
  return { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' }
}
