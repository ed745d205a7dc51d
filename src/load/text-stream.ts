/** The input of a load, as chunks of text. */
import { isUtf8 } from 'node:buffer'
import { usageError } from '../base/exit.ts'
import { UTF8_ADVICE } from '../base/text-encoding.ts'

export type Chunks = AsyncIterable<string>

/** The chunk that says that the producer of the input is slow, so rows should not wait for more. */
export const PAUSE = ''
/** The time that a reader spends waiting for input between two pauses, in milliseconds. */
const PAUSE_MS = 1000

/** Drops a byte order mark. Throws a usage error that names the first line that is not UTF-8. */
export async function* textChunks(input: AsyncIterable<Buffer>): Chunks {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  let line = 1
  let endedWithCr = false
  const decode = (bytes?: Buffer): string => {
    let text: string
    try {
      text = decoder.decode(bytes, { stream: bytes !== undefined })
    } catch {
      throw usageError(
        `line ${line + lineEndsBeforeFault(bytes)}: the input is not UTF-8 text; ${UTF8_ADVICE}; unpack an archive, and save a spreadsheet as CSV`,
      )
    }
    line += lineEndsIn(text) - Number(endedWithCr && text.startsWith('\n'))
    if (text !== '') endedWithCr = text.endsWith('\r')
    return text
  }
  for await (const chunk of input) {
    // The first line may begin inside a character, so only the decoder can check it.
    const rest = /^[^\r\n]*(?:\r\n?|\n)?/.exec(chunk.toString('latin1'))![0].length
    const text = decode(chunk.subarray(0, rest)) + decode(chunk.subarray(rest))
    if (text !== '' || chunk.length === 0) yield text
  }
  decode()
}

/** The decoder does not say where it failed. If the fault is in the first line, this is 0. */
function lineEndsBeforeFault(bytes: Buffer | undefined): number {
  const lines = bytes?.toString('latin1').split(/\r\n?|\n/) ?? []
  const fault = lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')))
  return Math.max(0, fault)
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

/** The number of line ends in `text`: LF, CR LF or CR. */
export function lineEndsIn(text: string): number {
  return text.match(/\r\n?|\n/g)?.length ?? 0
}
