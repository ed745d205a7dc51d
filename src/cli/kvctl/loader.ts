/**
 * Loads rows with many puts under way at once. It knows up to which line everything is stored, so
 * that an interrupted load can go on there.
 *
 * The last line of a key wins. So lines of one key go one by one, each after the one before has
 * ended. A put whose answer was lost is resolved first, since it could still happen after a later
 * line. If it cannot be resolved, the load ends and names the put in `unresolved`. The next load
 * begins by resolving it.
 *
 * A line that is wrong is reported and passed over. A put that the cluster is too busy for is tried
 * until it has time. One that fails because the cluster cannot be reached ends the load.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { RingKvError } from '../../base/errors.ts'
import type { Key } from '../../base/ids.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../../client/wire/errors.ts'
import type { PutOptions } from '../../client/index.ts'
import { toKey, type KeyInput } from '../../client/wire/keys.ts'
import type { Value } from '../../client/wire/values.ts'
import { exitCodeOf } from './exit.ts'
import type { InputRecord } from './load/record.ts'
import type { LoadRow } from './load/row.ts'

/** What the loader needs of a client. */
export interface PutTarget {
  put(key: KeyInput, value: Value, options: PutOptions): Promise<unknown>
  /** Makes sure that the operation has happened, or never will. */
  resolve(operation: UnresolvedOperation): Promise<{ readonly outcome: string }>
}

/** A line whose put is under way or waits for its turn. */
interface Line {
  /** Counts records, from 1. */
  readonly number: number
  readonly record: InputRecord
  readonly row: LoadRow
  readonly key: Key
}

export interface LoaderOptions {
  /** Puts under way at once. */
  readonly inFlight: number
  /** Wrong lines that are passed over before the load ends. */
  readonly errorsMax: number
  /** Microseconds since 1970. */
  readonly now: () => number
  readonly onBadLine: (line: number, error: unknown) => void
}

/** Bytes of lines under way at once; large values must not pile up. */
const BYTES_IN_FLIGHT = 8 << 20
/** How often one line is put if each answer is lost and the put did not happen. */
const TRIES_MAX = 3
/** How long the cluster is left alone with a row that it was too busy for. */
const BUSY_PAUSE_MS = 100

export interface LoadCounts {
  /** Rows stored. */
  stored: number
  /** Lines that were wrong. */
  bad: number
  /** Rows whose expiry has passed. They are not put: that would delete the stored value. */
  expired: number
  /** Bytes of the lines that are done, line ends included. */
  bytes: number
}

/** Error codes that say that this row cannot be stored, while others can. */
const BAD_ROW: ReadonlySet<string> = new Set(['KEY_INVALID', 'VALUE_TOO_LARGE', 'INVALID_ARGUMENT'])

export class Loader {
  readonly counts: LoadCounts = { stored: 0, bad: 0, expired: 0, bytes: 0 }
  /** Puts that may still happen although the load has ended. */
  readonly unresolved: UnresolvedOperation[] = []
  private readonly target: PutTarget
  private readonly options: LoaderOptions
  private readonly done = new Set<number>()
  /** By key: the lines that wait because a put of their key is under way. */
  private readonly waiting = new Map<Key, Line[]>()
  private lowLine: number
  private underWay = 0
  private bytesUnderWay = 0
  private failure: unknown = undefined
  private wake: (() => void) | undefined
  private stopping = false

  /** Lines up to `skipLines` are passed over: they were stored before. */
  constructor(target: PutTarget, skipLines: number, options: LoaderOptions) {
    this.target = target
    this.options = options
    this.lowLine = skipLines
  }

  /** Every line up to this one (counted from 1) is done. */
  get doneThrough(): number {
    return this.lowLine
  }

  /** Takes no further line; `run` ends when the puts under way have ended. */
  stop(): void {
    this.stopping = true
    this.wake?.()
  }

  /** Throws the error of a put that ended the load. */
  async run(records: AsyncIterable<InputRecord>): Promise<void> {
    const skip = this.lowLine
    let number = 0
    try {
      for await (const record of records) {
        number++
        if (number <= skip) {
          this.counts.bytes += record.size
          continue
        }
        await this.room()
        if (this.mustEnd) break
        this.start(number, record)
      }
    } catch (error) {
      this.failure ??= error
    }
    while (this.underWay > 0) await this.change()
    if (this.failure !== undefined) throw this.failure as Error
  }

  private get mustEnd(): boolean {
    return this.stopping || this.failure !== undefined
  }

  private start(number: number, record: InputRecord): void {
    let line: Line
    try {
      const row = record.parse()
      const isExpired = row !== undefined && row.expiry > 0 && row.expiry <= this.options.now()
      if (row === undefined || isExpired) {
        if (isExpired) this.counts.expired++
        this.finish(number, record.size)
        return
      }
      line = { number, record, row, key: toKey(row.key) }
    } catch (error) {
      this.badLine(number, record, error)
      return
    }
    this.underWay++
    this.bytesUnderWay += record.size
    const behind = this.waiting.get(line.key)
    if (behind === undefined) void this.putLines(line)
    else behind.push(line)
  }

  /** Puts the line, and then those of its key that have come meanwhile. */
  private async putLines(first: Line): Promise<void> {
    const behind: Line[] = []
    this.waiting.set(first.key, behind)
    for (let line: Line | undefined = first; line !== undefined; line = behind.shift()) {
      // After a failure nothing more is sent: an earlier put of this key may be the one that
      // failed.
      if (this.failure === undefined) await this.putLine(line)
      this.ended(line.record.size)
    }
    this.waiting.delete(first.key)
  }

  private async putLine({ number, record, row }: Line): Promise<void> {
    const { expiry, ttlMs, keyspace } = row
    const options = {
      ...(expiry === 0 ? {} : { expiry }),
      ...(ttlMs === 0 ? {} : { ttlMs }),
      ...(keyspace === undefined ? {} : { keyspace }),
    }
    try {
      for (let tries = 1; !(await this.happened(row, options)); tries++) {
        if (tries >= TRIES_MAX)
          throw new RingKvError('NO_QUORUM', 'answers were lost again and again')
      }
      this.counts.stored++
      this.finish(number, record.size)
    } catch (error) {
      if (error instanceof RingKvError && BAD_ROW.has(error.code)) {
        this.badLine(number, record, error)
      } else this.failure ??= new LoadFailure(record.line, error)
    }
  }

  /**
   * Puts the row. Returns false if the put did not happen and never will: the row may be put again.
   */
  private async happened(row: LoadRow, options: PutOptions): Promise<boolean> {
    try {
      await this.target.put(row.key, row.value, options)
      return true
    } catch (error) {
      if (error instanceof RingKvError && error.code === 'OVERLOADED' && !this.mustEnd) {
        await pause(BUSY_PAUSE_MS)
        return this.happened(row, options)
      }
      if (!isOutcomeUnknown(error)) throw error
      const outcome = await resolveOutcome(this.target, error.details!)
      if (outcome === 'unknown') {
        this.unresolved.push(error.details!)
        throw error
      }
      return outcome === 'committed'
    }
  }

  private badLine(number: number, { line, size }: InputRecord, error: unknown): void {
    this.counts.bad++
    this.options.onBadLine(line, error)
    this.finish(number, size)
    if (this.counts.bad > this.options.errorsMax) {
      this.failure ??= new Error(`more than ${this.options.errorsMax} lines are wrong: stopped`)
    }
  }

  private finish(number: number, size: number): void {
    this.counts.bytes += size
    this.done.add(number)
    while (this.done.delete(this.lowLine + 1)) this.lowLine++
  }

  private ended(size: number): void {
    this.underWay--
    this.bytesUnderWay -= size
    this.wake?.()
  }

  private async room(): Promise<void> {
    while (
      !this.mustEnd &&
      (this.underWay >= this.options.inFlight ||
        (this.bytesUnderWay > BYTES_IN_FLIGHT && this.underWay > 0))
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

/** `over`: the operation can no longer happen, and it is not known any more whether it did. */
export async function resolveOutcome(
  target: Pick<PutTarget, 'resolve'>,
  operation: UnresolvedOperation,
): Promise<'committed' | 'aborted' | 'over' | 'unknown'> {
  try {
    const { outcome } = await target.resolve(operation)
    return outcome === 'committed' ? 'committed' : 'aborted'
  } catch (error) {
    return error instanceof RingKvError && error.code === 'OUTCOME_EXPIRED' ? 'over' : 'unknown'
  }
}

/** The put of one line failed and with it the load. */
class LoadFailure extends Error {
  readonly exitCode: number

  constructor(line: number, error: unknown) {
    super(`line ${line}: ${error instanceof Error ? error.message : String(error)}`)
    this.exitCode = exitCodeOf(error)
  }
}
