/** `resolve`: finds out what became of a write whose answer was lost. */
import type { Command } from 'commander'
import { quotedWord } from '../../base/hints.ts'
import { timestamp, type OperationId } from '../../base/ids.ts'
import { CliError, EXIT_CONFLICT, usageError } from './exit.ts'
import { bytesOfName } from './key-names.ts'
import type { CliSession, RunCommand } from './session.ts'

export function addResolveCommand(program: Command, run: RunCommand): void {
  program
    .command('resolve <operation> <key...>')
    .description('find out what became of a write whose answer was lost')
    .option('--user <name>', 'who made the write; fails if you are another user')
    .addHelpText(
      'after',
      `
Copy the whole command from the error. Exit code 4 if the write did not happen.
Only the shards of the given keys are asked: with another key, keyspace, cluster or user, a write that happened is reported as aborted.

Example:
  kvctl resolve 0f5c…/17/1763856000000000 'user:1'`,
    )
    .action((operation: string, keys: string[], flags: { readonly user?: string }, self: Command) =>
      run(self, async (session) => {
        const id = parseOperationId(operation)
        if (flags.user !== undefined) await checkUser(session, flags.user)
        const kv = await session.kv()
        const { keyspace } = self.optsWithGlobals<{ keyspace?: string }>()
        const resolution = await kv.resolve({
          id,
          keys: keys.map((name) => ({ keyspace: keyspace ?? '', key: bytesOfName(name) })),
        })
        if (session.output.structured) session.output.data(resolution)
        else if (resolution.outcome === 'committed') {
          session.output.line(`committed at ${resolution.timestamp}: it happened`)
        } else {
          session.output.line('aborted: it did not happen and never will')
          session.output.line(session.output.paint('dim', scopeOf(keys, keyspace)))
        }
        if (resolution.outcome === 'aborted') throw new CliError(EXIT_CONFLICT, '')
      }),
    )
}

/** Each user has separate operation ids, so anybody else would be told "aborted". */
async function checkUser(session: CliSession, expected: string): Promise<void> {
  const { user } = await session.admin().whoAmI()
  // An insecure cluster has no users.
  if (user === expected || user === '') return
  throw usageError(
    `the write was made as user ${quotedWord(expected)}, and you are ${user}: only its user can resolve it. Use the same RINGKV_USER and RINGKV_PASSWORD, or certificate`,
  )
}

/** A shard that has no record of an operation cannot tell that it was asked by mistake. */
function scopeOf(keys: readonly string[], keyspace = 'default'): string {
  const what = keys.length === 1 ? `key ${quotedWord(keys[0]!)}` : `these ${keys.length} keys`
  return `this holds only if the write went to ${what} in keyspace ${quotedWord(keyspace)} of this cluster, as the same user`
}

function parseOperationId(text: string): OperationId {
  const match = /^([0-9a-f]{32})\/(\d+)\/(\d+)$/.exec(text)
  if (match === null) {
    throw usageError(`"${text}" is no operation id; copy it from the error message`)
  }
  return { client: match[1]!, sequence: Number(match[2]), expiry: timestamp(Number(match[3])) }
}
