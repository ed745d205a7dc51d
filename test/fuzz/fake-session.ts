/** A server-side session without a network, which responds to every request immediately. */
import { EventEmitter } from 'node:events'
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { contiguous } from '../../src/base/gather-list.ts'
import type { Frame } from '../../src/net/grpc/frame-builder.ts'
import type { Scheduler } from '../../src/base/clock.ts'
import { serveSession } from '../../src/server/services/grpc/session-server.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { serviceOptions, testIntake } from '../server/services/intake/support.ts'

const HELLO = Buffer.from(
  wire.ClientFrame.encode({ hello: { client: Buffer.alloc(16, 7), actor: 'ada' } }).finish(),
)

export class FakeSession {
  private readonly call = new FakeCall()
  private readonly planned: (() => void)[] = []

  constructor() {
    const plan = (run: () => void): void => {
      this.planned.push(run)
    }
    const never = () => ({ cancel: () => undefined })
    const scheduler: Scheduler = { afterTurn: plan, endOfTurn: plan, after: never, every: never }
    serveSession(
      this.call as unknown as ServerDuplexStream<Buffer, Buffer>,
      {
        opened: () => undefined,
        closed: () => undefined,
        request: (from, { id }) => from.respond(id, { written: {} }),
      },
      serviceOptions(testIntake({ scheduler })),
    )
  }

  /** Feeds the frame to the session both before and after its hello. */
  receive(frame: Buffer): void {
    for (const each of [frame, HELLO, frame]) this.call.emit('data', each)
    for (const run of this.planned.splice(0)) run()
    for (const frame of this.call.written) wire.ServerFrame.decode(frame)
  }
}

class FakeCall extends EventEmitter {
  readonly written: Buffer[] = []

  getPeer(): string {
    return 'fuzz'
  }

  sendMetadata(): void {
    // There is no peer.
  }

  isPaused(): boolean {
    return false
  }

  write(frame: Frame): boolean {
    this.written.push(contiguous<Buffer>(frame))
    return true
  }
}
