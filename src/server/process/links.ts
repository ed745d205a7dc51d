/**
 * The transport security of this node: mTLS with its certificate, or plaintext in an insecure
 * cluster. The certificate files are reloaded when they change and on SIGHUP, without a restart.
 */
import { credentials, ServerCredentials, type ChannelCredentials } from '@grpc/grpc-js'
import { systemClock, systemScheduler, type Timer } from '../../base/clock.ts'
import { FatalError, RingKvError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import { Revocations } from '../../net/grpc/revocations.ts'
import { peerCredentials, TlsServerCredentials } from '../../net/grpc/tls.ts'
import { RevokedSet } from '../../security/certificate-id.ts'
import { readNodeCredentials } from '../../security/credentials.ts'
import { RenewedCredentials } from '../../security/renewal.ts'
import type { Audit } from '../admin/audit.ts'
import type { NodeEnvironment, NodeLog, ProcessAlarm } from '../context/environment.ts'
import { certificateAlarms, livesOf, type CertificateLife } from './certificate-watch.ts'

const DAY_MS = 24 * 3600 * 1000
const REVOKED_ALARM: ProcessAlarm = {
  kind: 'certificate',
  text: 'its certificate has been revoked, and the other nodes reject it: replace it with a new one',
}

export interface Links {
  /** Whether connections use mTLS. */
  readonly secure: boolean
  /** The revoked certificates, which are rejected from clients and peers alike. */
  readonly revocations: Revocations
  readonly certificates: NodeEnvironment['certificates']
  readonly serving: ServerCredentials
  /**
   * Credentials for dialing a peer. Read this for each connection, because a reload replaces them.
   */
  readonly dialling: ChannelCredentials
  /** The remaining validity of the certificates in use; empty without TLS. */
  lives(): readonly CertificateLife[]
  alarms(): readonly ProcessAlarm[]
  close(): void
}

/**
 * @param audit records certificate reloads
 * @throws FatalError `bad-configuration`, naming the file that is missing or invalid
 */
export function openLinks(
  { tlsCa, tlsCert, tlsKey }: Config,
  log: NodeLog,
  audit?: Pick<Audit, 'write'>,
): Links {
  const revocations = new Revocations(systemScheduler)
  if (tlsCa === undefined || tlsCert === undefined || tlsKey === undefined) {
    const dialling = credentials.createInsecure()
    const serving = ServerCredentials.createInsecure()
    const nothing = { lives: () => [], alarms: () => [], close: () => undefined }
    return { secure: false, revocations, certificates: undefined, serving, dialling, ...nothing }
  }
  const record = (outcome: string, detail: object): void => {
    const target = { tlsCa, tlsCert, tlsKey, ...detail }
    audit?.write({ subject: 'node', address: '', action: 'renew certificate', target, outcome })
  }
  let refused = ''
  const renewed = renewedCredentials({
    files: { ca: tlsCa, certificate: tlsCert, key: tlsKey },
    read: (files) => readNodeCredentials(files, systemClock.wallMicros() / 1000),
    onRenewed: (next) => {
      refused = ''
      serving.renew(next)
      dialling = peerCredentials(next, revocations)
      log('info', 'new connections use the new certificate', { expires: next.expires })
      record('ok', { expires: next.expires })
    },
    onRefused: (reason) => {
      const { expires } = renewed.current
      const message = 'the changed certificate files were rejected; the previous ones stay in use'
      log('warn', message, { reason, expires })
      refused = reason
      record('refused', { reason })
    },
  })
  const serving = new TlsServerCredentials(renewed.current)
  let dialling = peerCredentials(renewed.current, revocations)
  const look = (): void => renewed.look()
  const expiry = warnOfExpiry(renewed, log)
  renewed.watch()
  process.on('SIGHUP', look)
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
          log('error', `this node: ${REVOKED_ALARM.text}`)
        }
      },
    },
    serving,
    get dialling() {
      return dialling
    },
    lives: () => livesOf(renewed.current, nowMs()),
    alarms: () => [
      ...certificateAlarms(renewed.current, refused, nowMs()),
      ...(revocations.covers(renewed.current) ? [REVOKED_ALARM] : []),
    ],
    close: () => {
      expiry.cancel()
      renewed.close()
      process.removeListener('SIGHUP', look)
    },
  }
}

/** Logs a warning once a day, starting 30 days before a certificate in use expires. */
function warnOfExpiry(renewed: RenewedCredentials, log: NodeLog): Timer {
  let timer: Timer
  const look = (): void => {
    for (const { text } of certificateAlarms(renewed.current, '', nowMs())) {
      log('warn', `${text}: renew it with kvctl cert renew`, { expires: renewed.current.expires })
    }
    timer = systemScheduler.after(DAY_MS, look)
  }
  look()
  return { cancel: () => timer.cancel() }
}

function nowMs(): number {
  return systemClock.wallMicros() / 1000
}

function renewedCredentials(
  options: ConstructorParameters<typeof RenewedCredentials>[0],
): RenewedCredentials {
  try {
    return new RenewedCredentials(options)
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    throw new FatalError('bad-configuration', error.message, { cause: error })
  }
}
