/**
 * The `import` command writes rows of a backup into a hidden keyspace. It reads nothing and records
 * nothing: a key has the same row in every command, so a duplicate only rewrites it. A duplicate is
 * counted twice in the usage, until `finish-import` replaces the counts.
 *
 * Closing the import gives the keyspace a GC point, and the command is rejected from then on. A
 * delayed duplicate can thus never overwrite what clients write after publication.
 */
import { MalformedBytes } from '../../base/bytes.ts'
import { NEVER } from '../../base/ids.ts'
import { tokenOf } from '../../model/token.ts'
import { hasDocument, RowCursor } from '../../versions/row-block.ts'
import { rangeContains } from '../descriptor.ts'
import { makeRejection, unknownKeyspace, type EntryContext } from '../evaluation/entry-context.ts'
import { DONE, STALE_EPOCH } from '../evaluation/replies.ts'
import type { CommandOf } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import { readKeyspace, readTimestamp } from '../rows/field-codecs.ts'
import { type HeadPosition } from '../rows/keys.ts'
import { KeyspaceUsage } from '../state/usage.ts'
import type { CommandDefinition } from './definition.ts'

type Import = CommandOf<'import'>

const CLOSED = makeRejection('CONFLICT', 'the import is finished and accepts no more rows')

export const importRows: CommandDefinition<Import> = {
  number: 13,
  since: ({ block }) => (hasDocument(block) ? 5 : 2),
  recorded: false,
  encode(writer, { keyspace, asOf, block }) {
    writer.varint(keyspace).varint(asOf).bytes(block)
  },
  decode(reader) {
    const keyspace = readKeyspace(reader)
    const asOf = readTimestamp(reader)
    const block = reader.bytes()
    for (const row = new RowCursor(block); row.next();) {
      if (row.timestamp > asOf || !row.isLiveAt(asOf)) {
        throw new MalformedBytes(`the imported row at offset ${row.start} is not live`)
      }
      row.valueBytes()
    }
    return { kind: 'import', keyspace, asOf, block }
  },
  visit({ keyspace }, visitor) {
    visitor.keyspace(keyspace)
  },
  apply: applyImport,
}

function applyImport(context: EntryContext, { keyspace, block }: Import): CommandReply {
  const { state } = context
  const rules = context.rules(keyspace)
  if (rules === undefined) {
    return { kind: 'rejected', rejection: unknownKeyspace(keyspace), recorded: false }
  }
  if (state.gcPoint(keyspace) > 0) return { kind: 'rejected', rejection: CLOSED, recorded: false }
  const places: HeadPosition[] = []
  for (const row = new RowCursor(block); row.next();) {
    const { key } = row
    const token = tokenOf(keyspace, key, rules.partition)
    // The gateway grouped the rows before a split.
    if (!rangeContains(state.descriptor.range, token)) return STALE_EPOCH
    places.push({ keyspace, key, token })
  }
  const usage = state.usage.get(keyspace) ?? new KeyspaceUsage()
  state.usage.set(keyspace, usage)
  state.gcPoints.set(keyspace, NEVER)
  const row = new RowCursor(block)
  for (const place of places) {
    row.next()
    const valueBytes = row.valueBytes()
    state.heads.load(place, row.block.toString('latin1', row.versionStart, row.end), valueBytes)
    usage.valueWritten(place.key.length + valueBytes, row.expiry, NEVER)
  }
  return DONE
}
