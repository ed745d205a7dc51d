/**
 * Defines kvctl's commands and global options. Has no side effects: nothing runs before
 * `parseAsync`.
 */
import { Command } from 'commander'
import { KvctlCommand, type RunCommand } from './common/command.ts'
import { printableLines } from '../../base/printable.ts'
import { COMMANDS } from './commands.ts'
import { KEY_NAMES_HELP } from '../../syntax/key-names.ts'
import { FORMATS } from './output/output.ts'
import { CliSession, type Environment, type GlobalOptions } from './common/session.ts'

/** @param args loads only the commands that these arguments need; undefined loads all */
export async function buildProgram(
  environment: Environment,
  version: string,
  args?: readonly string[],
): Promise<KvctlCommand> {
  const run: RunCommand = async (command, work) => {
    const session = new CliSession(command.optsWithGlobals<GlobalOptions>(), environment)
    try {
      await work(session)
    } finally {
      await session.close()
    }
  }
  const program = addGlobalOptions(new KvctlCommand('kvctl', run))
  program
    .description('Reads and writes data in a RingKV cluster, and administers the cluster.')
    .version(version, '-V, --version')
    .epilog(
      `
Getting started:
  kvctl dev                                  start a local cluster
  kvctl put greeting hello                   then, in another terminal
  kvctl get greeting
  kvctl txn 'incr a -1' 'incr b 1' --if 'a > 0 --int'
  kvctl status
${KEY_NAMES_HELP}

To log in without a certificate, set $RINGKV_USER and $RINGKV_PASSWORD. There are no options for
them, because other users of the machine can see command-line arguments.

Exit codes: 0 success, 1 failure, 2 usage error, 3 not found, 4 conflict, 5 unavailable,
6 cluster degraded (status, doctor).`,
    )
    .showSuggestionAfterError(true)
    .configureOutput({
      writeOut: environment.write,
      writeErr: (text) => process.stderr.write(printableLines(text)),
    })
  const called = args === undefined ? [...COMMANDS.keys()] : commandsCalled(args)
  const additions = await Promise.all(called.map((name) => COMMANDS.get(name)!.load()))
  for (const [index, add] of additions.entries()) {
    program.commandsGroup(`${COMMANDS.get(called[index]!)!.group}:`)
    add(program, environment, args ?? [])
  }
  // Puts `help` into the last group.
  return program.helpCommand(true)
}

function addGlobalOptions<Program extends Command>(command: Program): Program {
  return command
    .option(
      '--endpoints <addresses>',
      'nodes to connect to, HOST:PORT,HOST:PORT,… (default: $RINGKV_ENDPOINTS, ./data/endpoints, 127.0.0.1:7401–7403)',
    )
    .option('--timeout <duration>', 'maximum time to wait for the cluster', '10s')
    .option('-o, --output <format>', `output format: ${FORMATS.join(' | ')}`, 'table')
    .option('--keyspace <name>', 'keyspace to use (default: default)')
    .option('--tls-ca <file>', 'CA certificate of a secure cluster (default: $RINGKV_TLS_CA)')
    .option('--tls-cert <file>', 'client certificate (default: $RINGKV_TLS_CERT)')
    .option('--tls-key <file>', 'private key of the client certificate (default: $RINGKV_TLS_KEY)')
    .option('--actor <name>', 'author name recorded with every version written')
}

/**
 * The commands to load for these arguments: usually one, none for `--version`, and all for help,
 * completion and usage errors.
 */
export function commandsCalled(args: readonly string[]): readonly string[] {
  const all = [...COMMANDS.keys()]
  const probe = addGlobalOptions(new Command()).option('-V, --version')
  probe.exitOverride().configureOutput({ writeErr: () => undefined })
  try {
    const [name = ''] = probe.parseOptions([...args]).operands
    if (name === '' && probe.getOptionValue('version') === true) return []
    return COMMANDS.has(name) && name !== 'completion' ? [name] : all
  } catch {
    // An option lacks its value. The real parse reports the error.
    return all
  }
}
