/**
 * grpc-js decodes a request before any handler sees its call, and decoding is the costly step. A
 * service that is added here decodes only the requests that have passed a check.
 */
import {
  status,
  type sendUnaryData,
  type Server,
  type ServerUnaryCall,
  type ServiceDefinition,
  type StatusObject,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { messageOf } from '../../base/message-of.ts'
import { REQUESTS } from '../../gen/schema.js'
import { respondDirectly } from './direct-frames.ts'
import { EncodedResponse } from './services.ts'

export interface CheckedMethod {
  readonly name: string
  /** The name of the request's message type. */
  readonly requestType: string
}

/** A stream of requests has no `request`. Its handler decodes the frames. */
export type EncodedCall = ServerUnaryCall<Buffer | undefined, unknown>
export type Refusal = Partial<StatusObject>
/** Calls `done`, now or later, with a status to refuse the call, or with none to serve it. */
export type CallCheck = (
  call: EncodedCall,
  method: CheckedMethod,
  done: (refusal?: Refusal) => void,
) => void

type Handler = (call: EncodedCall, callback?: sendUnaryData<unknown>) => void

export function addCheckedService(
  server: Server,
  service: ServiceDefinition,
  handlers: UntypedServiceImplementation,
  check: CallCheck,
): void {
  const checked = Object.entries(service).map(([name, { path, requestDeserialize }]) => {
    const method = { name, requestType: REQUESTS[path] ?? '' }
    const handler = handlers[name] as Handler
    const serve: Handler = (call, callback) =>
      check(call, method, (problem) => {
        const refusal = problem ?? decodeInPlace(call, requestDeserialize)
        if (refusal === undefined) handler(call, callback && directly(call, callback))
        else if (callback === undefined) call.emit('error', refusal)
        else callback(refusal)
      })
    return [name, serve] as const
  })
  server.addService(withoutDecoding(service), Object.fromEntries(checked))
}

/** The service with requests that reach its handlers as bytes. */
export function withoutDecoding(service: ServiceDefinition): ServiceDefinition {
  const requestDeserialize = (bytes: Buffer): Buffer => bytes
  const methods = Object.entries(service)
  return Object.fromEntries(methods.map(([name, each]) => [name, { ...each, requestDeserialize }]))
}

/** Sends a response that is encoded already without the library's copy. */
function directly(call: EncodedCall, callback: sendUnaryData<unknown>): sendUnaryData<unknown> {
  return (error, response, trailer) => {
    if (response instanceof EncodedResponse) respondDirectly(call, response.bytes)
    else callback(error, response, trailer)
  }
}

function decodeInPlace(
  call: { request: unknown },
  decode: (bytes: Buffer) => unknown,
): Refusal | undefined {
  try {
    if (call.request !== undefined) call.request = decode(call.request as Buffer)
    return undefined
  } catch (error) {
    return { code: status.INTERNAL, details: `the request cannot be decoded: ${messageOf(error)}` }
  }
}
