/** Shows the nodes that were derived from the facts of their hosts. */
import type { Node } from '../../deploy/topology/topology.ts'
import type { Layout } from '../kvctl/output/output.ts'

export const NODE_LAYOUT: Layout<Node> = {
  columns: [
    { title: 'node', text: ({ address }) => address },
    { title: 'http', text: ({ http }) => `${http}`, right: true },
    { title: 'data', text: ({ data }) => data },
    { title: 'cpus', text: ({ cores }) => cores ?? 'all' },
    { title: 'memory', text: ({ settings }) => String(settings['memory']), right: true },
  ],
  data: ({ address, http, data, cores, settings }) => {
    return { address, http, data, cores, memory: settings['memory'] }
  },
  name: ({ address }) => address,
  empty: 'no nodes',
}
