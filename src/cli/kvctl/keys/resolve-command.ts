/** `kvctl resolve`: determines the outcome of a write that failed with OUTCOME_UNKNOWN. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import { quotedWord } from '../../../base/hints.ts'
import { timestamp, type OperationId } from '../../../base/ids.ts'
import { CliError, EXIT_CONFLICT, usageError } from '../../../base/exit.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import type { UnresolvedOperation } from '../../../client/index.ts'
import { parseCount } from '../../../syntax/units.ts'
import { displayValue, jsonOfValue } from '../../../syntax/values.ts'

interface ResolveFlags {
  readonly user?: string
  readonly pop?: 'front' | 'back'
  readonly count?: string
  readonly partial?: true
  readonly branch?: 'then' | 'else'
}

export function addResolveCommand(program: KvctlCommand): void {
  program
    .command('resolve <operation> <key...>')
    .description('determine the outcome of a write whose response was lost')
    .option(
      '--user <name>',
      'user who made the write; the command fails if you are a different user',
    )
    .addOption(
      new Option('--pop <end>', 'the write was a pop from this end; print what it took').choices([
        'front',
        'back',
      ]),
    )
    .option('--count <n>', 'the count of that pop (default: 1)')
    .addOption(
      new Option(
        '--branch <name>',
        'the write was a transaction that writes only in this branch',
      ).choices(['then', 'else']),
    )
    .option('--partial', 'the write was one batch of a deletion, and not the last')
    .epilog(
      `
Copy the complete command from the error message. Exits with code 4 if the write was not applied.
Only the shards of the given keys are queried, so with a different key, keyspace or cluster, an
applied write is reported as aborted.

Example:
  kvctl resolve 0f5c…/17/1763856000000000 'user:1'`,
    )
    .run(
      async (
        session,
        operation: string,
        keys: string[],
        flags: ResolveFlags,
        self: KvctlCommand,
      ) => {
        const id = parseOperationId(operation)
        const pop = popOfFlags(flags)
        const kv = await session.kv()
        const { keyspace } = self.optsWithGlobals<{ keyspace?: string }>()
        const resolution = await kv.resolve({
          id,
          keys: keys.map((name) => ({ keyspace: keyspace ?? '', key: bytesOfName(name) })),
          ...(pop && { pop }),
          ...(flags.user && { user: flags.user }),
          ...(flags.partial && { partial: true }),
          ...(flags.branch && { branch: flags.branch }),
        })
        const taken = resolution.outcome === 'committed' ? resolution.elements : undefined
        if (session.output.structured)
          session.output.data({ ...resolution, ...(taken && { elements: jsonOfValue(taken) }) })
        else if (resolution.outcome === 'committed') {
          const isElse = resolution.succeeded === false && flags.branch === undefined
          const effect = isElse
            ? 'a condition was false, and the else branch ran'
            : 'the write was applied'
          session.output.line(`committed at ${resolution.timestamp}: ${effect}`)
          if (taken) session.output.line(`it took ${displayValue(taken)}`)
        } else if (resolution.partial) {
          session.output.line('aborted: the deletion stopped early, and may have deleted some keys')
        } else {
          session.output.line('aborted: the write was not applied and never will be')
          session.output.line(session.output.paint('dim', scopeOf(keys, keyspace)))
        }
        if (resolution.outcome === 'aborted') throw new CliError(EXIT_CONFLICT, '')
      },
    )
}

function popOfFlags({ pop, count }: ResolveFlags): UnresolvedOperation['pop'] {
  if (pop !== undefined) return { from: pop, count: parseCount(count ?? '1', '--count') }
  if (count !== undefined) throw usageError('--count needs --pop')
  return undefined
}

/** A shard without a record of the operation cannot tell whether the query was misdirected. */
function scopeOf(keys: readonly string[], keyspace = 'default'): string {
  const what = keys.length === 1 ? `key ${quotedWord(keys[0]!)}` : `these ${keys.length} keys`
  return `this holds only if the write went to ${what} in keyspace ${quotedWord(keyspace)} of this cluster, as the same user`
}

function parseOperationId(text: string): OperationId {
  const match = /^([0-9a-f]{32})\/(\d+)\/(\d+)$/.exec(text)
  if (match === null) {
    throw usageError(`"${text}" is not an operation id; copy it from the error message`)
  }
  return { client: match[1]!, sequence: Number(match[2]), expiry: timestamp(Number(match[3])) }
}
