/**
 * Combines what a host and the cluster know about a node into the rows of `ringkv-deploy status`.
 */
import type { Lists } from '../../client/api/admin/admin-client.ts'
import type { NodeState } from '../plan/host-state.ts'
import type { Node } from '../topology/topology.ts'

type Member = Lists['nodes'][number]

export interface Identity {
  /** The member whose data the node has, or else the last one at its address. */
  readonly member: Member | undefined
  /** Set if a member at this address has lost its data and has not been removed yet. */
  readonly problem: string | undefined
}

/**
 * A node that starts on an empty disk joins under a new id, so several members can share an
 * address. The id in the data directory tells them apart.
 * @param state undefined if the host does not respond
 */
export function identityOf(
  { address, host }: Node,
  state: NodeState | undefined,
  members: readonly Member[],
): Identity {
  const here = members
    .filter((member) => member.address === address && member.intent !== 'removed')
    .sort((a, b) => (b.id ?? 0) - (a.id ?? 0))
  if (state === undefined) return { member: here[0], problem: undefined }
  const { nodeId } = state
  const lost = here.filter(({ id }) => id !== nodeId).map(({ id }) => id)
  const member = nodeId === undefined ? here[0] : members.find(({ id }) => id === nodeId)
  if (lost.length === 0) return { member, problem: undefined }
  const what = `the data of node ${lost.join(' and node ')} is missing`
  return { member, problem: `${what}; if it is lost, run "ringkv-deploy replace ${host}"` }
}
