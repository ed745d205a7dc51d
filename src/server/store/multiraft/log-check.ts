/**
 * Startup checks that the Raft log and the storage engine are consistent with each other.
 *
 * A log that has lost its tail looks the same as one whose last write was torn. Each engine batch
 * therefore records how many log frames were durable at that time. A log with fewer frames has lost
 * acknowledged entries or votes, and the node must not start on it. Conversely, the engine may have
 * lost rows that the truncated log can no longer replay.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../../base/bytes.ts'
import type { FatalError } from '../../../base/errors.ts'
import type { ShardId } from '../../../base/ids.ts'
import type { LogPosition } from '../../../raft/log.ts'
import { LOG_MARK_KEY } from '../../../shard/rows/keys.ts'
import type { Engine } from '../../../storage/engine.ts'
import { rowsMissing } from '../../../storage/log-errors.ts'
import type { RaftLog } from '../../../storage/raft-log.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'

const FORMAT = 1

/** Adds the number of durable log frames to the batch. */
export function putLogMark(batch: WriteBatch, raftLog: Pick<RaftLog, 'durableFrames'>): void {
  const writer = new ByteWriter(16)
  batch.put(LOG_MARK_KEY, writer.u8(FORMAT).varint(raftLog.durableFrames).finish())
}

/** @throws FatalError `log-corrupt` if the log has fewer frames than the engine has recorded */
export async function checkLogEnd(engine: Engine, raftLog: RaftLog): Promise<void> {
  const row = await engine.get(LOG_MARK_KEY)
  if (row === undefined) return
  const recorded = readFrames(row)
  const { durableFrames } = raftLog
  if (durableFrames >= recorded) return
  throw raftLog.corruptionError(
    `it ends at frame ${durableFrames}, but frame ${recorded} had been durable`,
  )
}

/**
 * Checks that a shard's log continues from its state in the engine, which covers the entries up to
 * `applied`.
 * @throws FatalError `log-corrupt` or, when rows are missing, `data-directory-unusable`
 */
export function checkShardLog(raftLog: RaftLog, shard: ShardId, applied: LogPosition): void {
  const log = raftLog.shard(shard)
  const first = log.firstIndex()
  const last = log.lastIndex()
  const { index } = applied
  if (first > index + 1) {
    throw rowsMissing(
      raftLog.directory,
      `the rows of shard ${shard} end at entry ${index}, but its log starts at entry ${first}`,
    )
  }
  if (last < index) {
    throw raftLog.corruptionError(
      `the log of shard ${shard} ends at entry ${last}, and entry ${index} was applied`,
    )
  }
  const term = log.term(index)
  if (term !== applied.term) {
    throw raftLog.corruptionError(
      `entry ${index} of shard ${shard} has term ${term}, but the applied entry had term ${applied.term}`,
    )
  }
  const hardStateTerm = log.hardState().term
  const lastTerm = log.term(last)
  if (typeof lastTerm === 'number' && hardStateTerm < lastTerm) {
    throw raftLog.corruptionError(
      `the hard state of shard ${shard} has term ${hardStateTerm}, but its last entry has term ${lastTerm}`,
    )
  }
}

/** The error for a shard that has applied entries in the engine, but no log. */
export function logOfShardMissing(raftLog: RaftLog, shard: ShardId, index: number): FatalError {
  return raftLog.corruptionError(
    `the log of shard ${shard} is missing, but its entry ${index} was applied`,
  )
}

/** The error for a shard that has a log, but not the state that the log starts from. */
export function rowsOfShardMissing(raftLog: RaftLog, shard: ShardId): FatalError {
  return rowsMissing(raftLog.directory, `shard ${shard} has a log, but no state in the engine`)
}

function readFrames(row: Uint8Array): number {
  const reader = new ByteReader(row)
  const format = reader.u8()
  if (format !== FORMAT) throw new MalformedBytes(`unknown log mark format ${format}`)
  const frames = reader.varint()
  reader.expectEnd()
  return frames
}
