/**
 * Certificates that are refused though a trusted CA has signed them, and the connections on which
 * they were shown, in both directions. A revoked certificate opens nothing from that moment on.
 * What is open with it ends a little later, so that its owner still hears why.
 */
import type { PeerCertificate, TLSSocket } from 'node:tls'
import type { Scheduler } from '../../base/clock.ts'
import type { RevokedCertificate } from '../../placement/invitations.ts'
import { RevokedSet, type CertificateId } from '../../security/certificate-id.ts'
import { idOfPeer } from './verified-peer.ts'

const HEAR_WHY_MS = 1_000
const LOG_EVERY_MS = 60_000

/** Peers recognize the refusal by this text, whatever carries it. */
export const REVOKED = 'this certificate has been revoked (kvctl cert revoked): get a new one'

/** All that has to be known to refuse it. */
export type RevokedSerial = Pick<RevokedCertificate, 'serial' | 'fingerprint' | 'until'>

export class Revocations {
  private readonly scheduler: Scheduler
  private readonly revoked = new RevokedSet<RevokedSerial>()
  /** The peer's certificate, by open connection. */
  private readonly shown = new Map<TLSSocket, CertificateId | undefined>()
  private isLogged = false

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

  /** The other side of this connection has shown a certificate that is trusted. */
  watch(socket: TLSSocket): void {
    if (socket.destroyed) return
    this.shown.set(socket, idOfPeer(socket.getPeerCertificate()))
    socket.once('close', () => this.shown.delete(socket))
  }

  /** Whether a refusal shall be logged: who is refused asks again all the time. */
  isLogDue(): boolean {
    if (this.isLogged) return false
    this.isLogged = true
    this.scheduler.after(LOG_EVERY_MS, () => (this.isLogged = false))
    return true
  }

  /** What is revoked once stays so: an older list takes nothing back. */
  add(certificates: readonly RevokedSerial[]): void {
    if (this.revoked.add(certificates)) this.scheduler.after(HEAR_WHY_MS, () => this.hangUp())
  }

  private hangUp(): void {
    for (const [socket, id] of this.shown) if (this.covers(id)) socket.destroy()
  }
}
