/**
 * Two standard gRPC services besides RingKV's own: health (`grpc.health.v1`) for load balancers and
 * probes, and reflection, which lets tools like grpcurl discover the API of a running node.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { handleBidiStreamingCall, Server } from '@grpc/grpc-js'
import type * as reflection from '@grpc/reflection'
import type * as health from 'grpc-health-check'
import { wireReader } from '../wire/protobuf.ts'
import { addLazyService, type AddToServer } from './lazy-service.ts'

const load = createRequire(import.meta.url)

/**
 * Compiled by scripts/generate.mjs. Go and C++ tools reject the descriptors that protobufjs derives
 * at run time. This file is equally deep in `src/` and in `dist/`.
 */
const DESCRIPTOR_SET = new URL('../../../proto/descriptors.binpb', import.meta.url)

const KV_SERVICE_NAME = 'ringkv.v1.Kv'

const UNARY = { requestStream: false, responseStream: false }
const SERVER_STREAM = { requestStream: false, responseStream: true }
const BOTH_STREAM = { requestStream: true, responseStream: true }

export interface HealthSwitch {
  /** Whether this node accepts traffic: false during startup and graceful shutdown. */
  setServing(serving: boolean): void
}

/** Adds both services. Health reports NOT_SERVING until `setServing(true)`. */
export function addHealthAndReflection(server: Server): HealthSwitch {
  for (const version of ['v1', 'v1alpha']) {
    const name = `grpc.reflection.${version}.ServerReflection`
    addLazyService(server, name, { ServerReflectionInfo: BOTH_STREAM }, addReflection)
  }
  return addHealth(server)
}

function addHealth(server: Server): HealthSwitch {
  let status: health.ServingStatus = 'NOT_SERVING'
  let implementation: health.HealthImplementation | undefined
  const methods = { Check: UNARY, Watch: SERVER_STREAM, List: UNARY }
  addLazyService(server, 'grpc.health.v1.Health', methods, (to) => {
    const { HealthImplementation } = load('grpc-health-check') as typeof health
    implementation = new HealthImplementation({ '': status, [KV_SERVICE_NAME]: status })
    implementation.addToServer(to)
  })
  return {
    setServing(serving) {
      status = serving ? 'SERVING' : 'NOT_SERVING'
      for (const service of ['', KV_SERVICE_NAME]) implementation?.setStatus(service, status)
    },
  }
}

const addReflection: AddToServer = (server) => {
  const { ReflectionService } = load('@grpc/reflection') as typeof reflection
  // The package uses only the descriptors of a definition.
  const definition = { all: { fileDescriptorProtos: fileDescriptors() } } as never
  new ReflectionService(definition).addToServer(withBackpressure(server as Server))
}

/** The only field of a `FileDescriptorSet` is the list of its files. */
function fileDescriptors(): Uint8Array[] {
  const reader = wireReader(readFileSync(DESCRIPTOR_SET))
  const files: Uint8Array[] = []
  while (reader.pos < reader.len) {
    reader.tag()
    files.push(reader.bytes())
  }
  return files
}

/**
 * Adds backpressure to the reflection service, which would buffer responses without bound for a
 * client that never reads. The next request is read only after the previous response has been sent.
 */
function withBackpressure(server: Server): Server {
  const addService: Server['addService'] = (service, handlers) => {
    const wrappedHandlers = Object.entries(handlers).map(([name, handler]) => {
      const original = handler as handleBidiStreamingCall<unknown, unknown>
      const wrapped: typeof original = (call) => {
        const write = call.write.bind(call) as (message: unknown, left: () => void) => boolean
        call.write = (message: unknown) => {
          call.pause()
          return write(message, () => call.resume())
        }
        original(call)
      }
      return [name, wrapped]
    })
    server.addService(service, Object.fromEntries(wrappedHandlers) as typeof handlers)
  }
  return Object.assign(Object.create(server) as Server, { addService })
}
