/**
 * The gRPC handlers of a simulated node, called through the real codecs but without a socket. As
 * with gRPC, a call fails without an error code unless its response arrives before its deadline.
 */
import { EventEmitter } from 'node:events'
import { Duplex } from 'node:stream'
import { Metadata, type ServiceError } from '@grpc/grpc-js'
import { contiguous } from '../../../src/base/gather-list.ts'
import type { Frame } from '../../../src/net/grpc/frame-builder.ts'
import { ADMIN_SERVICE, KV_SERVICE, type Method } from '../../../src/net/grpc/services.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import { kvService } from '../../../src/server/services/grpc/kv-service.ts'
import { codedError, RawSession } from '../../e2e/harness/raw-client.ts'
import { testWork } from '../../server/flow/scheduling/support.ts'
import { serviceOptions, testIntake } from '../../server/services/intake/support.ts'
import type { RigNode } from './rig-node.ts'
import type { NodeTime } from './rig-time.ts'

/** How long a response takes to reach the caller. */
const TRANSIT_MS = 10
const CALLER = { metadata: new Metadata(), getPeer: () => 'rig', sendMetadata: () => undefined }

export class RigGrpc {
  private readonly time: NodeTime
  private readonly timeoutMs: number
  private readonly handlers = new Map<string, (call: object, callback?: unknown) => void>()
  private session: RawSession | undefined

  constructor({ node, time }: RigNode, timeoutMs: number) {
    this.time = time
    this.timeoutMs = timeoutMs
    const clocks = { clock: time, scheduler: time }
    const intake = testIntake({ ...clocks, work: testWork({ scheduler: time }) })
    const kv = kvService(node.requests.gateway, serviceOptions(intake))
    for (const [service, handlers] of [
      [KV_SERVICE, kv],
      [ADMIN_SERVICE, adminService(node, clocks)],
    ] as const) {
      for (const [name, { path }] of Object.entries(service))
        this.handlers.set(path, handlers[name as never])
    }
  }

  /** Makes a unary call. */
  call<Request, Response>(
    method: Method<Request, Response>,
    request: object,
    timeoutMs = this.timeoutMs,
  ): Promise<Response> {
    return this.within(timeoutMs, (resolve, fail) => {
      const done = (error: ServiceError | null, response: Response): void => {
        if (error !== null) fail(error)
        else resolve(method.responseDeserialize(method.responseSerialize(response)))
      }
      this.handlers.get(method.path)!(this.newCall(method, request, timeoutMs), done)
    })
  }

  /** Reads a stream to its end, and discards its responses. */
  readStream<Request, Response>(method: Method<Request, Response>, request: object) {
    return this.within(this.timeoutMs, (end, fail) => {
      const call = this.newCall(method, request, this.timeoutMs).on('error', fail)
      const write = (_response: unknown, sent: () => void) => this.time.after(0, sent)
      this.handlers.get(method.path)!(Object.assign(call, { write, end }))
    })
  }

  /** Sends a request on a session. */
  request(body: wire.Request.$Properties): Promise<wire.Response.$Properties> {
    const { timeoutMs } = this
    const session = (this.session ??= this.openSession())
    return this.within(timeoutMs, (resolve) => {
      void session.request({ ...body, timeoutMs }).then(resolve)
    })
  }

  private openSession(): RawSession {
    const endOf = (other: () => Duplex): Duplex =>
      new Duplex({
        objectMode: true,
        read: () => undefined,
        write: (frame: Frame, _encoding, written) => {
          other().push(Buffer.from(contiguous(frame)))
          written()
        },
      })
    const client: Duplex = endOf(() => server)
    const server: Duplex = endOf(() => client)
    this.handlers.get(KV_SERVICE.Session.path)!(Object.assign(server, CALLER))
    return new RawSession(client as never).hello()
  }

  private newCall<Request, Response>(
    method: Method<Request, Response>,
    request: object,
    timeoutMs: number,
  ): EventEmitter {
    const deadline = this.time.wallMicros() / 1000 + timeoutMs
    return Object.assign(new EventEmitter(), CALLER, {
      request: method.requestDeserialize(method.requestSerialize(request as Request)),
      getDeadline: () => deadline,
    })
  }

  private within<Result>(
    timeoutMs: number,
    start: (resolve: (result: Result) => void, fail: (error: ServiceError) => void) => void,
  ): Promise<Result> {
    const { time } = this
    return new Promise((resolve, reject) => {
      time.after(timeoutMs, () => reject(new Error('no response before the deadline')))
      start(
        (result) => time.after(TRANSIT_MS, () => resolve(result)),
        (error) => time.after(TRANSIT_MS, () => reject(codedError(error) ?? error)),
      )
    })
  }
}
