/**
 * Gives each user a separate namespace of operation ids. A shard looks up outcomes, low-water marks
 * and prepare records by client id, so the gateway binds that id to the authenticated user by
 * appending the user name. `encodeOperationId` removes the suffix from responses.
 */
import { describeValue } from '../../../base/describe-value.ts'
import { RingKvError } from '../../../base/errors.ts'
import type { OperationId } from '../../../base/ids.ts'
import type { IdBinding } from '../../../base/release.ts'

/**
 * The id under which shards store this user's operation. A bound client id is longer than any that
 * a request can carry, so no caller can name it directly.
 * @param binding undefined = the cluster does not bind ids yet
 * @throws RingKvError NO_QUORUM if this node cannot know whether other gateways bind the id
 */
export function boundId(
  id: OperationId,
  user: string,
  binding: IdBinding | undefined,
): OperationId {
  if (binding === undefined || id.expiry <= binding.cutoff) return id
  if (!binding.final) {
    throw new RingKvError(
      'NO_QUORUM',
      'this node lost contact with placement while the cluster version was being raised: use another node, or retry later',
    )
  }
  return { client: `${id.client}@${user}`, sequence: id.sequence, expiry: id.expiry }
}

/**
 * Another user would look the id up among their own, and take a committed write for aborted.
 * @param sender the user who sent the operation; empty = the caller
 * @throws RingKvError PERMISSION_DENIED
 */
export function checkSender(sender: string | null | undefined, caller: string): void {
  if (!sender || sender === caller) return
  throw new RingKvError(
    'PERMISSION_DENIED',
    `the operation was sent by user ${describeValue(sender)}, and you are ${caller}: only its sender can resolve it`,
  )
}
