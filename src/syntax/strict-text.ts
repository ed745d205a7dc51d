/**
 * Strict decoding of input text. Ordinary decoders replace invalid UTF-8 with U+FFFD, which would
 * silently store different text; these functions reject it instead.
 */
import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { messageOf } from '../base/message-of.ts'
import { encodingOf, REPLACEMENT } from '../base/text-encoding.ts'
import { usageError } from '../base/exit.ts'

const REPLACEMENT_BYTES = Buffer.from(REPLACEMENT)

/**
 * Throws a usage error that names the first invalid byte. `advice` explains how to pass binary
 * data.
 */
export function textOfBytes(bytes: Buffer, what: string, advice: string): string {
  const text = bytes.toString('utf8')
  if (isUtf8(bytes)) return text
  const position = firstWrongByte(bytes, text)
  const byte = bytes.toString('hex', position, position + 1)
  throw usageError(`${what} is not UTF-8 text (byte 0x${byte} at position ${position}); ${advice}`)
}

/** Like `textOfBytes`, but also accepts UTF-16 and strips a byte order mark. */
export function textOfFile(bytes: Buffer, what: string, advice: string): string {
  const { name, markBytes } = encodingOf(bytes)
  if (name === 'utf-8') return textOfBytes(bytes.subarray(markBytes), what, advice)
  try {
    return new TextDecoder(name, { fatal: true }).decode(bytes)
  } catch {
    throw usageError(
      `${what} starts as ${name.toUpperCase()} but is not valid ${name.toUpperCase()}`,
    )
  }
}

/** Content of a file, or of standard input for `-`. Throws a usage error if it cannot be read. */
export function readInput(path: string): Buffer {
  try {
    return readFileSync(path === '-' ? 0 : path)
  } catch (error) {
    throw usageError(`cannot read ${path}: ${messageOf(error)}`)
  }
}

/**
 * Throws a usage error for an argument that was not valid UTF-8. Node.js has already decoded the
 * arguments, so the original bytes are read from the operating system where possible.
 * @param commandLine returns the raw arguments, each terminated by a NUL
 */
export function checkArguments(
  args: readonly string[],
  commandLine = (): Buffer => readFileSync('/proc/self/cmdline'),
): void {
  if (!args.some((arg) => arg.includes(REPLACEMENT))) return
  let given: Buffer
  try {
    given = commandLine()
  } catch {
    return
  }
  const advice =
    'write such bytes in a key as \\xHH, and pass a value as base64 with --bytes or with --from-file'
  for (let start = 0; start < given.length;) {
    const end = given.indexOf(0, start)
    const bytes = given.subarray(start, end < 0 ? given.length : end)
    textOfBytes(bytes, `the argument "${bytes.toString('utf8')}"`, advice)
    start += bytes.length + 1
  }
}

/** `text` is the lossy decoding of `bytes`. */
function firstWrongByte(bytes: Buffer, text: string): number {
  let position = 0
  for (let from = 0; ; from++) {
    const next = text.indexOf(REPLACEMENT, from)
    position += Buffer.byteLength(text.slice(from, next))
    // The input may contain a genuine U+FFFD.
    if (!bytes.subarray(position, position + 3).equals(REPLACEMENT_BYTES)) return position
    position += 3
    from = next
  }
}
