/**
 * The binary encoding of commands and log entries (see docs/internals/formats.md). A gateway
 * encodes each command once. The leader appends those bytes unchanged to a header (`encodeBatch`),
 * and the resulting batch is the payload of a Raft entry.
 *
 * The decoders throw `MalformedBytes` for any malformed input. An entry written by a newer release
 * is not malformed: it stops the node, whose state would otherwise diverge from that of its peers.
 */
import { ByteReader, ByteWriter, MalformedBytes, UnknownKind } from '../../base/bytes.ts'
import { FatalError } from '../../base/errors.ts'
import { type Encoded } from '../../base/gather-list.ts'
import { COMMANDS_BY_NUMBER, definitionOf, hasExtension, isRecorded } from '../commands/index.ts'
import {
  EVALUATION_VERSION,
  type Batch,
  type Command,
  type KeyspaceRules,
  type Limits,
  type RecordedCommand,
} from '../messages/command.ts'
import { rulesOf } from '../../versions/evaluation-rules.ts'
import {
  policyNumber,
  policyOfNumber,
  readKeyspace,
  readList,
  readPartitionRule,
  readTimestamp,
  writeList,
  writePartitionRule,
} from '../rows/field-codecs.ts'

/** Layout version, the first byte of every entry. Format 2 added the quota state of keyspaces. */
export const BATCH_FORMAT = 2

/**
 * In place of a command's number: the hash of its request follows, and then the command. A prepare
 * has the hash in its branch instead.
 */
const REQUEST_HASH_PREFIX = 255
/** Directly before a command's number: the command ends with its extension. */
const EXTENSION_PREFIX = 254

const commandWriter = new ByteWriter(4096)
const batchWriter = new ByteWriter(65536)

/** A batch without its commands. */
export type BatchHeader = Omit<Batch, 'commands'>

/** The result refers to the command's large values, which only its entry needs a copy of. */
export function encodeCommandInParts(command: Command): Encoded {
  return writeCommand(command).finishInParts()
}

export function encodeCommand(command: Command): Buffer {
  return writeCommand(command).finish()
}

function writeCommand(command: Command): ByteWriter {
  const writer = commandWriter.reset()
  const definition = definitionOf(command)
  if (takesHashPrefix(command) && command.requestHash !== undefined)
    writer.u8(REQUEST_HASH_PREFIX).varint(command.requestHash)
  const extension = hasExtension(command) ? definition.extension : undefined
  if (extension !== undefined) writer.u8(EXTENSION_PREFIX)
  writer.u8(definition.number)
  definition.encode(writer, command)
  extension?.encode(writer, command)
  return writer
}

/** @throws MalformedBytes if the bytes are not exactly one command */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes)
  const command = readCommand(reader)
  reader.expectEnd()
  return command
}

/** Encodes an entry: `header`, followed by each command as `encodeCommand` returned it. */
export function encodeBatch(header: BatchHeader, commands: readonly Encoded[]): Buffer {
  const writer = batchWriter.reset()
  writer
    .u8(BATCH_FORMAT)
    .varint(header.writeTimestamp)
    .varint(header.readBound)
    .varint(header.rangeEpoch)
    .varint(header.evaluationVersion)
  writeLimits(writer, header.limits)
  if (rulesOf(header.evaluationVersion).limitsRewrites) writer.varint(header.rewriteBytes ?? 0)
  writeList(writer, header.keyspaces, writeKeyspaceRules)
  writer.varint(commands.length)
  for (const command of commands) writer.immutableBytes(command)
  return writer.finish()
}

/**
 * Decodes an entry. Byte strings in the commands are views of `bytes`, which must never be
 * overwritten.
 * @param newest the newest evaluation version that this release supports
 * @throws MalformedBytes if the bytes are not exactly one entry
 * @throws FatalError `format-unsupported` if only a newer release can evaluate the entry
 */
export function decodeBatch(bytes: Uint8Array, newest = EVALUATION_VERSION): Batch {
  const reader = new ByteReader(bytes)
  const format = reader.u8()
  if (format > BATCH_FORMAT) throw newerReleaseError('format', format, BATCH_FORMAT)
  if (format !== BATCH_FORMAT) throw new MalformedBytes(`unknown entry format ${format}`)
  const writeTimestamp = readTimestamp(reader)
  const readBound = readTimestamp(reader)
  const rangeEpoch = reader.varint()
  const evaluationVersion = reader.varint()
  // Check this first, because a newer version may contain commands that this release cannot decode.
  if (evaluationVersion > newest) {
    throw newerReleaseError('evaluation version', evaluationVersion, newest)
  }
  const limits = readLimits(reader)
  const rewriteBytes = rulesOf(evaluationVersion).limitsRewrites ? reader.varint() : 0
  const keyspaces = readList(reader, readKeyspaceRules)
  const commands = readList(reader, readDelimitedCommand)
  reader.expectEnd()
  const batch = {
    writeTimestamp,
    readBound,
    rangeEpoch,
    evaluationVersion,
    limits,
    keyspaces,
    commands,
  }
  return rewriteBytes === 0 ? batch : Object.assign(batch, { rewriteBytes })
}

function newerReleaseError(what: string, found: number, known: number): FatalError {
  return new FatalError(
    'format-unsupported',
    `the log contains an entry with ${what} ${found}, but this release supports only up to ${what} ${known}: ` +
      `install a RingKV release that supports ${what} ${found}, such as the one that the other nodes run, ` +
      'and restart this node; its data is intact',
  )
}

function readDelimitedCommand(reader: ByteReader): Command {
  const size = reader.varint()
  const end = reader.offset + size
  const command = readCommand(reader)
  if (reader.offset !== end)
    throw new MalformedBytes(`command does not match its declared size of ${size} bytes`)
  return command
}

function readCommand(reader: ByteReader): Command {
  const first = reader.u8()
  if (first !== REQUEST_HASH_PREFIX) return readNumbered(reader, first)
  const requestHash = reader.varint()
  const command = readNumbered(reader, reader.u8())
  if (!takesHashPrefix(command)) throw new MalformedBytes(`${command.kind} has a request hash`)
  return Object.assign(command, { requestHash })
}

function readNumbered(reader: ByteReader, first: number): Command {
  const number = first === EXTENSION_PREFIX ? reader.u8() : first
  const definition = COMMANDS_BY_NUMBER[number]
  if (definition === undefined) throw new UnknownKind(`command ${number}`)
  const command = definition.decode(reader)
  if (first !== EXTENSION_PREFIX) return command
  if (definition.extension === undefined) throw new UnknownKind(`extension of ${command.kind}`)
  return definition.extension.decode(reader, command)
}

function takesHashPrefix(command: Command): command is RecordedCommand {
  return isRecorded(command) && command.kind !== 'prepare'
}

function writeLimits(writer: ByteWriter, limits: Limits): void {
  writer
    .varint(limits.keyBytes)
    .varint(limits.valueBytes)
    .varint(limits.clockActors)
    .varint(limits.transactionOperations)
    .varint(limits.transactionBytes)
    .varint(limits.transactionParticipants)
    .varint(limits.clockMaxAheadMicros)
}

function readLimits(reader: ByteReader): Limits {
  return {
    keyBytes: reader.varint(),
    valueBytes: reader.varint(),
    clockActors: reader.varint(),
    transactionOperations: reader.varint(),
    transactionBytes: reader.varint(),
    transactionParticipants: reader.varint(),
    clockMaxAheadMicros: reader.varint(),
  }
}

function writeKeyspaceRules(writer: ByteWriter, rules: KeyspaceRules): void {
  writer.varint(rules.id)
  writePartitionRule(writer, rules.partition)
  writer.u8(policyNumber(rules.policy)).varint(rules.retentionMicros)
  const { full } = rules
  writer.bool(full !== undefined)
  if (full !== undefined) writer.utf8(full.name).varint(full.usedBytes).varint(full.quotaBytes)
}

function readKeyspaceRules(reader: ByteReader): KeyspaceRules {
  const id = readKeyspace(reader)
  const partition = readPartitionRule(reader)
  const policy = policyOfNumber(reader.u8())
  if (policy === undefined) throw new MalformedBytes('keyspace rules have no conflict policy')
  const retentionMicros = reader.varint()
  const full = reader.bool()
    ? { name: reader.utf8(), usedBytes: reader.varint(), quotaBytes: reader.varint() }
    : undefined
  return { id, partition, policy, retentionMicros, full }
}
