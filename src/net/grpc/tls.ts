/**
 * TLS for gRPC, in both directions: version 1.3 only. Nodes and most clients show a certificate; a
 * client with a password need not. The material comes as PEM and has been checked before
 * (src/security).
 */
import { isIP } from 'node:net'
import { checkServerIdentity, createSecureContext, type SecureContextOptions } from 'node:tls'
import { ChannelCredentials, ServerCredentials, type ChannelOptions } from '@grpc/grpc-js'
import { watchSecured } from './grpc-internals.ts'
import { REVOKED, type Revocations } from './revocations.ts'

/** What a side shows, and which CAs it trusts; PEM. */
export interface TlsMaterial {
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

/** A client that shows no certificate. */
export interface TrustedOnly {
  readonly ca: string
  readonly certificate?: undefined
  readonly key?: undefined
}

const HANDSHAKE_TIMEOUT_MS = 5_000
/** Explicit, because the default of Node.js depends on `NODE_TLS_REJECT_UNAUTHORIZED`. */
const VERIFY_SERVER = { rejectUnauthorized: true }

/** For dialling. A connection keeps what it was made with. */
export function channelCredentials(material: TlsMaterial | TrustedOnly): ChannelCredentials {
  return ChannelCredentials.createFromSecureContext(createSecureContext(contextOf(material)), {
    ...VERIFY_SERVER,
    checkServerIdentity: (name, certificate) => checkServerIdentity(hostNamed(name), certificate),
  })
}

/** For nodes: whoever shows a revoked certificate is no peer, or soon no longer one. */
export function peerCredentials(
  material: TlsMaterial,
  revocations: Revocations,
): ChannelCredentials {
  const context = createSecureContext(contextOf(material))
  const credentials = ChannelCredentials.createFromSecureContext(context, {
    ...VERIFY_SERVER,
    checkServerIdentity: (name, certificate) =>
      revocations.has(certificate)
        ? new Error(`the other side: ${REVOKED}`)
        : checkServerIdentity(hostNamed(name), certificate),
  })
  return watchSecured(credentials, (socket) => revocations.watch(socket))
}

/** For who knows no CA yet. Anybody may answer: believe only what is proved by other means. */
export function blindCredentials(): ChannelCredentials {
  return ChannelCredentials.createFromSecureContext(
    createSecureContext({ minVersion: 'TLSv1.3' }),
    { rejectUnauthorized: false, checkServerIdentity: () => undefined },
  )
}

const ADDRESS_SUFFIX = '.address'

/**
 * The name that a client says in the handshake. It may not be an IP address there, and grpc-js says
 * it all the same; so an address is written as a name, and read back for the check.
 */
export function nameOfServer(address: string): ChannelOptions {
  const host = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '')
  if (isIP(host) === 0) return {}
  return { 'grpc.ssl_target_name_override': host.replaceAll(':', '-') + ADDRESS_SUFFIX }
}

function hostNamed(name: string): string {
  if (!name.endsWith(ADDRESS_SUFFIX)) return name
  const host = name.slice(0, -ADDRESS_SUFFIX.length)
  const address = host.replaceAll('-', ':')
  return isIP(address) === 0 ? host : address
}

/** For serving. New connections get what was given last. */
export class TlsServerCredentials extends ServerCredentials {
  constructor(material: TlsMaterial) {
    // Who shows none, or one that is not trusted, is let in as nobody: see verified-peer.ts.
    const handshake = { requestCert: true, rejectUnauthorized: false }
    super({ ...handshake, handshakeTimeout: HANDSHAKE_TIMEOUT_MS }, contextOf(material))
  }

  renew(material: TlsMaterial): void {
    this.updateSecureContextOptions(contextOf(material))
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other
  }
}

function contextOf({ ca, certificate, key }: TlsMaterial | TrustedOnly): SecureContextOptions {
  const own = certificate === undefined ? {} : { cert: certificate, key }
  return { ca, ...own, minVersion: 'TLSv1.3' }
}
