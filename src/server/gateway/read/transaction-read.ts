/**
 * The point reads of an interactive transaction. They return the rows as of a timestamp, which the
 * first reads choose, with the interval in which the rows are known to be valid. A shard logs an
 * entry only if that interval would otherwise be empty, or end before the client needs it to.
 */
import { timestamp } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { PointRead } from '../codec/read-codec.ts'
import type { GatewayContext } from '../shared/context.ts'
import { readKeys, type ReadKeysResult } from './read-keys.ts'
import { currentTimestamp } from './read-timestamp.ts'

export function readForTransaction(
  context: GatewayContext,
  { keyspace, keys, at: given }: PointRead,
  body: wire.BatchGetRequest.$Properties,
  deadlineMs: number,
  done: (result: ReadKeysResult) => void,
): void {
  const floor = timestamp(body.floor ?? 0)
  const at = given === 0 ? currentTimestamp(context, floor, { isValidatedLater: true }) : given
  const readUntil = (wanted: number): void => {
    const minValidUntil = timestamp(Math.min(wanted, at))
    readKeys(context, { kind: 'get', keyspace, keys, at, minValidUntil }, deadlineMs, (result) => {
      const valid = 'error' in result ? undefined : result.valid
      if (valid !== undefined && valid.from > valid.until) readUntil(valid.from)
      else done(result)
    })
  }
  readUntil(body.minValidUntil ?? 0)
}
