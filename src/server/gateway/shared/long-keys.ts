/**
 * A removal from a list is accepted for a key above `keyBytes`, which may have been lowered since.
 * But it creates an empty list if the key has no value, so such a key must exist already.
 */
import { RingKvError } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import { keyInvalid } from '../../../net/wire/request-context.ts'
import type { TransactOperation } from '../../../shard/messages/command.ts'
import type { GatewayContext } from './context.ts'

export function removesFromLongKey(
  { cluster }: GatewayContext,
  { op, key }: TransactOperation,
): boolean {
  return op === 'remove' && key.length > cluster.limits.keyBytes
}

/**
 * Calls `done` with an error if one of the keys has no value. A read that fails refuses nothing:
 * the write meets the same fault, and knows whether an earlier send may have been applied.
 */
export function checkKeysExist(
  context: GatewayContext,
  [first, ...rest]: readonly TransactOperation[],
  deadlineMs: number,
  done: (refusal?: RingKvError) => void,
): void {
  if (first === undefined || !context.cluster.rules(first.keyspace)) {
    done()
    return
  }
  const { keyspace, key } = first
  const read = { kind: 'get', keyspace, keys: [key], at: timestamp(0) } as const
  context.router.read(context.tokenOf(keyspace, key), read, deadlineMs, (reply) => {
    if (reply instanceof RingKvError) done()
    else if (reply.rows[0]!.value === undefined) done(keyInvalid(context.cluster, key.length))
    else checkKeysExist(context, rest, deadlineMs, done)
  })
}
