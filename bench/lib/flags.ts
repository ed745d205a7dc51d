/** The command line of a benchmark. */
import { Command, InvalidArgumentError, Option } from 'commander'
import { EXIT_USAGE } from '../../src/base/exit.ts'
import { BENCHMARKS, type BenchmarkName } from './list.ts'
import { machineText } from './report.ts'

/** What a shell reports for a process that a signal has ended. */
const EXITS_BY_SIGNAL = { SIGINT: 130, SIGTERM: 143 }

type Value = boolean | number | string | number[] | string[]
type Flags<Values> = { [Name in keyof Values]: readonly [fallback: Values[Name], help: string] }

/**
 * Parses the command line, and prints the machine's description. A flag has the type of its
 * default. A number must be above 0, unless its default is 0.
 */
export function parseFlags<Values extends object>(
  name: BenchmarkName,
  flags: Flags<Values>,
): Values {
  const program = new Command(`npm run bench -- ${name}`).description(BENCHMARKS[name].summary)
  for (const [key, [fallback, help]] of Object.entries(flags as Flags<Record<string, Value>>)) {
    const flag = `--${key.replace(/[A-Z]/g, '-$&').toLowerCase()}`
    program.addOption(optionOf(flag, fallback, help).default(fallback))
  }
  program.exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_USAGE)).parse()
  // Unlike the default action, an exit also ends the nodes that the benchmark has started.
  for (const [signal, code] of Object.entries(EXITS_BY_SIGNAL))
    process.on(signal, () => process.exit(code))
  console.log(`${name}: ${machineText()}\n`)
  return program.opts<Values>()
}

/** Ends the benchmark because of its command line, or of a program that it cannot use. */
export function refuse(message: string): never {
  console.error(`error: ${message}`)
  process.exit(EXIT_USAGE)
}

function optionOf(flag: string, fallback: Value, help: string): Option {
  const numberOf = (text: string): number => {
    const number = Number(text)
    if (Number.isFinite(number) && (number > 0 || number === fallback)) return number
    throw new InvalidArgumentError('It must be a number above 0.')
  }
  if (typeof fallback === 'boolean') return new Option(flag, help)
  if (typeof fallback === 'string') return new Option(`${flag} <text>`, help)
  if (typeof fallback === 'number') return new Option(`${flag} <n>`, help).argParser(numberOf)
  if (typeof fallback[0] !== 'number') return new Option(`${flag} <text...>`, help)
  return new Option(`${flag} <n,n>`, help).argParser((text) => text.split(',').map(numberOf))
}
