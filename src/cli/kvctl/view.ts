/**
 * Commands that show something. They fetch it and say how it is printed; `--watch`, which all of
 * them have, does both again and again.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Command } from 'commander'
import { CliError, EXIT_UNAVAILABLE, exitCodeOf } from './exit.ts'
import type { Output } from './output.ts'
import type { CliSession, RunCommand } from './session.ts'

/** What has been fetched. */
export interface View {
  readonly print: (output: Output) => void
  /** How the command ends after printing; undefined = well. */
  readonly exitCode?: number | undefined
}

/** Nodes report once a second. */
const REPEAT_MS = 1000

interface Screen {
  /** Lines that fit on it. */
  readonly rows: () => number
  /** Between two looks. */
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
 * Makes `command` one that shows what `fetch` finds.
 * @param fetch gets the command's argument; `''` without one
 */
export function addView(
  command: Command,
  run: RunCommand,
  fetch: (session: CliSession, argument: string) => Promise<View>,
): void {
  command
    .option('--watch', 'show it again every second, until ctrl-C')
    .action((...given: unknown[]) => {
      const { watch = false } = command.opts<{ watch?: boolean }>()
      const argument = typeof given[0] === 'string' ? given[0] : ''
      return run(command, async (session) => {
        const look = () => fetch(session, argument)
        if (watch) await watchView(session.output, look)
        const { print, exitCode } = await look()
        print(session.output)
        if (exitCode !== undefined) throw new CliError(exitCode, '')
      })
    })
}

/**
 * Shows what `look` finds until the process is interrupted: on a terminal in place, else one after
 * the other, as lines of JSON or items of a YAML list. A cluster that does not answer for a while
 * is what people watch for, so that does not end it.
 */
export async function watchView(
  output: Output,
  look: () => Promise<View>,
  screen: Screen = SCREEN,
): Promise<never> {
  if (output.isTerminal) output.text(CLEAR)
  for (;;) {
    let text: string
    try {
      const { print } = await look()
      text = output.rendered(print)
    } catch (error) {
      if (exitCodeOf(error) !== EXIT_UNAVAILABLE) throw error
      // What a program reads has only data in it.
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

/** Written over what stands there, so that nothing flickers, and not longer than the screen. */
function inPlace(text: string, rows: number): string {
  const lines = text.trimEnd().split('\n')
  const hidden = lines.length - (rows - 1)
  if (hidden > 0) lines.splice(rows - 2, Infinity, `… ${hidden + 1} more lines`)
  return HOME + lines.map((line) => `${line}${CLEAR_LINE_END}\n`).join('') + CLEAR_BELOW
}
