/**
 * Loads rows with many concurrent puts, and tracks the line up to which everything is stored so
 * that an interrupted load can resume there.
 *
 * Unless keys must be unique, the last line for a key wins, so the lines of one key are written
 * sequentially. A put with an unknown outcome is resolved first, because it could otherwise be
 * applied after a later line. If it cannot be resolved, the load fails and lists the put in
 * `unresolved`, and the next load resolves it before it starts.
 *
 * An invalid line is reported and skipped, and an ambiguous one stops the load. A put rejected with
 * OVERLOADED is retried until it is admitted. One that cannot reach the cluster aborts the load.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { messageOf } from '../base/message-of.ts'
import { hasCode, RingKvError } from '../base/errors.ts'
import { keyText, type Key } from '../base/ids.ts'
import { quoted } from '../base/printable.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../client/wire/errors.ts'
import { unknownOutcomeText } from '../syntax/unknown-outcome.ts'
import type { PutOptions } from '../client/index.ts'
import { toKey, type KeyInput } from '../client/wire/keys.ts'
import type { AnyValue } from '../client/wire/values.ts'
import { CliError, exitCodeOf } from '../base/exit.ts'
import { errorAt, OptionNeeded, READINGS } from './ambiguity.ts'
import type { InputRecord } from './record.ts'
import type { LoadRow } from './row.ts'
import { KEYS_IN_MEMORY, SeenKeys } from './seen-keys.ts'

/** The client methods that the loader uses. */
export interface PutTarget {
  put(key: KeyInput, value: AnyValue, options: PutOptions): Promise<unknown>
  /** Ensures that the operation either has been applied or never will be. */
  resolve(operation: UnresolvedOperation): Promise<{ readonly outcome: string }>
}

/** A line whose put is in flight or queued. */
interface Line {
  /** The 1-based record number. */
  readonly number: number
  readonly record: InputRecord
  readonly row: LoadRow
  readonly key: Key
}

export interface LoaderOptions {
  /** Maximum number of puts in flight. */
  readonly inFlight: number
  /** Number of invalid lines that are skipped before the load aborts. */
  readonly errorsMax: number
  /** Whether a row with the key of an earlier row stops the load. */
  readonly hasUniqueKeys?: boolean
  /** Microseconds since 1970. */
  readonly now: () => number
  /** Returns the limit on a value. It is called once, and only if there is a large row. */
  readonly valueBytesMax?: () => Promise<number>
  /** Rejects to stop the load before a row is stored. */
  readonly check?: ((row: LoadRow) => Promise<void>) | undefined
  /** Called before each put, with the keyspace that its row names. */
  readonly onPut?: (keyspace: string | undefined) => void
  /** `number` counts the records from 1. Several elements of an array may share a `line`. */
  readonly onBadLine: (line: number, error: unknown, number: number) => void
}

/** Maximum input bytes in flight, which bounds memory use with large values. */
const BYTES_IN_FLIGHT = 8 << 20
/** A row of up to this many bytes is parsed in little memory, whatever it contains. */
const SMALL_ROW_BYTES = 1 << 20
/** Maximum attempts for a line whose put repeatedly loses its response and resolves as aborted. */
const TRIES_MAX = 3
/** Backoff before retrying a put that was rejected with OVERLOADED. */
const BUSY_PAUSE_MS = 100

export interface LoadCounts {
  /** Rows stored. */
  stored: number
  /** Invalid lines. */
  bad: number
  /**
   * Rows that have already expired. They are skipped, since a put would delete the stored value.
   */
  expired: number
  /** Bytes of the lines that are done, line ends included. */
  bytes: number
}

/** Error codes that concern a single row and do not abort the load. */
const BAD_ROW: ReadonlySet<string> = new Set(['KEY_INVALID', 'VALUE_TOO_LARGE', 'INVALID_ARGUMENT'])

export class Loader {
  readonly counts: LoadCounts = { stored: 0, bad: 0, expired: 0, bytes: 0 }
  /** Puts that may still be applied although the load has ended. */
  readonly unresolved: UnresolvedOperation[] = []
  /** The keys of the stored rows or, if they must be unique, of all rows so far. */
  readonly seen: SeenKeys
  /** The part of `counts.bytes` that an earlier run stored. */
  skippedBytes = 0
  private readonly target: PutTarget
  private readonly options: LoaderOptions
  private readonly done = new Set<number>()
  /** By key, the lines queued behind an in-flight put of that key. */
  private readonly waiting = new Map<Key, Line[]>()
  private lastDoneLine: number
  private inFlight = 0
  private bytesInFlight = 0
  private failure: unknown = undefined
  private wake: (() => void) | undefined
  private stopping = false
  private valueBytesMax: number | undefined

  /** Skips the first `skipLines` lines, which an earlier run stored. */
  constructor(target: PutTarget, skipLines: number, options: LoaderOptions) {
    this.target = target
    this.options = options
    this.lastDoneLine = skipLines
    this.seen = new SeenKeys(options.hasUniqueKeys === true ? Infinity : KEYS_IN_MEMORY)
  }

  /** Every line up to this one (counted from 1) is done. */
  get doneThrough(): number {
    return this.lastDoneLine
  }

  /** Stops reading lines. `run` returns when the in-flight puts have completed. */
  stop(): void {
    this.stopping = true
    this.wake?.()
  }

  /** Throws the error of a put that ended the load. */
  async run(records: AsyncIterable<InputRecord>): Promise<void> {
    const skip = this.lastDoneLine
    let number = 0
    try {
      for await (const record of records) {
        number++
        if (record.size > SMALL_ROW_BYTES)
          this.valueBytesMax ??= await this.options.valueBytesMax?.()
        if (number <= skip) {
          if (this.options.hasUniqueKeys === true) this.rememberKey(record)
          this.counts.bytes += record.size
          this.skippedBytes += record.size
          continue
        }
        await this.waitForCapacity()
        if (this.mustEnd) break
        this.start(number, record)
      }
    } catch (error) {
      this.failure ??= error
    }
    while (this.inFlight > 0) await this.change()
    if (this.failure !== undefined) throw this.failure as Error
  }

  private get mustEnd(): boolean {
    return this.stopping || this.failure !== undefined
  }

  private start(number: number, record: InputRecord): void {
    let line: Line
    try {
      const row = record.parse(this.valueBytesMax)
      const isExpired = row !== undefined && row.expiry > 0 && row.expiry <= this.options.now()
      if (row === undefined || isExpired) {
        if (isExpired) this.counts.expired++
        this.finish(number, record.size)
        return
      }
      line = { number, record, row, key: toKey(row.key) }
    } catch (error) {
      if (error instanceof OptionNeeded) throw errorAt(`line ${record.line}`, error)
      this.badLine(number, record, error)
      return
    }
    if (this.options.hasUniqueKeys === true) this.checkUnique(line)
    this.inFlight++
    this.bytesInFlight += record.size
    const queue = this.waiting.get(line.key)
    if (queue === undefined) void this.putLines(line)
    else queue.push(line)
  }

  private checkUnique({ record, row, key }: Line): void {
    const first = this.seen.add(row.keyspace, key, record.line)
    if (first === undefined) return
    throw new OptionNeeded(
      `line ${record.line}: the key ${quoted(keyText(key))} is also that of a row in line ${first}\n` +
        'to keep every row, repeat --key-column for more columns or use --number-rows, and delete any rows stored under the present keys; ' +
        `--accept repeated-keys ${READINGS['repeated-keys']}`,
    )
  }

  /** A row that an earlier run has stored must not be replaced either. */
  private rememberKey(record: InputRecord): void {
    let row: LoadRow | undefined
    let key: Key | undefined
    try {
      row = record.parse(this.valueBytesMax)
      key = row && toKey(row.key)
    } catch {
      // That run has reported the row, and not stored it.
    }
    if (key !== undefined) this.seen.add(row?.keyspace, key, record.line)
  }

  /** Puts the line, and then the lines queued behind it for the same key. */
  private async putLines(first: Line): Promise<void> {
    const queue: Line[] = []
    this.waiting.set(first.key, queue)
    for (let line: Line | undefined = first; line !== undefined; line = queue.shift()) {
      // Send nothing after a failure: the failed put may be an earlier one for this key.
      if (this.failure === undefined) await this.putLine(line)
      this.ended(line.record.size)
    }
    this.waiting.delete(first.key)
  }

  private async putLine({ number, record, row, key }: Line): Promise<void> {
    const { expiry, ttlMs, keyspace } = row
    this.options.onPut?.(keyspace)
    const options = {
      ...(expiry === 0 ? {} : { expiry }),
      ...(ttlMs === 0 ? {} : { ttlMs }),
      ...(keyspace === undefined ? {} : { keyspace }),
    }
    try {
      if (this.options.check !== undefined) await this.options.check(row)
      for (let tries = 1; !(await this.tryPut(row, options)); tries++) {
        if (tries >= TRIES_MAX)
          throw new RingKvError('NO_QUORUM', 'the response was lost repeatedly')
      }
      this.counts.stored++
      if (this.options.hasUniqueKeys !== true) this.seen.add(keyspace, key, record.line)
      this.finish(number, record.size)
    } catch (error) {
      if (error instanceof RingKvError && BAD_ROW.has(error.code)) {
        this.badLine(number, record, error)
      } else this.failure ??= loadFailure(error, { before: `line ${record.line}: ` })
    }
  }

  /**
   * Puts the row. Returns false if the put was definitely not applied, so that it is safe to retry.
   */
  private async tryPut(row: LoadRow, options: PutOptions): Promise<boolean> {
    try {
      await this.target.put(row.key, row.value, options)
      return true
    } catch (error) {
      if (hasCode(error, 'OVERLOADED') && !this.mustEnd) {
        await pause(BUSY_PAUSE_MS)
        return this.tryPut(row, options)
      }
      if (!isOutcomeUnknown(error)) throw error
      const outcome = await resolveOutcome(this.target, error.details)
      if (outcome === 'unknown') {
        this.unresolved.push(error.details)
        throw error
      }
      return outcome === 'committed'
    }
  }

  private badLine(number: number, { line, size }: InputRecord, error: unknown): void {
    this.counts.bad++
    this.options.onBadLine(line, error, number)
    this.finish(number, size)
    if (this.counts.bad > this.options.errorsMax) {
      this.failure ??= new Error(`aborted: more than ${this.options.errorsMax} lines are invalid`)
    }
  }

  private finish(number: number, size: number): void {
    this.counts.bytes += size
    this.done.add(number)
    while (this.done.delete(this.lastDoneLine + 1)) this.lastDoneLine++
  }

  private ended(size: number): void {
    this.inFlight--
    this.bytesInFlight -= size
    this.wake?.()
  }

  private async waitForCapacity(): Promise<void> {
    while (
      !this.mustEnd &&
      (this.inFlight >= this.options.inFlight ||
        (this.bytesInFlight > BYTES_IN_FLIGHT && this.inFlight > 0))
    ) {
      await this.change()
    }
  }

  private change(): Promise<void> {
    return new Promise((resolve) => {
      this.wake = () => {
        this.wake = undefined
        resolve()
      }
    })
  }
}

/** Returns `over` if the operation can no longer be applied and its outcome has expired. */
export async function resolveOutcome(
  target: Pick<PutTarget, 'resolve'>,
  operation: UnresolvedOperation,
): Promise<'committed' | 'aborted' | 'over' | 'unknown'> {
  try {
    const { outcome } = await target.resolve(operation)
    return outcome === 'committed' ? 'committed' : 'aborted'
  } catch (error) {
    return hasCode(error, 'OUTCOME_EXPIRED') ? 'over' : 'unknown'
  }
}

/** The error that aborts a load: the exit code of its cause, and text around the message. */
export function loadFailure(error: unknown, { before = '', after = '' }): CliError {
  const message = isOutcomeUnknown(error) ? unknownOutcomeText(error.message) : messageOf(error)
  return new CliError(exitCodeOf(error), before + message + after)
}
