/**
 * The command of `kvctl lock`. None of its processes may outlive the lock.
 *
 * It gets a process group of its own, so that signals also reach the programs that it starts. That
 * would cut an interactive command off from its terminal, so such a command stays in kvctl's group.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { constants } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { isatty } from 'node:tty'
import { CliError } from '../../../base/exit.ts'
import { quoted } from '../../../base/printable.ts'
import type { HeldLock } from '../../../client/recipes/held-lock.ts'
import { CommandProcesses } from './command-processes.ts'
import { GroupSignals } from './group-signals.ts'

/** Milliseconds between SIGTERM and SIGKILL. It is less than the maximum clock skew. */
const GRACE_MS = 1_000
const FORWARDED = ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP'] as const
/** A terminal sends these to the whole foreground group. */
const FROM_KEYBOARD: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT']
/** The stop signals that a process can catch: Ctrl-Z, and terminal access from the background. */
const SUSPENDING = ['SIGTSTP', 'SIGTTIN', 'SIGTTOU'] as const
/** Milliseconds for an interactive command to restore its terminal before it gets SIGSTOP. */
const RESTORE_MS = 200
/** The first and the longest pause between looks at the remaining processes, in milliseconds. */
const POLL_MS = 10
const POLL_MS_MAX = 250
/** After this many milliseconds, kvctl says which processes it waits for. */
const NOTICE_MS = 2_000
const TOKEN_VARIABLE = 'RINGKV_LOCK_TOKEN'
/** The exit codes of a shell. */
const EXIT_NOT_EXECUTABLE = 126
const EXIT_NO_PROGRAM = 127
const EXIT_SIGNAL_BASE = 128

/** A held lock. Reading `signal` checks the lease, also before an overdue timer has run. */
type Lease = Pick<HeldLock, 'signal' | 'token'>

/**
 * Runs the command, ends it if the lease is lost, and returns its exit code once all its processes
 * have exited.
 */
export async function runUntilAborted(
  [program, ...args]: readonly string[],
  lease: Lease,
): Promise<number> {
  const abort = lease.signal
  abort.throwIfAborted()
  const isInteractive = isatty(0) || hasTerminal()
  const env = { ...process.env, [TOKEN_VARIABLE]: `${lease.token}` }
  let processes: CommandProcesses | undefined
  const send = (signal: NodeJS.Signals): void => processes?.send(signal)
  const group = isInteractive ? new GroupSignals() : undefined
  let hasExited = false
  let received: NodeJS.Signals | undefined
  const forward = (signal: NodeJS.Signals): void => {
    received = signal
    const isFromKeyboard = FROM_KEYBOARD.includes(signal)
    if (group === undefined || !isFromKeyboard) send(signal)
    else void group.take().then((hasArrived) => (hasArrived ? undefined : send(signal)))
    if (hasExited && isFromKeyboard) processes?.terminateIgnoring(signal)
  }
  let killer: NodeJS.Timeout | undefined
  let kills = 0
  const stop = (): void => {
    send('SIGTERM')
    killer = setInterval(() => {
      kills++
      // The second reaches a process that was started during the first.
      send('SIGKILL')
      send('SIGKILL')
    }, GRACE_MS)
  }
  let dismissWatchdog: (() => void) | undefined
  for (const signal of FORWARDED) process.on(signal, forward)
  const stopSharing = shareSuspension(lease, send, isInteractive ? RESTORE_MS : 0)
  abort.addEventListener('abort', stop)
  try {
    const child = spawn(program!, args, { stdio: 'inherit', env, detached: !isInteractive })
    if (child.pid !== undefined) {
      processes = new CommandProcesses(child.pid, isInteractive, `${TOKEN_VARIABLE}=${lease.token}`)
      dismissWatchdog = processes.startWatchdog()
    }
    const code = await exitCodeOf(child)
    // The handler of a signal from the keyboard may run later in this turn.
    await sleep(0)
    hasExited = true
    // A command that succeeds has handled the signal, and its background jobs may go on.
    if (code === 0) received = undefined
    if (received && FROM_KEYBOARD.includes(received)) processes!.terminateIgnoring(received)
    // What survives a second round of SIGKILL belongs to another user, or is stuck in the kernel.
    await waitForAll(processes!, () => kills >= 2)
    return code === 0 && received !== undefined ? codeOfSignal(received) : code
  } catch (error) {
    throw processes === undefined ? startError(error, program!) : error
  } finally {
    dismissWatchdog?.()
    group?.close()
    stopSharing()
    clearInterval(killer)
    abort.removeEventListener('abort', stop)
    for (const signal of FORWARDED) process.off(signal, forward)
  }
}

/** Programs ask for passwords on the controlling terminal, wherever their input comes from. */
function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'))
    return true
  } catch {
    return false
  }
}

async function exitCodeOf(child: ChildProcess): Promise<number> {
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
  return code ?? codeOfSignal(signal)
}

function startError(error: unknown, program: string): CliError {
  const { code } = error as NodeJS.ErrnoException
  const [exit, why] =
    code === 'ENOENT' ? [EXIT_NO_PROGRAM, 'no such program'] : [EXIT_NOT_EXECUTABLE, code]
  return new CliError(exit, `cannot run ${quoted(program)}: ${why}`)
}

function codeOfSignal(signal: NodeJS.Signals): number {
  return EXIT_SIGNAL_BASE + constants.signals[signal]
}

async function waitForAll(processes: CommandProcesses, givesUp: () => boolean): Promise<void> {
  let noticeMs = performance.now() + NOTICE_MS
  for (let pauseMs = POLL_MS; ; pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
    const ids = processes.running().join(', ')
    if (ids === '') return
    if (givesUp()) {
      process.stderr.write(`warning: these processes of the command could not be killed: ${ids}\n`)
      return
    }
    if (performance.now() >= noticeMs) {
      noticeMs = Infinity
      process.stderr.write(
        `warning: the command has exited, and the lock is held until these processes of it do: ${ids}\n`,
      )
    }
    await sleep(pauseMs)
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
