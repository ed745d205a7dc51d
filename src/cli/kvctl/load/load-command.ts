/** `kvctl load`: resumable bulk import of JSON or CSV rows from a file or standard input. */
import { accessSync, constants, createReadStream, fstatSync, statSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { Option } from 'commander'
import { formatCount } from '../../../syntax/counted.ts'
import type { KvctlCommand } from '../common/command.ts'
import { messageOf } from '../../../base/message-of.ts'
import { systemClock } from '../../../base/clock.ts'
import { printable, quoted } from '../../../base/printable.ts'
import {
  CliError,
  EXIT_FAILED,
  EXIT_INTERRUPTED,
  EXIT_USAGE,
  exitCodeOf,
  usageError,
} from '../../../base/exit.ts'
import type { RingKvClient } from '../../../client/index.ts'
import { READINGS, type Reading } from '../../../load/ambiguity.ts'
import { QUOTE_MODES } from '../../../load/csv-quotes.ts'
import { counted } from '../../../syntax/counted.ts'
import { dryRunTarget } from './dry-run.ts'
import { INPUT_FORMATS, openInput, type InputOptions, type LoadInput } from '../../../load/input.ts'
import { LoadCheckpoint } from '../../../load/load-checkpoint.ts'
import { Loader, loadFailure, type LoaderOptions } from '../../../load/loader.ts'
import { authorOfFile, NumberedRows } from '../../../load/numbered-rows.ts'
import { isAmong } from '../../../load/row.ts'
import { DATE_ORDERS, DECIMAL_MARKS } from '../../../load/spellings.ts'
import { TargetCollection } from '../../../load/target-collection.ts'
import { objectTextCheck, storedCollection } from '../keys/stored-collections.ts'
import { repeated } from '../keys/write-flags.ts'
import { REQUEST_BYTES_MAX } from '../../../net/grpc/channel.ts'
import type { Output } from '../output/output.ts'
import { ProgressLine, renderProgress } from '../output/progress.ts'
import type { CliSession } from '../common/session.ts'
import { formatSeconds, parseCount } from '../../../syntax/units.ts'
import { Checkpointer, resolveEarlierWrites, targetOf } from '../../../load/checkpointer.ts'

interface LoadFlags extends InputOptions {
  readonly actor?: string | undefined
  readonly collection?: string
  readonly dryRun?: boolean
  readonly inFlight: string
  readonly maxErrors: string
  readonly skip?: string
  readonly restart?: boolean
}

/** Number of distinct warnings that are printed. Every row could have new field names. */
const WARNINGS_MAX = 100

export function addLoadCommand(program: KvctlCommand): void {
  program
    .command('load [file]')
    .description('bulk-load keys from a JSON, CSV or TSV file (default: standard input)')
    .addOption(
      new Option('--format <format>', 'input format (default: detected from the content)').choices(
        INPUT_FORMATS,
      ),
    )
    .option('--collection <name>', 'store each row as a document of this collection')
    .option(
      '--key-column <name>',
      'column, JSON field or JSON Pointer that contains the key (default: key; repeatable)',
      keyColumns,
    )
    .option('--number-rows', "use the row's number, from 1, as the key of a whole row")
    .option(
      '--append <name>',
      'with --number-rows, keep the rows of other files: the keys are NAME-1, NAME-2 and so on',
    )
    .option(
      '--value-column <name>',
      'column or JSON field that contains the value; other fields are then ignored',
      valueColumn,
    )
    .option('--whole-row', 'store each row with all its fields as a JSON document')
    .option(
      '--ignore-column <name>',
      'column or JSON field to ignore, or the number of an unnamed column (repeatable)',
      repeated,
    )
    .option(
      '--text-column <name>',
      'CSV column of a whole row whose cells stay text (repeatable)',
      repeated,
    )
    .option('--accept <reading>', 'read ambiguous input as listed below (repeatable)', accepted)
    .addOption(
      new Option(
        '--quotes <mode>',
        'whether quotation marks enclose cells or are text (default: csv, or detected in TSV)',
      ).choices(QUOTE_MODES),
    )
    .option(
      '--delimiter <character>',
      'CSV delimiter (default: , ; tab or |, detected from the header)',
    )
    .option('--header-line <line>', 'line of the CSV header (default: detected)', (text) =>
      parseCount(text, '--header-line'),
    )
    .addOption(
      new Option('--decimal <mark>', 'decimal mark of CSV numbers (default: detected)').choices(
        DECIMAL_MARKS,
      ),
    )
    .addOption(
      new Option(
        '--date-order <order>',
        'order of day, month and year in CSV dates (default: detected)',
      ).choices(DATE_ORDERS),
    )
    .option('--missing <word>', 'CSV cell that stands for no value (repeatable)', repeated)
    .option('--no-header', 'the CSV input has no header and two columns: key and value')
    .option('--text', 'CSV values are text, even \\N and JSON objects in a collection')
    .option('--int', 'parse CSV values as 64-bit integers (default: text)')
    .option('--bytes', 'parse CSV values as base64-encoded bytes')
    .option('--json', 'parse CSV values as JSON; with --whole-row, only the cells that are JSON')
    .option(
      '--document',
      'store every value as a JSON document, even a string, an integer or an array',
    )
    .option(
      '--dry-run',
      'validate the input and show its first rows; only --collection contacts the cluster',
    )
    .option('--in-flight <puts>', 'maximum number of concurrent writes', '512')
    .option('--max-errors <lines>', 'number of invalid lines to skip before aborting', '10')
    .option('--skip <lines>', 'skip this many lines at the start of the input')
    .option('--restart', 'start at the first line instead of resuming an interrupted load')
    .epilog(
      `
The input is JSON Lines, a JSON array, CSV or TSV, in UTF-8. A row has these fields:
  key        text, or in JSON also a number or {"bytes":"<base64>"}
  value      in JSON a string, an integer, {"bytes":"<base64>"} or a list of those;
             any other JSON, and {"json":…}, is a document
  ttl        optional: a duration such as 30m, a number of seconds, or -1 for none
  expiry     optional: 2030-01-31T12:00:00Z, or Unix seconds, milliseconds or microseconds;
             an expired row is counted but not stored
  keyspace   optional
A later value for a key replaces an earlier one, but a whole row with a repeated key stops the load.
With --number-rows, a load stops before it replaces a row of another file; --append keeps both.
Several --key-column form the key that orderedKey makes of their texts, such as NO#2024#.
The input may also be one JSON object that maps keys to values, or the output of
"consul kv export" or "etcdctl get -w json".
Titles above the CSV header and empty lines are skipped. A row has at most 32 MiB.
To resume an interrupted load of a file, run the same command again.

With --collection, the key is the collection's prefix and the field _id, id or key, or --key-column.
CSV cells are converted by the types of the indexed fields, and the ids, dates and numbers of
mongoexport become plain JSON.

Ambiguous input, or a field that would be lost, stops the load with exit code 2. The message names
the option that decides. --accept takes these names:
${Object.entries(READINGS)
  .map(([name, effect]) => `  ${name.padEnd(14)}${effect}`)
  .join('\n')}

Examples:
  kvctl load offers.csv --collection offers
  kvctl load sales.csv --collection sales --key-column country --key-column year
  kvctl load february.csv --collection sales --number-rows --append february
  kvctl load dynamodb.json --collection orders --key-column /Item/id/S
  kvctl load users.jsonl
  kvctl load prices.csv --key-column sku --value-column cents --int --dry-run
  kvctl load products.json --key-column id --whole-row
  kvctl scan user: -o json | kvctl load --endpoints other:7401`,
    )
    .run(async (session, file: string | undefined, flags: LoadFlags, self: KvctlCommand) => {
      const { keyspace, actor } = self.optsWithGlobals<{ keyspace?: string; actor?: string }>()
      await load(session, file === '-' ? undefined : file, { ...flags, keyspace, actor })
    })
}

/** One column stays a string, as it is in the checkpoints of loads. */
function keyColumns(name: string, earlier: string | readonly string[] = []): string | string[] {
  const names = [earlier].flat()
  if (!isAmong(name, names)) names.push(name)
  return names.length === 1 ? names[0]! : names
}

function valueColumn(name: string, earlier = name): string {
  if (name === earlier) return name
  throw usageError(
    `--value-column takes one column, not ${quoted(earlier)} and ${quoted(name)}; --whole-row stores all columns`,
  )
}

function accepted(name: string, earlier: readonly Reading[] = []): Reading[] {
  if (Object.hasOwn(READINGS, name)) return [...earlier, name as Reading]
  throw usageError(`--accept takes ${Object.keys(READINGS).join(', ')}, not ${quoted(name)}`)
}

async function load(
  session: CliSession,
  file: string | undefined,
  flags: LoadFlags,
): Promise<void> {
  const size = file === undefined ? undefined : fileSize(file)
  const inFlight = parseCount(flags.inFlight, '--in-flight')
  const errorsMax = parseCount(flags.maxErrors, '--max-errors', 0)
  const { output } = session
  const stream: Readable = file === undefined ? process.stdin : createReadStream(file)
  let print = (text: string): void => void process.stderr.write(`${text}\n`)
  const warn = distinctWarnings((text) => print(text))
  const { collection } = flags
  const target =
    collection === undefined
      ? undefined
      : new TargetCollection(await storedCollection(session, collection), warn)
  const isPipe = !(file === undefined ? fstatSync(0) : statSync(file)).isFile()
  const options = { ...flags, file, isPipe, warn, ...(target && { target, wholeRow: true }) }
  const { unit, records, isUntyped } = await openInput(stream, options)
  const kv = flags.dryRun === true ? undefined : await session.kv()
  const idOf = (name: string) => kv?.dispatcher.routes.keyspaceIdOf(name)
  const checkpoint =
    kv && file !== undefined
      ? new LoadCheckpoint(file, targetOf(session.endpoints, kv, options), idOf)
      : undefined
  const earlier = checkpoint?.read()
  if (kv && earlier) {
    await resolveEarlierWrites(kv, earlier, (waitMs) => {
      const text = `an earlier load was killed; waiting ${formatSeconds(waitMs / 1000)} for its in-flight writes`
      if (!output.structured) output.line(output.paint('dim', text))
    })
  }
  const skip = firstLine(earlier?.line ?? 0, unit, flags, output)
  const checkText = objectTextCheck(session)
  const common = {
    inFlight,
    now: () => kv?.dispatcher.clusterClock.now() ?? systemClock.wallMicros(),
    valueBytesMax: async () => (kv && (await valueLimitOf(session))) ?? REQUEST_BYTES_MAX,
  }
  const numbered = kv && (await numberedRows(kv, options, skip, common))
  // A dry run contacts the cluster only for a collection.
  const compared =
    kv === undefined && target !== undefined && protectsRows(options)
      ? await numberedRows(await session.kv(), options, skip, common)
      : undefined
  // A file has been compared by now.
  const unread =
    (file === undefined || isPipe) && compared?.mayCollide ? compared.dryRun : undefined
  const loader = new Loader(numbered ?? kv ?? dryRunTarget(output, unread), skip, {
    ...common,
    errorsMax,
    hasUniqueKeys:
      options.wholeRow === true &&
      flags.numberRows !== true &&
      flags.accept?.includes('repeated-keys') !== true,
    check:
      kv && isUntyped === true ? (row) => checkText(row.key, row.value, row.keyspace) : undefined,
    onPut: (keyspace) => checkpoint?.writesTo(keyspace ?? kv!.core.defaults.keyspace),
    onBadLine: (line, error, number) => print(describeBadRow(unit, line, number, error)),
  })
  const progress = new ProgressLine(process.stderr, (elapsedMs) => {
    const { stored: rows, bytes } = loader.counts
    const [fraction, resumedAt] = size ? [bytes / size, loader.skippedBytes / size] : []
    return renderProgress({ rows, fraction, resumedAt }, elapsedMs)
  })
  print = (text) => progress.printAbove(text)
  const checkpointer = new Checkpointer(loader, checkpoint, session.timeoutMs, print)
  checkpointer.hadBadLines = skip > 0 && skip === earlier?.line && earlier.hadBadLines === true
  try {
    await runLoader(loader, checkpointer, stream, records)
    if (skip === 0 && loader.counts.stored > 0) target?.warnOfUnseenFields()
  } catch (error) {
    // Another option may also change the rows that are stored.
    const mustStartOver = exitCodeOf(error) === EXIT_USAGE
    checkpointer.ended(mustStartOver)
    const position =
      kv === undefined
        ? 'dry run: nothing was stored'
        : resumeAdvice(checkpointer, loader, unit, mustStartOver)
    throw loadFailure(error, { after: `\n${position}` })
  } finally {
    progress.end()
  }
  checkpoint?.drop()
  report(output, loader, progress.elapsedMs, kv === undefined)
  if (checkpointer.hadBadLines) {
    throw new CliError(
      EXIT_FAILED,
      'lines that an earlier run of this load reported as invalid were not stored',
    )
  }
}

function protectsRows({ numberRows, accept }: LoadFlags): boolean {
  return numberRows === true && accept?.includes('overwrite') !== true
}

/**
 * The target that protects the rows of other files, if the load needs one. A file is compared with
 * them to its end first, so that a refused load leaves none of its rows under free numbers.
 */
async function numberedRows(
  kv: RingKvClient,
  options: LoadFlags,
  skip: number,
  common: Pick<LoaderOptions, 'inFlight' | 'now' | 'valueBytesMax'>,
): Promise<NumberedRows | undefined> {
  if (!protectsRows(options)) return undefined
  const file = options.isPipe === true ? undefined : options.file
  const author =
    file === undefined || options.actor !== undefined ? undefined : await authorOfFile(file)
  const rows = await NumberedRows.open(kv, options, author)
  if (file === undefined || !rows.mayCollide) return rows
  // The load itself reports the invalid rows.
  const loader = new Loader(rows.dryRun, skip, { ...common, errorsMax: Infinity, onBadLine() {} })
  try {
    await loader.run((await openInput(createReadStream(file), options)).records)
  } catch (error) {
    throw loadFailure(error, { after: '\nthis run stored nothing' })
  }
  return rows
}

/** The cluster's `valueBytes`; undefined if it is unavailable, or the user may not see it. */
async function valueLimitOf(session: CliSession): Promise<number | undefined> {
  const settings = await session
    .admin()
    .list('settings')
    .catch(() => [])
  return settings.find(({ name }) => name === 'valueBytes')?.value ?? undefined
}

function distinctWarnings(print: (text: string) => void): (text: string) => void {
  const seen = new Set<string>()
  return (text) => {
    if (seen.has(text) || seen.size > WARNINGS_MAX) return
    seen.add(text)
    print(`warning: ${seen.size > WARNINGS_MAX ? 'further warnings are not shown' : text}`)
  }
}

/** Runs to the end, writing checkpoints. Throws a `CliError` when the user interrupts it. */
async function runLoader(
  loader: Loader,
  checkpointer: Checkpointer,
  stream: Readable,
  records: LoadInput['records'],
): Promise<void> {
  let interruption: CliError | undefined
  const interrupt = (): void => {
    interruption = new CliError(EXIT_INTERRUPTED, 'interrupted')
    loader.stop()
    // Close the input: a terminal may never send another line.
    stream.destroy()
  }
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  try {
    await checkpointer.run(records)
  } catch (error) {
    throw interruption ?? error
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
  if (interruption !== undefined) throw interruption
}

function resumeAdvice(
  { isResumable }: Checkpointer,
  { doneThrough: line, unresolved }: Loader,
  unit: LoadInput['unit'],
  mustStartOver: boolean,
): string {
  const resume = isResumable ? 'run the same command again to resume' : `resume with --skip ${line}`
  const advice = mustStartOver
    ? 'correct the options or the input, and load all of it again'
    : resume
  const doubt =
    isResumable || unresolved.length === 0
      ? ''
      : '; a write may still be in flight, so wait a minute first or it may overwrite a later line'
  return `stored through ${unit} ${line}; ${advice}${doubt}`
}

function report(
  output: Output,
  { counts, seen }: Loader,
  elapsedMs: number,
  isDryRun: boolean,
): void {
  const { stored: rows, bad, expired } = counts
  const rate = Math.round((rows * 1000) / Math.max(1, elapsedMs))
  if (output.structured) {
    const stored = isDryRun ? { stored: 0, valid: rows, dryRun: true } : { stored: rows }
    output.data({
      ...stored,
      bad,
      expired,
      replaced: seen.repeats,
      seconds: elapsedMs / 1000,
      perSecond: rate,
    })
  } else if (isDryRun)
    output.line(
      `${counted(rows, 'row')} ${rows === 1 ? 'is' : 'are'} valid; dry run: nothing was stored`,
    )
  else {
    const time =
      elapsedMs < 10_000 ? `${(elapsedMs / 1000).toFixed(1)}s` : formatSeconds(elapsedMs / 1000)
    output.line(`loaded ${counted(rows, 'row')} in ${time} (${formatCount(rate)}/s)`)
  }
  if (seen.repeats > 0) {
    const rows = `${seen.isComplete ? '' : 'at least '}${formatCount(seen.repeats)} ${seen.repeats === 1 ? 'row' : 'rows'}`
    process.stderr.write(`warning: ${rows} replaced an earlier row with the same key\n`)
  }
  if (expired > 0) {
    const rowsHave = expired === 1 ? 'row has' : 'rows have'
    process.stderr.write(
      `warning: ${formatCount(expired)} ${rowsHave} already expired: not stored\n`,
    )
  }
  if (bad > 0)
    throw new CliError(
      EXIT_FAILED,
      `${bad} ${bad === 1 ? 'line was' : 'lines were'} invalid${isDryRun ? '' : ' and not stored'}`,
    )
}

// ---- start position ----

function firstLine(
  stored: number,
  unit: LoadInput['unit'],
  flags: LoadFlags,
  output: Output,
): number {
  if (flags.skip !== undefined) return parseCount(flags.skip, '--skip', 0)
  if (flags.restart === true) return 0
  if (stored > 0 && !output.structured) {
    output.line(output.paint('dim', `resuming after ${unit} ${stored} (--restart starts over)`))
  }
  return stored
}

function fileSize(file: string): number {
  try {
    const stats = statSync(file)
    if (stats.isDirectory()) throw new Error('it is a directory')
    accessSync(file, constants.R_OK)
    return stats.size
  } catch (error) {
    throw usageError(`cannot read ${file}: ${messageOf(error)}`)
  }
}

function describeBadRow(unit: string, line: number, number: number, error: unknown): string {
  const element = unit === 'line' ? '' : `${unit} ${number}: `
  return `line ${line}: ${element}${printable(messageOf(error))}`
}
