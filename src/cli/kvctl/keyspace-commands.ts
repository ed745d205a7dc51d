/** The commands about keyspaces: list, show, create, alter, drop. */
import { Option, type Command } from 'commander'
import type { PartitionRule } from '../../base/token.ts'
import { encodePolicy } from '../../client/api/options.ts'
import { encodePartition } from '../../net/wire/partition-codec.ts'
import { POLICIES, type Policy } from '../../versions/version.ts'
import { usageError } from './exit.ts'
import { KEYSPACES, printKeyspace } from './kinds/keyspace.ts'
import type { CliSession, RunCommand } from './session.ts'
import { parseBytes, parseDuration } from './units.ts'
import { addView } from './view.ts'

interface RuleFlags {
  readonly policy?: Policy
  readonly retention?: string
  readonly quota?: string
}

interface CreateFlags extends RuleFlags {
  readonly partition: string
}

interface AlterFlags extends RuleFlags {
  readonly partition?: string
}

interface DropFlags {
  readonly yes?: boolean
}

export function addKeyspaceCommands(program: Command, run: RunCommand): void {
  const keyspace = program.command('keyspace').description('keyspaces and their rules')
  addList(keyspace, run)
  addShow(keyspace, run)
  addCreate(keyspace, run)
  addAlter(keyspace, run)
  addDrop(keyspace, run)
}

function addList(keyspace: Command, run: RunCommand): void {
  const list = keyspace
    .command('list')
    .description('list the keyspaces')
    .addHelpText(
      'after',
      `
Examples:
  kvctl keyspace list
  kvctl keyspace list -o wide       also the size of their history`,
    )
  addView(list, run, async (session) => {
    const rows = await session.admin().listKeyspaces()
    return { print: (output) => output.list({ ...KEYSPACES, rows }) }
  })
}

function addShow(keyspace: Command, run: RunCommand): void {
  const show = keyspace
    .command('show <keyspace>')
    .description('all about one keyspace (exit code 3 if there is none)')
    .addHelpText(
      'after',
      `
Examples:
  kvctl keyspace show default
  kvctl keyspace show default -o wide       also the shards that have data of it`,
    )
  addView(show, run, async (session, name) => {
    const found = await session.admin().showKeyspace(name)
    return { print: (output) => printKeyspace(output, found) }
  })
}

function addCreate(keyspace: Command, run: RunCommand): void {
  const create = keyspace
    .command('create <name>')
    .description('create a keyspace; its partition rule is fixed for ever')
    .option('--partition <rule>', 'key | all | first:N[:separator]', 'key')
  addRuleFlags(create)
    .addHelpText(
      'after',
      `
Partition rules: keys of one partition share a shard and can be scanned in order from one place.
  key         each key is a partition (default); keys with the same {…} share one
  first:2     the first two parts by ":", so user:17:name lives with user:17:mail
  all         the whole keyspace in one shard, in key order

It is no error if the keyspace exists with the same rules, so scripts may repeat this. With other rules it is one (exit code 4).

Example:
  kvctl keyspace create users --partition first:2 --policy text --retention 7d --quota 10GiB`,
    )
    .action((name: string, flags: CreateFlags, self: Command) =>
      run(self, async (session) => {
        const created = await session.admin().createKeyspace({
          name,
          partition: encodePartition(parsePartition(flags.partition)),
          ...rulesOf(flags),
        })
        session.output.list({ ...KEYSPACES, rows: [created] })
        if (created.existed === true && session.output.format === 'table') {
          session.output.line(session.output.paint('dim', 'it existed already, with these rules'))
        }
      }),
    )
}

function addAlter(keyspace: Command, run: RunCommand): void {
  const alter = keyspace
    .command('alter <keyspace>')
    .description('change the rules of a keyspace, all but its partition rule')
    .addOption(new Option('--partition <rule>').hideHelp())
  addRuleFlags(alter)
    .addHelpText(
      'after',
      `
Examples:
  kvctl keyspace alter users --retention 30d
  kvctl keyspace alter users --quota 20GiB
  kvctl keyspace alter users --quota 0            no quota any more`,
    )
    .action((name: string, flags: AlterFlags, self: Command) =>
      run(self, async (session) => {
        if (flags.partition !== undefined) {
          throw usageError(
            'a partition rule is fixed for ever, as it decides where keys live: create another keyspace and copy',
          )
        }
        const changes = rulesOf(flags)
        if (Object.keys(changes).length === 0) {
          throw usageError('give what to change: --policy, --retention or --quota')
        }
        const rows = [await session.admin().alterKeyspace({ name, ...changes })]
        session.output.list({ ...KEYSPACES, rows })
      }),
    )
}

function addDrop(keyspace: Command, run: RunCommand): void {
  keyspace
    .command('drop <keyspace>')
    .description('drop a keyspace with everything in it; there is no way back')
    .option('--yes', 'do not ask')
    .addHelpText(
      'after',
      `
The name is free at once; the data is deleted in the background. Example:
  kvctl keyspace drop scratch --yes`,
    )
    .action((name: string, flags: DropFlags, self: Command) =>
      run(self, async (session) => {
        // Drops exactly the keyspace that was confirmed, even if the name means another one by
        // then.
        const { keyspace: found } = await session.admin().showKeyspace(name)
        if (flags.yes !== true) await confirmDrop(session, name)
        await session.admin().dropKeyspace(name, found!.id ?? 0)
        const { output } = session
        if (output.structured) output.data(KEYSPACES.data(found!))
        else if (output.format === 'name') output.line(name)
        else output.line(`${output.paint('green', 'OK')} dropped ${name}`)
      }),
    )
}

async function confirmDrop(session: CliSession, name: string): Promise<void> {
  const answer = await session.ask(
    `This drops the keyspace "${name}" with everything in it. Type its name to go on: `,
  )
  if (answer === undefined) {
    throw usageError(
      'there is no terminal to confirm at: give --yes to drop a keyspace in a script',
    )
  }
  if (answer.trim() !== name) throw usageError('that is not its name: nothing was dropped')
}

/** `--policy`, `--retention`, `--quota`. */
function addRuleFlags(command: Command): Command {
  return command
    .addOption(new Option('--policy <policy>', 'how conflicts are resolved').choices(POLICIES))
    .option('--retention <duration>', 'how long history is kept, e.g. 1h, 7d')
    .option('--quota <bytes>', 'most bytes of live keys and values, e.g. 10GiB; 0 = no limit')
}

function rulesOf({ policy, retention, quota }: RuleFlags) {
  return {
    ...(policy === undefined ? {} : { policy: encodePolicy(policy) }),
    ...(retention === undefined ? {} : { retentionMs: parseRetention(retention) }),
    ...(quota === undefined ? {} : { quotaBytes: parseBytes(quota) }),
  }
}

/** Refuses 0: on the wire it would mean the default, which is not what the user wants. */
export function parseRetention(text: string): number {
  const retentionMs = Math.round(parseDuration(text))
  if (retentionMs > 0 && Number.isSafeInteger(retentionMs)) return retentionMs
  throw usageError(`--retention must be above 0 and below 2^53 ms, not ${text}`)
}

/** Throws a usage error for text that is no rule. */
export function parsePartition(text: string): PartitionRule {
  if (text === 'key' || text === 'all') return { kind: text }
  const match = /^first:([1-9]\d?)(?::(.+))?$/.exec(text)
  if (match === null) {
    throw usageError(
      `"${text}" is no partition rule; use key, all, or first:N or first:N:separator`,
    )
  }
  return { kind: 'first', parts: Number(match[1]), separator: match[2] ?? ':' }
}
