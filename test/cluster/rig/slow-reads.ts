/** Delays or fails some requests in every gateway, as the failover of their shards would. */
import sinon from 'sinon'
import { RingKvError } from '../../../src/base/errors.ts'
import { encodeError } from '../../../src/net/wire/error-codec.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { Gateway } from '../../../src/server/gateway/gateway.ts'
import type { RigTime } from './rig-time.ts'

/** Lasts until `sinon.restore()`. Returns the requests that were delayed. */
export function delayReads(
  time: RigTime,
  delayMs: number,
  isSlow: (request: wire.Request) => boolean,
): wire.Request[] {
  const delayed: wire.Request[] = []
  const stub = sinon.stub(Gateway.prototype, 'request')
  stub.callsFake(function (this: Gateway, from, request, ticket) {
    const run = (): void => stub.wrappedMethod.call(this, from, request, ticket)
    if (!isSlow(request)) run()
    else {
      delayed.push(request)
      time.after(delayMs, run)
    }
  })
  return delayed
}

/** Fails the chosen requests with `SNAPSHOT_TOO_OLD`, until `sinon.restore()`. */
export function loseSnapshots(isLost: (request: wire.Request) => boolean): void {
  const stub = sinon.stub(Gateway.prototype, 'request')
  stub.callsFake(function (this: Gateway, from, request, ticket) {
    const error = new RingKvError('SNAPSHOT_TOO_OLD', 'the snapshot is gone')
    if (isLost(request)) from.respond(request.id, { error: encodeError(error) })
    else stub.wrappedMethod.call(this, from, request, ticket)
  })
}
