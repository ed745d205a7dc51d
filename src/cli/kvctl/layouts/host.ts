/** Output layout for hosts, which are the nodes with the same `host` label. */
import type { Layout } from '../output/output.ts'
import { dataFields, dataText, deviationText, stateText, type Node } from './node.ts'

interface Host {
  /** Empty for the nodes without the label. */
  readonly host: string
  readonly nodes: readonly Node[]
}

export const HOSTS: Layout<Host> = {
  columns: [
    { title: 'host', text: ({ host }) => host || '(no label)' },
    { title: 'nodes', text: ({ nodes }) => String(nodes.length), right: true },
    { title: 'state', text: ({ nodes }) => countsText(nodes.map(stateText)) },
    { title: 'leaders', text: (host) => String(total(host, 'leaders')), right: true },
    { title: 'replicas', text: (host) => String(total(host, 'replicas')), right: true },
    { title: 'data', text: ({ nodes }) => dataText(nodes), right: true },
    { title: 'deviation', text: ({ nodes }) => deviationText(nodes), right: true },
    { title: 'versions', text: (host) => versionsOf(host).join(' '), wide: true },
    { title: 'node ids', text: ({ nodes }) => nodes.map(({ id }) => id).join(' '), wide: true },
  ],
  data: (host) => ({
    host: host.host,
    nodes: host.nodes.map(({ id }) => id),
    up: host.nodes.filter(({ liveness }) => liveness === 'up').length,
    draining: host.nodes.filter(({ intent }) => intent === 'draining').length,
    leaders: total(host, 'leaders'),
    replicas: total(host, 'replicas'),
    ...dataFields(host.nodes),
    versions: versionsOf(host),
  }),
  name: ({ host }) => host,
  empty: 'no hosts',
}

export function hostOf({ labels }: Node): string {
  return labels?.['host'] ?? ''
}

/** Groups the nodes by host, without those that have been removed. */
export function hostsOf(nodes: readonly Node[]): Host[] {
  const present = nodes.filter(({ intent }) => intent !== 'removed')
  return [...new Set(present.map(hostOf))].map((host) => {
    return { host, nodes: present.filter((node) => hostOf(node) === host) }
  })
}

/** For example `15 up; 1 down`. Empty states are left out. */
export function countsText(states: readonly string[]): string {
  return [...new Set(states)]
    .filter((state) => state !== '')
    .map((state) => `${states.filter((each) => each === state).length} ${state}`)
    .join('; ')
}

function total({ nodes }: Host, field: 'leaders' | 'replicas'): number {
  return nodes.reduce((sum, node) => sum + (node[field] ?? 0), 0)
}

function versionsOf({ nodes }: Host): string[] {
  return [...new Set(nodes.flatMap(({ version }) => version || []))]
}
