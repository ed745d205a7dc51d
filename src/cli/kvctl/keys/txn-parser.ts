/**
 * The parser of `kvctl txn` scripts. Each line or argument is one operation or condition.
 *
 * ```
 * Operations:  see `SYNTAX`
 * Conditions:  KEY exists | KEY absent | KEY version =|!=|<|> TIME
 *              KEY =|!=|<|> VALUE [--int|--bytes|--json|--document]
 * ```
 *
 * In a file, a condition starts with `if`, an operation of the else branch with `else`, and a
 * comment with `#`.
 */
import { messageOf } from '../../../base/message-of.ts'
import type { AnyValueInput, Compare, Operation, Relation } from '../../../client/index.ts'
import { intOfText } from '../../../syntax/exact-json.ts'
import { usageError } from '../../../base/exit.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { parsePatchText } from './patch-command.ts'
import { parsePositions } from './queue-commands.ts'
import { splitWords, trimBlanks, type Word } from './shell-words.ts'
import { parseMoment } from '../../../syntax/times.ts'
import { parseElement, parseValue, type ValueFlags } from '../../../syntax/values.ts'
import { parseCount, parseDuration } from '../../../syntax/units.ts'

export interface Script {
  readonly compare: Compare<AnyValueInput>[]
  readonly then: Operation<AnyValueInput>[]
  readonly else: Operation<AnyValueInput>[]
}

const SYNTAX: Readonly<Record<Operation['op'], string>> = {
  put: 'put KEY VALUE [--int|--bytes|--json|--document] [--if-absent] [--ttl 10s]',
  get: 'get KEY',
  delete: 'del KEY',
  increment: 'incr KEY [BY] [--ttl 10s]',
  append: 'append KEY ELEMENT…',
  prepend: 'prepend KEY ELEMENT…',
  remove: 'remove KEY ELEMENT…',
  pop: 'pop KEY [COUNT] [--back]',
  length: 'length KEY',
  range: 'range KEY [START [END]]',
  patch: 'patch KEY OPERATIONS',
  mergePatch: 'patch KEY CHANGES',
}
const OPS = Object.keys(SYNTAX) as Operation['op'][]

/** The syntax of a put on one line, and that of the other operations in three columns. */
export function operationsHelp(): string {
  const [put, ...others] = Object.values(SYNTAX)
  const cells = others.map((text, i) => [`\n  ${text.padEnd(28)}`, text.padEnd(27), text][i % 3])
  return `  ${put!}${cells.join('').trimEnd()}`
}

const RELATIONS: readonly Relation[] = ['=', '!=', '<', '>']

interface Parts {
  /** The positional words. */
  readonly words: readonly string[]
  readonly flags: ReadonlyMap<string, string | true>
}

/** The flags of an operation, and whether each takes a value. */
const FLAGS: Readonly<Record<string, boolean>> = {
  '--int': false,
  '--bytes': false,
  '--json': false,
  '--document': false,
  '--if-absent': false,
  '--ttl': true,
  '--back': false,
}

/** Parses one operation. Throws a usage error that quotes the line. */
export function parseOperation(line: string): Operation<AnyValueInput> {
  const { words, flags } = partsOf(splitWords(line), line)
  const [name, keyName, ...rest] = words
  if (name === undefined) throw usageError('an operation is empty')
  if (keyName === undefined) throw syntaxError(line, `${name} needs a key`)
  const key = keyOfArgument(keyName)
  const allowed = (...names: string[]): void => {
    for (const flag of flags.keys()) {
      if (!names.includes(flag)) throw syntaxError(line, `${name} does not accept ${flag}`)
    }
  }
  const op = OPS.find((each) => SYNTAX[each].split(' ')[0] === name)
  switch (op) {
    case 'put':
      allowed('--int', '--bytes', '--json', '--document', '--if-absent', '--ttl')
      if (rest.length !== 1)
        throw syntaxError(line, 'put needs a key and one value (quote values with spaces)')
      return {
        op: 'put',
        key,
        value: parseValue(rest[0]!, valueFlags(flags)),
        ...putOptions(flags),
      }
    case 'get':
    case 'length':
      allowed()
      if (rest.length > 0) throw syntaxError(line, `${name} takes one key`)
      return { op, key }
    case 'delete':
      allowed()
      if (rest.length > 0) throw syntaxError(line, `${name} takes one key`)
      return { op: 'delete', key }
    case 'increment':
      allowed('--int', '--ttl')
      if (rest.length > 1) throw syntaxError(line, 'incr takes a key and a number')
      return { op: 'increment', key, by: intOfText(rest[0] ?? '1'), ...putOptions(flags) }
    case 'append':
    case 'prepend':
    case 'remove':
      allowed('--int', '--bytes', '--json')
      if (rest.length === 0) throw syntaxError(line, `${name} needs at least one element`)
      return { op, key, elements: rest.map((text) => parseElement(text, valueFlags(flags))) }
    case 'pop': {
      allowed('--back')
      if (rest.length > 1) throw syntaxError(line, 'pop takes a key and a count')
      const count = parseCount(rest[0] ?? '1', 'the count of a pop')
      return { op: 'pop', key, count, from: flags.has('--back') ? 'back' : 'front' }
    }
    case 'range':
      allowed()
      if (rest.length > 2) throw syntaxError(line, 'range takes a key, a start and an end')
      return { op: 'range', key, ...parsePositions(rest[0], rest[1]) }
    case 'patch':
    case 'mergePatch':
      allowed()
      if (rest.length !== 1) throw syntaxError(line, 'patch needs a key and one quoted patch')
      return { key, ...parsePatchText(rest[0]!) }
    case undefined:
      throw syntaxError(line, `unknown operation "${name}"`)
  }
}

/** Parses one condition. Throws a usage error that shows the valid forms. */
export function parseCondition(line: string): Compare<AnyValueInput> {
  const { words, flags } = partsOf(splitWords(line), line)
  const [keyName, verb, ...rest] = words
  if (keyName === undefined || verb === undefined || flags.has('--back'))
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
  return { key, is: relationOf(verb, line), value: parseValue(rest[0]!, valueFlags(flags)) }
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

function partsOf(all: readonly Word[], line: string): Parts {
  const words: string[] = []
  const flags = new Map<string, string | true>()
  let literal = false
  for (let i = 0; i < all.length; i++) {
    const { text, quoted } = all[i]!
    if (literal || quoted || !text.startsWith('--')) words.push(text)
    else if (text === '--') literal = true
    else if (FLAGS[text] === undefined) {
      throw syntaxError(
        line,
        `unknown flag ${text}; if it is a value, quote it or put -- before it`,
      )
    } else if (!FLAGS[text]) flags.set(text, true)
    else {
      const next = all[++i]
      if (next === undefined) throw syntaxError(line, `${text} needs a value`)
      flags.set(text, next.text)
    }
  }
  return { words, flags }
}

function valueFlags(flags: Parts['flags']): ValueFlags {
  return {
    int: flags.has('--int'),
    bytes: flags.has('--bytes'),
    json: flags.has('--json'),
    document: flags.has('--document'),
  }
}

function putOptions(flags: Parts['flags']): { ifAbsent?: true; ttlMs?: number } {
  const ttl = flags.get('--ttl')
  return {
    ...(flags.has('--if-absent') ? { ifAbsent: true as const } : {}),
    ...(typeof ttl === 'string' ? { ttlMs: parseDuration(ttl) } : {}),
  }
}

function relationOf(text: string, line: string): Relation {
  const relation = RELATIONS.find((known) => known === text)
  if (relation === undefined) throw invalidCondition(line)
  return relation
}

function syntaxError(line: string, problem: string): Error {
  return usageError(`${problem}: ${trimBlanks(line)}`)
}

function invalidCondition(line: string): Error {
  return syntaxError(
    line,
    "a condition is 'KEY exists', 'KEY absent', 'KEY = VALUE' (or != < >), or 'KEY version = TIME'",
  )
}
