/**
 * Reads and changes the RBAC rules, on behalf of the Admin RPCs for users, roles, invitations and
 * revocations.
 */
import { invalid } from '../../../base/errors.ts'
import {
  accessChangeProblem,
  type AccessChange,
  type AccessRules,
} from '../../../placement/state/access.ts'
import type { PlacementReply } from '../../../placement/commands/command.ts'
import { isAdmissionChange } from '../../../placement/state/invitations.ts'
import type { Node } from '../../node/node.ts'
import { expectReply, PROPAGATION_TIMEOUT_MS, proposeWithRetry } from './propose.ts'

/** @throws RingKvError INVALID_ARGUMENT in an insecure cluster */
export function rulesOf({ requests: { access } }: Node): AccessRules {
  if (access.rules !== undefined) return access.rules
  throw invalid('this cluster is insecure: it has no users, and all requests are allowed')
}

/**
 * Proposes the change, then waits briefly until this node enforces it. Other nodes follow within
 * seconds.
 * @param by the requesting user; undefined if the caller is not a user
 * @throws RingKvError placement's rejection, INVALID_ARGUMENT or NO_QUORUM
 */
export async function changeRules(
  node: Node,
  change: AccessChange,
  by: string | undefined,
): Promise<Extract<PlacementReply, { kind: 'access' }>> {
  // Placement validates too, but unauthenticated callers reach this code and must not fill its log
  // with invalid commands.
  const problem = accessChangeProblem(change)
  if (problem !== undefined) throw invalid(problem)
  const command = { kind: 'change-access', change, by } as const
  const reply = isAdmissionChange(change)
    ? await proposeWithRetry(node, command)
    : await node.membership.placement.propose(command)
  expectReply(reply, 'access')
  const isApplied = () => (node.cluster.view.access?.revision ?? 0) >= reply.revision
  await node.membership.placement.waitForMap(isApplied, PROPAGATION_TIMEOUT_MS)
  return reply
}
