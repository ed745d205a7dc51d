/**
 * Input as a stream of UTF-8 bytes without a byte order mark. Chunks are Latin-1 strings, one
 * character per byte, so that an invalid byte is reported with its row instead of being replaced.
 */
import { encodingOf } from '../base/text-encoding.ts'
import { usageError } from '../base/exit.ts'

export type Chunks = AsyncIterable<string>

/** The chunk that says that the producer of the input is slow, so rows should not wait for more. */
export const PAUSE = ''
/** The time that a reader spends waiting for input between two pauses, in milliseconds. */
const PAUSE_MS = 1000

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

/** Adds pauses. A steady trickle has them too, and a producer that keeps up has none. */
export async function* withPauses(chunks: Chunks): Chunks {
  const iterator = chunks[Symbol.asyncIterator]()
  let next = await iterator.next()
  let waitedMs = 0
  while (next.done !== true) {
    yield next.value
    const coming = iterator.next()
    const startMs = performance.now()
    let timer: NodeJS.Timeout | undefined
    const pause = new Promise<typeof PAUSE>((resolve) => {
      timer = setTimeout(resolve, Math.max(0, PAUSE_MS - waitedMs), PAUSE)
    })
    const first = await Promise.race([coming, pause]).finally(() => clearTimeout(timer))
    waitedMs = first === PAUSE ? 0 : waitedMs + performance.now() - startMs
    if (first === PAUSE) yield PAUSE
    next = await coming
  }
}

/**
 * Reads until `isEnough` or the end of the input. `all` then gives the whole input once, from an
 * offset in `head`.
 */
export async function peek(
  chunks: Chunks,
  isEnough: (head: string, isPaused: boolean) => boolean,
): Promise<{
  readonly head: string
  readonly isWhole: boolean
  readonly all: (offset: number) => Chunks
}> {
  const iterator = chunks[Symbol.asyncIterator]()
  let head = ''
  let isPaused = false
  while (!isEnough(head, isPaused)) {
    const next = await iterator.next()
    isPaused = next.value === PAUSE
    if (next.done === true) break
    head += next.value
  }
  return {
    head,
    isWhole: !isEnough(head, isPaused),
    async *all(offset) {
      if (offset < head.length) yield head.slice(offset)
      if (isPaused) yield PAUSE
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
  for await (const chunk of chunks) {
    const text = convert(chunk, true)
    if (text !== '' || chunk === PAUSE) yield text
  }
  convert('', false)
}

/** The number of line ends in `text`: LF, CR LF or CR. */
export function lineEndsIn(text: string): number {
  return text.match(/\r\n?|\n/g)?.length ?? 0
}
