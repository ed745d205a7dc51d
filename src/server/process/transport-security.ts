/**
 * The transport security of this node: mTLS with its certificate, or plaintext in an insecure
 * cluster. The certificate files are reloaded when they change and on SIGHUP, without a restart.
 */
import { credentials, ServerCredentials, type ChannelCredentials } from '@grpc/grpc-js'
import { hostOfAddress } from '../../base/address.ts'
import { systemScheduler, type Timer } from '../../base/clock.ts'
import { FatalError, RingKvError } from '../../base/errors.ts'
import { wallMs } from '../../base/real-time.ts'
import type { Config } from '../../config/config.ts'
import { type CertificateValidity } from '../../metrics/measures.ts'
import { Revocations } from '../../net/grpc/revocations.ts'
import { peerCredentials, TlsServerCredentials } from '../../net/grpc/tls.ts'
import { RevokedSet } from '../../security/certificate-id.ts'
import { readNodeCredentials } from '../../security/credentials.ts'
import { checkHandshake } from '../../security/handshake.ts'
import { RenewedCredentials, type RenewalOptions } from '../../security/renewal.ts'
import type { TlsMaterial } from '../../security/tls-options.ts'
import type { Audit } from '../services/admin/audit.ts'
import type { NodeEnvironment, ProcessAlarm } from '../common/context/environment.ts'
import type { NodeLog } from '../../base/node-log.ts'
import { certificateAlarms, validitiesOf, warningIntervalMs } from './certificate-expiry.ts'

const REVOKED_TEXT = 'has been revoked, and the other nodes reject it: replace it with a new one'
const REVOKED_ALARM: ProcessAlarm = { kind: 'certificate', text: `its certificate ${REVOKED_TEXT}` }

export interface TransportSecurity {
  /** Whether connections use mTLS. */
  readonly secure: boolean
  /** The revoked certificates, which are rejected from clients and peers alike. */
  readonly revocations: Revocations
  readonly certificates: NodeEnvironment['certificates']
  readonly serverCredentials: ServerCredentials
  /** Calls `use` with the TLS files, now and after every reload. Without TLS it is never called. */
  followMaterial(use: (material: TlsMaterial) => void): void
  /**
   * Credentials for dialing a peer. Read this for each connection, because a reload replaces them.
   */
  readonly dialCredentials: ChannelCredentials
  /** The remaining validity of the certificates in use; empty without TLS. */
  validities(): readonly CertificateValidity[]
  alarms(): readonly ProcessAlarm[]
  close(): void
}

/**
 * @param audit records certificate reloads
 * @throws FatalError `bad-configuration`, naming the file that is missing or invalid
 */
export async function openTransportSecurity(
  { tlsCa, tlsCert, tlsKey, advertise }: Config,
  log: NodeLog,
  audit?: Pick<Audit, 'write'>,
): Promise<TransportSecurity> {
  const revocations = new Revocations(systemScheduler)
  if (tlsCa === undefined || tlsCert === undefined || tlsKey === undefined) {
    const dialCredentials = credentials.createInsecure()
    const serverCredentials = ServerCredentials.createInsecure()
    const noCertificates = { validities: () => [], alarms: () => [], close: () => undefined }
    return {
      secure: false,
      revocations,
      certificates: undefined,
      serverCredentials,
      dialCredentials,
      followMaterial: () => undefined,
      ...noCertificates,
    }
  }
  const record = (outcome: string, detail: object): void => {
    const target = { tlsCa, tlsCert, tlsKey, ...detail }
    audit?.write({ subject: 'node', address: '', action: 'renew certificate', target, outcome })
  }
  const followers: ((material: TlsMaterial) => void)[] = []
  const renewed = await renewedCredentials({
    files: { ca: tlsCa, certificate: tlsCert, key: tlsKey },
    read: (files) => readNodeCredentials(files, wallMs(), [hostOfAddress(advertise)]),
    verify: (read) => checkHandshake(read, 'node', `the certificate ${tlsCert}`),
    onRenewed: (next) => {
      serverCredentials.renew(next)
      for (const use of followers) use(next)
      dialCredentials = peerCredentials(next, revocations)
      log('info', 'new connections use the new certificate', { expires: next.expires })
      record('ok', { expires: next.expires })
    },
    onRejected: (reason) => {
      const { expires } = renewed.current
      const message = 'the changed certificate files were rejected; the previous ones stay in use'
      log('warn', message, { reason, expires })
      record('refused', { reason })
    },
  })
  const serverCredentials = new TlsServerCredentials(renewed.current)
  let dialCredentials = peerCredentials(renewed.current, revocations)
  const reload = (): void => renewed.reload()
  const expiry = warnOfExpiry(renewed, log)
  renewed.watch()
  process.on('SIGHUP', reload)
  return {
    secure: true,
    revocations,
    certificates: {
      get own() {
        const { serial, fingerprint } = renewed.current
        return { serial, fingerprint }
      },
      isRevoked: (certificate) => revocations.covers(certificate),
      revoke: (certificates) => {
        revocations.add(certificates)
        if (new RevokedSet(certificates).covers(renewed.current)) {
          log('error', `this node's certificate ${REVOKED_TEXT}`)
        }
      },
    },
    serverCredentials,
    followMaterial: (use) => {
      followers.push(use)
      use(renewed.current)
    },
    get dialCredentials() {
      return dialCredentials
    },
    validities: () => validitiesOf(renewed.current, wallMs()),
    alarms: () => [
      ...certificateAlarms(renewed.current, renewed.rejection, wallMs()),
      ...(revocations.covers(renewed.current) ? [REVOKED_ALARM] : []),
    ],
    close: () => {
      expiry.cancel()
      renewed.close()
      process.removeListener('SIGHUP', reload)
    },
  }
}

/** Logs a warning periodically while a certificate in use expires soon. */
function warnOfExpiry(renewed: RenewedCredentials, log: NodeLog): Timer {
  let timer: Timer
  const check = (): void => {
    for (const { text } of certificateAlarms(renewed.current, '', wallMs())) {
      log('warn', `${text}: renew it with kvctl cert renew, or at your CA`, {
        expires: renewed.current.expires,
      })
    }
    timer = systemScheduler.after(warningIntervalMs(renewed.current), check)
  }
  check()
  return { cancel: () => timer.cancel() }
}

async function renewedCredentials(options: Required<RenewalOptions>): Promise<RenewedCredentials> {
  try {
    const renewed = new RenewedCredentials(options)
    await options.verify(renewed.current)
    return renewed
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    throw new FatalError('bad-configuration', error.message, { cause: error })
  }
}
