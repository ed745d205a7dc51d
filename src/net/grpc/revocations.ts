/**
 * The certificate revocation list, and the open connections in both directions that it applies to.
 * A revoked certificate is rejected immediately. Connections that use it are closed shortly
 * afterwards, so that its owner still receives the reason.
 */
import type { PeerCertificate, TLSSocket } from 'node:tls'
import type { Scheduler } from '../../base/clock.ts'
import type { RevokedCertificate } from '../../placement/state/invitations.ts'
import { RevokedSet, type CertificateId } from '../../security/certificate-id.ts'
import { idOfPeer } from './verified-peer.ts'

const CLOSE_DELAY_MS = 1_000
const LOG_EVERY_MS = 60_000

/** Peers recognize the rejection by this exact text, so it must not change. */
export const REVOKED = 'this certificate has been revoked (kvctl cert revoked): get a new one'

/** The fields needed to reject a certificate. */
export type RevokedSerial = Pick<RevokedCertificate, 'serial' | 'fingerprint' | 'until'>

export class Revocations {
  private readonly scheduler: Scheduler
  private readonly revoked = new RevokedSet<RevokedSerial>()
  /** The peer's certificate, by open connection. */
  private readonly peerCertificates = new Map<TLSSocket, CertificateId | undefined>()
  private loggedMs = -Infinity

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  has(certificate: PeerCertificate): boolean {
    return this.covers(idOfPeer(certificate))
  }

  covers(certificate: CertificateId | undefined): boolean {
    return this.revoked.covers(certificate)
  }

  get all(): readonly RevokedSerial[] {
    return this.revoked.all.map(({ serial, fingerprint, until }) => ({
      serial,
      fingerprint,
      until,
    }))
  }

  /** Tracks a connection whose peer has presented a trusted certificate. */
  watch(socket: TLSSocket): void {
    if (socket.destroyed) return
    this.peerCertificates.set(socket, idOfPeer(socket.getPeerCertificate()))
    socket.once('close', () => this.peerCertificates.delete(socket))
  }

  /** Rate-limits the logging of rejections, because a rejected peer retries continuously. */
  isLogDue(nowMs: number): boolean {
    if (nowMs - this.loggedMs < LOG_EVERY_MS) return false
    this.loggedMs = nowMs
    return true
  }

  /** Revocation is permanent: adding an older list removes nothing. */
  add(certificates: readonly RevokedSerial[]): void {
    if (this.revoked.add(certificates))
      this.scheduler.after(CLOSE_DELAY_MS, () => this.closeRevoked())
  }

  private closeRevoked(): void {
    for (const [socket, id] of this.peerCertificates) if (this.covers(id)) socket.destroy()
  }
}
