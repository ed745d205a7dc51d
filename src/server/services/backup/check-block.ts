/**
 * Validates a block before any of it is proposed. Replicas store its versions without decoding
 * them, so a version that a later read or write could not handle must not get past this check.
 */
import { ByteWriter, MalformedBytes } from '../../../base/bytes.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyText, type Key } from '../../../base/ids.ts'
import { truncated } from '../../../base/text.ts'
import { WRITER_BYTES } from '../../../model/receipts.ts'
import { settingsProblem } from '../../../placement/state/settings.ts'
import { actorProblem, storeActor } from '../../../versions/actor.ts'
import { readReceipt } from '../../../versions/receipt.ts'
import { BLOCK_BYTES_MAX, RowCursor } from '../../../versions/row-block.ts'
import { isWellFormedValue } from '../../../versions/value-codec.ts'
import { greatestCounter } from '../../../versions/vector-clock.ts'
import { writeVersion } from '../../../versions/version-codec.ts'
import type { Version } from '../../../versions/version.ts'

/**
 * Sorts among other actors like any incarnation, because only the store's actor starts with `@`.
 */
const INCARNATION = ''
/** How far an offline edit's counter may be ahead of its version: a year, in microseconds. */
const COUNTER_AHEAD_MAX = 365 * 86_400_000_000
const AUTHOR_CHARS_MAX = 1024
const KEY_CHARS_MAX = 100

const scratch = new ByteWriter(4096)

/**
 * The settings `keyBytes` and `valueBytes` do not apply: they limit new writes, and a stored row
 * may be older than their current values.
 * @param asOf the restored moment, at which every row must be live
 * @throws RingKvError INVALID_ARGUMENT, KEY_INVALID
 */
export function checkBlock(block: Uint8Array, asOf: number, areReceipts = false): void {
  if (block.length > BLOCK_BYTES_MAX) {
    throw invalid(`a block has at most ${BLOCK_BYTES_MAX} bytes, this one has ${block.length}`)
  }
  const row = new RowCursor(block)
  try {
    while (row.next()) checkRow(row, asOf, areReceipts)
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    throw invalid(`the row at offset ${row.start} of the block is malformed: ${error.message}`)
  }
}

function checkRow(row: RowCursor, asOf: number, isReceipt: boolean): void {
  const key = (isReceipt ? row.key.slice(WRITER_BYTES) : row.key) as Key
  if (key === '') throw new MalformedBytes('a receipt has no key')
  const name = (): string => `key "${truncated(keyText(key), KEY_CHARS_MAX)}"`
  if (settingsProblem({ keyBytes: key.length }) !== undefined) {
    throw new RingKvError(
      'KEY_INVALID',
      `${name()} has ${key.length} bytes, more than any cluster can store`,
    )
  }
  if (row.timestamp === 0 || row.timestamp > asOf || !row.isLiveAt(asOf)) {
    throw invalid(`${name()} is not live at the restored moment, ${asOf}`)
  }
  const version = row.version(INCARNATION)
  if (version.editedSince !== undefined) throw new MalformedBytes('a row has no times of edits')
  if (version.recreatedAt !== undefined || version.pruned !== undefined) {
    throw new MalformedBytes('a row has no record of earlier versions')
  }
  if (isReceipt) readReceipt(version.value!)
  const problem = versionProblem(version)
  if (problem !== undefined) throw new MalformedBytes(problem)
  // Replicas must agree on the bytes, whether they store a version as it came or encode it again.
  // Copying the value decodes a long list, whose bytes would otherwise be written back unchecked.
  writeVersion(scratch.reset(), { ...version, value: { ...version.value! } }, INCARNATION)
  if (!scratch.view().equals(row.block.subarray(row.versionStart, row.end))) {
    throw new MalformedBytes('the version is not in its canonical encoding')
  }
}

function versionProblem({ clock, dot, author, timestamp, value }: Version): string | undefined {
  // Apply parses a document without validating it.
  if (value?.type === 'json' && !isWellFormedValue(value)) return 'its JSON is not canonical'
  if (Math.max(greatestCounter(clock), dot.counter) > timestamp + COUNTER_AHEAD_MAX) {
    return 'its clock is far ahead of its timestamp'
  }
  if (author.length > AUTHOR_CHARS_MAX) return 'its author is too long'
  const store = storeActor(INCARNATION)
  const names = [...clock.actors, dot.actor].filter((actor) => actor !== store)
  return names.map(actorProblem).find((problem) => problem !== undefined)
}
