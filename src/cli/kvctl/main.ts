/** Runs the command that the arguments call, prints errors and sets the exit code. */
import type { Command } from 'commander'
import { VERSION } from '../../base/version.ts'
import { ask } from './ask.ts'
import { configuredUser } from './configured-user.ts'
import { EXIT_FAILED, EXIT_OK } from './exit.ts'
import { endWith } from './failure.ts'
import { kvctlHints } from './hints.ts'
import { buildProgram } from './program.ts'
import { standardOutput } from './standard-output.ts'
import { checkArguments } from './strict-text.ts'

export async function main(): Promise<void> {
  // A reader that has seen enough (`kvctl scan | head`) is no failure; a full disk is one.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(EXIT_OK)
    process.stderr.write(`error: the output cannot be written: ${error.message}\n`)
    process.exit(EXIT_FAILED)
  })

  const program = await buildProgram(
    {
      variables: process.env,
      isTerminal: process.stdout.isTTY,
      isColored: process.stdout.isTTY && process.env['NO_COLOR'] === undefined,
      write: standardOutput(),
      ask,
    },
    VERSION,
    process.argv.slice(2),
  )

  throwInsteadOfExit(program)
  try {
    checkArguments(process.argv)
    await program.parseAsync()
  } catch (error) {
    await endWith(
      error,
      kvctlHints(program.opts()),
      await configuredUser(program.opts(), process.env),
    )
  }

  // A connection to a node that hangs would keep this process alive after its work is done. What is
  // written has to go out first; if it cannot, the handler above ends the process.
  process.stdout.write('', (error) => {
    if (!error) process.exit()
  })
}

function throwInsteadOfExit(command: Command): void {
  command.exitOverride()
  for (const child of command.commands) throwInsteadOfExit(child)
}
