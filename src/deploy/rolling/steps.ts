/**
 * Divides a rolling restart into steps. A step restarts all remaining nodes of one host, or as many
 * of them as the cluster can do without.
 */
import { isDown, type Units } from '../cluster/units.ts'
import type { ClusterView } from './cluster.ts'
import { lostMajorities } from './decide.ts'
import type { Progress } from './progress.ts'
import { hostOfAddress, portOf } from '../../base/address.ts'

export interface RollStep {
  /** Addresses of nodes on one host. */
  readonly nodes: readonly string[]
  /** Why further nodes of the host are left for later steps; empty if none had to be. */
  readonly limits: readonly string[]
}

type Remaining = Pick<Progress, 'left' | 'step'>

/**
 * The remaining steps in order, given the current placement of replicas.
 * @param units the units as they were before the first step
 */
export function stepsOf(remaining: Remaining, units: Units, view: ClusterView): RollStep[] {
  const steps: RollStep[] = []
  let { left, step } = remaining
  while (left.length > 0) {
    const next = nextStep({ left, step }, units, view)
    steps.push(next)
    left = left.filter((address) => !next.nodes.includes(address))
    step = undefined
  }
  return steps
}

/** For example `10.0.0.1:7400`, or `10.0.0.1 (ports 7400, 7401)` and `10.0.0.1 (16 nodes)`. */
export function nodesText(addresses: readonly string[]): string {
  const [first = ''] = addresses
  if (addresses.length === 1) return first
  const which =
    addresses.length > 4 ? `${addresses.length} nodes` : `ports ${addresses.map(portOf).join(', ')}`
  return `${hostOfAddress(first)} (${which})`
}

/** Explains why a host takes several steps. */
export function limitText({ nodes, limits }: RollStep): string {
  return `${hostOfAddress(nodes[0]!)}: its nodes cannot all stop at once, so it takes several steps (${limits.join('; ')})`
}

/**
 * Nodes that are in progress or not ready come first, since no other node may stop before they are
 * back. The placement leader comes last, so that its leadership moves only once.
 */
function nextStep({ left, step }: Remaining, units: Units, view: ClusterView): RollStep {
  const begun = left.filter((address) => step?.nodes.some(({ node }) => node === address))
  if (begun.length > 0) {
    return step!.isRestarted ? { nodes: begun, limits: [] } : fitted(begun, units, view)
  }
  const leader = view.members.find(({ id }) => id === view.placementLeader)?.address ?? ''
  const unready = left.filter((address) => units.get(address)?.state !== 'ready')
  const candidates = unready.length > 0 ? unready : left
  const hosts = candidates.map(hostOfAddress)
  const host = hosts.find((each) => each !== hostOfAddress(leader)) ?? hosts[0]!
  const here = candidates.filter((address) => hostOfAddress(address) === host)
  const ordered = here.toSorted((a, b) => Number(a === leader) - Number(b === leader))
  const { nodes, limits } = fitted(ordered, units, view)
  return { nodes: here.filter((address) => nodes.includes(address)), limits }
}

/** Takes the nodes that are down, and then each further one that leaves all majorities intact. */
function fitted(candidates: readonly string[], units: Units, view: ClusterView): RollStep {
  const lostWithout = (addresses: readonly string[]): readonly string[] => {
    const members = view.members.filter(({ address }) => addresses.includes(address))
    return lostMajorities(
      view,
      members.map(({ id }) => id),
    )
  }
  const nodes = candidates.filter((address) => units.has(address) && isDown(units.get(address)!))
  for (const address of candidates) {
    if (nodes.includes(address)) continue
    if (nodes.length === 0 || lostWithout([...nodes, address]).length === 0) nodes.push(address)
  }
  const limits = nodes.length === candidates.length ? [] : lostWithout(candidates)
  return { nodes: candidates.filter((address) => nodes.includes(address)), limits }
}
