/**
 * Plans a deployment from the state that the hosts report. Completed work is left out of the plan,
 * so an interrupted deployment resumes where it stopped.
 *
 * A cluster is bootstrapped only once. All configurations are written before the first node starts
 * and list the initial members. Once the cluster is available, they are replaced by configurations
 * with `join`: a node that later loses its disk has forgotten its Raft votes and must not bootstrap
 * again.
 */
import type { Host, Node, Topology } from '../topology/topology.ts'
import { planCertificates, type CertificateOf } from './certificate-plan.ts'
import { differences } from './differences.ts'
import {
  hasOtherBuild,
  initialMembersIn,
  isRunning,
  type NodeState,
  type States,
} from './host-state.ts'
import type { Build } from './manifest.ts'
import { auditDirectoryOf, configOf, initialMembers, unitOf, type StartMode } from './node-files.ts'
import { PlanError } from './plan-error.ts'
import type { Plan, Step } from './step.ts'

/** A release tarball and its SHA-256 in hexadecimal. */
export interface Package {
  readonly file: string
  readonly sha256: string
  /** Undefined if the archive does not tell. */
  readonly build?: Build | undefined
}

/** The desired and the current state of a deployment. */
export interface Deployment {
  readonly topology: Topology
  /** The hosts to work on, each with only the selected nodes. */
  readonly hosts: readonly Host[]
  /** Must cover at least `hosts`. */
  readonly states: States
  readonly program: Package
  readonly certificateOf: CertificateOf
  /** Whether the cluster already exists, in which case no new node may bootstrap it. */
  readonly isBootstrapped: boolean
}

/**
 * Whether any node belongs to the cluster, which implies that all initial members were configured.
 */
export function isBootstrapped(states: States): boolean {
  return [...states.values()].some(({ nodes }) =>
    [...nodes.values()].some(({ clusterId }) => clusterId !== undefined),
  )
}

/** Plans everything up to the start of all nodes. Throws `PlanError` if that would be unsafe. */
export function planDeploy(deployment: Deployment): Plan {
  const { topology, hosts, states, program, certificateOf } = deployment
  const { version, user } = topology.cluster
  const variables = { VERSION: version, USER_NAME: user }
  checkStates(deployment)
  const install: Step[] = []
  const use: Step[] = []
  const start: Step[] = []
  for (const host of hosts) {
    const state = states.get(host.address)!
    const { versions, current, nodes } = state
    // Only an upgrade may replace the programs of running nodes.
    const isReplaced =
      hasOtherBuild(state, version, program.build) && ![...nodes.values()].some(isRunning)
    if (isReplaced || !versions.includes(version)) {
      const script = {
        name: 'install',
        variables: { ...variables, SHA256: program.sha256 },
      } as const
      install.push({ host, title: `install ${version}`, script, file: program.file })
    }
    if (isReplaced || current !== version) {
      use.push({ host, title: `activate ${version}`, script: { name: 'use', variables } })
    }
    const idle = host.nodes.filter(({ port }) => !isRunning(nodes.get(port)!))
    if (idle.length > 0) start.push(serviceStep(host, 'start', idle))
  }
  const certify = planCertificates({ ...topology, hosts }, states, certificateOf)
  const configure = planConfiguration(deployment)
  return [install, [...use, ...certify, ...configure], start].filter((stage) => stage.length > 0)
}

/** Plans the switch of all configurations to `join`. Run it once the cluster is available. */
export function planJoinConfiguration(
  topology: Topology,
  hosts: readonly Host[],
  states: States,
): Plan {
  const steps = hosts.flatMap((host) =>
    host.nodes.flatMap((node) => {
      const state = stateOf(states, node)
      const startMode = { how: 'join' } as const
      if (state.config === configOf(topology, node, startMode)) return []
      const needsRestart = isRunning(state) && differences(topology, node, state).length > 0
      return [{ ...configureStep(topology, host, node, startMode, needsRestart), isRoutine: true }]
    }),
  )
  return steps.length === 0 ? [] : [steps]
}

export function serviceStep(
  host: Host,
  action: 'start' | 'stop' | 'restart',
  nodes: readonly Node[],
): Step {
  const ports = nodes.map(({ port }) => port).join(' ')
  const title = `${action} ${nodes.map(({ address }) => address).join(', ')}`
  return { host, title, script: { name: 'service', variables: { ACTION: action, PORTS: ports } } }
}

function planConfiguration(deployment: Deployment): readonly Step[] {
  const { topology, hosts, states } = deployment
  return hosts.flatMap((host) =>
    host.nodes.flatMap((node) => {
      const state = stateOf(states, node)
      const startMode = startModeOf(deployment, state)
      const isSame =
        state.config === configOf(topology, node, startMode) &&
        state.unit === unitOf(topology, node)
      // A wiped disk has lost the data directory, which this step creates.
      const isWiped =
        deployment.isBootstrapped && state.clusterId === undefined && !isRunning(state)
      if (isSame && !isWiped) return []
      const needsRestart = isRunning(state) && differences(topology, node, state).length > 0
      return [configureStep(topology, host, node, startMode, needsRestart)]
    }),
  )
}

/**
 * Initial members that had not started before an interruption still bootstrap; all other nodes
 * join.
 */
export function startModeOf(
  { topology, isBootstrapped: exists }: Pick<Deployment, 'topology' | 'isBootstrapped'>,
  state: NodeState,
): StartMode {
  if (!exists) return { how: 'bootstrap', members: initialMembers(topology) }
  const members = initialMembersIn(state.config)
  return state.clusterId === undefined && members.length > 0
    ? { how: 'bootstrap', members }
    : { how: 'join' }
}

/**
 * @param needsRestart whether the node is running and applies the settings only at its next start
 */
export function configureStep(
  topology: Topology,
  host: Host,
  node: Node,
  startMode: StartMode,
  needsRestart = false,
): Step {
  const variables = {
    PORT: `${node.port}`,
    DATA: node.data,
    AUDIT: auditDirectoryOf(node) ?? '',
    USER_NAME: topology.cluster.user,
    CONFIG: configOf(topology, node, startMode),
    UNIT: unitOf(topology, node),
    CHANGED: needsRestart ? 'yes' : '',
  }
  const title = `configure ${node.address} to ${startMode.how} the cluster`
  return { host, node, title, script: { name: 'configure', variables } }
}

function checkStates({ topology, hosts, states, certificateOf }: Deployment): void {
  const { name, version, security } = topology.cluster
  for (const host of hosts) {
    const { current, nodes } = states.get(host.address)!
    if ([...nodes.values()].some(isRunning) && current !== version) {
      throw new PlanError(
        `${host.address} runs version ${current ?? 'unknown'}, not ${version}; ` +
          `run "ringkv-deploy upgrade ${version}" to change the version of running nodes, ` +
          `or set the topology to ${current ?? 'their version'}`,
      )
    }
    for (const node of host.nodes) {
      const state = nodes.get(node.port)!
      if (state.clusterId === undefined) continue
      if (state.clusterId !== name) {
        throw new PlanError(
          `${node.data} on ${host.address} contains data of cluster ${state.clusterId}; ` +
            'empty it, or choose another directory',
        )
      }
      if (isRunning(state) && (state.ca === '') === (security === 'secure')) {
        throw new PlanError(
          `${node.address} is running ${state.ca === '' ? 'insecure' : 'secure'}, but the topology specifies ${security}; ` +
            'secure and insecure nodes cannot communicate, so stop all nodes first',
        )
      }
      if (state.ca !== '' && !sharesAuthority(state.ca, certificateOf(host)?.ca ?? '')) {
        throw new PlanError(
          `${node.address} trusts a different CA than the local one, if there is any; ` +
            `copy the directory ${name}-tls from the machine that deployed the cluster`,
        )
      }
    }
  }
}

/** Whether two PEM bundles have a certificate in common. */
function sharesAuthority(left: string, right: string): boolean {
  const END = '-----END CERTIFICATE-----'
  const known = new Set(left.split(END).map((part) => part.trim()))
  return right.split(END).some((part) => part.trim() !== '' && known.has(part.trim()))
}

function stateOf(states: States, node: Node): NodeState {
  return states.get(node.host)!.nodes.get(node.port)!
}
