/**
 * A gRPC server on which a failing call affects only itself, for every service that is added.
 *
 * grpc-js throws from a stream event when it cannot encode a status text, lets exceptions of stream
 * listeners reach the process, and hides those of handlers and serializers from the log.
 */
import type { EventEmitter } from 'node:events'
import {
  Server,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
  type ServerOptions,
  type ServiceDefinition,
  type UntypedHandleCall,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { FatalError } from '../../base/errors.ts'
import { asRingKvError, encodeError, statusOfError, type CallStatus } from '../wire/error-codec.ts'
import { statusDetails } from '../wire/status-details.ts'
import type { NetLog } from './net-log.ts'

/** `callback` is given for methods with a single response. */
type Handler = (call: EventEmitter, callback?: (failure: CallStatus) => void) => void

export class IsolatingServer extends Server {
  private readonly log: NetLog

  constructor(options: ServerOptions, log: NetLog) {
    super({ ...options, interceptors: [withSafeStatus, ...(options.interceptors ?? [])] })
    this.log = log
  }

  override addService(service: ServiceDefinition, handlers: UntypedServiceImplementation): void {
    const methods: Record<string, ServiceDefinition[string]> = {}
    const isolated: UntypedServiceImplementation = {}
    for (const [name, method] of Object.entries(service)) {
      const report = (error: unknown): void =>
        this.log({ kind: 'handler-failed', where: method.path, error })
      methods[name] = { ...method, responseSerialize: reporting(method.responseSerialize, report) }
      const handler = handlers[name] as Handler | undefined
      if (handler !== undefined) isolated[name] = isolate(handler, report) as UntypedHandleCall
    }
    super.addService(methods, isolated)
  }
}

/** Changes the call in place: a wrapper would add a cost to every message. */
const withSafeStatus = ((_method: unknown, call: ServerInterceptingCallInterface) => {
  const sendStatus = call.sendStatus.bind(call)
  call.sendStatus = (status) =>
    sendStatus(
      status.details === 'OK' ? status : { ...status, details: statusDetails(status.details) },
    )
  return call
}) as unknown as ServerInterceptor

/** grpc-js responds with INTERNAL when a serializer throws. */
function reporting(
  serialize: (message: unknown) => Buffer,
  report: (error: unknown) => void,
): (message: unknown) => Buffer {
  return (message) => {
    try {
      return serialize(message)
    } catch (error) {
      report(error)
      throw error
    }
  }
}

function isolate(handler: Handler, report: (error: unknown) => void): Handler {
  return (call, callback) => {
    const fail = (error: unknown, isEnded = false): void => {
      if (error instanceof FatalError) throw error
      report(error)
      const status = statusOfError(encodeError(asRingKvError(error)))
      if (callback !== undefined) callback(status)
      else if (!isEnded) call.emit('error', status)
    }
    if (callback === undefined) {
      const emit = call.emit.bind(call)
      call.emit = (event: string | symbol, ...values: unknown[]): boolean => {
        try {
          return emit(event, ...values)
        } catch (error) {
          // The first listener for errors is that of grpc-js, which ends the call.
          fail(error, event === 'error')
          return true
        }
      }
    }
    try {
      handler(call, callback)
    } catch (error) {
      fail(error)
    }
  }
}
