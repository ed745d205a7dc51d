/**
 * How each command of the four programs parses surplus arguments, and a value after each flag.
 * Every action is replaced before the first parse, so no command runs.
 */
import type { Command, Option } from 'commander'
import { importFrom, type Cases, type Result } from './cases.ts'

/** One more than any command declares. */
const OPERANDS_MAX = 4
const VALUE = '9'

async function programsOf(root: string): Promise<Command[]> {
  const build = async (name: string, ...given: unknown[]): Promise<Command> =>
    (await importFrom(root, `src/cli/${name}/program.ts`)).buildProgram(...given)
  const environment = { variables: {}, write: () => true }
  return [
    await build('kvctl', environment, ''),
    await build('kvd'),
    await build('kvbench'),
    await build('deploy', environment),
  ]
}

export const withDescendants = (command: Command): Command[] => [
  command,
  ...command.commands.flatMap(withDescendants),
]
const withAncestors = (command: Command | null): Command[] =>
  command === null ? [] : [...withAncestors(command.parent), command]

/** The operands and the options that an action would get. Defaults are left out. */
function parsedBy(command: Command): string {
  const options = withAncestors(command).flatMap((each) =>
    Object.entries(each.opts())
      .filter(([name]) => each.getOptionValueSource(name) === 'cli')
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`),
  )
  const operands = (command.processedArgs as unknown[]).flat().filter((it) => it !== undefined)
  return [`${command.name()} ${JSON.stringify(operands)}`, ...options].join('\n')
}

/** The lines do not depend on the declared arguments, so that both releases get the same ones. */
function* linesOf(command: Command): Generator<string[]> {
  const [, ...path] = withAncestors(command).map((each) => each.name())
  const withValue = ({ long, argChoices }: Option): string[] => [long!, argChoices?.[0] ?? VALUE]
  const mandatory = command.options.filter((option) => option.mandatory).flatMap(withValue)
  const first = command.registeredArguments[0]?.argChoices?.[0] ?? '1'
  const options = withAncestors(command).flatMap((each) => each.options)
  for (let count = 0; count <= OPERANDS_MAX; count++) {
    const operands = Array.from({ length: count }, (_, at) => (at === 0 ? first : String(at + 1)))
    const start = [...path, ...mandatory]
    yield [...start, ...operands]
    for (const flag of options.map(withValue)) {
      yield [...start, ...operands, flag[0]!]
      yield [...start, ...operands, ...flag]
      if (count > 0) yield [...start, ...flag, ...operands]
    }
  }
}

export async function* parsing(root: string): Cases {
  for (const program of await programsOf(root)) {
    let parsed = ''
    const commands = withDescendants(program)
    for (const command of commands) {
      command.exitOverride().configureOutput({ writeOut: () => {}, writeErr: () => {} })
      // Commander has no public way to tell whether a command with subcommands has its own action.
      const { _actionHandler: action } = command as unknown as { _actionHandler: unknown }
      const record = (): void => void (parsed = parsedBy(command))
      // kvctl checks its words once more when it opens a session, so only the session is replaced.
      Object.assign(command, { runCommand: record })
      const { inSession = record } = command as Command & { inSession?: () => void }
      if (action !== null) command.action(() => inSession.call(command))
      // Help is slow to format, and a group of commands prints it for most lines.
      command.helpInformation = () => ''
    }
    for (const command of commands) {
      const name = withAncestors(command)
        .map((each) => each.name())
        .join(' ')
      for (const words of linesOf(command)) {
        let result: Result
        try {
          program.parse(words, { from: 'user' })
          result = { outcome: `${name} runs`, stored: parsed }
        } catch (error) {
          const { exitCode } = error as { exitCode?: number }
          if (exitCode === undefined) throw error
          result = { outcome: `${name} ${exitCode === 0 ? 'informs' : 'refuses'}`, stored: '' }
        }
        yield [[program.name(), ...words].join(' '), [result]]
      }
    }
  }
}
