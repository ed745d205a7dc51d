/** Waits for a task. The task does not depend on that: it goes on when the person leaves. */
import { setTimeout as pause } from 'node:timers/promises'
import {
  CliError,
  EXIT_FAILED,
  EXIT_INTERRUPTED,
  EXIT_NOT_FOUND,
  EXIT_UNAVAILABLE,
  exitCodeOf,
} from './exit.ts'
import { timeLeftText, waitsText, type Task } from './kinds/task.ts'
import type { CliSession } from './session.ts'
import { formatBytes } from './units.ts'

const LOOK_EVERY_MS = 500
const CLEAR_LINE = '\r\x1b[K'

/**
 * Resolves when the task is done. Throws if it failed or was cancelled, and on ctrl-C. A cluster
 * that does not answer for a while does not end it.
 */
export async function waitForTask(session: CliSession, id: number): Promise<Task> {
  let interrupt = (): void => undefined
  const looking = new AbortController()
  const interrupted = new Promise<never>((_, reject) => {
    const again = `task ${id} goes on; "kvctl task wait ${id}" waits for it again`
    interrupt = () => reject(new CliError(EXIT_INTERRUPTED, again))
  })
  process.once('SIGINT', interrupt)
  try {
    return await Promise.race([ended(session, id, looking.signal), interrupted])
  } finally {
    // The process ends when nothing is left to do.
    looking.abort()
    process.removeListener('SIGINT', interrupt)
    showProgress(session, '')
  }
}

/** Throws `EXIT_NOT_FOUND`. */
export async function taskNamed(session: CliSession, id: number): Promise<Task> {
  const found = (await session.admin().listTasks()).find((task) => task.id === id)
  if (found !== undefined) return found
  throw new CliError(EXIT_NOT_FOUND, `there is no task ${id}, or it ended long ago`)
}

async function ended(session: CliSession, id: number, signal: AbortSignal): Promise<Task> {
  for (;;) {
    try {
      const task = await taskNamed(session, id)
      const state = stateOf(task)
      if (state === 'done') return task
      if (state !== 'running') {
        const why = task.note ? `: ${task.note}` : ''
        throw new CliError(EXIT_FAILED, `task ${id} is ${state}${why}`)
      }
      showProgress(session, progressText(task))
    } catch (error) {
      if (exitCodeOf(error) !== EXIT_UNAVAILABLE) throw error
    }
    await pause(LOOK_EVERY_MS, undefined, { signal })
  }
}

/** Earlier releases record a task whose moves were dropped as `done`, with this note. */
function stateOf({ state, note }: Task): string {
  const hasDropped = state === 'done' && (note ?? '').endsWith('moves did not fit any more')
  return hasDropped ? 'failed' : (state ?? 'over')
}

function progressText(task: Task): string {
  const rest = timeLeftText(task)
  const waits = waitsText(task)
  const left = `task ${task.id ?? 0}: ${task.left ?? 0} left, ${formatBytes(task.bytesLeft ?? 0)}`
  return `${left}${rest === '' ? '' : `, about ${rest}`}${waits === '' ? '' : `; ${waits}`}`
}

/** On a person's last line, which standard output does not share. */
function showProgress({ output }: CliSession, text: string): void {
  if (output.isTerminal && process.stderr.isTTY) process.stderr.write(`${CLEAR_LINE}${text}`)
}
