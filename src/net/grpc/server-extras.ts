/**
 * Two standard services beside RingKV's own: health (`grpc.health.v1`), for load balancers and
 * probes, and reflection, by which tools like grpcurl learn the interface from a running node.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { handleBidiStreamingCall, Server } from '@grpc/grpc-js'
import type * as reflection from '@grpc/reflection'
import type * as health from 'grpc-health-check'
import { wireReader } from '../wire/protobuf.ts'
import { addLateService, type AddToServer } from './late-service.ts'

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
  /** Whether this node wants traffic: false while it starts and while it drains. */
  setServing(serving: boolean): void
}

/** Adds both services. The node is not serving until the switch says so. */
export function addHealthAndReflection(server: Server): HealthSwitch {
  for (const version of ['v1', 'v1alpha']) {
    const name = `grpc.reflection.${version}.ServerReflection`
    addLateService(server, name, { ServerReflectionInfo: BOTH_STREAM }, addReflection)
  }
  return addHealth(server)
}

function addHealth(server: Server): HealthSwitch {
  let status: health.ServingStatus = 'NOT_SERVING'
  let implementation: health.HealthImplementation | undefined
  const methods = { Check: UNARY, Watch: SERVER_STREAM, List: UNARY }
  addLateService(server, 'grpc.health.v1.Health', methods, (to) => {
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
  // The package takes nothing but the descriptors from a definition.
  const definition = { all: { fileDescriptorProtos: fileDescriptors() } } as never
  new ReflectionService(definition).addToServer(patient(server as Server))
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
 * The service answers everything at once, also to those who never read. So that nobody can fill the
 * memory, the next question waits until the answer before it has left.
 */
function patient(server: Server): Server {
  const addService: Server['addService'] = (service, handlers) => {
    const patiently = Object.entries(handlers).map(([name, handler]) => {
      const answer = handler as handleBidiStreamingCall<unknown, unknown>
      const wrapped: typeof answer = (call) => {
        const write = call.write.bind(call) as (message: unknown, left: () => void) => boolean
        call.write = (message: unknown) => {
          call.pause()
          return write(message, () => call.resume())
        }
        answer(call)
      }
      return [name, wrapped]
    })
    server.addService(service, Object.fromEntries(patiently) as typeof handlers)
  }
  return Object.assign(Object.create(server) as Server, { addService })
}
