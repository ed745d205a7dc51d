/** The checks on the headers of a request, which come before its body is read. */
import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid, rejectionError } from '../../../base/errors.ts'
import { credentialsFrom, type Identity } from '../../../net/grpc/caller.ts'
import type { VerifiedPeer } from '../../../net/grpc/verified-peer.ts'
import type { ApiOptions } from './options.ts'
import { badRequest } from './replies.ts'

const HOST = /^(?:\[([^\]]*)\]|([^:]*))(?::\d*)?$/
const OWN_HEADERS: ReadonlySet<string> = new Set(['ringkv-operation', 'ringkv-low-water'])
/** Ignoring one of these would execute a request that its client made conditional or partial. */
const CONDITIONS: ReadonlySet<string> = new Set([
  'if-match',
  'if-none-match',
  'if-unmodified-since',
  'content-range',
])

/**
 * Keeps web pages out. A browser sends their requests to any address, with any client certificate
 * that it has, and a page can make its own name resolve to this node (DNS rebinding). Only a token
 * shows that the sender itself has credentials.
 * @throws RingKvError PERMISSION_DENIED
 */
export function checkNotFromPage(
  headers: IncomingHttpHeaders,
  identity: Identity | undefined,
  { access, ownNames }: ApiOptions,
): void {
  const hasAmbientRights = !access.isSecure || identity?.certificateId !== undefined
  if (hasAmbientRights && headers.origin !== undefined) {
    throw rejectionError(
      'PERMISSION_DENIED',
      'requests with an Origin header are refused: web pages may not use this API',
    )
  }
  if (access.isSecure || headers.host === undefined) return
  const [, bracketed, plain] = HOST.exec(headers.host.toLowerCase()) ?? []
  const name = bracketed ?? plain ?? ''
  if (isIP(name) !== 0 || name === 'localhost' || ownNames.includes(name)) return
  const message = `an insecure node does not answer to the name ${describeTyped(headers.host)}: use its IP address or localhost`
  throw rejectionError('PERMISSION_DENIED', message)
}

/** The caller in a secure cluster. @throws RingKvError UNAUTHENTICATED, NO_QUORUM */
export function authenticate(
  { authorization = '' }: IncomingHttpHeaders,
  peer: VerifiedPeer | undefined,
  { access }: ApiOptions,
): Identity {
  if (!access.isReady) {
    throw rejectionError('NO_QUORUM', 'this node is starting and has not loaded the users yet')
  }
  const credentials = credentialsFrom(peer, authorization)
  if (authorization !== '' && credentials.token === '') {
    throw rejectionError(
      'UNAUTHENTICATED',
      'send "Authorization: Bearer TOKEN", with a token from POST /v1/login',
    )
  }
  const identity = access.identify(credentials)
  access.authorizerFor(identity)
  return identity
}

/**
 * Refuses the headers that would otherwise be ignored although their sender relies on them.
 * @param supported the lowercase names of the headers that the route reads
 * @throws RingKvError INVALID_ARGUMENT
 */
export function checkHeaders(headers: IncomingHttpHeaders, supported: readonly string[]): void {
  for (const name in headers) {
    const isUnknown = name.startsWith('ringkv-')
      ? !OWN_HEADERS.has(name)
      : CONDITIONS.has(name) && !supported.includes(name)
    if (isUnknown) throw invalid(`this request does not take the header ${describeTyped(name)}`)
  }
  if (headers['idempotency-key'] !== undefined) {
    throw invalid(
      'Idempotency-Key is not supported, because such a key has no expiry: send RingKV-Operation with an id from POST /v1/operations',
    )
  }
  const { 'content-encoding': content = 'identity', 'transfer-encoding': transfer = 'chunked' } =
    headers
  if (content.toLowerCase() !== 'identity' || transfer.toLowerCase() !== 'chunked') {
    throw badRequest(415, 'a body must not be compressed', { 'accept-encoding': 'identity' })
  }
}
