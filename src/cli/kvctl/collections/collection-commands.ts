/** `kvctl collection`: list, show, define, drop and drop-index. */
import { setTimeout as pause } from 'node:timers/promises'
import type { KvctlCommand } from '../common/command.ts'
import { indexSpec, type FieldType } from '../../../model/collections.ts'
import { hasCode } from '../../../base/errors.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import { quoted } from '../../../base/printable.ts'
import { encodeIndex } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import type { CliSession } from '../common/session.ts'
import { parseMergeRules, repeated } from '../keys/write-flags.ts'
import {
  COLLECTIONS,
  indexSummary,
  printCollection,
  type Collection,
} from '../layouts/collection.ts'
import { ProgressLine } from '../output/progress.ts'
import { addView } from '../output/view.ts'
import { printWarning } from '../output/warnings.ts'

interface DefineFlags {
  readonly file?: string
  readonly prefix?: string
  readonly index?: readonly string[]
  readonly merge?: readonly string[]
  readonly clearMerge?: boolean
  readonly exactNames?: boolean
  readonly wait?: boolean
}

interface DropFlags {
  readonly yes?: boolean
}

/** Interval at which `--wait` asks for the progress, in milliseconds. */
const POLL_MS = 250
const YES_FLAG = ['--yes', 'do not prompt for confirmation'] as const
const UNFENCED =
  'warning: some shards have not confirmed the merge rules: until they respond, a node that has missed the change may still use the former rules\n'

export function addCollectionCommands(program: KvctlCommand): void {
  const collection = program
    .command('collection')
    .description('manage collections: key prefixes with merge rules and indexes')
  addList(collection)
  addShow(collection)
  addDefine(collection)
  addDrop(collection)
  addDropIndex(collection)
}

function addList(collection: KvctlCommand): void {
  const list = collection
    .command('list')
    .description('list the collections of all keyspaces, or of the one that --keyspace names')
    .epilog(`
An index that is still being built is followed by its progress. Examples:
  kvctl collection list
  kvctl collection list -o wide       include the merge rules`)
  addView(list, async (session) => {
    const { keyspace } = session
    const request = { keyspace, allKeyspaces: keyspace === '' }
    const { collections: rows } = await session.admin().call('ListCollections', request)
    return { print: (output) => output.list({ ...COLLECTIONS, rows }) }
  })
}

function addShow(collection: KvctlCommand): void {
  const show = collection
    .command('show <collection>')
    .description('show a definition, and the build of its indexes (exit code 3 if not found)')
    .epilog('\nExample:\n  kvctl collection show issues --watch')
  addView(show, async (session, name) => {
    const found = await session.admin().call('ShowCollection', { keyspace: session.keyspace, name })
    return { print: (output) => printCollection(output, found) }
  })
}

function addDefine(collection: KvctlCommand): void {
  collection
    .command('define [name]')
    .description('create a collection, or add indexes to it and set its merge rules')
    .option('--file <path>', 'read the definition from a YAML or JSON file (- for standard input)')
    .option('--prefix <prefix>', 'the key prefix; required for a new collection')
    .option(
      '--index <name=fields>',
      'an index on up to 4 fields, each POINTER or TYPE:POINTER, separated by commas (repeatable)',
      repeated,
    )
    .option(
      '--merge <path=rule>',
      'a merge rule, as for put; together they replace the stored rules (repeatable)',
      repeated,
    )
    .option('--clear-merge', 'remove the stored merge rules')
    .option('--exact-names', 'accept a prefix or field that looks like a mistake, such as user:*')
    .option('--wait', 'wait until every node that is up has built the indexes')
    .epilog(
      `
The command is idempotent, and never drops an index. If the collection has another prefix, or an
index has other fields or types, it exits with code 4. Give a type to each field that takes a range:
string, number, boolean or time.

A file has name, prefix, merge and indexes as in the SDK, or is the output of "collection show" with
-o yaml or -o json. The name and the flags take precedence over it, and --index adds to it.

Examples:
  kvctl collection define issues --prefix issue: --merge /votes=counter --index mine=/assignee,/state
  kvctl collection define issues --index 'byLabel=/labels/*,time:/createdAt' --wait
  kvctl collection define --file issues.yaml`,
    )
    .run(async (session, name: string | undefined, flags: DefineFlags) => {
      const { output } = session
      const request = await definitionOf(session, name, flags)
      const defined = await session
        .admin()
        .call('DefineCollection', request)
        .catch((error: unknown) => {
          // A collection may have such a name, so only a refusal shows that a file was meant.
          const isPath = flags.file === undefined && /\/|^-$|\.(ya?ml|json)$/i.test(request.name!)
          if (isPath && hasCode(error, 'INVALID_ARGUMENT'))
            error.message += '; to read the definition from a file, put --file before its path'
          throw error
        })
      defined.warnings.forEach(printWarning)
      if (defined.unfenced) process.stderr.write(UNFENCED)
      printCollection(output, flags.wait ? await built(session, defined) : defined.collection!)
      if (!defined.changed && output.format === 'table') {
        output.line(output.paint('dim', 'the collection already had this definition'))
      }
    })
}

async function definitionOf(
  { keyspace }: CliSession,
  name: string | undefined,
  flags: DefineFlags,
): Promise<wire.DefineCollectionRequest.$Properties> {
  const { prefix, index = [], merge, clearMerge = false } = flags
  if (clearMerge && merge !== undefined)
    throw usageError('specify --merge or --clear-merge, not both')
  const rules = Object.entries(parseMergeRules(merge ?? [])).map(([path, rule]) => ({ path, rule }))
  // Loaded on demand, because its libraries would slow down the start of every command.
  const file =
    flags.file === undefined
      ? {}
      : (await import('./definition-file.ts')).readDefinition(flags.file)
  if (name === undefined && !file.name)
    throw usageError('specify the name of the collection, as an argument or in --file')
  return {
    keyspace: keyspace || (file.keyspace ?? ''),
    name: name ?? file.name!,
    prefix: prefix === undefined ? (file.prefix ?? null) : bytesOfName(prefix),
    merge: clearMerge || merge !== undefined ? { rules } : (file.merge ?? null),
    // Unlike an application that starts, an operator returns to earlier rules on purpose.
    replaceMerge: file.replaceMerge ?? true,
    exactNames: flags.exactNames ?? file.exactNames ?? false,
    indexes: [...(file.indexes ?? []), ...index.map(parseIndex)],
  }
}

/**
 * Every comma separates, so that a pointer without its slash is refused instead of misread. The
 * type comes first, because anything after the slash can be part of a name. The node checks it.
 */
function parseIndex(text: string): wire.IndexDefinition.$Properties {
  const [, name, fields] = /^([^=]*)=(.*)$/s.exec(text) ?? []
  if (name === undefined)
    throw usageError(
      `--index takes NAME=FIELDS, such as mine=/assignee,/state, not ${quoted(text)}`,
    )
  const parts = fields!.split(',').map((field) => /^\s*(?:(\w+):(?=\/))?(.*)$/s.exec(field)!)
  const types = parts.map(([, type]) => (type ?? null) as FieldType | null)
  return encodeIndex(indexSpec({ name, fields: parts.map(([, , path]) => path!), types }))
}

async function built(
  session: CliSession,
  { collection, mapVersion }: wire.DefineCollectionResponse,
): Promise<Collection> {
  let current = collection!
  const ids = current.indexes!.map(({ id }) => id)
  const unfinished = () => current.indexes!.filter(({ progress }) => progress !== 1)
  const text = (): string => `building ${unfinished().map(indexSummary).join(', ')}`
  const line = new ProgressLine(process.stderr, text)
  try {
    while (unfinished().length > 0) {
      await pause(POLL_MS)
      const request = { keyspace: current.keyspace!, name: current.name!, mapVersion }
      current = await session.admin().call('ShowCollection', request)
      if (!ids.every((id) => current.indexes!.some((index) => index.id === id))) {
        throw new CliError(EXIT_NOT_FOUND, 'an index was dropped while the command waited')
      }
    }
    return current
  } finally {
    line.end()
  }
}

function addDrop(collection: KvctlCommand): void {
  collection
    .command('drop <collection>')
    .description("drop a collection's merge rules and indexes; its keys stay")
    .option(...YES_FLAG)
    .epilog('\nExample:\n  kvctl collection drop issues --yes')
    .run(async (session, name: string, flags: DropFlags) => {
      await confirmDrop(session, flags, `collection ${quoted(name)}`)
      const request = { keyspace: session.keyspace, name }
      const { unfenced } = await session.admin().call('DropCollection', request)
      if (unfenced) process.stderr.write(UNFENCED)
      printDropped(session, name, { collection: name })
    })
}

function addDropIndex(collection: KvctlCommand): void {
  collection
    .command('drop-index <collection> <index>')
    .description('drop an index; its name can then be defined with other fields')
    .option(...YES_FLAG)
    .epilog('\nExample:\n  kvctl collection drop-index issues byLabel --yes')
    .run(async (session, name: string, index: string, flags: DropFlags) => {
      await confirmDrop(session, flags, `index ${quoted(index)}`)
      await session.admin().call('DropIndex', { keyspace: session.keyspace, name, index })
      printDropped(session, index, { collection: name, index })
    })
}

/** A drop loses no data, so a script needs no flag. */
async function confirmDrop(session: CliSession, { yes }: DropFlags, what: string): Promise<void> {
  if (yes === true) return
  const answer = await session.ask(`Queries of ${what} will fail. Drop it? [y/N] `)
  if (answer !== undefined && !/^y(es)?$/i.test(answer.trim()))
    throw usageError('nothing was dropped')
}

function printDropped({ output }: CliSession, name: string, data: object): void {
  if (output.structured) output.data(data)
  else if (output.format === 'name') output.line(name)
  else output.line(`${output.paint('green', 'OK')} dropped ${name}`)
}
