/**
 * Waits for a task by polling. The task runs in the cluster and continues if the user stops
 * waiting.
 */
import { setTimeout as pause } from 'node:timers/promises'
import {
  CliError,
  EXIT_FAILED,
  EXIT_INTERRUPTED,
  EXIT_NOT_FOUND,
  EXIT_UNAVAILABLE,
  exitCodeOf,
} from '../../../base/exit.ts'
import { printable } from '../../../base/printable.ts'
import { timeLeftText, waitsText, type Task } from '../layouts/task.ts'
import type { CliSession } from '../common/session.ts'
import { formatBytes } from '../../../syntax/units.ts'

const POLL_INTERVAL_MS = 500
const CLEAR_LINE = '\r\x1b[K'
/** The least time between two lines of progress in a log, and between two equal ones. */
const LOG_INTERVAL_MS = 5_000
const LOG_REPEAT_MS = 60_000

/**
 * Resolves when the task is done. Throws if it failed or was cancelled, and on Ctrl-C. Keeps
 * waiting while the cluster is temporarily unavailable.
 */
export async function waitForTask(session: CliSession, id: number): Promise<Task> {
  let interrupt = (): void => undefined
  const polling = new AbortController()
  const interrupted = new Promise<never>((_, reject) => {
    const again = `task ${id} is still running; to wait for it, run "kvctl task wait ${id}"`
    interrupt = () => reject(new CliError(EXIT_INTERRUPTED, again))
  })
  process.once('SIGINT', interrupt)
  try {
    return await Promise.race([pollUntilDone(session, id, polling.signal), interrupted])
  } finally {
    // Stop polling, so that the process can exit.
    polling.abort()
    process.removeListener('SIGINT', interrupt)
    if (isInteractive(session)) process.stderr.write(CLEAR_LINE)
  }
}

/** Throws a `CliError` with `EXIT_NOT_FOUND` if the task does not exist. */
export async function taskNamed(session: CliSession, id: number): Promise<Task> {
  const found = (await session.admin().list('tasks')).find((task) => task.id === id)
  if (found !== undefined) return found
  throw new CliError(EXIT_NOT_FOUND, `task ${id} not found; it may have finished long ago`)
}

async function pollUntilDone(session: CliSession, id: number, signal: AbortSignal): Promise<Task> {
  const showProgress = progressPrinter(session)
  for (;;) {
    try {
      const task = await taskNamed(session, id)
      const state = stateOf(task)
      if (state === 'done') return task
      if (state !== 'running') {
        const why = task.note ? `: ${task.note}` : ''
        throw new CliError(
          EXIT_FAILED,
          `task ${id} ${state === 'cancelled' ? 'was cancelled' : state}${why}`,
        )
      }
      showProgress(printable(progressText(task)))
    } catch (error) {
      if (exitCodeOf(error) !== EXIT_UNAVAILABLE) throw error
    }
    await pause(POLL_INTERVAL_MS, undefined, { signal })
  }
}

/** Earlier releases record a task whose moves were dropped as `done`, with this note. */
function stateOf({ state, note }: Task): string {
  const hasDropped = state === 'done' && (note ?? '').endsWith('moves did not fit any more')
  return hasDropped ? 'failed' : (state ?? 'ended')
}

function progressText(task: Task): string {
  const timeLeft = timeLeftText(task)
  const waits = waitsText(task)
  // The size is 0 while it is unknown, as during the splits of a plan.
  const size = task.bytesLeft ? `, ${formatBytes(task.bytesLeft)}` : ''
  const left = `task ${task.id ?? 0}: ${task.left ?? 0} left${size}`
  return `${left}${timeLeft === '' ? '' : `, about ${timeLeft}`}${waits === '' ? '' : `; ${waits}`}`
}

function isInteractive({ output }: CliSession): boolean {
  return output.isTerminal && process.stderr.isTTY
}

/**
 * Progress goes to standard error, which keeps standard output clean. A terminal has its last line
 * redrawn, and a log gets a line now and then. The formats for programs print none to a log, since
 * a program may read both streams as one.
 */
function progressPrinter(session: CliSession): (text: string) => void {
  if (isInteractive(session)) return (text) => void process.stderr.write(`${CLEAR_LINE}${text}`)
  if (session.output.structured || session.output.format === 'name') return () => undefined
  let last = { text: '', atMs: -Infinity }
  return (text) => {
    const atMs = performance.now()
    if (atMs - last.atMs < (text === last.text ? LOG_REPEAT_MS : LOG_INTERVAL_MS)) return
    last = { text, atMs }
    process.stderr.write(`${text}\n`)
  }
}
