/**
 * Diagnoses connection failures caused by certificates. gRPC does not report them: in TLS 1.3, a
 * server rejects a client certificate only after the client considers the handshake complete.
 */
import { isIP } from 'node:net'
import { connect, type ConnectionOptions } from 'node:tls'
import { realScheduler } from '../../../base/real-time.ts'
import { RingKvError } from '../../../base/errors.ts'
import { readPrivate, readPublic } from '../../../security/private-file.ts'
import { contextOptionsOf } from '../../../security/tls-options.ts'
import { identityFilesOf, type ClientFiles } from './tls.ts'

/** Timeout of the probe. A healthy node responds within milliseconds. */
const PROBE_TIMEOUT_MS = 1_000

/**
 * Matches gRPC's messages for a failed handshake, or for a connection that was established and then
 * lost.
 */
const MAYBE_TLS =
  /failed to connect|certificate|altname|ssl|tls|socket|ECONNRESET|connection dropped/i

/** Explanations, by the error code with which the connection ended. */
const REASONS: Readonly<Record<string, string>> = {
  refused:
    'it rejects your certificate, which has expired or is signed by a CA that it does not trust',
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not use TLS: connect without a certificate',
  SELF_SIGNED_CERT_IN_CHAIN: 'its certificate is signed by a CA that is not in your CA file',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    'its certificate is signed by a CA that is not in your CA file',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'its certificate is signed by a CA that is not in your CA file',
  UNABLE_TO_GET_ISSUER_CERT: 'its certificate is signed by a CA that is not in your CA file',
  CERT_SIGNATURE_FAILURE: 'its certificate is signed by a CA that is not in your CA file',
  CERT_HAS_EXPIRED: 'its certificate has expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is not valid for this name or address',
}

/**
 * The error to throw when no node could be reached: `UNAUTHENTICATED` with the reason if the first
 * address fails because of a certificate, and otherwise `error` itself.
 */
export async function diagnoseTlsError(
  error: RingKvError,
  [address]: readonly string[],
  files: ClientFiles | undefined,
): Promise<RingKvError> {
  if (address === undefined || !MAYBE_TLS.test(error.message)) return error
  const problem = await certificateProblem(address, files)
  if (problem === undefined) return error
  return new RingKvError('UNAUTHENTICATED', `node ${address} cannot be used: ${problem}`)
}

/**
 * Probes the node with a new connection. Returns undefined if no certificate problem is apparent.
 */
async function certificateProblem(
  address: string,
  files: ClientFiles | undefined,
): Promise<string | undefined> {
  const code = await probeConnection(address, files)
  if (files !== undefined) return REASONS[code]
  // A node that completes a TLS handshake requires TLS; a plaintext node sends something else, or
  // nothing.
  const wantsTls = code === 'open' || code.includes('CERTIFICATE_REQUIRED')
  return wantsTls
    ? 'it requires TLS: specify a CA, certificate and key, or a CA and a password'
    : undefined
}

/**
 * Returns `open` if the node sends data, `refused` if it disconnects after receiving the
 * certificate, `silent` on timeout, or the error code.
 */
function probeConnection(address: string, files: ClientFiles | undefined): Promise<string> {
  const cut = address.lastIndexOf(':')
  const host = address.slice(0, cut).replace(/^\[|\]$/g, '')
  const own: ConnectionOptions =
    files === undefined ? { rejectUnauthorized: false } : materialOf(files)
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port: Number(address.slice(cut + 1)),
      minVersion: 'TLSv1.3',
      ALPNProtocols: ['h2'],
      ...(isIP(host) === 0 ? { servername: host } : {}),
      ...own,
    })
    const end = (how: string): void => {
      timer.cancel()
      socket.destroy()
      resolve(how)
    }
    const timer = realScheduler.after(PROBE_TIMEOUT_MS, () => end('silent'))
    socket.on('data', () => end('open'))
    let handshakeDone = false
    socket.on('secureConnect', () => (handshakeDone = true))
    socket.on('error', (error: NodeJS.ErrnoException) => {
      end(handshakeDone && error.code === 'ECONNRESET' ? 'refused' : (error.code ?? ''))
    })
    socket.on('close', () => end(handshakeDone ? 'refused' : 'closed'))
  })
}

function materialOf(files: ClientFiles): ConnectionOptions {
  const ca = readPublic(files.ca, 'the CA certificate')
  const identity = identityFilesOf(files)
  if (identity === undefined) return contextOptionsOf({ ca })
  return contextOptionsOf({
    ca,
    certificate: readPublic(identity.certificate, 'the certificate'),
    key: readPrivate(identity.key, 'the private key'),
  })
}
