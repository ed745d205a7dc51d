/**
 * The parser of `kvctl txn` scripts. Each line or argument is one operation or condition.
 *
 * ```
 * Operations:  see `SYNTAX`
 * Conditions:  KEY exists | KEY absent | KEY version =|!=|<|>|<=|>= TIME
 *              KEY =|!=|<|>|<=|>= VALUE [--text|--int|--bytes|--json|--document]
 * ```
 *
 * In a file, a condition starts with `if`, an operation of the else branch with `else`, and a
 * comment with `#`.
 */
import { messageOf } from '../../../base/message-of.ts'
import type { AnyValueInput, Compare, Operation, Relation } from '../../../client/index.ts'
import {
  OPERATION_NAMES,
  RELATION_NAMES,
  type OperationName,
} from '../../../net/wire/operation-table.ts'
import { intOfText } from '../../../syntax/exact-json.ts'
import { usageError } from '../../../base/exit.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { parsePatchText } from './patch-command.ts'
import { parsePositions } from './queue-commands.ts'
import { splitWords, trimBlanks, type Word } from './shell-words.ts'
import { parseMoment } from '../../../syntax/times.ts'
import { parseElement, parseValue, statesType, type ValueFlags } from '../../../syntax/values.ts'
import { parseCount, parseDuration } from '../../../syntax/units.ts'

export interface Script {
  readonly compare: Compare<AnyValueInput>[]
  readonly then: Operation<AnyValueInput>[]
  readonly else: Operation<AnyValueInput>[]
}

type Flags = ReadonlyMap<string, string | true>

interface Syntax {
  /** The first word is the command. */
  readonly usage: string
  /** The least and the most words after the key, and what an error says about them. */
  readonly words: readonly [least: number, most: number, problem: string]
  readonly flags?: readonly string[]
  /** Returns the members of the operation besides its key. */
  readonly parse?: (words: readonly string[], flags: Flags) => object
}

/** The longest syntax that fits in a column of the help. */
const COLUMN_WIDTH = 26
const KEY_ONLY = [0, 0, 'takes one key'] as const
const LIST_EDIT: Omit<Syntax, 'usage'> = {
  words: [1, Infinity, 'needs at least one element'],
  flags: ['--int', '--bytes', '--json'],
  parse: (words, flags) => ({ elements: words.map((it) => parseElement(it, valueFlags(flags))) }),
}
const PATCH: Omit<Syntax, 'usage'> = {
  words: [1, 1, 'needs a key and one quoted patch'],
  flags: ['--if-exists'],
  parse: ([text], flags) => ({
    ...parsePatchText(text!),
    ...(flags.has('--if-exists') ? { ifExists: true } : {}),
  }),
}

const SYNTAX: Readonly<Record<OperationName, Syntax>> = {
  put: {
    usage: 'put KEY VALUE [--text|--int|--bytes|--json|--document] [--if-absent] [--ttl 10s]',
    words: [1, 1, 'needs a key and one value (quote values with spaces)'],
    flags: ['--text', '--int', '--bytes', '--json', '--document', '--if-absent', '--ttl'],
    parse: ([text], flags) => ({ value: parseValue(text!, valueFlags(flags)) }),
  },
  get: { usage: 'get KEY', words: KEY_ONLY },
  delete: { usage: 'del KEY', words: KEY_ONLY },
  increment: {
    usage: 'incr KEY [BY] [--ttl 10s]',
    words: [0, 1, 'takes a key and a number'],
    flags: ['--int', '--ttl'],
    parse: ([by = '1']) => ({ by: intOfText(by) }),
  },
  append: { usage: 'append KEY ELEMENT…', ...LIST_EDIT },
  prepend: { usage: 'prepend KEY ELEMENT…', ...LIST_EDIT },
  remove: { usage: 'remove KEY ELEMENT…', ...LIST_EDIT },
  pop: {
    usage: 'pop KEY [COUNT] [--back]',
    words: [0, 1, 'takes a key and a count'],
    flags: ['--back'],
    parse: ([count = '1'], flags) => ({
      count: parseCount(count, 'the count of a pop'),
      from: flags.has('--back') ? 'back' : 'front',
    }),
  },
  length: { usage: 'length KEY', words: KEY_ONLY },
  range: {
    usage: 'range KEY [START [END]]',
    words: [0, 2, 'takes a key, a start and an end'],
    parse: ([start, end]) => parsePositions(start, end),
  },
  patch: { usage: 'patch KEY OPERATIONS [--if-exists]', ...PATCH },
  mergePatch: { usage: 'patch KEY CHANGES [--if-exists]', ...PATCH },
}

/** The syntax of the operations: the long ones on a line each, and the others in three columns. */
export function operationsHelp(): string {
  const usages = Object.values(SYNTAX).map(({ usage }) => usage)
  const isLong = (usage: string): boolean => usage.length > COLUMN_WIDTH
  const cells = usages
    .filter((usage) => !isLong(usage))
    .map((text, i) => [`\n  ${text.padEnd(28)}`, text.padEnd(27), text][i % 3])
  return `  ${usages.filter(isLong).join('\n  ')}${cells.join('').trimEnd()}`
}

const FLAGS = new Set(Object.values(SYNTAX).flatMap(({ flags = [] }) => flags))

/** The puts whose value is text only because no flag states its type. */
export const untypedPuts = new WeakSet<Operation<AnyValueInput>>()

/** The conditions whose value is text only because no flag states its type. */
export const untypedConditions = new WeakSet<Compare<AnyValueInput>>()

/** Parses one operation. Throws a usage error that quotes the line. */
export function parseOperation(line: string): Operation<AnyValueInput> {
  const { words, flags } = partsOf(splitWords(line), line)
  const [name, keyName, ...rest] = words
  if (name === undefined) throw usageError('an operation is empty')
  if (keyName === undefined) throw syntaxError(line, `${name} needs a key`)
  const key = keyOfArgument(keyName)
  const op = OPERATION_NAMES.find((each) => SYNTAX[each].usage.startsWith(`${name} KEY`))
  if (op === undefined) throw syntaxError(line, `unknown operation "${name}"`)
  const {
    flags: allowed = [],
    words: [least, most, problem],
    parse,
  } = SYNTAX[op]
  for (const flag of flags.keys()) {
    if (!allowed.includes(flag)) throw syntaxError(line, `${name} does not accept ${flag}`)
  }
  if (rest.length < least || rest.length > most) throw syntaxError(line, `${name} ${problem}`)
  const operation = {
    op,
    key,
    ...parse?.(rest, flags),
    ...putOptions(flags),
  } as Operation<AnyValueInput>
  if (op === 'put' && !statesType(valueFlags(flags))) untypedPuts.add(operation)
  return operation
}

/** Parses one condition. Throws a usage error that shows the valid forms. */
export function parseCondition(line: string): Compare<AnyValueInput> {
  const { words, flags } = partsOf(splitWords(line), line)
  const [keyName, verb, ...rest] = words
  if (
    keyName === undefined ||
    verb === undefined ||
    flags.has('--back') ||
    flags.has('--if-exists')
  )
    throw invalidCondition(line)
  const key = keyOfArgument(keyName)
  if ((verb === 'exists' || verb === 'absent') && rest.length === 0) {
    return { key, exists: verb === 'exists' }
  }
  if (verb === 'version' && rest.length === 2) {
    // 0 stands for a key that never had a version.
    const timestamp = rest[1] === '0' ? 0 : parseMoment(rest[1]!)
    return { key, is: relationOf(rest[0]!, line), timestamp }
  }
  if (rest.length !== 1) throw invalidCondition(line)
  const type = valueFlags(flags)
  const condition = { key, is: relationOf(verb, line), value: parseValue(rest[0]!, type) }
  if (!statesType(type)) untypedConditions.add(condition)
  return condition
}

/** Parses a whole script. Errors include the line number. */
export function parseScript(text: string): Script {
  const script: Script = { compare: [], then: [], else: [] }
  text.split(text.includes('\n') ? '\n' : '\r').forEach((raw, index) => {
    const line = trimBlanks(raw)
    if (line === '' || line.startsWith('#')) return
    try {
      if (/^if\s/.test(line)) script.compare.push(parseCondition(line.slice(3)))
      else if (/^else\s/.test(line)) script.else.push(parseOperation(line.slice(5)))
      else script.then.push(parseOperation(line))
    } catch (error) {
      throw usageError(`line ${index + 1}: ${messageOf(error)}`)
    }
  })
  return script
}

function partsOf(all: readonly Word[], line: string): { words: string[]; flags: Flags } {
  const words: string[] = []
  const flags = new Map<string, string | true>()
  let literal = false
  for (let i = 0; i < all.length; i++) {
    const { text, quoted } = all[i]!
    if (literal || quoted || !text.startsWith('--')) words.push(text)
    else if (text === '--') literal = true
    else if (!FLAGS.has(text)) {
      throw syntaxError(
        line,
        `unknown flag ${text}; if it is a value, quote it or put -- before it`,
      )
    } else if (text !== '--ttl') flags.set(text, true)
    else {
      const next = all[++i]
      if (next === undefined) throw syntaxError(line, `${text} needs a value`)
      flags.set(text, next.text)
    }
  }
  return { words, flags }
}

function valueFlags(flags: Flags): ValueFlags {
  return {
    text: flags.has('--text'),
    int: flags.has('--int'),
    bytes: flags.has('--bytes'),
    json: flags.has('--json'),
    document: flags.has('--document'),
  }
}

function putOptions(flags: Flags): { ifAbsent?: true; ttlMs?: number } {
  const ttl = flags.get('--ttl')
  return {
    ...(flags.has('--if-absent') ? { ifAbsent: true as const } : {}),
    ...(typeof ttl === 'string' ? { ttlMs: parseDuration(ttl) } : {}),
  }
}

function relationOf(text: string, line: string): Relation {
  const relation = RELATION_NAMES.find((known) => known === text)
  if (relation === undefined) throw invalidCondition(line)
  return relation
}

function syntaxError(line: string, problem: string): Error {
  return usageError(`${problem}: ${trimBlanks(line)}`)
}

function invalidCondition(line: string): Error {
  return syntaxError(
    line,
    "a condition is 'KEY exists', 'KEY absent', 'KEY = VALUE' (or != < > <= >=), or 'KEY version = TIME'",
  )
}
