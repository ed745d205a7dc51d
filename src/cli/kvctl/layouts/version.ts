/** Output layout for the nodes that block a cluster version upgrade. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'

export const VERSION_BLOCKERS: Layout<wire.VersionHolder.$Properties> = {
  columns: [
    { title: 'node', text: ({ node }) => String(node ?? 0), right: true },
    { title: 'RingKV', text: ({ software }) => software ?? '' },
    {
      title: 'max version',
      text: ({ newest }) => (newest ? String(newest) : 'unknown'),
      right: true,
    },
  ],
  data: ({ node, software, newest }) => ({ node, software, newest }),
  name: ({ node }) => String(node ?? 0),
  empty: 'no node blocks the upgrade',
}
