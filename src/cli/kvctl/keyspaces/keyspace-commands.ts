/** `kvctl keyspace`: list, show, create, alter, rename and drop. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import type { PartitionRule } from '../../../model/token.ts'
import { encodePolicy } from '../../../client/api/options/options.ts'
import { encodePartition } from '../../../net/wire/partition-codec.ts'
import { POLICIES, type Policy } from '../../../versions/version.ts'
import { usageError } from '../../../base/exit.ts'
import { KEYSPACES, printKeyspace } from '../layouts/keyspace.ts'
import type { CliSession } from '../common/session.ts'
import { parseBytes, parseDuration, requireUnit } from '../../../syntax/units.ts'
import { addView } from '../output/view.ts'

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

export function addKeyspaceCommands(program: KvctlCommand): void {
  const keyspace = program.command('keyspace').description('manage keyspaces')
  addList(keyspace)
  addShow(keyspace)
  addCreate(keyspace)
  addAlter(keyspace)
  addRename(keyspace)
  addDrop(keyspace)
}

function addList(keyspace: KvctlCommand): void {
  const list = keyspace.command('list').description('list the keyspaces').epilog(`
Examples:
  kvctl keyspace list
  kvctl keyspace list -o wide       include the size of history and receipts`)
  addView(list, async (session) => {
    const rows = await session.admin().list('keyspaces')
    return { print: (output) => output.list({ ...KEYSPACES, rows }) }
  })
}

function addShow(keyspace: KvctlCommand): void {
  const show = keyspace
    .command('show <keyspace>')
    .description('show the details of a keyspace (exit code 3 if not found)').epilog(`
Examples:
  kvctl keyspace show default
  kvctl keyspace show default -o wide       include the usage per shard`)
  addView(show, async (session, name) => {
    const found = await session.admin().call('ShowKeyspace', { name })
    return { print: (output) => printKeyspace(output, found) }
  })
}

function addCreate(keyspace: KvctlCommand): void {
  const create = keyspace
    .command('create <name>')
    .description('create a keyspace; its partition rule cannot be changed later')
    .option('--partition <rule>', 'partition rule: key | all | first:N[:separator]', 'key')
  addRuleFlags(create)
    .epilog(
      `
The keys of one partition are stored in the same shard and can be scanned in order from it.
Partition rules:
  key         each key is its own partition (default); keys with the same {…} tag share one
  first:2     the first two ":"-separated parts, so user:17:name is stored with user:17:mail
  all         the whole keyspace is one partition, in key order

The command is idempotent: it succeeds if the keyspace already exists with the same rules. If the
rules differ, it exits with code 4.

Example:
  kvctl keyspace create users --partition first:2 --policy text --retention 7d --quota 10GiB`,
    )
    .run(async (session, name: string, flags: CreateFlags) => {
      const rules = rulesOf(flags)
      const created = await session.admin().call('CreateKeyspace', {
        name,
        partition: encodePartition(parsePartition(flags.partition)),
        ...rules,
      })
      session.output.list({ ...KEYSPACES, rows: [created] })
      if (created.existed && session.output.format === 'table') {
        session.output.line(
          session.output.paint('dim', 'the keyspace already exists with these rules'),
        )
      }
    })
}

function addAlter(keyspace: KvctlCommand): void {
  const alter = keyspace
    .command('alter <keyspace>')
    .description('change the conflict policy, retention or quota of a keyspace')
    .addOption(new Option('--partition <rule>').hideHelp())
  addRuleFlags(alter)
    .epilog(
      `
Examples:
  kvctl keyspace alter users --retention 30d
  kvctl keyspace alter users --quota 20GiB
  kvctl keyspace alter users --quota 0            remove the quota`,
    )
    .run(async (session, name: string, flags: AlterFlags) => {
      if (flags.partition !== undefined) {
        throw usageError(
          'the partition rule cannot be changed, because it determines where keys are stored; ' +
            'create another keyspace and copy the data',
        )
      }
      const changes = rulesOf(flags)
      if (Object.keys(changes).length === 0) {
        throw usageError('specify what to change: --policy, --retention or --quota')
      }
      const rows = [await session.admin().call('AlterKeyspace', { name, ...changes })]
      session.output.list({ ...KEYSPACES, rows })
    })
}

function addRename(keyspace: KvctlCommand): void {
  keyspace
    .command('rename <keyspace> <new-name>')
    .description('give a keyspace another name')
    .epilog(
      `
Requests and watches that use the old name fail from then on. Permissions are granted on names, so
those on the new name apply to the keyspace. "default" cannot be renamed.

Example:
  kvctl keyspace rename users-restored users`,
    )
    .run(async (session, name: string, newName: string) => {
      // With the id, a call that is repeated on another node succeeds.
      const { keyspace: found } = await session.admin().call('ShowKeyspace', { name })
      const renamed = await session
        .admin()
        .call('RenameKeyspace', { name, newName, id: found!.id ?? 0 })
      if (renamed.unfenced) process.stderr.write(UNFENCED)
      session.output.list({ ...KEYSPACES, rows: [{ ...found, name: renamed.name }] })
    })
}

const UNFENCED =
  'warning: some shards have not confirmed the change: until they respond, a node that has missed it may still use the former name\n'

function addDrop(keyspace: KvctlCommand): void {
  keyspace
    .command('drop <keyspace>')
    .description('drop a keyspace and all its data; this cannot be undone')
    .option('--yes', 'do not prompt for confirmation')
    .epilog(
      `
The name can be reused immediately; the data is deleted in the background. Example:
  kvctl keyspace drop scratch --yes`,
    )
    .run(async (session, name: string, flags: DropFlags) => {
      // Drop by id, in case the name refers to a different keyspace after the confirmation.
      const { keyspace: found } = await session.admin().call('ShowKeyspace', { name })
      if (flags.yes !== true) await confirmDrop(session, name)
      const dropped = await session.admin().call('DropKeyspace', { name, id: found!.id ?? 0 })
      if (dropped.unfenced) process.stderr.write(UNFENCED)
      const { output } = session
      if (output.structured) output.data(KEYSPACES.data(found!))
      else if (output.format === 'name') output.line(name)
      else output.line(`${output.paint('green', 'OK')} dropped ${name}`)
    })
}

async function confirmDrop(session: CliSession, name: string): Promise<void> {
  const confirmation = await session.ask(
    `This drops keyspace "${name}" and all its data. Type its name to confirm: `,
  )
  if (confirmation === undefined) {
    throw usageError(
      'cannot prompt for confirmation without a terminal; pass --yes to drop the keyspace',
    )
  }
  if (confirmation.trim() !== name) throw usageError('the name does not match; nothing was dropped')
}

/** Adds `--policy`, `--retention` and `--quota`. */
function addRuleFlags(command: KvctlCommand): KvctlCommand {
  return command
    .addOption(new Option('--policy <policy>', 'conflict resolution policy').choices(POLICIES))
    .option('--retention <duration>', 'how long old versions are retained, e.g. 1h or 7d')
    .option('--quota <bytes>', 'maximum size of live keys and values, e.g. 10GiB; 0 means no limit')
}

function rulesOf({ policy, retention, quota }: RuleFlags) {
  return {
    ...(policy === undefined ? {} : { policy: encodePolicy(policy) }),
    ...(retention === undefined ? {} : { retentionMs: parseRetention(retention) }),
    ...(quota === undefined ? {} : { quotaBytes: parseBytes(quota) }),
  }
}

/** Rejects 0, which on the wire would select the default retention. */
export function parseRetention(text: string): number {
  requireUnit(text, '--retention')
  const retentionMs = Math.round(parseDuration(text))
  if (retentionMs > 0 && Number.isSafeInteger(retentionMs)) return retentionMs
  throw usageError(`--retention must be greater than 0 and less than 2^53 ms, got ${text}`)
}

/** Throws a usage error if the text is not a partition rule. */
export function parsePartition(text: string): PartitionRule {
  if (text === 'key' || text === 'all') return { kind: text }
  const match = /^first:([1-9]\d?)(?::(.+))?$/.exec(text)
  if (match === null) {
    throw usageError(
      `invalid partition rule "${text}"; expected key, all, first:N or first:N:separator`,
    )
  }
  return { kind: 'first', parts: Number(match[1]), separator: match[2] ?? ':' }
}
