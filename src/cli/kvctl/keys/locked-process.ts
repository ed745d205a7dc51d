/**
 * The child process of `kvctl lock`, which must not outlive the lock.
 *
 * It gets a process group of its own, so that signals also reach the programs that it starts. That
 * would cut an interactive command off from its terminal, so such a command stays in kvctl's group.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { isatty } from 'node:tty'
import { CliError } from '../../../base/exit.ts'
import { quoted } from '../../../base/printable.ts'
import type { HeldLock } from '../../../client/recipes/held-lock.ts'

/** Milliseconds between SIGTERM and SIGKILL. It is less than the maximum clock skew. */
const GRACE_MS = 1_000
const FORWARDED = ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP'] as const
/** A terminal sends these to the whole foreground group. */
const FROM_KEYBOARD: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT']
/** The stop signals that a process can catch: Ctrl-Z, and terminal access from the background. */
const SUSPENDING = ['SIGTSTP', 'SIGTTIN', 'SIGTTOU'] as const
/** Milliseconds for an interactive command to restore its terminal before it gets SIGSTOP. */
const RESTORE_MS = 200
/** The exit codes of a shell. */
const EXIT_NOT_EXECUTABLE = 126
const EXIT_NO_PROGRAM = 127
const EXIT_SIGNAL_BASE = 128

/** A held lock. Reading `signal` checks the lease, also before an overdue timer has run. */
type Lease = Pick<HeldLock, 'signal'>

/** Runs the command, ends it if the lease is lost, and returns its exit code. */
export async function runUntilAborted(
  [program, ...args]: readonly string[],
  variables: Readonly<Record<string, string>>,
  lease: Lease,
): Promise<number> {
  const abort = lease.signal
  abort.throwIfAborted()
  const isInteractive = isatty(0)
  const env = { ...process.env, ...variables }
  let target: number | undefined
  const send = (signal: NodeJS.Signals): void => {
    try {
      if (target !== undefined) process.kill(target, signal)
    } catch {
      // It has exited already.
    }
  }
  const forward = (signal: NodeJS.Signals): void => {
    if (!isInteractive || !FROM_KEYBOARD.includes(signal)) send(signal)
  }
  let killer: NodeJS.Timeout | undefined
  const stop = (): void => {
    send('SIGTERM')
    killer = setTimeout(send, GRACE_MS, 'SIGKILL')
  }
  let dismissWatchdog: (() => void) | undefined
  for (const signal of FORWARDED) process.on(signal, forward)
  const stopSharing = shareSuspension(lease, send, isInteractive ? RESTORE_MS : 0)
  abort.addEventListener('abort', stop)
  try {
    const child = spawn(program!, args, { stdio: 'inherit', env, detached: !isInteractive })
    if (child.pid !== undefined) {
      target = isInteractive ? child.pid : -child.pid
      dismissWatchdog = startWatchdog(target)
    }
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
    // Other members of the group may have ignored SIGTERM.
    if (abort.aborted && !isInteractive) send('SIGKILL')
    return code ?? EXIT_SIGNAL_BASE + constants.signals[signal]
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const [exit, why] =
      code === 'ENOENT' ? [EXIT_NO_PROGRAM, 'no such program'] : [EXIT_NOT_EXECUTABLE, code]
    throw new CliError(exit, `cannot run ${quoted(program!)}: ${why}`)
  } finally {
    dismissWatchdog?.()
    stopSharing()
    clearTimeout(killer)
    abort.removeEventListener('abort', stop)
    for (const signal of FORWARDED) process.off(signal, forward)
  }
}

/**
 * Suspends the command whenever kvctl is suspended, since nothing renews the lock then. The command
 * continues only if the lease has lasted. Returns the function that removes the handlers.
 */
function shareSuspension(
  lease: Lease,
  send: (signal: NodeJS.Signals) => void,
  delayMs: number,
): () => void {
  let timer: NodeJS.Timeout | undefined
  const cancel = (): void => clearTimeout(timer)
  const schedule = (signal: NodeJS.Signals): void => {
    cancel()
    timer = setTimeout(suspend, delayMs, signal)
  }
  const suspend = (signal: NodeJS.Signals): void => {
    // A command can ignore the other stop signals, and does in a session of its own.
    send('SIGSTOP')
    // Without a handler, `kill` returns after SIGCONT. It returns at once in an orphaned process
    // group, which no shell would continue.
    process.off(signal, schedule)
    process.kill(process.pid, signal)
    process.on(signal, schedule)
    if (!lease.signal.aborted) send('SIGCONT')
  }
  for (const signal of SUSPENDING) process.on(signal, schedule)
  process.on('SIGCONT', cancel)
  return () => {
    cancel()
    for (const signal of SUSPENDING) process.off(signal, schedule)
    process.off('SIGCONT', cancel)
  }
}

/**
 * Starts a shell that kills `target` when its input closes, as it does if kvctl is killed. Returns
 * the function that ends the shell without that effect.
 */
function startWatchdog(target: number): () => void {
  const script = 'read -r line || kill -s KILL -- "$0"'
  const watchdog = spawn('/bin/sh', ['-c', script, `${target}`], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  })
  watchdog.on('error', ({ message }) => {
    process.stderr.write(`warning: the command will go on if this process is killed: ${message}\n`)
  })
  return () => void watchdog.kill('SIGKILL')
}
