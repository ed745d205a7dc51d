/** Determines which nodes are lost and which nodes join when a machine is replaced. */
import { portOf } from '../../base/address.ts'
import type { Host, Topology } from '../topology/topology.ts'
import { PlanError } from './plan-error.ts'
import { isRunning, type HostState } from './host-state.ts'

/** A node as the cluster knows it. */
interface Member {
  readonly id: number
  /** `10.0.0.1:7400` */
  readonly address: string
  readonly host: string
}

export interface Replacement<Known extends Member> {
  readonly dead: readonly Known[]
  /** The hosts, each with only the nodes that are to join. */
  readonly joining: readonly Host[]
}

/**
 * @param name the address of the dead machine, as the cluster knows it
 * @param state the state of the machine that now has this address; undefined if not in the topology
 * @throws PlanError if the machine still has its data
 */
export function planReplacement<Known extends Member>(
  { hosts }: Pick<Topology, 'hosts'>,
  name: string,
  members: readonly Known[],
  state: HostState | undefined,
): Replacement<Known> {
  const there = members.filter(({ host }) => host === name)
  if (state === undefined) {
    const known = new Set(members.map(({ address }) => address))
    return { dead: there, joining: hostsWith(hosts, (address) => !known.has(address)) }
  }
  // The node ids on the new machine's disk distinguish its nodes from the dead ones.
  const own = new Set([...state.nodes.values()].flatMap(({ nodeId }) => nodeId ?? []))
  const dead = there.filter(({ id }) => !own.has(id))
  const same = hosts.filter(({ address }) => address === name)
  const idle = hostsWith(same, (address) => {
    return !isRunning(state.nodes.get(portOf(address))!)
  })
  if (dead.length === 0 && idle.length > 0) {
    throw new PlanError(
      `${name} still has its data and need not be replaced; run "ringkv-deploy start ${name}"`,
    )
  }
  return { dead, joining: idle }
}

/** Filters the nodes of each host by address, and drops hosts that have none left. */
export function hostsWith(
  hosts: readonly Host[],
  passes: (address: string) => boolean,
): readonly Host[] {
  return hosts
    .map((host) => ({ ...host, nodes: host.nodes.filter(({ address }) => passes(address)) }))
    .filter(({ nodes }) => nodes.length > 0)
}
