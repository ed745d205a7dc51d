/**
 * Extracts command lines from text and validates them without running them: with the real parsers
 * of kvctl, kvd and kvbench, and against the scripts of package.json.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Command, CommanderError } from 'commander'
import { BENCHMARKS } from '../../bench/lib/list.ts'
import { buildProgram as buildKvbench } from '../../src/cli/kvbench/program.ts'
import { buildProgram as buildKvctl } from '../../src/cli/kvctl/program.ts'
import { buildProgram as buildKvd } from '../../src/cli/kvd/program.ts'

export const PROJECT = join(import.meta.dirname, '..', '..')

/** The start of a command, unless it is part of a name, a path or an address. */
const BEGINNING =
  /(?<![\w./$-]|-c )(?:(?:npx )?(?:kvctl|kvbench|kvd)|node(?= (?:examples|test|scripts|bench)\/)|npm run)(?= +[\w<[-])/g
/** Words that end a command in a sentence or a pipeline. */
const OPERATORS = new Set(['|', '||', '&&', '&', '>', '>>', '<', ';', '#', '—', '–'])

/** The words of every command line in `text`, quotes removed. */
export function commandsIn(text: string): string[][] {
  return text.split('\n').flatMap((line) =>
    [...line.matchAll(BEGINNING)].map(({ index }) => {
      const words = wordsOf(line.slice(index))
      return words[0] === 'npx' ? words.slice(1) : words
    }),
  )
}

/**
 * The words up to a shell operator, an explanation (after two spaces), or punctuation. An unmatched
 * closing quote or bracket belongs to the surrounding text, and also ends the command.
 */
function wordsOf(line: string): string[] {
  const words: string[] = []
  const word = /( *)((?:'[^']*'|(?<![^ =])"(?:\\.|[^"\\])*"|[^ '"`)\n])+)/y
  for (let match = word.exec(line); match !== null; match = word.exec(line)) {
    const [, blanks = '', text = ''] = match
    if (blanks.length > 1 || OPERATORS.has(text)) break
    const sentence = /^(?!['"]).*[,;.]$/.test(text) && !text.endsWith('…')
    words.push((sentence ? text.slice(0, -1) : text).replaceAll(/^['"]|['"]$/g, ''))
    if (sentence) break
  }
  return words
}

const { scripts, version } = JSON.parse(readFileSync(join(PROJECT, 'package.json'), 'utf8')) as {
  scripts: Record<string, string>
  version: string
}

export const PROGRAMS: Readonly<Record<string, Command>> = {
  kvctl: await buildKvctl(
    {
      variables: {},
      isTerminal: false,
      isColored: false,
      write: () => true,
      ask: () => Promise.resolve(undefined),
    },
    version,
  ),
  kvbench: buildKvbench(),
  kvd: buildKvd(),
}
for (const program of Object.values(PROGRAMS)) onlyParse(program)

function onlyParse(command: Command): void {
  command.exitOverride().configureOutput({ writeOut: () => {}, writeErr: () => {} })
  // Commander has no public way to tell whether a command with subcommands has its own action.
  const { _actionHandler: action } = command as unknown as { _actionHandler: unknown }
  if (action !== null) command.action(() => {})
  for (const child of command.commands) onlyParse(child)
}

/** Returns why a command line is invalid, or undefined if it is valid. */
export function problemOf([name = '', ...words]: readonly string[]): string | undefined {
  if (name === 'npm') {
    const benchmark = (words[1] === 'bench' && words[3]) || ''
    if (/^[a-z]/.test(benchmark) && !(benchmark in BENCHMARKS)) return `no benchmark ${benchmark}`
    return scripts[words[1]!] === undefined ? `package.json has no script ${words[1]}` : undefined
  }
  if (name === 'node') return existsSync(join(PROJECT, words[0]!)) ? undefined : 'no such file'
  const program = PROGRAMS[name]!
  if (isName(program, words)) return undefined
  try {
    program.parse(words, { from: 'user' })
    return undefined
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return undefined
    return error instanceof Error ? error.message : String(error)
  }
}

/** A sentence may name a command without its arguments. */
function isName(command: Command, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined) return true
  const child = command.commands.find((each) => each.name() === name)
  return child !== undefined && isName(child, rest)
}
