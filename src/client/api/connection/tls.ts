/**
 * Channel credentials of a client's connections: mTLS, server-only TLS, or none for an insecure
 * cluster.
 */
import { credentials, type ChannelCredentials } from '@grpc/grpc-js'
import { systemClock } from '../../../base/clock.ts'
import { channelCredentials } from '../../../net/grpc/tls.ts'
import { readCredentials, type CredentialFiles } from '../../../security/credentials.ts'
import { readPublic } from '../../../security/private-file.ts'
import { RenewedCredentials } from '../../../security/renewal.ts'

/**
 * Paths of a client's TLS files: CA, certificate and key for mTLS, or only the CA for a client that
 * authenticates with a password or token. `cert`, as in Node.js, is a synonym of `certificate`.
 */
export type ClientFiles =
  | CredentialFiles
  | { readonly ca: string; readonly certificate?: undefined; readonly key?: undefined }
  | {
      readonly ca: string
      readonly cert: string
      readonly certificate?: undefined
      readonly key: string
    }

/** The files for mTLS; undefined if the client presents no certificate. */
export function identityFilesOf(files: ClientFiles): CredentialFiles | undefined {
  if (files.certificate !== undefined) return files
  if (!files.key || !files.cert) return undefined
  return { ca: files.ca, certificate: files.cert, key: files.key }
}

/** Returns the credentials for the next connection: the same object until the files change. */
export interface CredentialsProvider {
  (): ChannelCredentials
  /** The name in the first certificate, if there is one. */
  readonly certifiedUser?: string
}

/**
 * The files are checked before each connection, so that a client can outlive its certificate.
 * Throws `NOT_FOUND`, `PERMISSION_DENIED` or `INVALID_ARGUMENT`, naming the missing or invalid
 * file.
 */
export function credentialsProvider(files: ClientFiles | undefined): CredentialsProvider {
  if (files === undefined) {
    const insecure = credentials.createInsecure()
    return () => insecure
  }
  const identity = identityFilesOf(files)
  if (identity === undefined) return caOnlyProvider(files.ca)
  const renewed = new RenewedCredentials({
    files: identity,
    read: (paths) => readCredentials(paths, systemClock.wallMicros() / 1000),
    onRenewed: (next) => (current = channelCredentials(next)),
    // The last valid credentials may still work; if not, the connection reports the error.
    onRejected: () => undefined,
  })
  let current = channelCredentials(renewed.current)
  const provide = (): ChannelCredentials => {
    renewed.reload()
    return current
  }
  return Object.assign(provide, { certifiedUser: renewed.current.name })
}

function caOnlyProvider(file: string): CredentialsProvider {
  const read = (): string => readPublic(file, 'the CA certificate')
  let ca = read()
  let current = channelCredentials({ ca })
  return () => {
    try {
      const next = read()
      if (next !== ca) current = channelCredentials({ ca: next })
      ca = next
    } catch {
      // The file may be being replaced: keep the last valid CA.
    }
    return current
  }
}
