/**
 * A gRPC service whose package is loaded lazily at its first call. Some standard services compile
 * protobuf files when they are created, which takes longer than the rest of a node's startup, and
 * most nodes never receive such a call.
 */
import type {
  MethodDefinition,
  Server,
  ServiceDefinition,
  UntypedHandleCall,
  UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { ANONYMOUS_REQUEST_BYTES_MAX } from '../wire/request-bounds.ts'
import { tooLarge } from '../wire/request-check.ts'

/** Whether requests and responses are streams. */
export interface CallShape {
  readonly requestStream: boolean
  readonly responseStream: boolean
}

/** Creates the service, like the `addToServer` method of such packages. */
export type AddToServer = (server: Pick<Server, 'addService'>) => void

interface LoadedService {
  readonly definition: ServiceDefinition
  readonly handlers: UntypedServiceImplementation
}

/**
 * @param name the fully qualified service name, such as `grpc.health.v1.Health`
 * @param methods keyed by their names in the protobuf file
 * @param create called once, at the first request
 */
export function addLazyService(
  server: Server,
  name: string,
  methods: Readonly<Record<string, CallShape>>,
  create: AddToServer,
): void {
  let loaded: LoadedService | undefined
  const service = (): LoadedService => (loaded ??= loadService(create, `/${name}/`))
  const definition: Record<string, MethodDefinition<unknown, unknown>> = {}
  const handlers: UntypedServiceImplementation = {}
  for (const [method, shape] of Object.entries(methods)) {
    const real = (): MethodDefinition<unknown, unknown> => service().definition[method]!
    definition[method] = {
      path: `/${name}/${method}`,
      ...shape,
      requestSerialize: (request) => real().requestSerialize(request),
      requestDeserialize: (bytes) => {
        // The standard services need no credentials.
        if (bytes.length <= ANONYMOUS_REQUEST_BYTES_MAX) return real().requestDeserialize(bytes)
        throw tooLarge(bytes.length, ANONYMOUS_REQUEST_BYTES_MAX)
      },
      responseSerialize: (response) => real().responseSerialize(response),
      responseDeserialize: (bytes) => real().responseDeserialize(bytes),
    }
    const handler = (...call: unknown[]): void => {
      const { originalName = method } = real()
      const implementation = service().handlers[method] ?? service().handlers[originalName]
      ;(implementation as (...call: unknown[]) => void)(...call)
    }
    handlers[method] = handler as UntypedHandleCall
  }
  server.addService(definition, handlers)
}

/** Captures the service that the package would add to a server. It may add other services too. */
function loadService(create: AddToServer, path: string): LoadedService {
  const found: LoadedService[] = []
  create({
    addService: (definition: ServiceDefinition, handlers: UntypedServiceImplementation) => {
      const [first] = Object.values(definition)
      if (first!.path.startsWith(path)) found.push({ definition, handlers })
    },
  })
  return found[0]!
}
