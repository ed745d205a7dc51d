/**
 * The shared implementation of read-only commands. Each fetches a view and prints it; `--watch`
 * repeats both every second.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { KvctlCommand } from '../common/command.ts'
import { CliError, EXIT_UNAVAILABLE, exitCodeOf } from '../../../base/exit.ts'
import type { Output } from './output.ts'
import type { CliSession } from '../common/session.ts'

/** The fetched result of a read-only command. */
export interface View {
  readonly print: (output: Output) => void
  /** The exit code after printing; undefined means success. */
  readonly exitCode?: number | undefined
}

/** The refresh interval. Nodes report their status once per second. */
const REPEAT_MS = 1000

interface Screen {
  /** The number of lines that fit on the screen. */
  readonly rows: () => number
  /** Waits between two refreshes. */
  readonly wait: () => Promise<unknown>
}

const SCREEN: Screen = {
  rows: () => process.stdout.rows || Infinity,
  wait: () => pause(REPEAT_MS),
}

const HOME = '\x1b[H'
const CLEAR = '\x1b[2J\x1b[3J'
const CLEAR_LINE_END = '\x1b[K'
const CLEAR_BELOW = '\x1b[J'

/**
 * Makes `command` print the view that `fetch` returns, and adds `--watch`.
 * @param fetch receives the command's argument, or `''` if it has none
 */
export function addView(
  command: KvctlCommand,
  fetch: (session: CliSession, argument: string) => Promise<View>,
): void {
  command.option('--watch', 'refresh every second until Ctrl-C').action((...given: unknown[]) => {
    const { watch = false } = command.opts<{ watch?: boolean }>()
    const argument = typeof given[0] === 'string' ? given[0] : ''
    return command.inSession(async (session) => {
      const poll = () => fetch(session, argument)
      if (watch) await watchView(session.output, poll)
      const { print, exitCode } = await poll()
      print(session.output)
      if (exitCode !== undefined) throw new CliError(exitCode, '')
    })
  })
}

/**
 * Prints the view repeatedly until the process is interrupted: in place on a terminal, otherwise
 * appended as JSON lines or YAML list items. It continues while the cluster is unavailable, since
 * outages are what users watch for.
 */
export async function watchView(
  output: Output,
  poll: () => Promise<View>,
  screen: Screen = SCREEN,
): Promise<never> {
  if (output.isTerminal) output.text(CLEAR)
  for (;;) {
    let text: string
    try {
      const { print } = await poll()
      text = output.rendered(print)
    } catch (error) {
      if (exitCodeOf(error) !== EXIT_UNAVAILABLE) throw error
      // Structured output in a pipe must contain only data.
      text = output.isTerminal || !output.structured ? await messageOf(error, output) : ''
    }
    output.text(output.isTerminal ? inPlace(text, screen.rows()) : text)
    await screen.wait()
  }
}

async function messageOf(error: unknown, { hints }: Output): Promise<string> {
  const { describeError } = await import('./describe-error.ts')
  return `${describeError(error, hints)}\n`
}

/** Overwrites the previous frame to avoid flicker, and truncates to the screen height. */
function inPlace(text: string, rows: number): string {
  const lines = text.trimEnd().split('\n')
  const hidden = lines.length - (rows - 1)
  if (hidden > 0) lines.splice(rows - 2, Infinity, `… ${hidden + 1} more lines`)
  return HOME + lines.map((line) => `${line}${CLEAR_LINE_END}\n`).join('') + CLEAR_BELOW
}
