/** The files and arguments of a command. */
import { readFileSync } from 'node:fs'
import { usageError } from '../base/exit.ts'
import { messageOf } from '../base/message-of.ts'
import { quoted } from '../base/printable.ts'
import { decodeText } from '../base/text-encoding.ts'

/** Content of a file, or of standard input for `-`. Throws a usage error if it cannot be read. */
export function readInput(path: string): Buffer {
  try {
    return readFileSync(path === '-' ? 0 : path)
  } catch (error) {
    throw usageError(`cannot read ${path}: ${messageOf(error)}`)
  }
}

export function readText(path: string, options?: Parameters<typeof decodeText>[2]): string {
  return decodeText(readInput(path), path === '-' ? 'standard input' : path, options)
}

/** Throws a usage error for U+FFFD, which Node.js puts in place of invalid bytes in an argument. */
export function checkArguments(args: readonly string[]): void {
  const damaged = args.find((argument) => argument.includes('\ufffd'))
  if (damaged === undefined) return
  throw usageError(
    `the argument ${quoted(damaged)} is not UTF-8 text, or has U+FFFD; write such bytes in a key as \\xHH, and pass a value as base64 with --bytes or with --from-file`,
  )
}
