/**
 * The `finish-import` command ends the import of a keyspace in one shard. It is applied twice:
 *
 * 1. Without `counted`, it closes the keyspace to further rows, by setting its GC point to just
 *    below the restored moment.
 * 2. The gateway then reads and counts the rows. With `counted`, the command replaces the
 *    keyspace's usage and moves the GC point to the restored moment.
 *
 * The GC point thus records the progress, and a duplicate of either step has no effect.
 */
import { ByteReader } from '../../base/bytes.ts'
import { timestamp } from '../../base/ids.ts'
import { unknownKeyspace, type EntryContext } from '../evaluation/entry-context.ts'
import { STALE_EPOCH } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import { readKeyspace, readTimestamp } from '../rows/field-codecs.ts'
import { KeyspaceUsage } from '../state/usage.ts'
import type { CommandDefinition } from './definition.ts'

type FinishImport = CommandOf<'finish-import'>

export const finishImport: CommandDefinition<FinishImport> = {
  number: 14,
  since: () => 2,
  recorded: false,
  encode(writer, { keyspace, asOf, range, counted }) {
    writer.varint(keyspace).varint(asOf).varint(range.start).varint(range.end)
    writer.bool(counted !== undefined)
    if (counted !== undefined) writer.bytes(counted)
  },
  decode(reader) {
    const keyspace = readKeyspace(reader)
    const asOf = readTimestamp(reader)
    const range = { start: reader.varint(), end: reader.varint() }
    const counted = reader.bool() ? reader.bytes() : undefined
    if (counted !== undefined) decodeUsage(counted)
    return { kind: 'finish-import', keyspace, asOf, range, counted }
  },
  visit({ keyspace }, visitor) {
    visitor.keyspace(keyspace)
  },
  apply: applyFinishImport,
}

function applyFinishImport(context: EntryContext, command: FinishImport): CommandReply {
  const { state, writeTimestamp } = context
  const { keyspace, asOf, range, counted } = command
  if (context.rules(keyspace) === undefined) {
    return { kind: 'rejected', rejection: unknownKeyspace(keyspace), recorded: false }
  }
  const own = state.descriptor.range
  if (range.start !== own.start || range.end !== own.end) return STALE_EPOCH
  const closedPoint = timestamp(asOf - 1)
  if (counted === undefined) state.collect(keyspace, closedPoint)
  else if (state.gcPoint(keyspace) === closedPoint) {
    state.collect(keyspace, asOf)
    state.usage.set(keyspace, decodeUsage(counted))
  }
  return {
    kind: 'written',
    result: { outcome: 'APPLIED', timestamp: writeTimestamp, value: undefined },
  }
}

/** @throws MalformedBytes */
function decodeUsage(bytes: Uint8Array): KeyspaceUsage {
  const reader = new ByteReader(bytes)
  const usage = KeyspaceUsage.read(reader)
  reader.expectEnd()
  return usage
}
