/** Table and JSON layouts for the output of `ringkv-deploy`. */
import type { Finding } from '../../deploy/check/evaluate.ts'
import type { Forecast } from '../../deploy/cluster/forecast.ts'
import type { Difference } from '../../deploy/plan/differences.ts'
import type { Host } from '../../deploy/topology/topology.ts'
import { countsText } from '../kvctl/layouts/host.ts'
import type { Layout } from '../kvctl/output/output.ts'

export const FINDINGS: Layout<Finding> = {
  columns: [
    { title: 'host', text: ({ host }) => host },
    { title: 'check', text: ({ check }) => check },
    { title: 'result', text: ({ verdict }) => verdict },
    { title: 'details', text: ({ text }) => text },
  ],
  data: (finding) => finding,
  name: ({ host, check, verdict }) => `${host} ${check}: ${verdict}`,
  empty: 'no checks were run',
}

/** One step of a plan, performed on a host or by the cluster. */
export interface ShownStep {
  readonly host: Pick<Host, 'address'>
  readonly title: string
  readonly forecast?: Forecast
}

export interface NumberedStep {
  /** The steps of one stage run in parallel on different hosts. */
  readonly stage: number
  readonly step: ShownStep
}

export const STEPS: Layout<NumberedStep> = {
  columns: [
    { title: 'stage', text: ({ stage }) => `${stage}`, right: true },
    { title: 'host', text: ({ step }) => step.host.address },
    { title: 'action', text: ({ step }) => step.title },
  ],
  data: ({ stage, step }) => ({ stage, host: step.host.address, what: step.title }),
  name: ({ step }) => `${step.host.address} ${step.title}`,
  empty: 'nothing to do',
}

/** A node setting that differs from the topology. */
export interface ChangedSetting extends Difference {
  readonly node: string
}

export const CHANGED_SETTINGS: Layout<ChangedSetting> = {
  columns: [
    { title: 'node', text: ({ node }) => node },
    { title: 'setting', text: ({ setting }) => setting },
    { title: 'current', text: ({ now }) => shown(now) },
    { title: 'desired', text: ({ wanted }) => shown(wanted) },
  ],
  data: (changed) => changed,
  name: ({ node, setting }) => `${node} ${setting}`,
  empty: 'all node settings match the topology',
}

function shown(value: unknown): string {
  if (value === undefined) return '(default)'
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** The unit state of a member that the topology does not list. Its host is not asked. */
export const UNLISTED = 'unlisted'

/** The state of a node as reported by its host and by the cluster. */
export interface NodeStatus {
  readonly node: string
  readonly host: string
  /**
   * The systemd unit state (`active`, `failed`, …), or `unreachable` if the host does not respond.
   */
  readonly unit: string
  /** The state in the cluster (`up`, …), or empty if the node is not a member. */
  readonly cluster: string
  readonly id: number | undefined
  readonly version: string
  /** Number of automatic restarts since the last manual start; undefined if unknown. */
  readonly restarts: number | undefined
  /** Why the node is failing or not ready, and whether data is missing. */
  readonly problems: readonly string[]
}

export function isHealthy({ unit, cluster, problems }: NodeStatus): boolean {
  return (unit === 'active' || unit === UNLISTED) && cluster === 'up' && problems.length === 0
}

export const NODE_STATES: Layout<NodeStatus> = {
  columns: [
    { title: 'node', text: ({ node }) => node },
    { title: 'id', text: ({ id }) => `${id ?? ''}`, right: true },
    { title: 'unit', text: ({ unit }) => unit },
    { title: 'cluster', text: ({ cluster }) => cluster },
    { title: 'installed', text: ({ version }) => version },
    { title: 'restarts', text: ({ restarts }) => `${restarts ?? ''}`, right: true },
  ],
  data: (status) => status,
  name: ({ node }) => node,
  empty: 'no nodes',
}

/** A row holds the nodes of one host. */
export const HOST_STATES: Layout<readonly NodeStatus[]> = {
  columns: [
    { title: 'host', text: ([first]) => first!.host },
    { title: 'nodes', text: ({ length }) => `${length}`, right: true },
    { title: 'units', text: (nodes) => countsText(nodes.map(({ unit }) => unit)) },
    { title: 'cluster', text: (nodes) => countsText(nodes.map(({ cluster }) => cluster)) },
    { title: 'installed', text: ([first]) => first!.version },
  ],
  data: (nodes) => {
    const { host, version } = nodes[0]!
    return { host, version, healthy: nodes.every(isHealthy), nodes }
  },
  name: ([first]) => first!.host,
  empty: 'no hosts',
}
