/** Interactive prompts. */
import { createInterface } from 'node:readline/promises'

/**
 * Returns undefined if standard input is not a terminal. Prompts on standard error, because a
 * script may be reading standard output.
 */
export async function prompt(question: string): Promise<string | undefined> {
  if (!process.stdin.isTTY) return undefined
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    return await terminal.question(question)
  } finally {
    terminal.close()
  }
}
