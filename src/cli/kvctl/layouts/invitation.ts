/** Output layout for node invitations. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { formatTimestamp } from '../../../syntax/times.ts'

type Invitation = wire.InvitationInfo.$Properties

export const INVITATIONS: Layout<Invitation> = {
  columns: [
    { title: 'id', text: ({ id }) => id ?? '' },
    { title: 'hosts', text: ({ hosts }) => (hosts ?? []).join(', ') },
    { title: 'expires', text: ({ until }) => formatTimestamp(until ?? 0) },
    { title: 'state', text: ({ taken }) => (taken === true ? 'used' : 'open') },
  ],
  data: ({ id, hosts, until, taken }) => ({
    id,
    hosts: hosts ?? [],
    until: until ?? 0,
    taken: taken ?? false,
  }),
  name: ({ id }) => id ?? '',
  empty: 'no invitations; create one with kvctl node invite',
}
