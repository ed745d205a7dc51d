/** The entry point of kvctl: runs the requested command, prints errors and sets the exit code. */
import type { Command } from 'commander'
import { disableFastApiCalls } from '../../base/fast-api-calls.ts'
import { VERSION } from '../../base/version.ts'
import { prompt } from './common/prompt.ts'
import { reportFailure } from './common/failure.ts'
import { kvctlHints } from './common/hints.ts'
import { buildProgram } from './program.ts'
import { standardOutput } from './output/standard-output.ts'
import { checkArguments } from '../../syntax/strict-text.ts'
import { handleOutputErrors, setOutputRole } from './output/output-errors.ts'
import { printWarnings } from './output/warnings.ts'

/** @param onConnected called when the command has connected a data client */
export async function main(onConnected?: () => void): Promise<void> {
  handleOutputErrors()
  printWarnings()

  const program = await buildProgram(
    {
      variables: process.env,
      isTerminal: process.stdout.isTTY,
      isColored: process.stdout.isTTY && process.env['NO_COLOR'] === undefined,
      write: standardOutput(),
      ask: prompt,
      onConnected: () => {
        onConnected?.()
        disableFastApiCalls()
      },
    },
    VERSION,
    process.argv.slice(2),
  )

  throwInsteadOfExit(program)
  program.hook('preAction', (_program, command) => {
    if (command.name() === 'pop') setOutputRole('delivery')
    else if (isStream(command)) setOutputRole('stream')
  })
  try {
    checkArguments(process.argv.slice(2))
    await program.parseAsync()
  } catch (error) {
    await reportFailure(error, kvctlHints(program.opts()))
  }

  // Exit explicitly, since a connection to a hung node would keep the process alive. Flush the
  // output first, and give a failed write one turn to reach its error handler.
  const exit = (): void => void setImmediate(() => process.exit())
  if (process.stdout.writableLength === 0) exit()
  else process.stdout.write('', exit)
}

function isStream(command: Command): boolean {
  return (
    ['scan', 'watch', 'history'].includes(command.name()) ||
    command.getOptionValue('watch') === true
  )
}

function throwInsteadOfExit(command: Command): void {
  command.exitOverride()
  for (const child of command.commands) throwInsteadOfExit(child)
}
