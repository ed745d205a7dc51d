/**
 * Stores numbered rows without replacing those of another file, which have the same numbers.
 *
 * A row is put only if its key is free. A key that is taken belongs to this input if it holds the
 * same document, or if its author is this file's hash: other options may have read the same row
 * differently. Any other value stops the load.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { isDeepStrictEqual } from 'node:util'
import { hasCode } from '../base/errors.ts'
import { keyBytes, keyText } from '../base/ids.ts'
import { quoted } from '../base/printable.ts'
import type { Entry, KeyInput, PutOptions, RingKvClient } from '../client/index.ts'
import { toKey } from '../client/wire/keys.ts'
import type { AnyValue } from '../client/wire/values.ts'
import { counted } from '../syntax/counted.ts'
import { OptionNeeded, READINGS } from './ambiguity.ts'
import type { PutTarget } from './loader.ts'
import { numberPrefix, type KeyOptions } from './row-keys.ts'

type Client = Pick<RingKvClient, 'get' | 'put' | 'resolve' | 'scan'>

/** What a key holds: nothing, the row, or the row as other options have read it. */
type Holding = 'nothing' | 'same' | 'other reading'

/** Hexadecimal digits of a file's hash in an author. Every row stores them. */
const HASH_DIGITS = 16

export class NumberedRows implements PutTarget {
  /** Whether any of the keys may have been taken when the load began. */
  readonly mayCollide: boolean
  private readonly kv: Client
  private readonly author: string | undefined
  /** Settles when all rows so far are compared, and rejects if one of them stops the load. */
  private compared: Promise<unknown> = Promise.resolve()
  private created = 0

  /** @param author that of `authorOfFile`; undefined keeps the client's */
  static async open(kv: Client, options: KeyOptions, author?: string): Promise<NumberedRows> {
    const prefix = options.target ? [keyBytes(options.target.prefix)] : []
    const bound = (first: string): Buffer =>
      Buffer.concat([...prefix, Buffer.from(numberPrefix(options) + first)])
    // The colon follows the digit 9.
    const range = { start: bound('1'), end: bound(':'), limit: 1, keysOnly: true }
    const taken = await Array.fromAsync(kv.scan(range))
    return new NumberedRows(kv, author, taken.length > 0)
  }

  private constructor(kv: Client, author: string | undefined, mayCollide: boolean) {
    this.kv = kv
    this.author = author
    this.mayCollide = mayCollide
  }

  /** Stops where this target would, but stores nothing. */
  get dryRun(): PutTarget {
    return { put: (key, value) => this.compare(key, value), resolve: (it) => this.resolve(it) }
  }

  async put(key: KeyInput, value: AnyValue, options: PutOptions): Promise<void> {
    let holding = this.mayCollide ? await this.compare(key, value) : 'nothing'
    while (holding !== 'same') {
      const ifAbsent = holding === 'nothing'
      try {
        await this.kv.put(key, value, { ...options, actor: this.author, ifAbsent })
        if (ifAbsent) this.created++
        return
      } catch (error) {
        if (!ifAbsent || !hasCode(error, 'CONFLICT')) throw error
        holding = await this.compare(key, value)
      }
    }
  }

  resolve(...operation: Parameters<PutTarget['resolve']>): ReturnType<PutTarget['resolve']> {
    return this.kv.resolve(...operation)
  }

  /** Waits for the earlier rows, so that a longer input stores nothing beyond a shorter one. */
  private compare(key: KeyInput, value: AnyValue): Promise<Holding> {
    const holding = Promise.all([this.kv.get(key), this.compared]).then(([entry]) =>
      this.holdingOf(key, value, entry),
    )
    this.compared = holding.catch((error: unknown) => {
      if (error instanceof OptionNeeded) throw error
    })
    // The last row has no successor to await this.
    this.compared.catch(() => {})
    return holding
  }

  private holdingOf(key: KeyInput, value: AnyValue, entry: Entry | undefined): Holding {
    if (entry === undefined) return 'nothing'
    if (isDeepStrictEqual(entry.value, value)) return 'same'
    if (entry.author === this.author) return 'other reading'
    const strays =
      this.created === 0
        ? ''
        : `; this load has already stored ${counted(this.created, 'row')} under free numbers`
    throw new OptionNeeded(
      `the key ${quoted(keyText(toKey(key)))} holds another value, which this row would replace${strays}\n` +
        'to keep the stored rows, give this input a new name with --append NAME, which numbers its rows NAME-1, NAME-2 and so on; ' +
        `--accept overwrite ${READINGS.overwrite}`,
    )
  }
}

/** The author that marks the rows of a file with this content. */
export async function authorOfFile(file: string): Promise<string> {
  const hash = createHash('sha256')
  await pipeline(createReadStream(file), hash)
  return `load-${hash.digest('hex').slice(0, HASH_DIGITS)}`
}
