/** `kvctl lock`: runs a command while it holds a lock. */
import { EventEmitter } from 'node:events'
import type { KvctlCommand } from '../common/command.ts'
import { CliError, EXIT_CONFLICT, EXIT_OK, usageError } from '../../../base/exit.ts'
import { messageOf } from '../../../base/message-of.ts'
import { quoted } from '../../../base/printable.ts'
import { LEASE_MS_MAX } from '../../../client/recipes/arguments.ts'
import { Lock, TTL_MS_MIN } from '../../../client/recipes/lock.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { parseDuration } from '../../../syntax/units.ts'
import type { CliSession, Environment } from '../common/session.ts'
import { checkLockArguments } from './lock-arguments.ts'
import { runUntilAborted } from './locked-process.ts'

interface LockFlags {
  readonly ttl: string
  readonly wait?: string
}

export function addLockCommand(
  program: KvctlCommand,
  _environment: Environment,
  args: readonly string[],
): void {
  const lock = program
    .command('lock <name> <command...>')
    .description('run a command while holding a distributed lock')
    .option(
      '--ttl <duration>',
      'how long the lock lasts without a renewal, from 500ms to 1d',
      '10s',
    )
    .option(
      '--wait <duration>',
      'give up if the lock is still held after this time (default: never)',
    )
    .showHelpAfterError('(put -- before the command: kvctl lock NAME -- COMMAND ARGUMENTS)')
    .epilog(
      `
The name is the key that stores the lock. Put -- before the command, which runs without a shell and
finds the fencing token in $RINGKV_LOCK_TOKEN. The lock is held until the command and all
processes that it has started have exited, except daemons that have their own session (setsid). If
the lock is lost, they get SIGTERM, and SIGKILL one second later.

The exit code is that of the command; 4 if the lock was not acquired within --wait, or was lost; and
126 or 127 if the command could not be started.

Examples:
  kvctl lock lock:migration -- ./migrate.sh --all
  kvctl lock lock:nightly --wait 0s -- make report`,
    )
    .run((session, name: string, command: string[], flags: LockFlags) =>
      runLocked(session, name, command, flags),
    )
  const check = (): void => checkLockArguments(args, [...program.options, ...lock.options])
  // The program acts on --version before it selects a command.
  program.hook('preSubcommand', check)
  if (program instanceof EventEmitter) program.prependListener('option:version', check)
}

async function runLocked(
  session: CliSession,
  name: string,
  command: readonly string[],
  flags: LockFlags,
): Promise<void> {
  const key = keyOfArgument(name)
  const ttlMs = parseDuration(flags.ttl)
  if (ttlMs < TTL_MS_MIN || ttlMs > LEASE_MS_MAX) throw usageError('--ttl must be from 500ms to 1d')
  const waitMs = flags.wait === undefined ? Infinity : parseDuration(flags.wait)
  if (command[0] === '') throw usageError('the command is empty')
  const held = await new Lock(await session.kv(), key, { ttlMs }).tryAcquire({ waitMs })
  if (held === undefined) {
    throw new CliError(EXIT_CONFLICT, `the lock ${quoted(name)} is held by another client`)
  }
  try {
    const code = await runUntilAborted(command, held)
    if (held.signal.aborted) {
      throw new CliError(EXIT_CONFLICT, `${messageOf(held.signal.reason)}; the command was stopped`)
    }
    if (code !== EXIT_OK) throw new CliError(code, '')
  } finally {
    // A holder that cannot reach the cluster would wait for the whole timeout.
    if (!held.signal.aborted) await held.release().catch(warnOfRelease)
  }
}

function warnOfRelease(): void {
  process.stderr.write('warning: the lock could not be released, and is free when it expires\n')
}
