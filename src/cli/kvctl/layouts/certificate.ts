/** Output layout for certificates. */
import { expiresSoon } from '../../../security/lifetime.ts'
import type { StoredCertificate } from '../../../security/store.ts'
import type { Layout } from '../output/output.ts'
import { formatSeconds } from '../../../syntax/units.ts'

/** The layout, with remaining validity computed at `nowMs`. */
export function certificatesAt(nowMs: number): Layout<StoredCertificate> {
  return {
    columns: [
      { title: 'file', text: ({ file }) => file },
      { title: 'kind', text: ({ kind }) => kind },
      { title: 'subject', text: ({ name }) => name },
      { title: 'expires', text: ({ expiresMs }) => new Date(expiresMs).toISOString().slice(0, 10) },
      { title: 'remaining', text: ({ expiresMs }) => leftText(expiresMs - nowMs), right: true },
      { title: 'state', text: (certificate) => stateOf(certificate, nowMs) },
    ],
    data: (certificate) => ({
      file: certificate.file,
      kind: certificate.kind,
      name: certificate.name,
      validFrom: new Date(certificate.validFromMs).toISOString(),
      expires: new Date(certificate.expiresMs).toISOString(),
      state: stateOf(certificate, nowMs),
    }),
    name: ({ file }) => file,
    empty: 'no certificates; start with kvctl cert create-ca',
  }
}

function leftText(leftMs: number): string {
  return leftMs <= 0 ? '' : formatSeconds(leftMs / 1000).split(' ')[0]!
}

function stateOf(certificate: StoredCertificate, nowMs: number): string {
  if (certificate.expiresMs <= nowMs) return 'expired'
  return expiresSoon(certificate, nowMs) ? 'expires soon' : 'valid'
}
