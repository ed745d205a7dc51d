/** Passwords come from the terminal or standard input: arguments are seen by everybody. */
import { createInterface } from 'node:readline/promises'
import { buffer } from 'node:stream/consumers'
import { Writable } from 'node:stream'
import { decodeText, REPLACEMENT } from '../../base/text-encoding.ts'
import { usageError } from './exit.ts'

/** Asks twice at a terminal, where nothing is shown; else takes the first line of the input. */
export async function readNewPassword(user: string): Promise<string> {
  if (!process.stdin.isTTY) {
    const [line = ''] = await inputLines()
    if (line === '') throw usageError('standard input has no password in its first line')
    return line
  }
  const first = await askUnseen(`New password of ${user}: `)
  const second = await askUnseen('Again: ')
  if (first !== second) throw usageError('the two are not the same: nothing was changed')
  return given(first)
}

/**
 * The password that the user has, and another one. Without a terminal the first two lines of
 * standard input.
 */
export async function readChangedPassword(
  user: string,
): Promise<{ readonly old: string; readonly password: string }> {
  if (process.stdin.isTTY) {
    const old = await askUnseen(`Password of ${user} now: `)
    return { old: given(old), password: await readNewPassword(user) }
  }
  const [old = '', password = ''] = await inputLines()
  if (old !== '' && password !== '') return { old, password }
  throw usageError('standard input must have the old password in its first line, the new one below')
}

async function inputLines(): Promise<string[]> {
  const text = decodeText(await buffer(process.stdin))
  if (!text.includes(REPLACEMENT)) return text.split(/\r\n?|\n/)
  throw usageError('standard input is neither UTF-8 nor UTF-16 text: nothing was changed')
}

function given(password: string): string {
  if (password !== '') return password
  throw usageError('a password cannot be empty: nothing was changed')
}

async function askUnseen(question: string): Promise<string> {
  // Questions go to standard error: standard output may be read by a script.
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
