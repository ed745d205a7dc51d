/** Output layout for maintenance windows. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { labelsText } from './node.ts'

export const MAINTENANCE: Layout<wire.MaintenanceInfo.$Properties> = {
  columns: [
    { title: 'labels', text: ({ labels }) => labelsText(labels) },
    { title: 'until', text: ({ until }) => formatTimestamp(until ?? 0) },
    { title: 'nodes', text: ({ nodes }) => (nodes ?? []).join(' ') },
  ],
  data: ({ labels, until, nodes }) => ({ labels: { ...labels }, until, nodes }),
  name: ({ labels }) => labelsText(labels),
  empty: 'no maintenance windows',
}
