/** `kvctl del`: deletes keys, a range within one partition, or a prefix in all partitions. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import { hasCode } from '../../../base/errors.ts'
import type { KeyInput, WriteResult } from '../../../client/index.ts'
import { Failures, usageError } from '../../../base/exit.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import type { Output } from '../output/output.ts'
import type { CliSession } from '../common/session.ts'
import { deletePrefix, type PrefixFlags } from './delete-prefix.ts'
import { addOverwriteFlags, overwriteOptions, type OverwriteFlags } from './write-flags.ts'
import { printWrite } from './write-result.ts'

const BATCHED_DELETE_NOTE =
  'a large range is deleted in batches, and resolve reports only on the last batch sent; ' +
  'scan the range, or delete it again'

const NOT_WITH_PREFIX = ['partitionOf', 'start', 'end', 'all', 'context', 'onConflict']

interface DeleteFlags extends OverwriteFlags, PrefixFlags {
  readonly allPartitions?: boolean
  readonly partitionOf?: string
  readonly start?: string
  readonly end?: string
  readonly all?: boolean
}

export function addDeleteCommand(program: KvctlCommand): void {
  const command = program
    .command('del [key...]')
    .description('delete keys, a range within one partition, or a prefix in all partitions')
    .option('--partition-of <key>', 'delete a range within the partition of this key')
    .option('--prefix <prefix>', 'with --partition-of or --all-partitions: keys with this prefix')
    .option('--start <key>', 'with --partition-of: first key of the range (inclusive)')
    .option('--end <key>', 'with --partition-of: end of the range (exclusive)')
    .option('--all', 'with --partition-of: the whole partition')
    .addOption(
      new Option('--all-partitions', 'delete the --prefix in all partitions').conflicts(
        NOT_WITH_PREFIX,
      ),
    )
    .option('--dry-run', 'with --all-partitions: count the keys, and change nothing')
    .option('--yes', 'with --all-partitions: do not ask for confirmation')
  addOverwriteFlags(command)
    .epilog(
      `
A range of up to 1000 keys is deleted atomically; larger ranges are deleted in batches.
--all-partitions shows the number of keys first and asks for confirmation. It is atomic only per
batch within a shard, and keys that are created meanwhile may remain.

Examples:
  kvctl del greeting answer
  kvctl del --keyspace users --partition-of user:17 --prefix user:17:draft:
  kvctl del --prefix session: --all-partitions`,
    )
    .run(async (session, names: string[], flags: DeleteFlags) => {
      const keys = names.map(keyOfArgument)
      if (flags.allPartitions === true) {
        if (keys.length > 0) throw usageError('specify keys or a prefix, not both')
        await deletePrefix(session, flags)
        return
      }
      if (flags.dryRun === true || flags.yes === true)
        throw usageError('--dry-run and --yes need --all-partitions')
      if (flags.partitionOf !== undefined) {
        if (keys.length > 0) throw usageError('specify keys or a range, not both')
        await deleteRange(session, flags, flags.partitionOf)
        return
      }
      if (keys.length === 0)
        throw usageError('specify keys, or a range with --partition-of or --all-partitions')
      if (flags.context !== undefined && keys.length > 1) {
        throw usageError('--context applies to a single key; specify only one')
      }
      const kv = await session.kv()
      const options = overwriteOptions(flags)
      const results = await Promise.allSettled(keys.map((key) => kv.delete(key, options)))
      printDeletes(session.output, keys, results)
    })
}

/** Each key is a separate write, so each failure is reported, with its own operation id. */
function printDeletes(
  output: Output,
  keys: readonly KeyInput[],
  results: readonly PromiseSettledResult<WriteResult>[],
): void {
  const errors: unknown[] = []
  results.forEach((result, index) => {
    if (result.status === 'fulfilled') printWrite(output, keys[index]!, result.value)
    else errors.push(result.reason)
  })
  if (errors.length > 0) throw new Failures(errors)
}

async function deleteRange(
  session: CliSession,
  flags: DeleteFlags,
  partitionOf: string,
): Promise<void> {
  const { prefix, start, end, all } = flags
  // Empty bounds count as absent, so that deleting a whole partition always requires --all.
  const isBounded = [prefix, start, end].some((bound) => bound !== undefined && bound !== '')
  if (isBounded === (all === true)) {
    throw usageError('specify either bounds (--prefix, or --start and --end) or --all')
  }
  const kv = await session.kv()
  const result = await kv
    .deleteRange({
      partitionOf: keyOfArgument(partitionOf),
      ...(prefix === undefined ? {} : { prefix: keyOfArgument(prefix) }),
      ...(start === undefined ? {} : { start: keyOfArgument(start) }),
      ...(end === undefined ? {} : { end: keyOfArgument(end) }),
    })
    .catch((error: unknown) => {
      const isUnknown = hasCode(error, 'OUTCOME_UNKNOWN')
      throw isUnknown ? new Failures([error, new Error(BATCHED_DELETE_NOTE)]) : error
    })
  const { output } = session
  if (output.structured) output.data(result)
  else output.line(`${output.paint('green', 'OK')} ${result.deleted ?? 'some'} deleted`)
}
