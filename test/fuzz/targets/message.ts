import type { MessageType } from '../../../src/net/wire/protobuf.ts'
import type { Decoder, Target } from '../target.ts'
import { randomMessage } from '../wire-message.ts'

/**
 * A fuzz target for a protobuf message and its codec. The protobuf library rejects bytes that are
 * not such a message, and gRPC and the streams treat its errors as invalid input.
 */
export function message<Message>(
  type: string,
  codec: Pick<MessageType<never, Message>, 'decode'>,
  covers: readonly Decoder[],
  read: (message: Message) => unknown,
): Target {
  return {
    name: `message ${type}`,
    covers,
    form: 'bytes',
    sample: (random) => randomMessage(type, random),
    decode: (bytes) => {
      let decoded: Message
      try {
        decoded = codec.decode(bytes)
      } catch {
        return undefined
      }
      return read(decoded)
    },
  }
}
