/** `kvctl txn`: runs a one-shot transaction over any number of shards. */
import type { KvctlCommand } from '../common/command.ts'
import type {
  AnyValueInput,
  OneShotResult,
  Operation,
  OperationResult,
  Value,
} from '../../../client/index.ts'
import { contextText } from './conflict-text.ts'
import { storedData } from './write-result.ts'
import { addDecideCommands } from './decide-commands.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { CliError, EXIT_CONFLICT, usageError } from '../../../base/exit.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'
import type { Output } from '../output/output.ts'
import { readText } from '../../../syntax/strict-text.ts'
import { checkNumericConditions } from './numeric-conditions.ts'
import { objectTextCheck } from './stored-collections.ts'
import { runTraced, TRACE_FLAG, type TraceFlags, type TraceSpan } from './trace.ts'
import {
  operationsHelp,
  parseCondition,
  parseOperation,
  parseScript,
  untypedPuts,
  type Script,
} from './txn-parser.ts'
import { displayValue, jsonOfValue } from '../../../syntax/values.ts'
import { describeWrite } from './write-result.ts'
import { setOutputRole } from '../output/output-errors.ts'

interface TxnFlags extends TraceFlags {
  readonly if?: string[]
  readonly else?: string[]
  readonly file?: string
}

const HELP = `
Operations (each one argument, or one line of a file):
${operationsHelp()}

Conditions (--if, all must hold; in a file: lines that begin with "if"):
  'KEY exists'   'KEY absent'   'KEY version = TIME'
  'KEY =|!=|<|>|<=|>= VALUE [--text|--int|--bytes|--json|--document]'

A VALUE is text by default, so compare an integer as in 'stock != 0 --int' or 'stock >= 1 --int'.
A number without a flag is refused with exit code 2 if the key of its condition holds an integer.

The transaction is atomic. Exit code 4 if a condition does not hold and there is no --else.

Examples:
  kvctl txn 'put a 1 --int' 'incr b 5' 'get c'
  kvctl txn 'incr acct:1 -10' 'incr acct:2 10' --if 'acct:1 >= 10 --int'
  kvctl txn "patch order:1 '{\\"paid\\":true}'" 'incr sales'
  kvctl txn 'put lock me' --if 'lock absent' --else 'get lock'
  printf 'if a exists\\nput b "two words"\\n' | kvctl txn --file -`

export function addTransactionCommand(program: KvctlCommand): void {
  const collect = (text: string, previous: string[] = []): string[] => [...previous, text]
  const txn = program
    .command('txn [operation...]')
    .description('run several operations as one atomic transaction, across any shards')
    .option(
      '--if <condition>',
      'run the operations only if this condition holds (repeatable)',
      collect,
    )
    .option(
      '--else <operation>',
      'operation to run instead if a condition does not hold (repeatable)',
      collect,
    )
    .option(
      '-f, --file <path>',
      'read operations and conditions from a file (- for standard input)',
    )
    .option(...TRACE_FLAG)
    .epilog(HELP)
    .run(async (session, lines: string[], flags: TxnFlags) => {
      const script = scriptOf(lines, flags)
      if ([...script.then, ...script.else].some(({ op }) => op === 'pop')) {
        setOutputRole('delivery')
      }
      const kv = await session.kv()
      const check = objectTextCheck(session)
      for (const put of [...script.then, ...script.else])
        if (put.op === 'put' && untypedPuts.has(put)) await check(put.key, put.value)
      script.compare.push(...(await checkNumericConditions(kv, script.compare)))
      const { output } = session
      const result = await runTraced(
        { ...flags, output, dispatcher: kv.dispatcher },
        () => kv.transactOnce(script, { contexts: output.structured }),
        (outcome, trace) => printResult(output, script, outcome, trace),
      )
      if (!result.succeeded && script.else.length === 0) throw new CliError(EXIT_CONFLICT, '')
    })
  addDecideCommands(txn)
}

function scriptOf(lines: readonly string[], flags: TxnFlags): Script {
  const script: Script = {
    compare: (flags.if ?? []).map(parseCondition),
    then: lines.map(parseOperation),
    else: (flags.else ?? []).map(parseOperation),
  }
  if (flags.file !== undefined) {
    const fromFile = parseScript(readText(flags.file))
    script.compare.push(...fromFile.compare)
    script.then.push(...fromFile.then)
    script.else.push(...fromFile.else)
  }
  if (script.then.length === 0) {
    throw usageError("specify at least one operation, for example: kvctl txn 'put a 1' 'get b'")
  }
  return script
}

interface ResultRow {
  readonly operation: Operation<AnyValueInput>
  readonly result: OperationResult | undefined
}

function printResult(
  output: Output,
  script: Script,
  result: OneShotResult,
  trace?: TraceSpan,
): void {
  const branch = result.succeeded ? script.then : script.else
  const rows = branch.map((operation, index) => ({ operation, result: result.results?.[index] }))
  if (output.structured) {
    output.data({
      succeeded: result.succeeded,
      timestamp: result.timestamp,
      results: rows.map(rowData),
      ...(trace && { trace }),
    })
    return
  }
  if (output.format !== 'name') output.line(headline(output, script, result))
  if (rows.length === 0) return
  output.list({
    rows,
    columns: [
      { title: 'operation', text: ({ operation }) => operation.op },
      { title: 'key', text: ({ operation }) => nameOfKey(operation.key) },
      { title: 'result', text: (row) => describeResult(row) },
      {
        title: 'version',
        text: (row) => String(versionOf(row.result) ?? ''),
        right: true,
        wide: true,
      },
    ],
    data: rowData,
    name: ({ operation }) => nameOfKey(operation.key),
    empty: '',
  })
}

function headline(output: Output, script: Script, result: OneShotResult): string {
  if (result.succeeded) return output.paint('green', `committed at ${result.timestamp}`)
  return script.else.length === 0
    ? output.paint('yellow', 'not applied: a condition does not hold')
    : output.paint(
        'yellow',
        `a condition does not hold: committed the else branch at ${result.timestamp}`,
      )
}

/** What an operation returned. */
function valueOf({ operation, result }: ResultRow): Value | undefined {
  if (result?.kind !== 'read') return result?.value
  if (result.list === undefined) return result.entry?.value
  return operation.op === 'length' ? BigInt(result.list.length) : result.list.elements
}

/** Whether a length or range found a value of another type. */
function isMismatch({ operation, result }: ResultRow): boolean {
  return result?.kind === 'read' && operation.op !== 'get' && result.list === undefined
}

function describeResult(row: ResultRow): string {
  const { result } = row
  if (result === undefined) return 'committed (the result was lost with the response)'
  if (result.kind === 'read') {
    if (isMismatch(row)) return '(not a list)'
    const value = valueOf(row)
    return value === undefined ? '(no value)' : displayValue(value)
  }
  return result.outcome === 'APPLIED' && result.value !== undefined
    ? displayValue(result.value)
    : describeWrite(result)
}

function versionOf(result: OperationResult | undefined): number | undefined {
  return result?.kind === 'read' ? result.entry?.timestamp : result?.timestamp
}

function rowData(row: ResultRow): object {
  const { operation, result } = row
  const value = isMismatch(row) ? undefined : valueOf(row)
  const context = result?.kind === 'read' ? result.entry?.context : result?.context
  return {
    operation: operation.op,
    key: jsonOfKey(operation.key),
    ...(result?.kind === 'written' ? { outcome: result.outcome } : {}),
    ...(value === undefined ? {} : { value: jsonOfValue(value) }),
    ...(isMismatch(row) ? { error: 'TYPE_MISMATCH' } : {}),
    timestamp: versionOf(result) ?? 0,
    ...(context?.length ? { context: contextText(context) } : {}),
    ...(result?.kind === 'written' ? storedData(result) : {}),
  }
}
