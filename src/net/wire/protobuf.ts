/**
 * The only file that imports the generated protobuf code of src/gen; all others import `wire` from
 * here. It gives the generated reader and writer the exact 64-bit integers of protobuf-integers.ts,
 * and makes the encoders round the fields that estimates.ts lists.
 *
 * Decoded `bytes` fields are views into their frame: code that keeps one after the frame is handled
 * must copy it. Decoded messages have every field set (defaults included) and a oneof's name in its
 * own field.
 */
import type protobuf from 'protobufjs/minimal.js'
import { Reader, wire, Writer } from '../../gen/ringkv.js'
import { roundEstimatesIn } from './estimates.ts'
import { READER_METHODS, WRITER_METHODS } from './protobuf-integers.ts'

Object.assign(Reader.prototype, READER_METHODS)
Object.assign(Writer.prototype, WRITER_METHODS)
roundEstimatesIn(wire)

export { wire, Writer as WireWriter } from '../../gen/ringkv.js'

/** The static methods of every generated message class. */
export interface MessageType<Properties, Message> {
  encode(message: Properties, writer?: protobuf.Writer): protobuf.Writer
  decode(bytes: Uint8Array | protobuf.Reader, length?: number): Message
}

export type WireReader = Reader

/** A reader over one frame; `bytes` fields read from it are views. */
export function wireReader(frame: Uint8Array): WireReader {
  return Reader.create(frame)
}

/** The reader's next `uint64`. It is a number here, although the library declares another type. */
export function readUint64(reader: WireReader): number {
  return reader.uint64() as unknown as number
}

/** A scratch writer that a large message has grown beyond this is dropped. */
const SCRATCH_BYTES_MAX = 1 << 20

let scratch = new Writer()

/**
 * Encodes one message into its own, exactly sized buffer. Encoding uses a shared scratch buffer
 * that keeps its size, which avoids regrowing it for every message.
 */
export function encodeMessage<Properties>(
  type: Pick<MessageType<Properties, unknown>, 'encode'>,
  message: Properties,
): Buffer {
  const writer = scratch
  writer.pos = 0
  try {
    return type.encode(message, writer).finish() as Buffer
  } catch (error) {
    // A message that failed half-way leaves the writer in a broken state.
    scratch = new Writer()
    throw error
  } finally {
    if (writer.buf.length > SCRATCH_BYTES_MAX) scratch = new Writer()
  }
}
