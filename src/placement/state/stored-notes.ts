/**
 * The notes that the state machine itself writes into operators and tasks. They are part of the
 * replicated state, and old and new replicas apply the same entries during an upgrade, so these
 * texts are a disk format and must never change. `displayNote` gives the wording for users.
 */
import type { NodeId } from '../../base/ids.ts'

export const STORED_NOTES = {
  shardAbandoned: 'the shard was given up',
  groupRecovered: 'placement was begun anew',
  preemptedBy: (operator: number) => `operator ${operator} is more urgent`,
  supersededBy: (task: number) => `superseded by task ${task}`,
  alreadyRemoved: (node: NodeId) => `node ${node} was gone`,
} as const

/** The text to show for a stored note. Any other note is returned unchanged. */
export function displayNote(note: string): string {
  if (note === STORED_NOTES.shardAbandoned) return 'the shard lost its quorum and was abandoned'
  if (note === STORED_NOTES.groupRecovered) {
    return 'the placement group was recovered from a single member'
  }
  return note.replace(/^(node \d+) was gone$/, '$1 had already been removed')
}
