/**
 * Takes text from outside exactly, or refuses it. Decoders put U+FFFD in place of bytes that are no
 * UTF-8, and the stored text would not be the given one.
 */
import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { encodingOf, REPLACEMENT } from '../../base/text-encoding.ts'
import { usageError } from './exit.ts'

const REPLACEMENT_BYTES = Buffer.from(REPLACEMENT)

/**
 * Throws a usage error that names the first wrong byte. `advice` says what to do with bytes that
 * are no text.
 */
export function textOfBytes(bytes: Buffer, what: string, advice: string): string {
  const text = bytes.toString('utf8')
  if (isUtf8(bytes)) return text
  const position = firstWrongByte(bytes, text)
  const byte = bytes.toString('hex', position, position + 1)
  throw usageError(`${what} is not UTF-8 text (byte 0x${byte} at position ${position}); ${advice}`)
}

/** As `textOfBytes`, for a file that an editor has saved: also UTF-16, and without its mark. */
export function textOfFile(bytes: Buffer, what: string, advice: string): string {
  const { name, markBytes } = encodingOf(bytes)
  if (name === 'utf-8') return textOfBytes(bytes.subarray(markBytes), what, advice)
  try {
    return new TextDecoder(name, { fatal: true }).decode(bytes)
  } catch {
    throw usageError(`${what} begins as ${name.toUpperCase()} but is not valid in it`)
  }
}

/** Content of a file, or of standard input for `-`. Throws a usage error if it cannot be read. */
export function readInput(path: string): Buffer {
  try {
    return readFileSync(path === '-' ? 0 : path)
  } catch (error) {
    throw usageError(`cannot read ${path}: ${error instanceof Error ? error.message : ''}`)
  }
}

/**
 * Throws a usage error for an argument that was not UTF-8. Node.js has decoded the arguments
 * already, so the original bytes are read from the system, if it has them.
 * @param commandLine the arguments as they were given, each with a NUL behind it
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
    'name such bytes of a key as \\xHH, and give a value as base64 with --bytes or by --from-file'
  for (let start = 0; start < given.length;) {
    const end = given.indexOf(0, start)
    const bytes = given.subarray(start, end < 0 ? given.length : end)
    textOfBytes(bytes, `the argument "${bytes.toString('utf8')}"`, advice)
    start += bytes.length + 1
  }
}

/** `text` is what a decoder made of the bytes. */
function firstWrongByte(bytes: Buffer, text: string): number {
  let position = 0
  for (let from = 0; ; from++) {
    const next = text.indexOf(REPLACEMENT, from)
    position += Buffer.byteLength(text.slice(from, next))
    // The text may have held this character itself.
    if (!bytes.subarray(position, position + 3).equals(REPLACEMENT_BYTES)) return position
    position += 3
    from = next
  }
}
