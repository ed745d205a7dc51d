/**
 * The `delete-range` command deletes every key in a range of one partition that has a value at the
 * command's timestamp. It is atomic because it is one log entry, and it is deduplicated by its
 * operation id. As a reader of the range, it waits for exclusive locks inside it. As a writer of
 * the keys that it finds, it also waits for shared key and range locks on those.
 *
 * Two partitions can hash to the same token. Keys of the other partition that fall inside the range
 * are left unchanged.
 */
import { NEVER, token, type Key } from '../../base/ids.ts'
import { partitionOf } from '../../model/token.ts'
import type { LockBlock } from '../../txn/locks.ts'
import { blindVersion } from '../../versions/evaluate.ts'
import { knownReply, lockedReply, record, reject } from '../evaluation/replies.ts'
import { rangeContains } from '../descriptor.ts'
import { makeRejection, unknownKeyspace, type EntryContext } from '../evaluation/entry-context.ts'
import { successorOf } from '../evaluation/successor.ts'
import { ITEM_WORK, type Steps } from '../evaluation/apply-limits.ts'
import { writeHead } from '../evaluation/write-heads.ts'
import type { CommandOf } from '../messages/command.ts'
import { writeIdentity } from '../messages/operation-codec.ts'
import type { CommandReply } from '../messages/request.ts'
import { readKey, readKeyspace, readOperationId } from '../rows/field-codecs.ts'
import { versionAt } from '../state/shard-state.ts'
import type { RangeRow } from '../reads/row-fetch.ts'
import type { CommandDefinition } from './definition.ts'

type DeleteRange = CommandOf<'delete-range'>

export const deleteRange: CommandDefinition<DeleteRange> = {
  number: 10,
  recorded: true,
  encode(writer, command) {
    writeIdentity(writer, command)
    writer.varint(command.keyspace).latin1(command.partition).u32be(command.token)
    writer.latin1(command.start).latin1(command.end)
  },
  decode: (reader) => ({
    kind: 'delete-range',
    id: readOperationId(reader),
    lowWater: reader.varint(),
    author: reader.utf8(),
    keyspace: readKeyspace(reader),
    partition: readKey(reader),
    token: token(reader.u32be()),
    start: readKey(reader),
    end: readKey(reader),
  }),
  visit(command, visitor) {
    visitor.range(command)
  },
  apply: applyDeleteRange,
}

function* applyDeleteRange(context: EntryContext, command: DeleteRange): Steps<CommandReply> {
  const known = knownReply(context, command.id)
  if (known !== undefined) return known
  const { state, writeTimestamp, batch } = context
  const { keyspace } = command
  const rules = context.rules(keyspace)
  if (rules === undefined) return reject(context, command, unknownKeyspace(keyspace))
  if (!rangeContains(state.descriptor.range, command.token)) return { kind: 'stale-epoch' }
  const { locks } = state.prepared
  const inside = locks.rangeBlocker(command, Infinity)
  if (inside !== undefined) return lockedReply(inside)
  const gcPoint = state.gcPoint(keyspace)
  const limit = batch.limits.transactionOperations
  const toDelete: RangeRow[] = []
  let count = 0
  let first: { readonly key: Key; readonly block: LockBlock } | undefined
  yield* context.rows.visitRange(command, true, (key, version) => {
    context.work += ITEM_WORK
    if (versionAt(version, writeTimestamp, gcPoint)?.value === undefined) return true
    if (partitionOf(key, rules.partition) !== command.partition) return true
    const block = locks.writeBlocker(keyspace, key, command.token)
    if (block !== undefined && (first === undefined || key < first.key)) first = { key, block }
    if (++count <= limit) toDelete.push({ key, version })
    return true
  })
  if (first !== undefined) return lockedReply(first.block)
  if (count > limit) {
    const rejection = makeRejection('TXN_TOO_LARGE', rangeTooLargeMessage(count, limit))
    return reject(context, command, rejection)
  }
  for (const { key, version: found } of toDelete.sort((a, b) => (a.key < b.key ? -1 : 1))) {
    const entry = state.heads.ensure({ keyspace, key, token: command.token }, found)
    const { incarnation } = state
    const current = context.head(entry)
    const version = blindVersion(
      current,
      undefined,
      NEVER,
      writeTimestamp,
      incarnation,
      command.author,
    )
    writeHead(context, entry, successorOf(context, keyspace, current, version))
  }
  record(context, command, { kind: 'applied', at: writeTimestamp, succeeded: true, outcomes: [] })
  return { kind: 'range-deleted', deleted: toDelete.length, timestamp: writeTimestamp }
}

/**
 * The rejection message for a range with too many keys. It is stored in abort records and must not
 * change (see txn/stored-messages.ts).
 */
export function rangeTooLargeMessage(found: number, limit: number): string {
  return `the range holds ${found} keys or more, and one call deletes at most ${limit}: divide it, as the SDK does`
}
