/**
 * Each user has separate operation ids, so a `Resolve` that names no sender finds no record of
 * another user's write. Before it reports an abort, the shards look for the id under the other
 * users. That is a read, so it cannot fence their operations.
 */
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type OperationId, type Token } from '../../../base/ids.ts'
import { boundId } from '../access/bound-ids.ts'
import type { GatewayContext } from './context.ts'
import { participantsOf } from './shard-fragments.ts'

interface Lookup {
  /** As the request has it. */
  readonly sent: OperationId
  /** As the shards store it for the caller. */
  readonly own: OperationId
  readonly tokens: readonly Token[]
  readonly deadlineMs: number
}

/** `done` gets `PERMISSION_DENIED` if another user's operation has this id and may have written. */
export function checkOtherSenders(
  { options, cluster: { view }, shards, router }: GatewayContext,
  { sent, own, tokens, deadlineMs }: Lookup,
  done: (error?: RingKvError) => void,
): void {
  const isBound = own.client !== sent.client
  const ids = (isBound ? options.access.userNames() : [])
    .map((user) => boundId(sent, user, view.clusterVersion.idBinding))
    .filter(({ client }) => client !== own.client)
  if (ids.length === 0) {
    done()
    return
  }
  const participants = participantsOf(shards, tokens)
  let open = participants.length
  let error: RingKvError | undefined
  for (const { token } of participants) {
    router.read(token, { kind: 'unused-ids', ids, at: timestamp(0) }, deadlineMs, (reply) => {
      if (reply instanceof RingKvError) error ??= reply
      if (--open === 0) done(error)
    })
  }
}
