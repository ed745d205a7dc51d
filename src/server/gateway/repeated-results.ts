/**
 * Reconstructs the results of a committed transaction for a deduplicated retry. The outcome record
 * has the commit timestamp and the outcome of each write, but no values. The values are recomputed
 * from MVCC reads just before and at the commit timestamp, so later versions of a row are never
 * visible.
 *
 * The response either equals the original byte for byte or reports that the results are no longer
 * available. That happens when the history has been garbage collected, or when an intermediate
 * value between two writes to one key cannot be computed from the stored versions.
 */
import { RingKvError } from '../../base/errors.ts'
import { timestamp, type OperationId, type Timestamp } from '../../base/ids.ts'
import type { TransactOperation, WriteOperation } from '../../shard/messages/command.ts'
import type { ReadRow } from '../../shard/messages/request.ts'
import type { Participant, ParticipantResponse, WriteResult } from '../../txn/types.ts'
import { editValue } from '../../versions/operations.ts'
import type { Value } from '../../versions/value.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import type { GatewayContext } from './context.ts'
import { keysByKeyspace, locatedKey, partsOf, type Located } from './parts.ts'
import { readKeys } from './read-keys.ts'
import { expectReply } from './replies.ts'
import { isWrite, resultsOf, type Rows } from './transaction-answers.ts'

type Results = readonly (WriteResult | ReadRow)[]
type Outcomes = readonly WriteOutcome[]
/**
 * Why the results are unavailable: they cannot be reconstructed, or they exceed the response size
 * limit.
 */
type Lost = 'forgotten' | 'too-large'

export interface Happened {
  readonly id: OperationId
  readonly at: Timestamp
  /** Empty for a one-phase commit. */
  readonly participants: readonly Participant[]
  /** The operations of the branch that ran. */
  readonly operations: readonly TransactOperation[]
  readonly deadlineMs: number
}

export class RepeatedResults {
  private readonly context: GatewayContext
  private readonly happened: Happened

  constructor(context: GatewayContext, happened: Happened) {
    this.context = context
    this.happened = happened
  }

  /**
   * @param recorded the outcome of each write, in order; undefined = query the shards for them
   * @throws RingKvError KEYSPACE_UNKNOWN
   */
  rebuild(recorded: Outcomes | undefined, done: (results: Results | Lost) => void): void {
    const writes = this.happened.operations.filter(isWrite)
    const found = (outcomes: Outcomes | undefined): void => {
      if (outcomes?.length !== writes.length) done('forgotten')
      else this.readAgain(outcomes, done)
    }
    if (recorded !== undefined) found(recorded)
    else if (!writes.some(isCompared)) found(writes.map(() => 'APPLIED'))
    else this.askOutcomes(writes, found)
  }

  /** Queries the shards that own the writes for their recorded outcomes. */
  private askOutcomes(
    writes: readonly WriteOperation[],
    done: (outcomes: Outcomes | undefined) => void,
  ): void {
    const { id, participants, deadlineMs } = this.happened
    const parts = partsOf(this.context, [], [], writes)
    const outcomes = new Array<WriteOutcome | undefined>(writes.length).fill(undefined)
    let open = parts.length
    for (const { participant, positions } of parts) {
      const { token } = participant
      this.context.router.send({
        token,
        command: { kind: 'resolve', id, participants, tokens: [token] },
        read: undefined,
        deadlineMs,
        resent: true,
        step: false,
        done: (result) => {
          const reply = expectReply(result, 'participant')
          const answer = reply instanceof RingKvError ? undefined : reply.response
          placeOutcomes(outcomes, positions, outcomesOf(answer))
          if (--open > 0) return
          done(outcomes.includes(undefined) ? undefined : (outcomes as Outcomes))
        },
      })
    }
  }

  private readAgain(outcomes: Outcomes, done: (results: Results | Lost) => void): void {
    const { operations, at, participants } = this.happened
    this.readRows(timestamp(at - 1), neededBefore(operations, outcomes), (before) => {
      if (before === 'too-large') {
        done(before)
        return
      }
      this.readRows(at, neededAfter(operations, outcomes), (after) => {
        if (after === 'too-large') {
          done(after)
          return
        }
        const written = writtenAgain(this.happened, outcomes, before, after)
        if (written === undefined) done('forgotten')
        else if (participants.length > 0) {
          done(severalShards(operations, written, before, at) ?? 'forgotten')
        } else done(oneShard(operations, written, before, after) ?? 'forgotten')
      })
    })
  }

  /** Rows that cannot be read are missing from the result. */
  private readRows(
    at: Timestamp,
    wanted: readonly Located[],
    done: (rows: Rows | 'too-large') => void,
  ): void {
    const rows = new Map<string, ReadRow>()
    const byKeyspace = keysByKeyspace(wanted)
    let open = byKeyspace.size
    let isTooLarge = false
    if (open === 0) done(rows)
    for (const [keyspace, keys] of byKeyspace) {
      const read = { kind: 'get', keyspace, keys: [...keys], at } as const
      readKeys(this.context, read, this.happened.deadlineMs, (found) => {
        if ('rows' in found) {
          for (const row of found.rows) rows.set(locatedKey(keyspace, row.key), row)
        } else if (found.error.code === 'ANSWER_TOO_LARGE') isTooLarge = true
        if (--open === 0) done(isTooLarge ? 'too-large' : rows)
      })
    }
  }
}

/** The outcome of each write; undefined if the shard has no record of the transaction. */
function outcomesOf(answer: ParticipantResponse | undefined): Outcomes | undefined {
  if (answer?.kind === 'committed') return answer.outcomes
  return answer?.kind === 'prepared' ? answer.results.map(({ outcome }) => outcome) : undefined
}

/**
 * Copies one shard's outcomes into the transaction's list.
 * @param positions the indexes of the writes whose keys the shard owns now
 * @param found one outcome for each write that the shard owned at commit time
 */
function placeOutcomes(
  outcomes: (WriteOutcome | undefined)[],
  positions: readonly number[],
  found: Outcomes | undefined,
): void {
  if (found === undefined) return
  const isWhole = found.length === outcomes.length
  const isPart = found.length === positions.length
  // After a split, the record covers more writes than the shard still owns, and does not identify
  // them.
  const isUniform = found.every((outcome) => outcome === 'APPLIED')
  positions.forEach((position, i) => {
    if (isPart) outcomes[position] = found[i]
    else if (isWhole) outcomes[position] = found[position]
    else if (isUniform && found.length > positions.length) outcomes[position] = 'APPLIED'
  })
}

/** The keys to read before the commit: those of gets, and the inputs of computed values. */
function neededBefore(operations: readonly TransactOperation[], outcomes: Outcomes): Located[] {
  const later = laterWrites(operations)
  let write = 0
  return operations.filter((operation, i) => {
    if (operation.op === 'get') return true
    return returnsValue(operation, outcomes[write++]!) && later[i]!
  })
}

/**
 * The keys to read at the commit timestamp: those whose last write returns a value, may be a
 * duplicate, or is followed by a get.
 */
function neededAfter(operations: readonly TransactOperation[], outcomes: Outcomes): Located[] {
  const later = laterWrites(operations)
  let write = 0
  return operations.filter((operation, i) => {
    if (operation.op === 'get') return !later[i]!
    const isWanted = returnsValue(operation, outcomes[write++]!) || mayBeDuplicate(operation)
    return isWanted && !later[i]!
  })
}

/** For each operation, whether a later operation writes its key. */
function laterWrites(operations: readonly TransactOperation[]): boolean[] {
  const written = new Set<string>()
  const later = new Array<boolean>(operations.length).fill(false)
  for (let i = operations.length - 1; i >= 0; i--) {
    const operation = operations[i]!
    const name = locatedKey(operation.keyspace, operation.key)
    later[i] = written.has(name)
    if (isWrite(operation)) written.add(name)
  }
  return later
}

/** A key's value partway through the transaction; `lost` = it cannot be computed. */
type Passing = Value | 'absent' | 'lost'

/** The result of each write as in the original response; undefined if any of them is unknown. */
function writtenAgain(
  { operations, participants, at }: Happened,
  outcomes: Outcomes,
  before: Rows,
  after: Rows,
): WriteResult[] | undefined {
  const passing = new Map<string, Passing>()
  const later = laterWrites(operations)
  const written: WriteResult[] = []
  for (const [i, operation] of operations.entries()) {
    if (operation.op === 'get') continue
    const outcome = outcomes[written.length]!
    const name = locatedKey(operation.keyspace, operation.key)
    const value = valueAfter(operation, passing.get(name) ?? valueIn(before.get(name)))
    passing.set(name, value)
    const row = after.get(name)
    if (!returnsValue(operation, outcome)) {
      // For a write that had already been applied, a one-phase commit returns the original
      // timestamp.
      const isOld = participants.length === 0 && mayBeDuplicate(operation)
      if (isOld && (row === undefined || later[i]!)) return undefined
      written.push({ outcome, timestamp: isOld ? row!.timestamp : at, value: undefined })
      continue
    }
    const kept = later[i]! ? value : row?.timestamp === at ? valueIn(row) : 'lost'
    if (kept === 'lost' || kept === 'absent') return undefined
    written.push({ outcome, timestamp: at, value: kept })
  }
  return written
}

function valueIn(row: ReadRow | undefined): Passing {
  return row === undefined ? 'lost' : (row.value ?? 'absent')
}

function valueAfter(operation: WriteOperation, passing: Passing): Passing {
  switch (operation.op) {
    case 'put':
      return isBlind(operation) && !operation.ifAbsent ? operation.value : 'lost'
    case 'delete':
      return isBlind(operation) ? 'absent' : 'lost'
    case 'increment':
    case 'append':
    case 'prepend':
    case 'remove': {
      if (passing === 'lost') return 'lost'
      const edited = editValue(passing === 'absent' ? undefined : passing, operation, Infinity)
      return edited.kind === 'edited' ? edited.value : 'lost'
    }
  }
}

function isBlind({ context, ownDots }: Extract<WriteOperation, { op: 'put' | 'delete' }>): boolean {
  return context.length === 0 && ownDots.length === 0
}

/** Whether the write carries a context, so that its outcome may be other than `APPLIED`. */
function isCompared(operation: WriteOperation): boolean {
  return (operation.op === 'put' || operation.op === 'delete') && !isBlind(operation)
}

/** Whether the write may have been applied earlier under another operation id. */
function mayBeDuplicate(operation: WriteOperation): boolean {
  return (operation.op === 'put' || operation.op === 'delete') && operation.ownDots.length > 0
}

function returnsValue({ op }: WriteOperation, outcome: WriteOutcome): boolean {
  return (op !== 'put' && op !== 'delete') || outcome === 'MERGED'
}

/**
 * As in the gateway's original response, a get returns the row before the commit, overlaid with the
 * transaction's own writes.
 */
function severalShards(
  operations: readonly TransactOperation[],
  written: readonly WriteResult[],
  before: Rows,
  at: Timestamp,
): Results | undefined {
  const isThere = (operation: TransactOperation): boolean =>
    isWrite(operation) || before.has(locatedKey(operation.keyspace, operation.key))
  return operations.every(isThere) ? resultsOf(operations, written, before, at) : undefined
}

/**
 * As in the shard's original reply, a get returns the complete stored row, even after the
 * transaction's own write.
 */
function oneShard(
  operations: readonly TransactOperation[],
  written: readonly WriteResult[],
  before: Rows,
  after: Rows,
): Results | undefined {
  const later = laterWrites(operations)
  const own = new Set<string>()
  let write = 0
  const results = operations.map((operation, i) => {
    const name = locatedKey(operation.keyspace, operation.key)
    if (isWrite(operation)) {
      own.add(name)
      return written[write++]
    }
    if (!own.has(name)) return before.get(name)
    // An intermediate value between two writes is not stored in any version.
    return later[i]! ? undefined : after.get(name)
  })
  return results.includes(undefined) ? undefined : (results as Results)
}
