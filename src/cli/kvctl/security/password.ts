/**
 * Reads passwords from the terminal or standard input. Arguments would be visible to other users.
 */
import { createInterface } from 'node:readline/promises'
import { buffer } from 'node:stream/consumers'
import { Writable } from 'node:stream'
import { decodeText } from '../../../base/text-encoding.ts'
import { usageError } from '../../../base/exit.ts'

/** Prompts twice without echo on a terminal; otherwise reads the first line of standard input. */
export async function readNewPassword(user: string): Promise<string> {
  if (!process.stdin.isTTY) {
    const [line = ''] = await inputLines()
    if (line === '') throw usageError('standard input has no password in its first line')
    return line
  }
  const first = await promptWithoutEcho(`New password for ${user}: `)
  const second = await promptWithoutEcho('Repeat the password: ')
  if (first !== second) throw usageError('the passwords do not match; nothing was changed')
  return nonEmpty(first)
}

/**
 * Reads the current and the new password. Without a terminal, they are the first two lines of
 * standard input.
 */
export async function readChangedPassword(
  user: string,
): Promise<{ readonly old: string; readonly password: string }> {
  if (process.stdin.isTTY) {
    const old = await promptWithoutEcho(`Current password for ${user}: `)
    return { old: nonEmpty(old), password: await readNewPassword(user) }
  }
  const [old = '', password = ''] = await inputLines()
  if (old !== '' && password !== '') return { old, password }
  throw usageError(
    'standard input must have the old password on the first line and the new one on the second',
  )
}

async function inputLines(): Promise<string[]> {
  return decodeText(await buffer(process.stdin), 'standard input').split(/\r\n?|\n/)
}

function nonEmpty(password: string): string {
  if (password !== '') return password
  throw usageError('a password cannot be empty: nothing was changed')
}

async function promptWithoutEcho(question: string): Promise<string> {
  // Prompt on standard error, because a script may be reading standard output.
  process.stderr.write(question)
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() })
  const terminal = createInterface({ input: process.stdin, output: nowhere, terminal: true })
  try {
    return await terminal.question('')
  } finally {
    terminal.close()
    process.stderr.write('\n')
  }
}
