/** The fast path for the messages of long-lived gRPC streams. */
import type { MutantGroup } from '../mutant.ts'

const WHERE = 'src/net/grpc/direct-frames.ts'
const CAUGHT_BY = { tests: ['test/net/grpc/direct-frames.test.ts'] }

export const DIRECT_FRAMES: MutantGroup = {
  title: 'Streams',
  mutants: [
    {
      name: 'small-message-overtakes',
      rule: 'the messages of a stream are sent in order',
      where: WHERE,
      find: '!stream.closed && layers.isDrained()',
      put: '!stream.closed',
      caughtBy: CAUGHT_BY,
    },
    {
      name: 'kept-frame-overwritten',
      rule: 'a client reuses the buffer of a frame only if no receiver keeps a view of it',
      where: 'src/net/session/session-client.ts',
      find: 'if (isCopied) this.buffers.release(bytes)',
      put: 'this.buffers.release(bytes)',
      caughtBy: { tests: ['test/net/session/session.test.ts'] },
    },
    {
      name: 'paused-stream-delivers',
      rule: 'a paused stream delivers no message',
      where: WHERE,
      find: 'call.readableFlowing === true && call.readableLength === 0',
      put: 'call.readableLength === 0',
      caughtBy: CAUGHT_BY,
    },
    {
      name: 'message-body-read-as-message',
      rule: 'bytes within a message are never taken for a message of their own',
      where: 'src/net/grpc/grpc-internals.ts',
      find: 'decoder.readState === 0 && inner.isReadPending',
      put: 'inner.isReadPending',
      caughtBy: CAUGHT_BY,
    },
  ],
}
