/** Shows the nodes that were derived from the facts of their hosts. */
import { apiPortOf, type Node } from '../../deploy/topology/topology.ts'
import type { Layout } from '../kvctl/output/output.ts'
import { STEPS, type NumberedStep } from './layouts.ts'

export const NODE_LAYOUT: Layout<Node> = {
  columns: [
    { title: 'node', text: ({ address }) => address },
    { title: 'http', text: ({ http }) => `${http}`, right: true },
    { title: 'data', text: ({ data }) => data },
    { title: 'cpus', text: ({ cores }) => cores ?? 'all' },
    { title: 'memory', text: ({ settings }) => String(settings['memory']), right: true },
  ],
  data: resourcesOf,
  name: ({ address }) => address,
  empty: 'no nodes',
}

/** In structured output, a step that configures a node also describes that node. */
export const STEPS_WITH_NODES: Layout<NumberedStep & { readonly step: { readonly node?: Node } }> =
  {
    ...STEPS,
    data: ({ stage, step: { host, title, node, forecast } }) => ({
      stage,
      host: host.address,
      what: title,
      ...forecast,
      ...(node === undefined ? {} : { node: resourcesOf(node) }),
    }),
    name: STEPS.name,
  }

function resourcesOf(node: Node): object {
  const { address, http, data, cores, settings } = node
  return { address, http, api: apiPortOf(node), data, cores, memory: settings['memory'] }
}
