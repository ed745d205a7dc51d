/**
 * The encoding of the outcome table's rows. An outcome row holds the records created by one log
 * entry, and a mark row holds one client's low-water mark.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import { ERROR_TABLE, errorCodeOfWire, type ErrorCode } from '../../base/errors.ts'
import type { Timestamp } from '../../base/ids.ts'
import type { Participant, RequestFacts } from '../../txn/types.ts'
import { OUTCOMES, type WriteOutcome } from '../../versions/version.ts'
import {
  readFinalBranch,
  readList,
  readMember,
  readTimestamp,
  writeBranch,
  writeList,
  writeParticipant,
} from '../rows/field-codecs.ts'
import { readParticipants } from '../rows/participant-lists.ts'

/** The recorded outcome of an operation id. */
export type Outcome =
  | (RequestFacts & {
      /** A single-shard write or transaction took effect at `at`. */
      readonly kind: 'applied'
      readonly at: Timestamp
      /** Which branch of a one-shot transaction ran; true for other operations. */
      readonly succeeded: boolean
      /** One per write, in order. */
      readonly outcomes: readonly WriteOutcome[]
    })
  | (RequestFacts & {
      /** This shard's part of a cross-shard transaction took effect at `at`. */
      readonly kind: 'committed'
      readonly at: Timestamp
      /** Which branch of a one-shot transaction this is; true for other transactions. */
      readonly succeeded: boolean
      readonly participants: readonly Participant[]
      readonly outcomes: readonly WriteOutcome[]
    })
  /**
   * An abort record: the operation will never take effect. Its message is replicated state (see
   * txn/stored-messages.ts).
   */
  | { readonly kind: 'rejected'; readonly code: ErrorCode; readonly message: string }

/** The replicated fields of a record, as written to rows and digests. */
export interface OutcomeView {
  readonly client: string
  readonly sequence: number
  readonly expiry: Timestamp
  readonly outcome: Outcome
  readonly forgotten: boolean
}

export interface Mark {
  /** The client has received the outcome of every sequence number below this one. */
  readonly mark: number
  /** The latest expiry of the client's ids. The mark is kept until then. */
  readonly greatestExpiry: Timestamp
}

const KINDS = ['applied', 'committed', 'rejected'] as const

const writer = new ByteWriter(4096)

export function encodeOutcomes(records: readonly OutcomeView[]): Buffer {
  writer.reset()
  const names = new Map<string, number>()
  for (const { client } of records) if (!names.has(client)) names.set(client, names.size)
  writeList(writer, [...names.keys()], (to, name) => to.latin1(name))
  writer.varint(records.length)
  for (const record of records) {
    writer.varint(names.get(record.client)!).varint(record.sequence).varint(record.expiry)
    writeOutcome(record.outcome, record.forgotten)
  }
  return writer.finish()
}

function writeOutcome(outcome: Outcome, forgotten: boolean): void {
  writer.u8(KINDS.indexOf(outcome.kind))
  switch (outcome.kind) {
    case 'applied':
      writeBranch(writer.varint(outcome.at), outcome)
      writeOutcomeList(outcome.outcomes)
      return
    case 'committed':
      writeBranch(writer.varint(outcome.at), outcome)
      writer.bool(forgotten)
      writeOutcomeList(outcome.outcomes)
      writeList(writer, outcome.participants, writeParticipant)
      return
    case 'rejected':
      writer.u8(ERROR_TABLE[outcome.code].wire).utf8(outcome.message)
  }
}

function writeOutcomeList(outcomes: readonly WriteOutcome[]): void {
  writeList(writer, outcomes, (to, outcome) => to.u8(OUTCOMES.indexOf(outcome)))
}

/** @throws MalformedBytes if the bytes are not an outcome row */
export function decodeOutcomes(bytes: Buffer): OutcomeView[] {
  const reader = new ByteReader(bytes)
  const names = readList(reader, (from) => from.latin1())
  const records = readList(reader, (from) => {
    const client = names[from.varint()]
    if (client === undefined)
      throw new MalformedBytes('an outcome refers to a client that is not in its row')
    const sequence = from.varint()
    const expiry = readTimestamp(from)
    return { client, sequence, expiry, ...readOutcome(from) }
  })
  reader.expectEnd()
  return records
}

function readOutcome(reader: ByteReader): Pick<OutcomeView, 'outcome' | 'forgotten'> {
  const kind = readMember(reader, KINDS, 'outcome')
  if (kind === 'rejected') {
    const code = errorCodeOfWire(reader.u8())
    return { outcome: { kind, code, message: reader.utf8() }, forgotten: false }
  }
  const at = readTimestamp(reader)
  const branch = readFinalBranch(reader)
  const forgotten = kind === 'committed' && reader.bool()
  const outcomes = readList(reader, (from) => readMember(from, OUTCOMES, 'write outcome'))
  if (kind === 'applied') return { outcome: { kind, at, ...branch, outcomes }, forgotten }
  const participants = readParticipants(reader)
  return { outcome: { kind, at, ...branch, outcomes, participants }, forgotten }
}

export function encodeMark({ mark, greatestExpiry }: Mark): Buffer {
  return writer.reset().varint(mark).varint(greatestExpiry).finish()
}

/** @throws MalformedBytes if the bytes are not a mark row */
export function decodeMark(bytes: Buffer): Mark {
  const reader = new ByteReader(bytes)
  const mark = reader.varint()
  const greatestExpiry = readTimestamp(reader)
  reader.expectEnd()
  return { mark, greatestExpiry }
}
