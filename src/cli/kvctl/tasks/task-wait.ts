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
import { isPlan, progressText, type Task } from '../layouts/task.ts'
import type { CliSession } from '../common/session.ts'

const POLL_INTERVAL_MS = 500
const CLEAR_LINE = '\r\x1b[K'
/** The least time between two lines of progress in a log, and between two equal ones. */
const LOG_INTERVAL_MS = 5_000
const LOG_REPEAT_MS = 60_000

/**
 * Resolves when the tasks are done. Throws if one failed or was cancelled, and on Ctrl-C. Keeps
 * waiting while the cluster is temporarily unavailable.
 */
export function waitForTasks(session: CliSession, ids: readonly number[]): Promise<Task[]> {
  let open: readonly Task[] = ids.map((id) => ({ id }))
  const goesOn = (): string => {
    const names = open.map(({ id, text }) => `task ${id ?? 0}${text ? ` (${text})` : ''}`)
    const commands = (verb: string): string =>
      open.map(({ id }) => `"kvctl task ${verb} ${id ?? 0}"`).join(', ')
    return `the cluster goes on with ${names.join(', ')}; to wait, run ${commands('wait')}; to stop, run ${commands('cancel')}`
  }
  let hasWarned = false
  return pollUntilDone(session, goesOn, async (showProgress) => {
    const listed = await session.admin().list('tasks')
    const tasks = ids.map((id) => taskAmong(listed, id))
    for (const task of tasks) throwIfFailed(task)
    open = tasks.filter(({ state }) => state === 'running')
    if (open.length === 0) return tasks
    const paused = open.find(isPaused)
    // Without progress lines, nothing else would say why the wait has no end.
    if (paused !== undefined && !hasWarned && !showsProgress(session)) {
      hasWarned = true
      const resume = session.output.hints.command('rebalance', [], { resume: true })
      process.stderr.write(`warning: task ${paused.id ?? 0} is paused until "${resume}"\n`)
    }
    showProgress(progressText(open, progressWidth(session)))
    return undefined
  })
}

/**
 * Repeats `check` until it has a result.
 * @param goesOn says what the cluster goes on doing, after Ctrl-C
 */
export async function pollUntilDone<Result>(
  session: CliSession,
  goesOn: () => string,
  check: (showProgress: (text: string) => void) => Promise<Result | undefined>,
): Promise<Result> {
  let interrupt = (): void => undefined
  const polling = new AbortController()
  const interrupted = new Promise<never>((_, reject) => {
    interrupt = () => reject(new CliError(EXIT_INTERRUPTED, goesOn()))
  })
  const print = progressPrinter(session)
  const poll = async (): Promise<Result> => {
    for (;;) {
      try {
        const result = await check((text) => print(printable(text)))
        if (result !== undefined) return result
      } catch (error) {
        if (exitCodeOf(error) !== EXIT_UNAVAILABLE) throw error
      }
      await pause(POLL_INTERVAL_MS, undefined, { signal: polling.signal })
    }
  }
  process.once('SIGINT', interrupt)
  try {
    return await Promise.race([poll(), interrupted])
  } finally {
    // Stop polling, so that the process can exit.
    polling.abort()
    process.removeListener('SIGINT', interrupt)
    if (isInteractive(session)) process.stderr.write(CLEAR_LINE)
  }
}

/** Throws a `CliError` with `EXIT_NOT_FOUND` if the task does not exist. */
export async function taskNamed(session: CliSession, id: number): Promise<Task> {
  return taskAmong(await session.admin().list('tasks'), id)
}

function taskAmong(tasks: readonly Task[], id: number): Task {
  const found = tasks.find((task) => task.id === id)
  if (found !== undefined) return found
  throw new CliError(EXIT_NOT_FOUND, `task ${id} not found; it may have finished long ago`)
}

function throwIfFailed(task: Task): void {
  const state = stateOf(task)
  if (state === 'done' || state === 'running') return
  const why = task.note ? `: ${task.note}` : ''
  const advice =
    state === 'failed' && isPlan(task) ? '; to plan again, run "kvctl rebalance --now --wait"' : ''
  const what = state === 'cancelled' ? 'was cancelled' : state
  throw new CliError(EXIT_FAILED, `task ${task.id ?? 0} ${what}${why}${advice}`)
}

/** A stored task whose moves were dropped may have the state `done`, with this note. */
function stateOf({ state, note }: Task): string {
  const hasDropped = state === 'done' && (note ?? '').endsWith('moves did not fit any more')
  return hasDropped ? 'failed' : (state ?? 'ended')
}

function isPaused({ waiting }: Task): boolean {
  return (waiting ?? []).some(({ code, detail }) => {
    return code === 'PAUSED' && detail === 'by an administrator'
  })
}

/** The formats for programs print no progress to a log: a program may read both streams as one. */
function showsProgress(session: CliSession): boolean {
  const { structured, format } = session.output
  return isInteractive(session) || !(structured || format === 'name')
}

function isInteractive({ output }: CliSession): boolean {
  return output.isTerminal && process.stderr.isTTY
}

/** In characters. A line that wraps could not be redrawn. */
function progressWidth(session: CliSession): number {
  return isInteractive(session) ? (process.stderr.columns || Infinity) - 1 : Infinity
}

/**
 * Progress goes to standard error, which keeps standard output clean. A terminal has its last line
 * redrawn, and a log gets a line now and then.
 */
function progressPrinter(session: CliSession): (text: string) => void {
  if (isInteractive(session))
    return (text) => process.stderr.write(`${CLEAR_LINE}${text.slice(0, progressWidth(session))}`)
  if (!showsProgress(session)) return () => undefined
  let last = { text: '', atMs: -Infinity }
  return (text) => {
    const atMs = performance.now()
    if (atMs - last.atMs < (text === last.text ? LOG_REPEAT_MS : LOG_INTERVAL_MS)) return
    last = { text, atMs }
    process.stderr.write(`${text}\n`)
  }
}
