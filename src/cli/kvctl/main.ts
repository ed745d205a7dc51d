/** The entry point of kvctl: runs the requested command, prints errors and sets the exit code. */
import type { Command } from 'commander'
import { VERSION } from '../../base/version.ts'
import { prompt } from './common/prompt.ts'
import { configuredUser } from './security/configured-user.ts'
import { EXIT_FAILED, EXIT_OK } from './common/exit.ts'
import { reportFailure } from './common/failure.ts'
import { kvctlHints } from './common/hints.ts'
import { buildProgram } from './program.ts'
import { standardOutput } from './output/standard-output.ts'
import { checkArguments } from './syntax/strict-text.ts'

export async function main(): Promise<void> {
  // A closed pipe (`kvctl scan | head`) is not a failure, but a full disk is.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(EXIT_OK)
    process.stderr.write(`error: cannot write the output: ${error.message}\n`)
    process.exit(EXIT_FAILED)
  })

  const program = await buildProgram(
    {
      variables: process.env,
      isTerminal: process.stdout.isTTY,
      isColored: process.stdout.isTTY && process.env['NO_COLOR'] === undefined,
      write: standardOutput(),
      ask: prompt,
    },
    VERSION,
    process.argv.slice(2),
  )

  throwInsteadOfExit(program)
  try {
    checkArguments(process.argv)
    await program.parseAsync()
  } catch (error) {
    await reportFailure(
      error,
      kvctlHints(program.opts()),
      await configuredUser(program.opts(), process.env),
    )
  }

  // Exit explicitly, since a connection to a hung node would keep the process alive. Flush the
  // output first; if that fails, the handler above exits.
  process.stdout.write('', (error) => {
    if (!error) process.exit()
  })
}

function throwInsteadOfExit(command: Command): void {
  command.exitOverride()
  for (const child of command.commands) throwInsteadOfExit(child)
}
