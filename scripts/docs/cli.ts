/** The command-line reference, from the commander definitions that the programs run with. */
import type { EventEmitter } from 'node:events'
import type { Command, Option } from 'commander'
import { SETTINGS } from '../../src/config/names.ts'
import { programs } from './programs.ts'
import { EXIT_CODE_TABLES } from './exit-codes.ts'
import {
  code,
  codeBlock,
  fromPlainText,
  link,
  sentence,
  table,
  type PageBuilder,
} from './markdown.ts'

/** An option that at least this many subcommands share is described once per program. */
const COMMON_OPTION_USES = 8
const SETTING_FLAGS = new Set(SETTINGS.map(({ flag }) => `--${flag}`))

export async function cliPage(page: PageBuilder): Promise<void> {
  const all = await programs()
  page.add(
    '# Command-line reference',
    summaryTable(page, 'Program', all),
    'Every program and command prints its help with `-h` or `--help`. In usage lines, `<x>` is\n' +
      'required, `[x]` is optional and `x...` can be repeated. The [exit codes](#exit-codes) are\n' +
      'listed at the end.',
  )
  for (const program of all) writeProgram(page, program)
  page.add('## Exit codes', ...EXIT_CODE_TABLES)
}

function writeProgram(page: PageBuilder, program: Command): void {
  const commands = descendants(program)
  // kvctl shares options by making them global.
  const common = commonOptions(program.name() === 'kvctl' ? [] : commands)
  const isSetting = ({ long = '' }: Option): boolean =>
    program.name() === 'kvd' && SETTING_FLAGS.has(long)
  const settings = program.options.filter(isSetting).map(({ long }) => code(long!))
  page.add(`## ${program.name()}`, summary(page, program), usage(program))
  page.add(summaryTable(page, 'Command', program.commands), ...helpNotes(program))
  page.add(
    `### Options of ${program.name()}`,
    program.name() === 'kvctl' ? 'These global options apply to every command.' : '',
    optionTable(
      page,
      program,
      program.options.filter((option) => !isSetting(option)),
    ),
  )
  if (settings.length > 0) {
    const intro = 'Every [node setting](configuration.md#node-settings) is also a flag:'
    page.add(`${intro}\n${settings.join(', ')}.`)
  }
  if (common.size > 0) {
    page.add(
      'The following options are shared by many commands. Each command lists those that it accepts.',
      optionTable(page, program, [...common.values()]),
    )
  }
  for (const command of commands) writeCommand(page, command, common)
}

function writeCommand(
  page: PageBuilder,
  command: Command,
  common: ReadonlyMap<string, Option>,
): void {
  const program = pathOf(command).split(' ')[0]!
  const level = command.parent?.parent ? '####' : '###'
  const own = command.options.filter((option) => !common.has(identityOf(option)))
  const shared = command.options.filter((option) => !own.includes(option))
  const sharedFlags = shared.map(({ long }) => code(long!)).join(', ')
  const aliases = command.aliases().map(code).join(', ')
  page.add(
    `${level} ${pathOf(command)}`,
    summary(page, command),
    command.commands.length === 0 || command.options.length > 0 ? usage(command) : '',
    aliases && `Alias: ${aliases}.`,
    summaryTable(page, 'Command', command.commands),
    optionTable(page, command, own),
    sharedFlags && `${link('Shared options', `Options of ${program}`)}: ${sharedFlags}.`,
    ...helpNotes(command),
  )
}

function descendants(command: Command): Command[] {
  return command.commands.flatMap((child) => [child, ...descendants(child)])
}

function pathOf(command: Command): string {
  return command.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name()
}

function identityOf({ flags, description }: Option): string {
  return `${flags} ${description}`
}

function commonOptions(commands: readonly Command[]): Map<string, Option> {
  const all = commands.flatMap(({ options }) => options)
  const entries = all.map((option) => [identityOf(option), option] as const)
  const uses = (identity: string): number => entries.filter(([each]) => each === identity).length
  return new Map(entries.filter(([identity]) => uses(identity) >= COMMON_OPTION_USES))
}

function summary(page: PageBuilder, command: Command): string {
  return sentence(fromPlainText(page.required(pathOf(command), command.description())))
}

function summaryTable(page: PageBuilder, title: string, commands: readonly Command[]): string {
  const rows = commands.map((each) => [link(code(each.name()), pathOf(each)), summary(page, each)])
  return table([title, 'Description'], rows)
}

function usage(command: Command): string {
  return codeBlock('text', `${pathOf(command)} ${command.usage()}`)
}

/** The command's options, preceded by those of its arguments that have a description. */
function optionTable(page: PageBuilder, command: Command, options: readonly Option[]): string {
  const help = command.createHelp()
  const operands = command.registeredArguments
    .filter(({ description }) => description !== '')
    .map((operand) => [`<${operand.name()}>`, help.argumentDescription(operand)] as const)
  const flags = options
    .filter(({ hidden }) => !hidden)
    .map((option) => {
      page.required(`${pathOf(command)} ${option.flags}`, option.description)
      const suffix = option.mandatory ? ' (required)' : ''
      return [option.flags, help.optionDescription(option) + suffix] as const
    })
  const rows = [...operands, ...flags].map(([name, description]) => {
    const quotedValuesAsCode = description.replace(
      /(?<=(?:default:|choices:|",) )"([^"]+)"/g,
      code('$1'),
    )
    return [code(name), sentence(fromPlainText(quotedValuesAsCode))]
  })
  return table(['Option', 'Description'], rows)
}

/** The text that follows the options in `--help`. Runs of indented lines become code blocks. */
function helpNotes(command: Command): string[] {
  let text = ''
  const write = (part: string): void => void (text += part)
  ;(command as unknown as EventEmitter).emit('afterHelp', { error: false, command, write })
  return text.split(/((?:^ {2}.*\n)+)/m).map((part, index) => {
    if (index % 2 === 0) return fromPlainText(part)
    return codeBlock('text', part.replace(/^ {2}/gm, '').trimEnd())
  })
}
