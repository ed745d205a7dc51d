/**
 * Input as a stream of UTF-8 bytes without a byte order mark. Chunks are Latin-1 strings, one
 * character per byte, so that an invalid byte is reported with its row instead of being replaced.
 */
import { encodingOf } from '../base/text-encoding.ts'
import { usageError } from '../base/exit.ts'

export type Chunks = AsyncIterable<string>

/** Signatures of binary formats that are often passed by mistake. */
const SIGNATURES: readonly (readonly [start: string, problem: string])[] = [
  ['\x1f\x8b', 'is compressed with gzip: pipe it through gunzip'],
  ['PK\x03\x04', 'is a spreadsheet or a ZIP archive: save it as CSV'],
  ['\xd0\xcf\x11\xe0', 'is a spreadsheet: save it as CSV'],
  ['\xff\xfe\0\0', 'is UTF-32: save it as UTF-8'],
  ['\0\0\xfe\xff', 'is UTF-32: save it as UTF-8'],
]
const SIGNATURE_BYTES = 4

/** Throws a usage error for input that is not text. */
export async function utf8Chunks(input: Chunks): Promise<Chunks> {
  const { head, all } = await peek(input, (text) => text.length >= SIGNATURE_BYTES)
  const signature = SIGNATURES.find(([start]) => head.startsWith(start))
  if (signature !== undefined) throw usageError(`the input ${signature[1]}`)
  const { name, markBytes } = encodingOf(Buffer.from(head.slice(0, SIGNATURE_BYTES), 'latin1'))
  return name === 'utf-8' ? all(markBytes) : transcoded(all(0), name)
}

/**
 * Reads until `isEnough` or the end of the input. `all` then gives the whole input once, from an
 * offset in `head`.
 */
export async function peek(
  chunks: Chunks,
  isEnough: (head: string) => boolean,
): Promise<{ readonly head: string; readonly all: (offset: number) => Chunks }> {
  const iterator = chunks[Symbol.asyncIterator]()
  let head = ''
  while (!isEnough(head)) {
    const next = await iterator.next()
    if (next.done === true) break
    head += next.value
  }
  return {
    head,
    async *all(offset) {
      yield head.slice(offset)
      yield* { [Symbol.asyncIterator]: () => iterator }
    },
  }
}

async function* transcoded(chunks: Chunks, encoding: string): Chunks {
  const decoder = new TextDecoder(encoding, { fatal: true })
  const convert = (chunk: string, stream: boolean): string => {
    try {
      const text = decoder.decode(Buffer.from(chunk, 'latin1'), { stream })
      return Buffer.from(text).toString('latin1')
    } catch {
      throw usageError(
        `the input starts as ${encoding.toUpperCase()} but is not valid ${encoding.toUpperCase()}`,
      )
    }
  }
  for await (const chunk of chunks) yield convert(chunk, true)
  yield convert('', false)
}

/** The number of line ends in `text`: LF, CR LF or CR. */
export function lineEndsIn(text: string): number {
  return text.match(/\r\n?|\n/g)?.length ?? 0
}
