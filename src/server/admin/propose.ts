/** Brings what an administrator asks for to placement. */
import { RingKvError } from '../../base/errors.ts'
import type { PlacementCommand, PlacementRefusal, PlacementReply } from '../../placement/command.ts'
import type { Task } from '../../placement/task.ts'
import type { Node } from '../node/node.ts'

/** Enough tries to outlast an election of the placement group. */
const TRIES_MAX = 15
const RETRY_MS = 200

/**
 * Repeats the command while placement elects a leader: only for a command that does no harm when it
 * comes twice.
 * @throws RingKvError with which placement refuses it, NO_QUORUM, or OUTCOME_UNKNOWN if any
 *   attempt may have been logged
 */
export async function proposeAgain(
  node: Node,
  command: PlacementCommand,
): Promise<Exclude<PlacementReply, PlacementRefusal>> {
  const reply = await answered(node, command)
  if (reply.kind === 'error') throw new RingKvError(reply.error, reply.message)
  return reply
}

async function answered(node: Node, command: PlacementCommand): Promise<PlacementReply> {
  let unknownOutcome: RingKvError | undefined
  for (let tries = 1; ; tries++) {
    try {
      return await node.placement.propose(command)
    } catch (error) {
      if (error instanceof RingKvError && error.code === 'OUTCOME_UNKNOWN') unknownOutcome = error
      if (tries === TRIES_MAX) throw unknownOutcome ?? error
      await node.placement.heard(() => false, RETRY_MS)
    }
  }
}

/** The same for commands that placement answers with a task. */
export async function proposeTask(
  node: Node,
  command: Extract<PlacementCommand, { kind: 'task-add' | 'task-end' }>,
): Promise<Task> {
  const reply = await proposeAgain(node, command)
  if (reply.kind !== 'task') throw new RingKvError('INTERNAL', `placement said ${reply.kind}`)
  return reply.task
}
