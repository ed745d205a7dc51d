/** Output layout for revoked certificates. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'

type Revoked = wire.RevokedCertificate.$Properties

export const REVOKED_CERTIFICATES: Layout<Revoked> = {
  columns: [
    { title: 'serial', text: ({ serial }) => serial ?? '' },
    { title: 'subject', text: ({ name }) => name || '?' },
    { title: 'listed until', text: ({ endsAt }) => dateOf(endsAt).slice(0, 10) },
  ],
  data: ({ serial, name, endsAt }) => ({ serial, name: name ?? '', until: dateOf(endsAt) }),
  name: ({ serial }) => serial ?? '',
  empty: 'no revoked certificates',
}

/** Empty if only the cluster knows how long the serial number stays listed. */
function dateOf(micros: number | null | undefined): string {
  return micros ? new Date(micros / 1000).toISOString() : ''
}
