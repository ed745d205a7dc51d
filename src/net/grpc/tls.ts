/**
 * TLS 1.3 credentials for gRPC clients and servers. Nodes and most clients use mTLS; a client with
 * a password needs no certificate. All material is PEM, and has been validated by src/security.
 */
import { isIP } from 'node:net'
import { checkServerIdentity, createSecureContext } from 'node:tls'
import { ChannelCredentials, ServerCredentials, type ChannelOptions } from '@grpc/grpc-js'
import { hostOfAddress } from '../../base/address.ts'
import { contextOptionsOf, type TlsMaterial, type TrustedOnly } from '../../security/tls-options.ts'
import { watchSecured } from './grpc-internals.ts'
import { REVOKED, type Revocations } from './revocations.ts'

/** A client without a trusted certificate connects as unauthenticated; see verified-peer.ts. */
export const SERVER_HANDSHAKE = {
  requestCert: true,
  rejectUnauthorized: false,
  handshakeTimeout: 5_000,
}
/** Explicit, because the default of Node.js depends on `NODE_TLS_REJECT_UNAUTHORIZED`. */
const VERIFY_SERVER = { rejectUnauthorized: true }

/**
 * Credentials for outgoing connections. A connection keeps the credentials that it was opened with.
 */
export function channelCredentials(material: TlsMaterial | TrustedOnly): ChannelCredentials {
  return ChannelCredentials.createFromSecureContext(
    createSecureContext(contextOptionsOf(material)),
    {
      ...VERIFY_SERVER,
      checkServerIdentity: (name, certificate) => checkServerIdentity(hostNamed(name), certificate),
    },
  )
}

/**
 * Credentials for connections to peers. They reject a revoked server certificate, and close open
 * connections when their certificate is revoked.
 */
export function peerCredentials(
  material: TlsMaterial,
  revocations: Revocations,
): ChannelCredentials {
  const context = createSecureContext(contextOptionsOf(material))
  const credentials = ChannelCredentials.createFromSecureContext(context, {
    ...VERIFY_SERVER,
    checkServerIdentity: (name, certificate) =>
      revocations.has(certificate)
        ? new Error(`the other side: ${REVOKED}`)
        : checkServerIdentity(hostNamed(name), certificate),
  })
  return watchSecured(credentials, (socket) => revocations.watch(socket))
}

/**
 * Credentials that skip server verification, for a machine that has no CA yet. The caller must
 * authenticate the response by other means.
 */
export function unverifiedCredentials(): ChannelCredentials {
  return ChannelCredentials.createFromSecureContext(
    createSecureContext({ minVersion: 'TLSv1.3' }),
    { rejectUnauthorized: false, checkServerIdentity: () => undefined },
  )
}

const ADDRESS_SUFFIX = '.address'

/**
 * The SNI name to send. SNI must not be an IP address, but grpc-js would send one, so an address is
 * encoded as a name and decoded again for the certificate check.
 */
export function nameOfServer(address: string): ChannelOptions {
  const host = hostOfAddress(address)
  if (isIP(host) === 0) return {}
  return { 'grpc.ssl_target_name_override': host.replaceAll(':', '-') + ADDRESS_SUFFIX }
}

function hostNamed(name: string): string {
  if (!name.endsWith(ADDRESS_SUFFIX)) return name
  const host = name.slice(0, -ADDRESS_SUFFIX.length)
  const address = host.replaceAll('-', ':')
  return isIP(address) === 0 ? host : address
}

/** Server credentials that can be rotated. New connections use the latest material. */
export class TlsServerCredentials extends ServerCredentials {
  constructor(material: TlsMaterial) {
    super({ ...SERVER_HANDSHAKE }, contextOptionsOf(material))
  }

  renew(material: TlsMaterial): void {
    this.updateSecureContextOptions(contextOptionsOf(material))
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other
  }
}
