/** Members that the topology file does not list, and that commands therefore skip. */
import type { Node } from '../kvctl/layouts/node.ts'
import type { DeploySession } from './session.ts'

type Member = Pick<Node, 'id' | 'address' | 'intent'>

/** Warns of each such member, and returns them. */
export function reportUnlisted<Known extends Member>(
  session: DeploySession,
  members: readonly Known[],
): readonly Known[] {
  const listed = new Set(session.endpoints)
  const unlisted = members.filter(
    ({ address, intent }) => intent !== 'removed' && !listed.has(address ?? ''),
  )
  for (const { id, address } of unlisted) {
    session.warn(
      `node ${id} at ${address} is a member but is missing from ${session.file}, so it is never ` +
        `restarted, configured or upgraded; list it there, also to remove it with "ringkv-deploy scale-in ${address}"`,
    )
  }
  return unlisted
}
