/**
 * Proposes administrators' commands to the placement group, with retries across leader elections.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import type {
  PlacementCommand,
  PlacementRejection,
  PlacementReply,
} from '../../../placement/commands/command.ts'
import type { Task } from '../../../placement/state/task.ts'
import type { Node } from '../../node/node.ts'

/** Maximum attempts; enough to outlast an election in the placement group. */
const TRIES_MAX = 15
const RETRY_MS = 200
/**
 * How long to wait for a committed change to reach this node's view. The RPC succeeds either way.
 */
export const PROPAGATION_TIMEOUT_MS = 1000

/**
 * Proposes a command, retrying while placement has no leader. The command must be idempotent.
 * @throws RingKvError placement's rejection, NO_QUORUM, or OUTCOME_UNKNOWN if any attempt may have
 *   been logged
 */
export async function proposeWithRetry(
  node: Node,
  command: PlacementCommand,
): Promise<Exclude<PlacementReply, PlacementRejection>> {
  const reply = await retryUntilReply(node, command)
  if (reply.kind === 'error') throw new RingKvError(reply.error, reply.message)
  return reply
}

async function retryUntilReply(node: Node, command: PlacementCommand): Promise<PlacementReply> {
  let unknownOutcome: RingKvError | undefined
  for (let tries = 1; ; tries++) {
    try {
      return await node.membership.placement.propose(command)
    } catch (error) {
      if (hasCode(error, 'OUTCOME_UNKNOWN')) unknownOutcome = error
      if (tries === TRIES_MAX) throw unknownOutcome ?? error
      // The condition never holds, so this only sleeps.
      await node.membership.placement.waitForMap(() => false, RETRY_MS)
    }
  }
}

/** Like `proposeWithRetry`, for commands whose reply is a task. */
export async function proposeTask(
  node: Node,
  command: Extract<PlacementCommand, { kind: 'task-add' | 'task-end' }>,
): Promise<Task> {
  const reply = await proposeWithRetry(node, command)
  expectReply(reply, 'task')
  return reply.task
}

/** @throws RingKvError placement's rejection, or INTERNAL for a reply of another kind */
export function expectReply<Kind extends PlacementReply['kind']>(
  reply: PlacementReply,
  kind: Kind,
): asserts reply is Extract<PlacementReply, { kind: Kind }> {
  if (reply.kind === kind) return
  if (reply.kind === 'error') throw new RingKvError(reply.error, reply.message)
  throw new RingKvError('INTERNAL', `unexpected placement reply ${reply.kind}`)
}
